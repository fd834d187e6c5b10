/*
 * benchmarks/load/data -- chooses the keys of a load and creates and checks the values.
 *
 * A key is "key" and 13 decimal digits. A value begins with its key and 8 hexadecimal digits. The
 * rest is a part of a fixed pool of random bytes, from the position in the digits. So nearly every
 * write is different, values do not compress well, and a reader can check every byte.
 * etcd_load/main.go does the same.
 */
#ifndef TORC_BENCHMARKS_LOAD_DATA_H
#define TORC_BENCHMARKS_LOAD_DATA_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/prng.h"

enum {
    DATA_KEY_SIZE = 16,
    DATA_VALUE_SIZE_MIN = 24,
    DATA_VALUE_SIZE_MAX = 65536,
    DATA_POOL_SIZE = 2 * DATA_VALUE_SIZE_MAX,
};

enum data_distribution {
    DATA_UNIFORM,
    DATA_ZIPF, /* As many ranks as keys. */
    /* YCSB's "zipfian" has ten billion ranks, whatever the number of keys. Many rare ranks fall on
     * each key, so a cache helps much less than with DATA_ZIPF. */
    DATA_YCSB,
};

/* Complete here so that other structs can contain it. */
struct data_choice {
    uint64_t key_count;
    uint64_t rank_count; /* 0: the choice is uniform. */
    double theta, zeta, alpha, eta;
};

/* Zipf: rank i appears about 1 / i^theta times as often as the first rank. The
 * ranks are scattered over all keys. `theta` must lie between 0 and 1. */
void data_choice_init(struct data_choice *choice, uint64_t key_count,
                      enum data_distribution distribution, double theta);
uint64_t data_choose_key(const struct data_choice *choice, struct base_prng *prng);

void data_key_write(uint8_t key[DATA_KEY_SIZE], uint64_t index);
/* Creates a value of this key. */
void data_value_write(uint8_t *value, size_t size, const uint8_t key[DATA_KEY_SIZE],
                      struct base_prng *prng);
/* Creates a value that shares no bytes with others. Values from the pool overlap now and then, and compress a little. */
void data_noise_write(uint8_t *value, size_t size, struct base_prng *prng);
/* Returns true if the value belongs to this key, has this size, and every byte is right. */
bool data_value_good(struct base_bytes value, size_t size, const uint8_t key[DATA_KEY_SIZE]);

/* Returns the Redis Cluster slot of a key without braces. */
unsigned data_redis_slot(const uint8_t *key, size_t size);

#endif /* TORC_BENCHMARKS_LOAD_DATA_H */
