/*
 * shard/store/driver/scrubber -- a thread that finds damage in RocksDB's files before a read needs them.
 *
 * Once in each interval, a pass reads every table file and the MANIFEST from the disk, and compares
 * all checksums. The pass takes at most half of the interval, and reads at least 1 MiB a second. It
 * leaves out files that are written meanwhile. The file `scrub` in the store's directory keeps its
 * position, so the next process goes on there.
 *
 * About once a second, the thread also checks that the files still exist. RocksDB would go on
 * reading a deleted file that it has open.
 */
#ifndef TORC_SHARD_STORE_DRIVER_SCRUBBER_H
#define TORC_SHARD_STORE_DRIVER_SCRUBBER_H

#include <stdint.h>

struct store_scrubber; /* Opaque. */

struct store_scrubber_config {
    void *db;             /* A rocksdb_t. Borrowed until store_scrubber_free. */
    const char *path;     /* Its directory. Borrowed as long. */
    uint64_t interval_ms; /* From the beginning of one pass to that of the next. 0: no passes. */
};

struct store_scrub_progress {
    uint64_t ended_ms;   /* Unix time at which the last pass ended. 0: none has. */
    uint64_t left_bytes; /* Bytes that the present pass has not read yet. */
};

struct store_scrubber *store_scrubber_new(const struct store_scrubber_config *config);
void store_scrubber_free(struct store_scrubber *scrubber);

struct store_scrub_progress store_scrubber_progress(const struct store_scrubber *scrubber);
/* Describes the damage that was found, in the words of RocksDB's errors. NULL: none was. The text
 * lives as long as the scrubber, which reads nothing more. */
const char *store_scrubber_damage(const struct store_scrubber *scrubber);

#endif /* TORC_SHARD_STORE_DRIVER_SCRUBBER_H */
