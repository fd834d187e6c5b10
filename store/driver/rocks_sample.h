/*
 * store/driver/rocks_sample -- measures the first rows of some ranges of keys, in a reader thread.
 *
 * Sampling only watches. It puts no rows into the block cache, and it reports no damage: a sample ends at
 * the first row that cannot be read.
 */
#ifndef TORC_STORE_DRIVER_ROCKS_SAMPLE_H
#define TORC_STORE_DRIVER_ROCKS_SAMPLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/driver/readers.h"
#include "store/state/kv.h"

enum {
    STORE_SAMPLE_KEY_SIZE = 13,
    /* A sample ends when it has reached one of these limits. */
    STORE_SAMPLE_ROWS_MAX = 256,
    STORE_SAMPLE_BYTES_MAX = 2 << 20,
    STORE_SAMPLES_MAX = 32,
};

struct store_sample {
    uint8_t first[STORE_SAMPLE_KEY_SIZE],
        end[STORE_SAMPLE_KEY_SIZE];        /* `end` is not in the range. */
    uint64_t rows, key_bytes, value_bytes; /* The result: sums over the rows that were read. */
};

/* The caller fills in `samples` and `count`. It must leave the struct alone while `is_running` is set, and
 * keep it until then, or until the store is closed. */
struct store_sampling {
    struct store_read_job job; /* First. For this module's use, like `kv`. */
    struct store_kv *kv;
    bool is_running;
    struct store_sample samples[STORE_SAMPLES_MAX];
    size_t count;
};

/* Begins to take the samples, in their order. `kv` is from store_rocks_open. store_readers_collect clears
 * `is_running` when the thread has ended. The thread leaves out the last samples if the first ones took long,
 * so `count` may be lower then, but not 0. */
void store_rocks_sample(struct store_kv *kv, struct store_sampling *sampling);

#endif /* TORC_STORE_DRIVER_ROCKS_SAMPLE_H */
