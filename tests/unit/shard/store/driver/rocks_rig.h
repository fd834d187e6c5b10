/*
 * tests/unit/shard/store/driver/rocks_rig -- makes RocksDB stores with numbered rows, and damages their
 * files. A failure fails the test.
 */
#ifndef TORC_TESTS_UNIT_SHARD_STORE_DRIVER_ROCKS_RIG_H
#define TORC_TESTS_UNIT_SHARD_STORE_DRIVER_ROCKS_RIG_H

#include <glob.h>

#include "shard/store/driver/rocks.h"
#include "tests/lib/scratch.h"

enum { RIG_KEY_SIZE = 8, RIG_WAIT_MS = 30000 };

extern char rig_path[SCRATCH_PATH_SIZE]; /* The store's directory. */

void rig_set_up(void);
void rig_tear_down(void);

/* Creates the store if there is none. `config` NULL: the defaults. */
struct store_kv *rig_open(const struct store_rocks_config *config);

/* Keys ascend with their numbers. The result is valid until the next call. */
struct base_bytes rig_key(unsigned row);
/* Half of a value is random, so that LZ4 has work and saves something. Valid as above. */
struct base_bytes rig_value(unsigned row, size_t size);

struct rig_rows {
    unsigned first, end, step;
    size_t size;      /* Bytes of a value. 0: the rows are deleted. */
    unsigned version; /* Another version has other values. */
};
void rig_write(struct store_kv *kv, struct rig_rows rows);
/* Puts the rows into files of their own, which RocksDB ingests. */
void rig_load(struct store_kv *kv, struct rig_rows rows);
/* Returns when all writes are in files. */
void rig_flush(struct store_kv *kv);
/* Rewrites the closed store into one level of files with about this size. False: RocksDB does not
 * open the store. */
bool rig_compact(size_t file_size);
/* rig_compact writes whole indexes and filters, as earlier versions did. This one cuts them into blocks
 * as the store does, but into very small ones, so that small files have several. */
bool rig_compact_partitioned(size_t file_size);

/* Lists the store's files that match the pattern. Free the list with globfree. */
glob_t rig_files(const char *pattern);
/* The sum of the sizes of the table files. */
uint64_t rig_size(void);
/* Flips one bit. A second call restores it. */
void rig_flip(const char *path, uint64_t offset);

/* Pauses for a moment, in a loop that waits. Fails RIG_WAIT_MS after `began_ms`. */
void rig_pause(uint64_t began_ms, const char *what);

#endif /* TORC_TESTS_UNIT_SHARD_STORE_DRIVER_ROCKS_RIG_H */
