#include "ring/order/runner.h"

#include <criterion/criterion.h>

#include "ring/cluster/change.h"
#include "ring/cluster/order_change.h"
#include "tests/lib/counting.h"
#include "tests/unit/ring/order/rig.h"

static struct counting counting;
static struct order_runner *runner;
static uint64_t now_ms = 1000, vnode_bytes = MIB;

/* A grow from three shards to four, with an allocator that finds leaks. */
static void begin(void)
{
    rig_init((struct rig_shape){3, 1, 3, 6});
    struct cluster_map first = rig.map;
    cluster_map_init(&rig.map, counting_init(&counting));
    cluster_map_copy(&rig.map, &first);
    cluster_map_fini(&first);
    cr_assert_eq(rig_give((struct rig_wish){.joins = rig_add_machine(1), .by = CLUSTER_BY_LOAD}),
                 TORC_OK);
    cr_assert(rig_run_to(CLUSTER_STEP_ADD_SHARDS));
    runner = order_runner_new(&rig.map);
}

static void end(void)
{
    order_runner_free(runner);
    rig_fini();
    counting_fini(&counting);
}

static void report(uint64_t span_ms)
{
    for (uint32_t v = 0; v < 64; v++) {
        uint64_t bytes = vnode_bytes;
        const Torc__Wire__GroupUsage usage = {.group = rig.map.owners[v],
                                              .knows_bytes = true,
                                              .n_vnode_steps = 1,
                                              .vnode_steps = &v,
                                              .n_bytes = 1,
                                              .bytes = &bytes,
                                              .n_load_spans_ms = 1,
                                              .load_spans_ms = &span_ms};
        order_runner_take_report(runner, &rig.map, now_ms, 1 /* node */, &usage);
    }
}

static const Torc__Wire__Place *turn(void)
{
    uint64_t due_ms = order_runner_due_ms(runner, &rig.map.order);
    now_ms = due_ms > now_ms ? due_ms : now_ms;
    return order_runner_turn(runner, rig_facts(), now_ms);
}

Test(order_runner, plans_only_with_fresh_reports_and_repeats_a_lost_change)
{
    begin();
    report(0);
    cr_assert_null(turn());
    cr_assert_eq(order_runner_progress(runner, &rig.map.order)->verdict.wait, ORDER_WAIT_REPORT);
    report(30000);
    report(0); /* A new leader of the shard does not take the known load away. */
    for (unsigned i = 0; i < ORDER_REPORT_AGE_MS_MAX / ORDER_RETRY_MS; i++)
        cr_assert_eq(turn()->change_case, TORC__WIRE__PLACE__CHANGE_ADD_GROUP);
    cr_assert_null(turn());
    cr_assert_eq(rig_cancel(), TORC_OK);
    cr_assert(order_runner_due_ms(runner, &rig.map.order) == 0 &&
              order_runner_progress(runner, &rig.map.order) == NULL);
    end();
}

static const struct order_progress *look(void)
{
    report(30000);
    cr_assert_null(turn());
    return order_runner_progress(runner, &rig.map.order);
}

Test(order_runner, a_repair_does_not_count_for_the_rate_of_vnodes)
{
    begin();
    cr_assert(rig_run_to(CLUSTER_STEP_REMOVE_SHARDS));
    rig.map.groups[1].replicas[0].voter = false;
    const uint64_t with_copy = look()->verdict.bytes_left;
    rig.map.groups[1].replicas[0].voter = true;
    cr_assert_lt(look()->verdict.bytes_left, with_copy);
    for (unsigned i = 0; i < 20; i++)
        cr_assert_eq(look()->left_ms, 0, "no vnode has arrived");
    end();
}

Test(order_runner, empty_vnodes_take_time)
{
    begin();
    cr_assert(rig_run_to(CLUSTER_STEP_REMOVE_SHARDS));
    vnode_bytes = 0;
    while (look()->verdict.count > 3)
        rig_work(1);
    cr_assert_geq(look()->left_ms, 3 * ORDER_LOOK_MS);
    end();
}

/* One vnode moves between two looks. The replicas afterwards get the rate of repairs. */
Test(order_runner, the_time_left_follows_the_rate)
{
    unsigned estimates = 0;
    const char *text;
    begin();
    while (cluster_order_is_under_way(&rig.map.order) && now_ms < 60000) {
        report(30000);
        const Torc__Wire__Place *change = turn();
        const struct order_progress *progress = order_runner_progress(runner, &rig.map.order);
        estimates += progress->left_ms > 0;
        cr_assert(progress->left_ms == 0 ||
                  progress->left_ms == progress->verdict.count * ORDER_LOOK_MS +
                                           rig.map.order.later_bytes * 1000 / (8 * MIB));
        if (change == NULL)
            rig_work(1);
        else
            cr_assert_eq(cluster_change_apply(&rig.map, change, &text), TORC_OK);
    }
    cr_assert(rig.map.order.state == CLUSTER_ORDER_DONE && estimates > 0);
    end();
}

/* Shard 4 has no vnodes, and its leader counts all the same. */
static void report_leaders(const uint32_t leaders[5], uint64_t round)
{
    for (uint32_t shard = 1; shard <= 4; shard++)
        order_runner_take_report(runner, &rig.map, now_ms, leaders[shard],
                                 &(Torc__Wire__GroupUsage){.group = shard, .round = round});
}

static void begin_leader_balance(void)
{
    rig_init((struct rig_shape){3, 1, 4, 6});
    for (uint32_t v = 0; v < 64; v++)
        rig.map.owners[v] = rig.map.targets[v] = 1 + v % 3;
    const struct cluster_order wish = {.kind = CLUSTER_ORDER_LEADERS, .wish.command = 1};
    cr_assert_eq(cluster_order_give(&rig.map.order, &rig.map, &wish, &(struct wire_sentence){0}),
                 TORC_OK);
    runner = order_runner_new(&rig.map);
}

/* Returns the number of hand-overs, or -1 if the turn has no step for leaders. */
static int hand_over(void)
{
    const char *text;
    const Torc__Wire__Place *change = turn();
    const struct order_handovers *handovers = order_runner_handovers(runner);
    cr_assert(change == NULL || cluster_change_apply(&rig.map, change, &text) == TORC_OK);
    return handovers == NULL ? -1 : (int)handovers->count;
}

Test(order_runner, leaders_are_planned_again_only_from_reports_after_the_hand_overs)
{
    static const uint32_t before[] = {0, 1, 1, 1, 1}, after[] = {0, 1, 1, 2, 3};
    begin_leader_balance();
    cr_assert_eq(hand_over(), -1);
    report_leaders(before, 1);
    cr_assert_eq(hand_over(), 2);
    report_leaders(before, 1);
    cr_assert(hand_over() == -1 && hand_over() == -1);
    cr_assert_eq(order_runner_progress(runner, &rig.map.order)->verdict.wait, ORDER_WAIT_LEADERS);
    report_leaders(after, 2);
    report_leaders(before, 1); /* The old leader has not noticed its successor yet. */
    cr_assert_eq(hand_over(), 0);
    cr_assert_eq(hand_over(), -1);
    cr_assert_eq(rig.map.order.state, CLUSTER_ORDER_DONE);
    order_runner_free(runner);
    rig_fini();
}

Test(order_runner, hand_overs_that_fail_get_rarer_and_end)
{
    uint64_t tried_ms = 0, pause_ms = 0;
    begin_leader_balance();
    while (cluster_order_is_under_way(&rig.map.order) && now_ms < 20000) {
        report_leaders((uint32_t[]){0, 1, 1, 1, 1}, 1);
        if (hand_over() < 0)
            continue;
        cr_assert(tried_ms == 0 || now_ms - tried_ms > pause_ms);
        pause_ms = tried_ms == 0 ? 0 : now_ms - tried_ms;
        tried_ms = now_ms;
    }
    cr_assert(rig.map.order.state == CLUSTER_ORDER_DONE && pause_ms > 3000);
    order_runner_free(runner);
    rig_fini();
}
