/*
 * store/driver/compactor -- starts additional compactions of RocksDB, and prevents some.
 *
 * RocksDB compacts when enough data was written. It does not handle three cases well:
 *
 * - After many deletes, a walk over the rows must skip the deleted ones and read all their values.
 *   The compactor removes them soon, instead of waiting until enough new rows were written.
 * - If the disk becomes full during a compaction, RocksDB hardly compacts any more afterwards, and
 *   may end the process. So the compactor disables compactions that may not fit. It then compacts
 *   deleted rows under supervision, and stops before the disk is full.
 * - Each compaction of level 0 rewrites all of level 1. While rows arrive in bulk, these rewrites
 *   cost several times as much as the rows themselves. So the compactor then lets level 0 grow to
 *   STORE_BULK_FILES_MAX files. Reads have to ask the filters of more files meanwhile.
 *
 * The compactor has its own threads. Only store_compactor_free may wait for them.
 */
#ifndef TORC_STORE_DRIVER_COMPACTOR_H
#define TORC_STORE_DRIVER_COMPACTOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct store_compactor;

/* The largest compaction above level 1 that RocksDB may choose. */
#define STORE_COMPACTION_SIZE_MAX (UINT64_C(512) << 20)

enum { STORE_BULK_FILES_MAX = 20 };

struct store_compactor_config {
    void *db;               /* A rocksdb_t. Borrowed until store_compactor_free. */
    const char *path;       /* A path on the disk whose free space matters. Copied. */
    uint64_t free_size_min; /* Bytes that compactions must leave free on the disk. */
    bool started_without;   /* The store was opened with automatic compactions disabled. */
};

struct store_compactor *store_compactor_new(const struct store_compactor_config *config);
/* Stops a running compaction that the compactor has started. NULL is a no-op. */
void store_compactor_free(struct store_compactor *compactor);

/* Reports that `count` rows were deleted. */
void store_compactor_deleted(struct store_compactor *compactor, size_t count);
/* Reports the size of deleted rows, where the caller knows it. */
void store_compactor_freed(struct store_compactor *compactor, uint64_t bytes);

/* Reports whether rows are arriving in bulk. */
void store_compactor_expect_bulk(struct store_compactor *compactor, bool bulk);

/* Bytes that the next compaction may write before it frees any. */
uint64_t store_compactor_upcoming_size(const struct store_compactor *compactor);

/* ---- Decisions, public for their tests ---- */

/* Sizes of RocksDB's levels, as its statistics report them. */
struct store_levels {
    uint64_t first_files, first_size, second_size, rest_size;
};

/* Parses the property rocksdb.levelstats. Returns false if the text is something else. */
bool store_levels_read(const char *text, struct store_levels *ret_levels);
/* The most that the next compaction may write. */
uint64_t store_levels_upcoming_size(const struct store_levels *levels);

/* True if files of `size` bytes fit on the disk and leave free_size_min. `low_space`: they did not
 * fit before. Some extra space is then required, so that the answer does not alternate. */
bool store_compaction_fits(uint64_t size, uint64_t free_bytes, uint64_t free_size_min,
                           bool low_space);

/* True if compactions may wait for more rows of a bulk load. They do not if level 0 has too many
 * files, or if the disk might lack the space for the larger compaction. Once they run, they go on
 * while RocksDB has any to do (`compacts`), or level 1 would grow without a bound. */
bool store_compaction_may_wait(const struct store_levels *levels, uint64_t free_bytes,
                               bool compacts);

/* True if enough rows were deleted since the last compaction to justify another one. More are
 * required as long as rows are still being deleted: `rest_ms` is the time since the last delete.
 * With low space, a few are always enough. */
bool store_compaction_is_due(uint64_t deleted, uint64_t rows, uint64_t rest_ms, bool low_space);

/* True if a compaction would free a good part of the files. `rest_ms` is the time since `freed_bytes`
 * has last grown. */
bool store_compaction_frees_enough(uint64_t freed_bytes, const struct store_levels *levels,
                                   uint64_t rest_ms);

#endif /* TORC_STORE_DRIVER_COMPACTOR_H */
