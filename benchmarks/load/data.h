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

#include <stdbool.h>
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

/* Complete here so that other structs can contain it. */
struct data_choice {
    bool zipf; /* Zipf distribution. Otherwise uniform. */
    uint64_t key_count;
    double theta, zeta, alpha, eta;
};

/* Zipf: the i-th most frequent key appears about 1 / i^theta times as often as the first one. The
 * frequent keys are scattered over all keys. `theta` must lie between 0 and 1. */
void data_choice_init(struct data_choice *choice, uint64_t key_count, bool zipf, double theta);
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
