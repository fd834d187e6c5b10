#include "ring/usage.h"

#include <criterion/criterion.h>

#include "ring/token.h"

/* Only the leader bears the reads, all replicas bear the writes, and large values weigh more than small ones. */
Test(ring_usage, the_load_weighs_each_kind_of_work)
{
    const struct ring_usage reads = {.bytes = 1 << 30, .keys = 9, .traffic = {.reads = 100}};
    const struct ring_usage writes = {.traffic = {.writes = 100}};
    const struct ring_usage large = {.traffic = {.read_bytes = 1 << 20, .written_bytes = 1 << 20}};
    cr_assert(ring_usage_load(&reads) == 100 && ring_usage_leader_load(&reads) == 100);
    cr_assert_eq(ring_usage_follower_load(&reads), 0);
    cr_assert(ring_usage_load(&writes) == 600 && ring_usage_leader_load(&writes) == 200);
    cr_assert_eq(ring_usage_follower_load(&writes), 200);
    cr_assert_eq(ring_usage_load(&large), 512 + 3 * 2048);
}

/* The largest ring with the largest numbers overflows neither a sum nor its load. */
Test(ring_usage, sums_of_the_largest_numbers_fit)
{
    const uint64_t max = RING_USAGE_MAX;
    const struct ring_usage most = {max, max, {max, max, max, max}};
    struct ring_usage sum = {0};
    for (uint32_t i = 0; i < RING_VNODE_COUNT_MAX; i++)
        ring_usage_add(&sum, &most);
    cr_assert(sum.bytes / RING_VNODE_COUNT_MAX == max && sum.keys == sum.bytes);
    cr_assert_eq(ring_usage_load(&sum) / RING_VNODE_COUNT_MAX, ring_usage_load(&most));
}
