#include "admin/change/rebalance/time_left.h"

#include <criterion/criterion.h>

enum { VNODES = 400 };

static struct admin_time_left time_left;

/* Shards 1 and 7 have so many vnodes left to give. */
static uint64_t take(uint32_t first, uint32_t second, uint64_t now_ms)
{
    struct admin_move items[VNODES] = {{0}};
    for (uint32_t v = 0; v < first + second; v++)
        items[v] = (struct admin_move){v, v < first ? 1 : 7, 9, .step = ADMIN_MOVE_WAITS};
    items[VNODES - 1] = (struct admin_move){VNODES - 1, 3, 9, .step = ADMIN_MOVE_CLEANED};
    return admin_time_left_take(&time_left, &(struct admin_moves){.items = items, .count = VNODES},
                                now_ms);
}

/* One shard gives ten vnodes a second, the other one. The end stays at 100 s, also when the first has ended. */
Test(time_left, the_slowest_shard_decides)
{
    cr_assert_eq(take(100, 100, 5000), UINT64_MAX);
    for (uint32_t s = 1; s <= 100; s++)
        cr_assert_eq(take(s < 10 ? 100 - 10 * s : 0, 100 - s, 5000 + 1000 * s), 1000 * (100 - s));
    admin_time_left_free(&time_left);
}

Test(time_left, a_shard_that_has_given_nothing_makes_it_unknown)
{
    (void)take(100, 100, 0);
    cr_assert_eq(take(50, 100, 1000), UINT64_MAX);
    admin_time_left_free(&time_left);
}

/* The time in which a shard had nothing to give does not count for its speed. */
Test(time_left, later_orders_are_timed_from_their_start)
{
    (void)take(10, 0, 0);
    cr_assert_eq(take(0, 0, 1000), 0);
    (void)take(30, 0, 60000);
    cr_assert_eq(take(20, 0, 61000), 2000);
    admin_time_left_free(&time_left);
}
