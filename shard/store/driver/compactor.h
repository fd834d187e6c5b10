/*
 * shard/store/driver/compactor -- starts additional compactions of RocksDB, and prevents some.
 *
 * RocksDB compacts when enough data was written. It does not handle four cases well:
 *
 * - Deleted and overwritten rows keep their disk space, and walks must skip them, until enough new
 *   rows were written. The compactor estimates the dead bytes of each file (dead_rows.h), and
 *   compacts the ranges of keys in which that pays (dead_range.h).
 * - If the disk becomes full during a compaction, RocksDB then asks for twice the space before
 *   it compacts again. So the compactor disables compactions that may not fit. It then compacts
 *   deleted rows under supervision, and stops before the disk is full. Several compactions run at once
 *   only while the disk has plenty of room.
 * - Each compaction of level 0 rewrites all of level 1. While rows arrive in bulk, these rewrites
 *   cost several times as much as the rows themselves. So the compactor then lets level 0 grow to
 *   STORE_BULK_FILES_MAX files. Reads have to ask the filters of more files meanwhile.
 * - When the writes end, up to seven files stay in level 0, and every get asks the filter of each.
 *   So a store with few writes compacts these files early (store_compaction_is_early).
 *
 * RocksDB also keeps the cached blocks of deleted files until other blocks need the room. So the
 * compactor empties the block cache when the files have shrunk to a small part of their size.
 *
 * The compactor has its own threads. Only store_compactor_free may wait for them.
 */
#ifndef TORC_SHARD_STORE_DRIVER_COMPACTOR_H
#define TORC_SHARD_STORE_DRIVER_COMPACTOR_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/store/state/kv.h"

struct store_compactor;

/* The largest compaction above level 1 that RocksDB may choose. */
#define STORE_COMPACTION_SIZE_MAX (UINT64_C(512) << 20)

enum {
    STORE_LEVEL0_FILES = 8, /* So many files of level 0 start a compaction. */
    STORE_BULK_FILES_MAX = 20,
};

struct store_compactor_config {
    void *db;               /* A rocksdb_t. Borrowed until store_compactor_free. */
    void *block_cache;      /* Its rocksdb_cache_t. The compactor takes this handle over. */
    const char *path;       /* Its directory. Copied. */
    uint64_t free_size_min; /* Bytes that compactions must leave free on the disk. */
    uint8_t bulk_key, page_key, name_key; /* See struct store_rocks_config. */
    bool started_without; /* The store was opened with automatic compactions disabled. */
    int threads;          /* So many threads compact at first, and at most. */
    void (*set_threads)(int count);
    /* Borrowed. The compactor holds it while it changes an option, which makes writes and flushes wait. */
    pthread_mutex_t *write_lock;
};

struct store_compactor *store_compactor_new(const struct store_compactor_config *config);
/* Stops a running compaction that the compactor has started. NULL is a no-op. */
void store_compactor_free(struct store_compactor *compactor);

/* Reports a batch that RocksDB has taken. */
void store_compactor_written(struct store_compactor *compactor, const struct store_batch *batch);

/* Reports whether rows are arriving in bulk. */
void store_compactor_expect_bulk(struct store_compactor *compactor, bool bulk);

/* Bytes that the next compaction may write before it frees any. */
uint64_t store_compactor_upcoming_size(const struct store_compactor *compactor);

/* True while RocksDB may not begin compactions by itself. */
bool store_compactor_is_off(const struct store_compactor *compactor);

/* Sizes of RocksDB's levels, as its statistics report them. */
struct store_levels {
    uint64_t first_files, first_size, second_size, rest_size;
};
struct store_levels store_compactor_levels(const struct store_compactor *compactor);

/* ---- Decisions, public for their tests ---- */

/* Parses the property rocksdb.levelstats. Returns false if the text is something else. */
bool store_levels_read(const char *text, struct store_levels *ret_levels);
/* The most that the next compaction may write. */
uint64_t store_levels_upcoming_size(const struct store_levels *levels);

/* True if files of `size` bytes fit on the disk and leave free_size_min. `low_space`: they did not
 * fit before. Some extra space is then required, so that the answer does not alternate. */
bool store_compaction_fits(uint64_t size, uint64_t free_bytes, uint64_t free_size_min,
                           bool low_space);

/* How many compactions may run at once. store_levels_upcoming_size counts one, so the others must have ended
 * long before the disk is nearly full. */
int store_compaction_threads(const struct store_levels *levels, uint64_t free_bytes,
                             int threads_max);

/* True if compactions may wait for more rows of a bulk load. They do not if level 0 has too many
 * files, or if the disk might lack the space for the larger compaction. Once they run, they go on
 * while RocksDB has any to do (`compacts`), or level 1 would grow without a bound. */
bool store_compaction_may_wait(const struct store_levels *levels, uint64_t free_bytes,
                               bool compacts);

/* True if level 0 should be compacted before it has STORE_LEVEL0_FILES files. The compaction rewrites
 * level 1. So level 0 must be large enough to be worth that, and the store must not have many writes
 * (`busy`), which would soon bring further files. */
bool store_compaction_is_early(const struct store_levels *levels, bool busy);

struct store_shrinking {      /* Starts as all zero. */
    uint64_t files_size_most; /* Since the files last shrank. */
    uint64_t deleting_until_ms;
    bool awaits_rest;
};
/* True if the block cache should be emptied now: the files have shrunk to a small part of their size.
 * Deletes that go on fill the cache again with the rows that they delete. So the result is true once
 * more, some seconds after the last delete. `has_deleted`: rows were deleted since the last call. A whole
 * compaction may lie between two calls. */
bool store_shrinking_look(struct store_shrinking *shrinking, uint64_t files_size, bool has_deleted,
                          uint64_t now_ms);

#endif /* TORC_SHARD_STORE_DRIVER_COMPACTOR_H */
