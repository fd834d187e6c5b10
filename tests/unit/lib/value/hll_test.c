/* tests/cluster/router/hyperloglog compares hashes, stored bytes and counts with Redis. */
#include "lib/value/hll.h"

#include <criterion/criterion.h>

#include "lib/base/hash.h"
#include "lib/base/prng.h"

struct stored {
    uint8_t bytes[VALUE_HLL_DENSE_SIZE];
    size_t size;
};

static struct base_bytes bytes_of(const struct stored *value)
{
    return base_bytes_of(value->bytes, value->size);
}

static void set_runs(struct stored *value, const char *runs, size_t size)
{
    memcpy(value->bytes, value_hll_empty().data, VALUE_HLL_HEADER_SIZE);
    memcpy(value->bytes + VALUE_HLL_HEADER_SIZE, runs, size);
    value->size = VALUE_HLL_HEADER_SIZE + size;
}

static enum value_hll_outcome raise_one(struct stored *value, uint64_t index, uint64_t rank)
{
    static struct value_hll_change change;
    const uint8_t update[] = {(uint8_t)index, (uint8_t)(index >> 8), (uint8_t)rank};
    enum value_hll_outcome outcome =
        value_hll_raise(bytes_of(value), base_bytes_of(update, sizeof(update)), &change);
    if (outcome == VALUE_HLL_PATCHED || outcome == VALUE_HLL_REPLACED)
        memcpy(value->bytes + change.at, change.bytes + change.at, change.end - change.at);
    if (outcome == VALUE_HLL_REPLACED)
        value->size = change.end;
    return outcome;
}

/* Replicas of all versions must write these bytes. */
Test(hll, runs_are_split_and_joined)
{
    static struct stored value, wanted;
    set_runs(&value, "\x7f\xff", 2);
    for (uint64_t index = 64; index < 69; index++)
        cr_assert_eq(raise_one(&value, index, 2), VALUE_HLL_REPLACED);
    cr_assert_eq(raise_one(&value, 134, 32), VALUE_HLL_REPLACED);
    cr_assert_eq(raise_one(&value, 66, 2), VALUE_HLL_SAME);
    set_runs(&wanted, "\x3f\x87\x84\x40\x40\xfc\x7f\x78", 8);
    cr_assert(base_bytes_equal(bytes_of(&value), bytes_of(&wanted)));
    cr_assert_eq(raise_one(&value, 0, 33), VALUE_HLL_REPLACED);
    cr_assert_eq(value_hll_form(bytes_of(&value)), VALUE_HLL_DENSE);
}

/* Valid runs that are not the shortest form: with equal neighbours, and long runs of few zeros. */
static void set_odd_runs(struct stored *value, struct base_prng *prng)
{
    uint64_t gap_max = base_prng_range(prng, 40, 400), share_of_odd = base_prng_range(prng, 1, 40);
    bool is_rank = false;
    set_runs(value, "", 0);
    for (uint64_t left = VALUE_HLL_REGISTERS, count; left > 0; left -= count) {
        bool is_odd = base_prng_range(prng, 0, share_of_odd) == 0;
        is_rank = is_odd ? base_prng_range(prng, 0, 1) == 1 : !is_rank;
        count = base_prng_range(prng, 1, is_rank ? 4 : gap_max);
        count = count < left ? count : left;
        uint64_t last = count - 1;
        if (is_rank)
            last |= 0x80 | base_prng_range(prng, 0, 1) << 2;
        else if (count > 64 || is_odd)
            value->bytes[value->size++] = (uint8_t)(0x40 | last >> 8);
        value->bytes[value->size++] = (uint8_t)last;
    }
}

/* The checksum is that of version 0.17.0. */
Test(hll, odd_runs_are_rewritten_as_by_all_versions)
{
    static struct stored value;
    struct base_prng prng = base_prng_seeded(1);
    uint64_t checksum = 0;
    for (int i = 0; i < 20000; i++) {
        if (i % 4 == 0)
            set_odd_runs(&value, &prng);
        uint64_t index = base_prng_range(&prng, 0, VALUE_HLL_REGISTERS - 1);
        cr_assert_neq(raise_one(&value, index, 2), VALUE_HLL_DAMAGED);
        checksum = base_hash_seeded(bytes_of(&value), checksum);
    }
    cr_assert_eq(checksum, UINT64_C(10980896627657949702));
}

Test(hll, registers_follow_an_array_from_sparse_to_dense)
{
    static struct stored value;
    static uint8_t wanted[VALUE_HLL_REGISTERS], found[VALUE_HLL_REGISTERS];
    struct base_prng prng = base_prng_seeded(1);
    set_runs(&value, "\x7f\xff", 2);
    for (uint64_t i = 0; i < 12000; i++) {
        uint64_t index = base_prng_range(&prng, 0, i < 3000 ? 500 : VALUE_HLL_REGISTERS - 1);
        uint8_t rank = (uint8_t)base_prng_range(&prng, 1, i < 9000 ? 3 : VALUE_HLL_RANK_MAX);
        cr_assert_eq(raise_one(&value, index, rank) == VALUE_HLL_SAME, rank <= wanted[index]);
        cr_assert(value.size <= VALUE_HLL_SPARSE_SIZE_MAX || value.size == VALUE_HLL_DENSE_SIZE);
        wanted[index] = rank > wanted[index] ? rank : wanted[index];
        if (i % 100 != 99)
            continue;
        memset(found, 0, sizeof(found));
        cr_assert(value_hll_merge(bytes_of(&value), found));
        cr_assert(memcmp(found, wanted, sizeof(found)) == 0);
    }
    cr_assert_eq(value.size, VALUE_HLL_DENSE_SIZE);
}

Test(hll, runs_must_cover_all_registers_and_no_more)
{
    static const struct {
        const char *runs;
        size_t size;
    } damaged[] = {{"", 0}, {"\x7f", 1}, {"\x7f\xfe", 2}, {"\x7f\xff\x80", 3}, {"\x7f\xfe\x83", 3}};
    static struct stored value;
    static uint8_t registers[VALUE_HLL_REGISTERS];
    for (size_t i = 0; i < sizeof(damaged) / sizeof(damaged[0]); i++) {
        set_runs(&value, damaged[i].runs, damaged[i].size);
        cr_assert_not(value_hll_merge(bytes_of(&value), registers));
        cr_assert_eq(raise_one(&value, 5, 1), VALUE_HLL_DAMAGED);
    }
}

Test(hll, updates_must_be_in_order_and_in_range)
{
    cr_assert(value_hll_updates_are_valid(base_bytes_of("\0\0\1\xff\x3f\x33", 6)));
    cr_assert_not(value_hll_updates_are_valid(base_bytes_of("\1\0\1\1\0\2", 6)));
    cr_assert_not(value_hll_updates_are_valid(base_bytes_of("\0\x40\1", 3)));
    cr_assert_not(value_hll_updates_are_valid(base_bytes_of("\0\0\x34", 3)));
    cr_assert_not(value_hll_updates_are_valid(base_bytes_of("\0\0\0", 3)));
    cr_assert_not(value_hll_updates_are_valid(base_bytes_of("\0\0", 2)));
}
