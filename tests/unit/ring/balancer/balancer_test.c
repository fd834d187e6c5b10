#include "ring/balancer/balancer.h"

#include <criterion/criterion.h>

#include "tests/unit/ring/balancer/rig.h"

static struct rig rig;

/* The order comes when the imbalance has lasted, has its figures, and is the only one. */
Test(balancer, orders_once_after_the_imbalance_has_lasted)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_BALANCED);
    rig_skew(&rig, 2);
    cr_assert_eq(rig_run(&rig, RIG_AFTER_S), BALANCER_WATCHING);
    cr_assert_eq(rig.verdict.decision.subject, 2);
    cr_assert_eq(rig.verdict.left_ms + rig.verdict.decision.lasted_ms, 1000 * RIG_AFTER_S);
    cr_assert_eq(rig_run(&rig, RIG_AFTER_S / 2), BALANCER_ORDERS);
    rig_apply(&rig);
    const struct cluster_decision *noted = &rig.map.balancing.decisions[0];
    cr_assert_eq(noted->cause, CLUSTER_CAUSE_AUTOMATIC);
    cr_assert_eq(noted->by, CLUSTER_BY_SIZE);
    cr_assert_eq(noted->subject, 2);
    cr_assert_eq(noted->before_per_mille, 2000);
    cr_assert_leq(noted->after_per_mille, 1130);
    cr_assert_eq(noted->count, rig.verdict.decision.count);
    cr_assert_geq(noted->bytes, 210 * RIG_MIB);
    cr_assert_eq(noted->lasted_ms, 1000 * RIG_AFTER_S);
    cr_assert_eq(noted->time_ms, rig.facts.unix_ms);
    cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S), BALANCER_MOVING);
    cr_assert_eq(rig.verdict.count, noted->count);
    rig_settle(&rig);
    cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S), BALANCER_BALANCED);
    rig_fini(&rig);
}

/* A burst stays in the mean for as long as an imbalance must last, and still causes nothing. */
Test(balancer, a_burst_is_no_imbalance)
{
    rig_init(&rig, CLUSTER_BY_LOAD);
    rig.map.groups[4].has_weight = true; /* Three shards with a weight, for the three nodes. */
    for (uint32_t v = 3; v < RIG_VNODES; v += RIG_SHARDS)
        rig.vnodes[v].traffic.reads = 0;
    cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_BALANCED);
    rig.vnodes[0].traffic.reads = rig.vnodes[4].traffic.reads = 10000000;
    cr_assert_eq(rig_run(&rig, RIG_AFTER_S / 2), BALANCER_WATCHING);
    rig.vnodes[0].traffic.reads = rig.vnodes[4].traffic.reads = 6000;
    cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_BALANCED);
    rig_fini(&rig);
}

/* Advice is the order that the mode ON would give. It stands between two plans, and outside the window. */
Test(balancer, recommends_without_ordering)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig.map.balancing.automatic.mode = CLUSTER_AUTO_RECOMMEND;
    rig.map.balancing.automatic.window_from_minute = 600;
    rig_skew(&rig, 1);
    cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_RECOMMENDS);
    for (int i = 0; i < 3 * RIG_AFTER_S; i++)
        cr_assert_eq(rig_run(&rig, 1), BALANCER_RECOMMENDS);
    cr_assert_null(rig.order);
    const struct cluster_decision advice = rig.verdict.decision;
    rig.map.balancing.automatic.mode = CLUSTER_AUTO_ON;
    rig.map.balancing.automatic.window_from_minute = 0;
    rig.map.version++;
    cr_assert_eq(rig_run(&rig, 1), BALANCER_ORDERS);
    cr_assert_eq(rig.verdict.decision.count, advice.count);
    cr_assert_eq(rig.verdict.decision.bytes, advice.bytes);
    rig_fini(&rig);
}

/* The order comes in the second in which the window opens. */
Test(balancer, waits_for_the_window)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig.map.balancing.automatic.window_from_minute = 10;
    rig.map.balancing.automatic.window_to_minute = 20;
    rig_skew(&rig, 1);
    cr_assert_eq(rig_run(&rig, 599), BALANCER_WINDOW);
    cr_assert_eq(rig.verdict.left_ms, 1000);
    cr_assert_eq(rig.verdict.decision.subject, 1);
    cr_assert_eq(rig_run(&rig, 1), BALANCER_ORDERS);
    rig_fini(&rig);
}

/* An order that the map never shows is given again, but not at once. */
Test(balancer, repeats_a_lost_order)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig_skew(&rig, 1);
    cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_ORDERS);
    cr_assert_eq(rig_run(&rig, 9), BALANCER_MOVING);
    cr_assert_eq(rig_run(&rig, 1), BALANCER_ORDERS);
    rig_fini(&rig);
}

/* Time without reports neither causes an order nor counts as part of the imbalance. */
Test(balancer, waits_for_reports)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig_skew(&rig, 1);
    rig_run(&rig, RIG_AFTER_S / 2);
    rig.leaders[3] = 0;
    cr_assert_eq(rig_run(&rig, 10 * RIG_AFTER_S), BALANCER_NO_REPORT);
    cr_assert_eq(rig.verdict.subject, 3);
    rig.leaders[3] = 1;
    cr_assert_eq(rig_run(&rig, RIG_AFTER_S - 10), BALANCER_LEARNING);
    cr_assert_eq(rig_run(&rig, RIG_AFTER_S), BALANCER_ORDERS);
    rig_fini(&rig);
}

/* A new leader finds in the map that its predecessors had to repeat themselves, and watches as long as they. */
Test(balancer, a_new_leader_is_as_calm)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    for (uint32_t shard = 1; shard <= 3; shard++) {
        rig_skew(&rig, shard);
        cr_assert_eq(rig_run(&rig, 20 * RIG_AFTER_S), BALANCER_ORDERS);
        rig_apply(&rig);
        rig_settle(&rig);
    }
    rig_change_leader(&rig);
    rig_skew(&rig, 4);
    cr_assert_eq(rig_run(&rig, 15 * RIG_AFTER_S), BALANCER_LEARNING);
    cr_assert_eq(rig_run(&rig, 3 * RIG_AFTER_S), BALANCER_ORDERS);
    rig_fini(&rig);
}

/* The ratios of a few keys mean nothing. */
Test(balancer, leaves_a_nearly_empty_cluster_alone)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    for (uint32_t v = 0; v < RIG_VNODES; v++)
        rig.vnodes[v].bytes = v % RIG_SHARDS == 0 ? 50000 : 0;
    cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S), BALANCER_BALANCED);
    cr_assert_eq(rig.verdict.decision.subject, 0);
    rig_fini(&rig);
}

/* Turning the mode off frees the reports and the histories. */
Test(balancer, keeps_no_memory_while_off)
{
    rig_init(&rig, CLUSTER_BY_LOAD);
    size_t idle_bytes = rig.counting.bytes;
    rig_skew(&rig, 1);
    cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_ORDERS);
    rig.map.balancing.automatic.mode = CLUSTER_AUTO_OFF;
    rig.map.version++;
    cr_assert_eq(rig_run(&rig, 5), BALANCER_OFF);
    cr_assert_eq(rig.counting.bytes, idle_bytes);
    rig_fini(&rig);
}

/* The map takes any time and throttle, and leaders may report the largest numbers. */
Test(balancer, survives_extreme_numbers)
{
    static const uint64_t extremes[] = {1, UINT64_MAX / 2 + 1, UINT64_MAX};
    for (uint32_t i = 0; i < 9; i++) {
        rig_init(&rig, (enum cluster_measure)(i % 3));
        rig.map.balancing.automatic.after_ms = rig.map.balancing.automatic.bytes_max =
            extremes[i / 3];
        rig_add_node(&rig);
        for (uint32_t v = 0; v < RIG_VNODES; v += 2)
            rig.vnodes[v] =
                (struct ring_usage){RING_USAGE_MAX, 0, {RING_USAGE_MAX, RING_USAGE_MAX, 0, 0}};
        enum balancer_state state = rig_run(&rig, 30);
        if (i < 3)
            cr_assert(state == BALANCER_ORDERS || state == BALANCER_NO_BETTER, "%d", state);
        else
            cr_assert_eq(state, BALANCER_LEARNING);
        rig_fini(&rig);
    }
}
