/* Automatic balancing on three whole nodes. tests/unit/ring/balancer tests when and what the core decides. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/version.h"
#include "ring/cluster/order_codec.h"
#include "shard/move/pace.h"
#include "tests/lib/long.h"
#include "tests/lib/trio_balance.h"
#include "tests/lib/trio_txn.h"

enum { VALUES = 100, VALUE_SIZE = 60000, VNODES = 64, VNODES_OF_FIRST = 22 };

static struct trio *trio;

static void begin(void)
{
    trio = trio_balance_new();
}

static void end(void)
{
    trio_free(trio);
}

TestSuite(node_balancer, .init = begin, .fini = end);

/* Gives shard 1 all data. */
static void skew(void)
{
    static const uint8_t value[VALUE_SIZE];
    for (unsigned i = 0, count = 0; count < VALUES; i++) {
        char key[16];
        snprintf(key, sizeof(key), "k%u", i);
        struct wire_op op = {.type = WIRE_OP_PUT,
                             .key = base_bytes_text(key),
                             .value = base_bytes_of(value, sizeof(value))};
        if (trio_group_of(trio, key) == 1)
            trio_txn_ask(trio, ++count, &op, 1, key);
    }
}

static void set_mode(enum cluster_auto_mode mode)
{
    trio_balance_set(trio, (struct cluster_auto_balance){.mode = mode, .after_ms = 2000});
}

static const Torc__Wire__BalancerStatus *told(void)
{
    uint32_t leader = trio_leader(trio, CLUSTER_PLACEMENT_GROUP);
    return leader == 0 ? NULL : trio_status(trio, leader)->balancer;
}

static const Torc__Wire__BalancerStatus *await_state(const char *state)
{
    const Torc__Wire__BalancerStatus *status = NULL;
    for (unsigned i = 0; i < 400; i++) {
        status = told();
        if (status != NULL && strcmp(status->state, state) == 0)
            return status;
        trio_run(trio, 250);
    }
    cr_assert_fail("not %s, but: %s", state, status == NULL ? "no verdict" : status->text);
    return NULL;
}

static uint32_t decisions(void)
{
    return trio_newest_map(trio)->balancing.decision_count;
}

#define SAYS(status, words) cr_assert_not_null(strstr((status)->text, words), "%s", (status)->text)

/* ---- Deciding ---- */

/* Neither before the mode is set, nor after it is off again, does a node send a message or have a verdict. */
Test(node_balancer, nothing_happens_while_it_is_off)
{
    trio_run(trio, 6000);
    cr_assert_eq(trio_sent(trio, WIRE_TYPE_USAGE), 0);
    set_mode(CLUSTER_AUTO_ON);
    await_state("balanced");
    cr_assert_null(trio_status(trio, 2)->balancer);
    cr_assert_eq(trio_metric(trio, 1, "torc_balance_state{state=\"balanced\"}"), 1);
    cr_assert_eq(trio_metric(trio, 2, "torc_balance_state{state=\"unknown\"}"), 1);
    set_mode(CLUSTER_AUTO_OFF);
    uint64_t sent = trio_sent(trio, WIRE_TYPE_USAGE);
    trio_run(trio, 6000);
    cr_assert(sent > 0 && trio_sent(trio, WIRE_TYPE_USAGE) == sent);
    cr_assert_null(told());
    cr_assert_eq(trio_metric(trio, 1, "torc_balance_state{state=\"off\"}"), 1);
}

/* A recommendation counts once, however long it stands, and moves nothing. The order ends the imbalance. */
Test(node_balancer, it_recommends_and_then_evens_out)
{
    skew();
    set_mode(CLUSTER_AUTO_RECOMMEND);
    const Torc__Wire__Decision *advice = await_state("recommends")->recommendation;
    cr_assert(advice->subject == 1 && advice->before_per_mille > 2900 && advice->count > 0);
    trio_run(trio, test_is_long() ? 70000 : 5000);
    cr_assert_eq(trio_metric(trio, 1, "torc_balance_recommendations_total"), 1);
    cr_assert_gt(trio_metric(trio, 1, "torc_balance_most_percent"), 290);
    cr_assert(decisions() == 0 && trio_owned(trio, 1) == VNODES_OF_FIRST);
    set_mode(CLUSTER_AUTO_ON);
    cr_assert_leq(await_state("balanced")->most_per_mille, 1150);
    const struct cluster_decision *first = &trio_newest_map(trio)->balancing.decisions[0];
    cr_assert(first->cause == CLUSTER_CAUSE_AUTOMATIC && first->subject == 1);
    cr_assert(first->time_ms > trio_wall_ms(trio) - trio_now_ms(trio) &&
              first->time_ms <= trio_wall_ms(trio));
    const Torc__Wire__StatusReply *status = trio_status(trio, 1);
    for (uint32_t group = 1; group <= TRIO_NODES; group++)
        cr_assert_leq(status->replicas[group]->bytes, VALUES * VALUE_SIZE / TRIO_NODES * 115 / 100);
    cr_assert_eq(trio_metric(trio, 1, "torc_balance_orders_total"), decisions());
}

/* The next leader of the placement group decides, and only after the dead one is back. */
Test(node_balancer, it_waits_for_a_node_that_is_down)
{
    skew();
    set_mode(CLUSTER_AUTO_ON);
    trio_kill(trio, 1);
    SAYS(await_state("degraded"), "node 1");
    trio_run(trio, 20000);
    cr_assert_eq(decisions(), 0);
    trio_start(trio, 1);
    await_state("balanced");
    cr_assert_gt(decisions(), 0);
}

/* The leader knows too little about a node that it hears, but that does not report. */
Test(node_balancer, it_waits_for_lost_reports)
{
    skew();
    trio_lose(trio, WIRE_TYPE_USAGE);
    set_mode(CLUSTER_AUTO_ON);
    trio_run(trio, 20000);
    cr_assert_eq(decisions(), 0);
    await_state("degraded");
}

/* Returns the verdict after some seconds in which the last report of node 2 before each step was this one. */
static const Torc__Wire__BalancerStatus *told_after(Torc__Wire__UsageReport report)
{
    for (unsigned i = 0; i < 30; i++) {
        cr_assert_eq(trio_balance_forge_report(trio, 2, &report), TORC_OK);
        trio_run(trio, 100);
    }
    return told();
}

Test(node_balancer, it_waits_for_the_troubles_that_nodes_report)
{
    static char version[] = TORC_VERSION, other[] = TORC_VERSION "1";
    Torc__Wire__UsageReport well = TORC__WIRE__USAGE_REPORT__INIT;
    well.version = version;
    well.level_max = TORC_LEVEL_MAX;
    Torc__Wire__UsageReport troubled = well, cut = well, patched = well, newer = well;
    troubled.has_trouble = true;
    cut.unreachable_node = 3;
    patched.version = other;
    newer.level_max++;
    set_mode(CLUSTER_AUTO_ON);
    await_state("balanced");
    cr_assert_str_eq(told_after(well)->state, "balanced");
    cr_assert_str_eq(told_after(troubled)->state, "degraded");
    SAYS(told(), "node 2");
    cr_assert_str_eq(told_after(cut)->state, "degraded");
    SAYS(told(), "node 3");
    cr_assert_str_eq(told_after(patched)->state, "upgrading");
    cr_assert_str_eq(told_after(newer)->state, "upgrading");
    await_state("balanced");
}

/* A voter that has lost its log is such a trouble. */
Test(node_balancer, a_node_reports_its_lost_replica)
{
    trio_kill(trio, 3);
    trio_disk_rot(trio, 3, 2);
    trio_start(trio, 3);
    set_mode(CLUSTER_AUTO_ON);
    trio_run(trio, 15000);
    cr_assert_str_eq(told()->state, "degraded");
    SAYS(told(), "node 3");
}

Test(node_balancer, a_report_has_at_most_as_many_shards_as_a_map)
{
    static Torc__Wire__GroupUsage usage = TORC__WIRE__GROUP_USAGE__INIT,
                                  *list[CLUSTER_GROUPS_MAX + 1];
    Torc__Wire__UsageReport report = TORC__WIRE__USAGE_REPORT__INIT;
    for (size_t i = 0; i <= CLUSTER_GROUPS_MAX; i++)
        list[i] = &usage;
    report.groups = list;
    report.n_groups = CLUSTER_GROUPS_MAX;
    set_mode(CLUSTER_AUTO_ON);
    cr_assert_eq(trio_balance_forge_report(trio, 2, &report), TORC_OK);
    report.n_groups++;
    cr_assert_eq(trio_balance_forge_report(trio, 2, &report), TORC_MALFORMED);
}

/* ---- The throttle and the window ---- */

/* Orders at most `count` vnodes of shard `from` to shard `to`. */
static void order(enum cluster_cause cause, uint32_t from, uint32_t to, size_t count)
{
    uint32_t vnodes[VNODES], targets[VNODES];
    Torc__Wire__Decision decision = TORC__WIRE__DECISION__INIT;
    Torc__Wire__SetTargets set = TORC__WIRE__SET_TARGETS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    for (uint32_t v = 0; v < VNODES && set.n_vnodes < count; v++) {
        if (trio_newest_map(trio)->targets[v] != from)
            continue;
        vnodes[set.n_vnodes++] = v;
        targets[set.n_targets++] = to;
    }
    decision.cause = cause;
    set.vnodes = vnodes;
    set.targets = targets;
    set.decision = &decision;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &set;
    trio_change(trio, &place);
}

static void set_moves(uint64_t bytes_max, bool paused)
{
    Torc__Wire__MoveSettings settings = TORC__WIRE__MOVE_SETTINGS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    settings.bytes_max = bytes_max;
    settings.paused = paused;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_MOVES;
    place.set_moves = &settings;
    trio_change(trio, &place);
}

/* Returns how many vnodes shard 1 owns after three more seconds. */
static uint32_t left_soon(void)
{
    trio_run(trio, 3000);
    return trio_owned(trio, 1);
}

static const struct cluster_auto_balance one_vnode_per_second = {.bytes_max = MOVE_PACE_VNODE_COST};

Test(node_balancer, the_throttle_holds_until_the_operator_sets_one)
{
    trio_balance_set(trio, one_vnode_per_second);
    order(CLUSTER_CAUSE_AUTOMATIC, 1, 2, VNODES);
    uint32_t left = left_soon();
    cr_assert(left >= VNODES_OF_FIRST - 5 && left < VNODES_OF_FIRST, "%u", left);
    cr_assert_not(shard_node_takes_bulk(trio_node(trio, 2)));
    set_moves(MOVE_PACE_UNLIMITED, true /* paused */);
    left = left_soon();
    cr_assert(left > 0 && left_soon() == left);
    set_moves(MOVE_PACE_UNLIMITED, false /* paused */);
    cr_assert_eq(left_soon(), 0);
}

Test(node_balancer, the_throttle_does_not_hold_for_the_operator)
{
    trio_balance_set(trio, one_vnode_per_second);
    order(CLUSTER_CAUSE_OPERATOR, 1, 2, VNODES);
    cr_assert_eq(left_soon(), 0);
}

static uint32_t close_window(void)
{
    uint32_t opens = (uint32_t)(trio_wall_ms(trio) / 60000) + 1;
    trio_balance_set(trio, (struct cluster_auto_balance){.window_from_minute = opens,
                                                         .window_to_minute = opens + 1});
    return opens;
}

/* No new map tells the leaders that the window has opened. */
Test(node_balancer, ordered_moves_wait_for_the_window)
{
    uint64_t opens_ms = close_window() * UINT64_C(60000);
    order(CLUSTER_CAUSE_AUTOMATIC, 1, 2, VNODES);
    trio_run(trio, opens_ms - trio_wall_ms(trio) - 100);
    cr_assert_eq(trio_owned(trio, 1), VNODES_OF_FIRST);
    cr_assert_eq(left_soon(), 0);
}

/* The operator's command waits until nothing moves, and must not wait for the window. */
Test(node_balancer, a_later_order_of_the_operator_takes_waiting_moves_along)
{
    close_window();
    order(CLUSTER_CAUSE_AUTOMATIC, 1, 2, VNODES);
    cr_assert_eq(left_soon(), VNODES_OF_FIRST);
    order(CLUSTER_CAUSE_OPERATOR, 3, 2, 1);
    cr_assert_eq(left_soon(), 0);
}

/* Automatic balancing is off, and its status stays absent. */
Test(node_balancer, the_leader_carries_an_order_out_and_tells_what_it_waits_for)
{
    Torc__Wire__MoveSettings moves = TORC__WIRE__MOVE_SETTINGS__INIT;
    Torc__Wire__ChangeOrder change = TORC__WIRE__CHANGE_ORDER__INIT;
    Torc__Wire__Place pause = TORC__WIRE__PLACE__INIT, give = TORC__WIRE__PLACE__INIT;
    const struct cluster_order wish = {.kind = CLUSTER_ORDER_GROW,
                                       .node_count = 1,
                                       .nodes = {1},
                                       .roles = {CLUSTER_ROLE_JOINS},
                                       .shards = 4};
    Torc__Wire__Order message = cluster_order_message(&wish, &(Torc__Wire__ShardWish){0});
    moves.paused = true;
    pause.change_case = TORC__WIRE__PLACE__CHANGE_SET_MOVES;
    pause.set_moves = &moves;
    change.action_case = TORC__WIRE__CHANGE_ORDER__ACTION_GIVE;
    change.give = &message;
    give.change_case = TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER;
    give.change_order = &change;
    trio_change(trio, &pause);
    trio_change(trio, &give);
    trio_run(trio, 10000);
    const Torc__Wire__OrderStatus *status = trio_status(trio, 1)->order;
    cr_assert(status != NULL && status->number == 1 && status->count == VNODES / 4 &&
              status->is_blocked);
    cr_assert_str_eq(status->step, "vnodes");
    cr_assert_str_eq(status->wait, "paused");
    cr_assert_eq(status->left_percent, 100);
    cr_assert(told() == NULL && trio_status(trio, 2)->order == NULL);
    moves.paused = false;
    trio_change(trio, &pause);
    uint32_t least = 100;
    for (int ms = 0; ms < 10000 && (status = trio_status(trio, 1)->order) != NULL; ms += 10) {
        cr_assert(status->left_percent >= 1 && status->left_percent <= 100);
        least = status->left_percent < least ? status->left_percent : least;
        trio_run(trio, 10);
    }
    cr_assert_lt(least, 100);
    trio_run(trio, 10000);
    cr_assert(trio_newest_map(trio)->order.state == CLUSTER_ORDER_DONE &&
              trio_owned(trio, 4) == VNODES / 4);
    cr_assert_null(trio_status(trio, 1)->order);
}

/* Node 2 gets its questions and sends its reports through node 3. */
Test(node_balancer, an_order_ends_although_the_leader_cannot_reach_a_node)
{
    Torc__Wire__ChangeOrder change = TORC__WIRE__CHANGE_ORDER__INIT;
    Torc__Wire__Place give = TORC__WIRE__PLACE__INIT;
    const struct cluster_order wish = {.kind = CLUSTER_ORDER_GROW,
                                       .node_count = 1,
                                       .nodes = {1},
                                       .roles = {CLUSTER_ROLE_JOINS},
                                       .shards = 4};
    Torc__Wire__Order message = cluster_order_message(&wish, &(Torc__Wire__ShardWish){0});
    change.action_case = TORC__WIRE__CHANGE_ORDER__ACTION_GIVE;
    change.give = &message;
    give.change_case = TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER;
    give.change_order = &change;
    trio_cut(trio, 1, 2, true);
    trio_cut(trio, 2, 1, true);
    trio_run(trio, 5000);
    trio_change(trio, &give);
    trio_run(trio, 20000);
    cr_assert_eq(trio_leader(trio, CLUSTER_PLACEMENT_GROUP), 1);
    cr_assert_eq(trio_newest_map(trio)->order.state, CLUSTER_ORDER_DONE);
}
