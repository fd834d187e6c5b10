#include "ring/balancer/moves.h"

#include <criterion/criterion.h>

#include "tests/lib/simple_map.h"

static struct cluster_map map;

static void begin(void)
{
    simple_map_init(&map, 3 /* nodes */, 2 /* shards */, 4 /* vnode_bits */);
}

static void end(void)
{
    cluster_map_fini(&map);
}

TestSuite(balancer_moves, .init = begin, .fini = end);

static uint32_t decide(enum cluster_cause cause, enum cluster_moved moves)
{
    uint32_t number = ++map.balancing.decision_count;
    map.balancing.decisions[number - 1] =
        (struct cluster_decision){.number = number, .cause = cause, .moves = moves};
    return number;
}

static void order(uint32_t vnode, uint32_t decision)
{
    map.targets[vnode] = 3 - map.owners[vnode];
    map.decided_by[vnode] = decision;
}

Test(balancer_moves, moves_are_automatic_until_anybody_else_orders_some)
{
    cr_assert_not(balancer_moves_are_automatic(&map));
    uint32_t own = decide(CLUSTER_CAUSE_AUTOMATIC, CLUSTER_MOVES_VNODES);
    cr_assert_not(balancer_moves_are_automatic(&map), "nothing moves");
    order(15, own);
    decide(CLUSTER_CAUSE_OPERATOR, CLUSTER_MOVES_LEADERS);
    cr_assert(balancer_moves_are_automatic(&map));
    order(3, 0 /* by an older tool */);
    cr_assert_not(balancer_moves_are_automatic(&map));
    order(3, decide(CLUSTER_CAUSE_SHRINK, CLUSTER_MOVES_VNODES));
    map.owners[3] = map.targets[3];
    cr_assert_not(balancer_moves_are_automatic(&map), "the later order has taken vnode 15 over");
}

Test(balancer_moves, the_throttle_of_the_operator_wins)
{
    map.balancing.automatic.bytes_max = 1000;
    cr_assert_eq(balancer_moves_bytes_max(&map), 1000);
    map.moves.bytes_max = 5000;
    cr_assert_eq(balancer_moves_bytes_max(&map), 5000);
}

/* Without the time, a window that includes midnight must not count as open. */
Test(balancer_moves, a_window_needs_the_time)
{
    cr_assert_eq(balancer_moves_wait_ms(&map, 0), 0);
    map.balancing.automatic.window_from_minute = 23 * 60;
    map.balancing.automatic.window_to_minute = 1;
    cr_assert_gt(balancer_moves_wait_ms(&map, 0), 0);
    cr_assert_eq(balancer_moves_wait_ms(&map, 59999), 0);
    cr_assert_eq(balancer_moves_wait_ms(&map, 60000), (23 * 60 - 1) * 60000);
}
