/*
 * shard/store/driver/dead_range -- chooses the range of keys whose compaction frees enough for what it
 * rewrites. Arithmetic only.
 *
 * A compaction is due when a given share of the bytes that it reads is dead. So its cost is at most
 * a fixed multiple of what clients have deleted or overwritten, however large the store is.
 */
#ifndef TORC_SHARD_STORE_DRIVER_DEAD_RANGE_H
#define TORC_SHARD_STORE_DRIVER_DEAD_RANGE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct store_dead_file {
    int level;
    struct base_bytes first, last; /* Its lowest and its highest key. */
    uint64_t size;
    uint64_t dead_size;      /* The part of `size` that no read needs any more. */
    uint64_t tombstone_size; /* The part of `dead_size` that marks deletes. */
};

struct store_dead_facts {
    const struct store_dead_file *files; /* Ascending by first key. */
    size_t file_count;
    uint64_t memory_dead_size; /* Tombstones that are not flushed yet. */
    uint64_t share;            /* One byte in so many must be dead, */
    uint64_t dead_size_min;    /* and at least so many. */
};

enum store_dead_action {
    STORE_DEAD_WAIT = 0,
    STORE_DEAD_FLUSH, /* The tombstones have to reach level 0 first. */
    STORE_DEAD_COMPACT_RANGE,
    STORE_DEAD_COMPACT_ALL,
};

struct store_dead_plan {
    enum store_dead_action action;
    struct base_bytes first, last; /* The range, with both keys. Borrowed from the files. */
};

struct store_dead_plan store_dead_range_plan(const struct store_dead_facts *facts);

#endif /* TORC_SHARD_STORE_DRIVER_DEAD_RANGE_H */
