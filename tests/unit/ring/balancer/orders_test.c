#include "ring/balancer/orders.h"

#include <criterion/criterion.h>

#include "tests/unit/ring/balancer/rig.h"

static struct rig rig;

static void start_skewed(void)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig_skew(&rig, 1);
    rig_run(&rig, RIG_AFTER_S / 2);
}

/* The wait counts from the end of the moves, whether or not they have a decision. */
Test(balancer, yields_to_other_moves)
{
    for (int has_decision = 0; has_decision < 2; has_decision++) {
        start_skewed();
        rig_order(&rig, 1, 3, has_decision ? CLUSTER_CAUSE_OPERATOR : 0);
        cr_assert_eq(rig_run(&rig, 10 * RIG_AFTER_S), BALANCER_OTHER_MOVES);
        cr_assert_eq(rig.verdict.count, 1);
        rig_settle(&rig);
        cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_YIELDING);
        cr_assert_eq(rig_run(&rig, 1), BALANCER_ORDERS);
        rig_fini(&rig);
    }
}

/* The steps of a grow leave no decision, and each of them starts the wait again. */
Test(balancer, yields_to_new_nodes_and_shards)
{
    start_skewed();
    rig_add_node(&rig);
    cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_YIELDING);
    rig_add_shard(&rig);
    cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_YIELDING);
    cr_assert_eq(rig_run(&rig, 1), BALANCER_ORDERS);
    rig_fini(&rig);
}

/* A new leader does not know when the operator's moves ended. */
Test(balancer, a_new_leader_yields_too)
{
    start_skewed();
    rig_order(&rig, 1, 3, CLUSTER_CAUSE_OPERATOR);
    rig.facts.unix_ms += UINT64_C(3600000);
    rig_settle(&rig);
    rig_change_leader(&rig);
    cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_YIELDING);
    rig_fini(&rig);
}

static void order_and_cancel(void)
{
    start_skewed();
    cr_assert_eq(rig_run(&rig, RIG_AFTER_S), BALANCER_ORDERS);
    rig_apply(&rig);
    rig_run(&rig, 1);
    for (uint32_t v = 0; v < RIG_VNODES; v++)
        rig_order(&rig, v, rig.map.owners[v], CLUSTER_CAUSE_CANCEL);
    cr_assert_eq(rig_run(&rig, 10 * RIG_AFTER_S), BALANCER_CANCELLED);
}

/* A cancel holds for a day, also over a change of the leader. */
Test(balancer, keeps_to_a_cancel)
{
    order_and_cancel();
    rig.facts.unix_ms += UINT64_C(1000) * (RIG_DAY_S - 20 * RIG_AFTER_S);
    rig_change_leader(&rig);
    cr_assert_eq(rig_run(&rig, 10 * RIG_AFTER_S - 1), BALANCER_CANCELLED);
    cr_assert_eq(rig_run(&rig, 2), BALANCER_ORDERS);
    rig_fini(&rig);
}

/* The operator's next order ends the wait. */
Test(balancer, a_new_order_ends_the_hold_of_a_cancel)
{
    order_and_cancel();
    rig_order(&rig, 1, 3, CLUSTER_CAUSE_OPERATOR);
    rig_settle(&rig);
    cr_assert_eq(rig_run(&rig, 3 * RIG_AFTER_S), BALANCER_ORDERS);
    rig_fini(&rig);
}

/* A cancel with a time from the future holds for one day too, and not until that time. */
Test(balancer, a_wrong_clock_prolongs_no_cancel)
{
    order_and_cancel();
    rig.facts.unix_ms /= 2;
    rig_change_leader(&rig);
    cr_assert_eq(rig_run(&rig, 1), BALANCER_CANCELLED);
    cr_assert_eq(rig.verdict.left_ms, 1000 * RIG_DAY_S);
    rig_fini(&rig);
}

static void start_unchosen(void)
{
    rig_init(&rig, CLUSTER_BY_VNODES);
    rig.map.balancing.is_chosen = false;
}

/* A cluster that never chose is balanced by size, and remembers that from the first order on. */
Test(balancer, chooses_size)
{
    start_unchosen();
    rig_skew(&rig, 1);
    cr_assert_eq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_ORDERS);
    rig_apply(&rig);
    cr_assert(rig.map.balancing.is_chosen);
    cr_assert_eq(rig.map.balancing.by, CLUSTER_BY_SIZE);
    rig_fini(&rig);
}

/* Without a choice, only a shard that the balancer has seen added is known not to have been emptied. */
Test(balancer, fills_only_a_new_shard_without_a_choice)
{
    start_unchosen();
    rig_run(&rig, 1);
    rig_add_shard(&rig);
    cr_assert_eq(rig_run(&rig, 3 * RIG_AFTER_S), BALANCER_ORDERS);
    rig_change_leader(&rig);
    cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S), BALANCER_UNCHOSEN);
    cr_assert_eq(rig.verdict.subject, 5);
    rig_fini(&rig);

    start_unchosen();
    rig_run(&rig, 1);
    for (uint32_t v = 1; v < RIG_VNODES; v += RIG_SHARDS)
        rig_order(&rig, v, v % 3 == 0 ? 1 : v % 3 + 2, 0);
    rig_settle(&rig);
    cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S), BALANCER_UNCHOSEN);
    cr_assert_eq(rig.verdict.subject, 2);
    rig_fini(&rig);
}
