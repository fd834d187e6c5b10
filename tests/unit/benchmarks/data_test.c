#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "benchmarks/load/data.h"

enum { KEY_COUNT = 1000, DRAWS = 200000 };

static void draw(enum data_distribution distribution, unsigned counts[KEY_COUNT])
{
    struct data_choice choice;
    struct base_prng prng = base_prng_seeded(7);
    data_choice_init(&choice, KEY_COUNT, distribution, 0.99);
    memset(counts, 0, KEY_COUNT * sizeof(counts[0]));
    for (int i = 0; i < DRAWS; i++) {
        uint64_t key = data_choose_key(&choice, &prng);
        cr_assert_lt(key, KEY_COUNT);
        counts[key]++;
    }
}

static int more_first(const void *a, const void *b)
{
    unsigned left = *(const unsigned *)a, right = *(const unsigned *)b;
    return left < right ? 1 : left > right ? -1 : 0;
}

/* Uniform: all keys appear about equally often. */
Test(data, uniform_is_even)
{
    static unsigned counts[KEY_COUNT];
    draw(DATA_UNIFORM, counts);
    for (int i = 0; i < KEY_COUNT; i++)
        cr_assert(counts[i] > 100 && counts[i] < 320, "key %d: %u", i, counts[i]);
}

/* Zipf with 0.99 and 1,000 keys: the most frequent key gets 1 / 7.73 of all draws, the second about
 * half as many. */
Test(data, zipf_is_as_steep_as_asked)
{
    static unsigned counts[KEY_COUNT];
    draw(DATA_ZIPF, counts);
    qsort(counts, KEY_COUNT, sizeof(counts[0]), more_first);
    cr_assert(counts[0] > DRAWS / 8.2 && counts[0] < DRAWS / 7.3, "%u", counts[0]);
    double half = (double)counts[1] / counts[0];
    cr_assert(half > 0.46 && half < 0.55, "%f", half);
}

/* Ten billion ranks: the first gets 1 / 26.469 of all draws, and the rare ranks reach every key. */
Test(data, ycsb_has_few_hot_keys_and_no_unused_key)
{
    static unsigned counts[KEY_COUNT];
    struct data_choice choice;
    data_choice_init(&choice, KEY_COUNT, DATA_YCSB, 0.99);
    cr_assert_float_eq(choice.zeta, 26.4690282, 1e-7);
    draw(DATA_YCSB, counts);
    qsort(counts, KEY_COUNT, sizeof(counts[0]), more_first);
    cr_assert(counts[0] > DRAWS / 28 && counts[0] < DRAWS / 24, "%u", counts[0]);
    cr_assert_gt(counts[KEY_COUNT - 1], DRAWS / KEY_COUNT / 3);
}

/* A key has 16 bytes and ends with its number in decimal. */
Test(data, keys_are_sixteen_bytes)
{
    uint8_t key[DATA_KEY_SIZE];
    data_key_write(key, 90210);
    cr_assert_eq(memcmp(key, "key0000000090210", DATA_KEY_SIZE), 0);
}

/* A value is valid only for its own key and size. A change in any byte makes it invalid. */
Test(data, every_byte_of_a_value_is_checked)
{
    uint8_t key[DATA_KEY_SIZE], other[DATA_KEY_SIZE], value[256];
    struct base_prng prng = base_prng_seeded(3);
    data_key_write(key, 5);
    data_key_write(other, 6);
    data_value_write(value, sizeof(value), key, &prng);
    struct base_bytes bytes = base_bytes_of(value, sizeof(value));
    cr_assert(data_value_good(bytes, sizeof(value), key));
    cr_assert(!data_value_good(bytes, sizeof(value), other));
    cr_assert(!data_value_good(base_bytes_of(value, 255), sizeof(value), key));
    for (size_t i = 0; i < sizeof(value); i++) {
        value[i] ^= 0x80;
        cr_assert(!data_value_good(bytes, sizeof(value), key), "byte %zu", i);
        value[i] ^= 0x80;
    }
}

/* The example in the Redis documentation: the checksum of "123456789" is 31C3. */
Test(data, slots_are_those_of_redis_cluster)
{
    cr_assert_eq(data_redis_slot((const uint8_t *)"123456789", 9), 0x31C3);
}
