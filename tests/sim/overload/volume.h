/*
 * tests/sim/overload/volume -- a node's disk with a rate, and the flushes and compactions that share it with the log.
 *
 * Only sizes are simulated here; sim_kv has the rows. Written bytes fill a memtable. A flush makes it a file of
 * level 0. A compaction merges all such files with level 1, and further compactions push the excess of level 1
 * down. The disk serves the log, the flush and the compaction in the order of their writes.
 */
#ifndef TORC_TESTS_SIM_OVERLOAD_VOLUME_H
#define TORC_TESTS_SIM_OVERLOAD_VOLUME_H

#include "shard/store/state/intake.h"

enum { VOLUME_FILE_SIZE = 256 << 10 }; /* A full memtable. */

struct volume_config {
    uint64_t disk_rate;       /* Bytes per second. 0: the node has no such volume. */
    uint64_t compaction_rate; /* The CPU limits compactions to this rate. */
    /* Bytes that compactions write for each byte that leaves level 1. 0: the clients overwrite a few keys,
     * so that flushes and compactions write next to nothing. */
    uint64_t amplification;
};

struct volume_work {  /* A flush or a compaction. */
    uint64_t size;    /* Bytes that it takes from its level. 0: none runs. */
    uint64_t left;    /* Bytes that it has not given to the disk yet. */
    uint64_t next_us; /* When it can go on. */
    uint64_t total;   /* Bytes that all have written. */
};

struct volume {
    uint64_t dropped_bytes; /* See volume_write. */
    struct volume_config config;
    uint64_t slow_until_us; /* Until then the disk has a tenth of its rate. */
    uint64_t free_us;       /* When the disk has done all that it was given. */
    uint64_t logged_bytes, written_bytes, flush_count;
    uint64_t unflushed_bytes, level0_bytes, level1_excess;
    struct volume_work flush, compaction;
    bool compacts_level0;
};

/* Does the flushes and compactions up to this time. Call it before each of the other functions. */
void volume_advance(struct volume *volume, uint64_t now_us);
/* Returns when an append to the log is on the disk. */
uint64_t volume_append(struct volume *volume, uint64_t size, uint64_t now_us);
/* Returns about how many bytes of the log are on the disk. */
uint64_t volume_durable_bytes(const struct volume *volume, uint64_t now_us);
/* The store has taken so many bytes. */
void volume_write(struct volume *volume, uint64_t size, uint64_t dropped_size, uint64_t now_us);
/* Ends all due flushes and compactions at once. */
void volume_drop_debt(struct volume *volume);
/* Whether the memtables are full, so that the store refuses writes. */
bool volume_is_crowded(const struct volume *volume);
uint64_t volume_level0_files(const struct volume *volume);
struct store_intake_facts volume_facts(const struct volume *volume);
/* How long the volume needs in the long run for so many bytes of log and of rows. */
uint64_t volume_cost_us(const struct volume_config *config, uint64_t logged, uint64_t written);
/* How long the compactions need for all that has been written so far. */
uint64_t volume_debt_us(const struct volume *volume);

#endif /* TORC_TESTS_SIM_OVERLOAD_VOLUME_H */
