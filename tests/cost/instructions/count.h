/*
 * tests/cost/instructions/count -- has callgrind count the instructions of one party, and counts the calls of the store that
 * stands for RocksDB. That store's own instructions never count. Without valgrind only the calls are counted.
 */
#ifndef TORC_TESTS_COST_INSTRUCTIONS_COUNT_H
#define TORC_TESTS_COST_INSTRUCTIONS_COUNT_H

#include <stdint.h>

#include "tests/cost/traffic/cluster.h"

struct count_disk_calls {
    uint64_t reads;         /* Gets, seeks and steps of iterators. */
    uint64_t writes, bytes; /* Rows that were put or deleted; their keys and values. */
};

/* Until this call, valgrind runs the program several times faster, and cannot count. */
void count_prepare(void);
/* Counts the party's instructions until the process exits. The harness must be running. */
void count_begin(enum traffic_party party);
/* Returns the calls of all disks since count_begin. */
struct count_disk_calls count_disk_calls(void);

/* The two functions of struct traffic_setup. */
struct store_kv *count_disk_new(const struct base_allocator *allocator, uint64_t seed);
void count_party_runs(enum traffic_party party);

#endif /* TORC_TESTS_COST_INSTRUCTIONS_COUNT_H */
