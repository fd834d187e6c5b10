/*
 * tests/lib/counting -- an allocator that counts, so that a memory leak or a table without a limit
 * makes a test fail.
 *
 * It is stricter than an ordinary heap. A free or resize must state the size that was allocated.
 * Every resize moves the block. New memory and freed memory are filled with a pattern.
 * counting_fini asserts that nothing is left. A violation aborts the test (SIGABRT).
 *
 *   struct counting counting;
 *   const struct base_allocator *allocator = counting_init(&counting);
 *   ... give the allocator to the code under test, check counting.bytes_peak ...
 *   counting_fini(&counting);
 */
#ifndef TORC_TESTS_LIB_COUNTING_H
#define TORC_TESTS_LIB_COUNTING_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"

/* The struct is complete here so that a test can keep it on its stack. Only counting.c writes to
 * the fields. */
struct counting {
    struct base_allocator allocator;
    size_t bytes;        /* Sum of the requested sizes of all blocks in use. */
    size_t bytes_peak;   /* Highest value of `bytes`. */
    size_t blocks;       /* Number of blocks in use. */
    size_t blocks_peak;  /* Highest value of `blocks`. */
    uint64_t call_count; /* Number of allocations, resizes and frees. */
};

/* Returns the allocator, which points to *counting. So *counting must not move until
 * counting_fini. */
const struct base_allocator *counting_init(struct counting *counting);
/* Asserts that every block has been freed. */
void counting_fini(const struct counting *counting);
/* Sets both peaks to the present use. A test can then check how much more memory the next steps
 * need. */
void counting_peak_reset(struct counting *counting);

#endif /* TORC_TESTS_LIB_COUNTING_H */
