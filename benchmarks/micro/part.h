/*
 * benchmarks/micro -- measures each part of the hot path alone, in its steady state. main.c prints
 * the nanoseconds and the allocator calls per operation. tests/unit/benchmarks/allocations_test.c
 * limits the allocator calls.
 */
#ifndef TORC_BENCHMARKS_MICRO_PART_H
#define TORC_BENCHMARKS_MICRO_PART_H

#include <stddef.h>

#include "lib/base/alloc.h"

enum {
    PART_VALUE_SIZE = 256,
    PART_KEY_SIZE = 16,
    PART_WARM_UP = 30000, /* Every part reaches its steady state within so many operations. */
};

struct part {
    const char *name;
    unsigned width; /* Number of operations in one call of `run`. */
    /* `folder` is an empty directory for parts that need a disk. */
    void *(*begin)(const struct base_allocator *allocator, const char *folder, unsigned width);
    void (*run)(void *context);
    void (*end)(void *context);
};

extern const struct part parts_ring[], parts_wire[], parts_resp[], parts_log[], parts_apply[],
    parts_paxos[], parts_router[]; /* Each list ends with an element whose name is NULL. */

/* Returns part number `index` of all lists, or NULL after the last. */
const struct part *part_at(size_t index);

/* Uses a result, so that the compiler cannot remove the code that computes it. */
void part_keep(unsigned long long result);

#endif /* TORC_BENCHMARKS_MICRO_PART_H */
