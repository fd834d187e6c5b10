#include "shard/settings/memory.h"

#include <criterion/criterion.h>

#define MIB (UINT64_C(1) << 20)

/* For every budget the parts add up to it, and the settings have values that they allow. */
Test(shard_memory, the_parts_add_up)
{
    static const struct base_counter rows[] = {SHARD_MEMORY(BASE_COUNTER_ROW)};
    for (uint64_t budget = 256 * MIB; budget <= MIB * MIB; budget += budget / 100 + 1) {
        struct shard_memory split = shard_memory_split(budget);
        uint64_t sum = 0;
        for (size_t i = 1; i < sizeof(rows) / sizeof(rows[0]); i++) {
            cr_assert_geq(base_counter_value(&split, i), 4 * MIB, "%s", rows[i].name);
            sum += base_counter_value(&split, i);
        }
        cr_assert(split.memory_budget == budget && sum == budget);
        cr_assert_geq(split.memory_entries, 64 * MIB);
        cr_assert_leq(split.flush_size,
                      128 * MIB); /* Or a log_size_max of 1GiB would be refused. */
    }
}

/* The block cache gets most of a large budget. */
Test(shard_memory, large_budgets_cache_blocks)
{
    cr_assert_gt(shard_memory_split(64 * 1024 * MIB).memory_blocks, 32 * 1024 * MIB);
}
