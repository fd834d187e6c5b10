#include "shard/node/health/slowness.h"

#include <criterion/criterion.h>

static struct shard_slowness slowness;
static uint64_t now_ms;

/* Compares ten times a second. Returns whether the peer should lead at any time. */
static bool gives_way(uint64_t own_ms, uint64_t peer_ms, uint64_t for_ms)
{
    bool gives = false;
    for (uint64_t end_ms = now_ms + for_ms; now_ms < end_ms; now_ms += 100)
        gives |= shard_slowness_compare(&slowness, own_ms, peer_ms, now_ms);
    return gives;
}

/* Only a large difference that lasts counts. */
Test(slowness, a_node_gives_way_only_to_a_much_faster_one)
{
    cr_assert_not(gives_way(500, 300, 60000));
    cr_assert_not(gives_way(15, 0, 60000));
    for (int i = 0; i < 10; i++)
        cr_assert_not(gives_way(100, 1, 1500) || gives_way(1, 1, 100));
    cr_assert(gives_way(100, 1, 2200));
}

/* If the load makes every leader slow, the groups do not go back and forth; but they leave a node
 * that hangs. */
Test(slowness, a_peer_that_was_slow_gets_nothing_back_soon)
{
    cr_assert_not(gives_way(1, 100, 2000));
    cr_assert_not(gives_way(100, 1, SHARD_SLOW_MEMORY_MS - 1000));
    cr_assert(gives_way(2000, 1, 100));
    cr_assert(gives_way(100, 1, 2000));
}

/* Two outliers among five measurements change nothing, and of two peers the nearer one counts. */
Test(slowness, the_median_ignores_outliers)
{
    cr_assert_eq(shard_median((uint32_t[]){900, 2, 1, 800, 2}, 5), 2);
    cr_assert_eq(shard_median((uint32_t[]){90, 3}, 2), 3);
    cr_assert_eq(shard_median(NULL, 0), 0);
}

/* The follower has not stored the large entry yet, so its disk still looks fast. */
Test(slowness, one_large_write_does_not_make_a_leader_slow)
{
    cr_assert_not(gives_way(shard_disk_delay_ms(110, 8 << 20), 1, 60000));
    cr_assert(gives_way(shard_disk_delay_ms(110, 4096), 1, 2200));
    cr_assert(gives_way(shard_disk_delay_ms(1000, 8 << 20), 1, 2200));
}
