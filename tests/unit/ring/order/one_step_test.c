/*
 * The orders of one step, and the orders for single nodes, from their wish to their end.
 */
#include <criterion/criterion.h>
#include <string.h>

#include "ring/cluster/change.h"
#include "ring/cluster/order_change.h"
#include "ring/cluster/order_codec.h"
#include "tests/unit/ring/order/rig.h"

#define GIB (UINT64_C(1) << 30)

static struct order_plan plan;
static const char *text;

static void end(void)
{
    order_plan_clear(&plan);
    rig_fini();
}

TestSuite(order_one_step, .fini = end);

static enum torc_status send_order(struct cluster_order order)
{
    Torc__Wire__ShardWish part;
    Torc__Wire__Order message = cluster_order_message(&order, &part);
    Torc__Wire__ChangeOrder change = {.action_case = TORC__WIRE__CHANGE_ORDER__ACTION_GIVE,
                                      .give = &message};
    const Torc__Wire__Place place = {.change_case = TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER,
                                     .change_order = &change};
    return cluster_change_apply(&rig.map, &place, &text);
}

static struct cluster_order order_of(enum cluster_order_kind kind, struct cluster_shard_wish wish)
{
    static uint64_t commands;
    wish.command = ++commands;
    return (struct cluster_order){.kind = kind, .wish = wish};
}

static struct cluster_order addition(uint32_t count, struct cluster_shard_wish wish)
{
    struct cluster_order order = order_of(CLUSTER_ORDER_ADD_SHARDS, wish);
    order.shards = rig.map.group_count - 1 + count;
    order.first_new_shard = rig.map.next_group;
    return order;
}

/* With the shard 0, no weight is named. */
static struct cluster_order rebalance(enum cluster_measure by, uint32_t shard, uint32_t weight)
{
    struct cluster_order order = order_of(
        CLUSTER_ORDER_REBALANCE, (struct cluster_shard_wish){.weight_count = shard != 0,
                                                             .weighted = {shard},
                                                             .weights = {weight},
                                                             .chooses = by != CLUSTER_BY_VNODES});
    order.by = by;
    return order;
}

static struct cluster_order removal(uint32_t shard)
{
    return order_of(CLUSTER_ORDER_REMOVE_SHARD, (struct cluster_shard_wish){.removed = shard});
}

static struct cluster_order balance(enum cluster_order_kind kind, enum cluster_measure by)
{
    struct cluster_order order = order_of(kind, (struct cluster_shard_wish){0});
    order.by = by;
    return order;
}

/* Gives the order, and makes its changes. No data moves yet. */
static void begin(struct cluster_order order)
{
    cr_assert_eq(send_order(order), TORC_OK, "%s", text);
    while (cluster_order_is_exclusive(&rig.map.order))
        cr_assert(rig_step(), "%s", rig.verdict.reason.text);
}

static void finish(void)
{
    cr_assert(rig_run_to(CLUSTER_STEP_END), "%s", rig.verdict.reason.text);
}

static void run(struct cluster_order order)
{
    cr_assert_eq(send_order(order), TORC_OK, "%s", text);
    finish();
}

static enum torc_status preview(struct cluster_order wish)
{
    struct cluster_order order = {0};
    struct order_facts facts = rig_facts();
    cr_assert_eq(cluster_order_give(&order, &rig.map, &wish, &(struct wire_sentence){0}), TORC_OK);
    facts.order = &order;
    return order_plan_preview(&facts, &plan);
}

static uint32_t planned_for(uint32_t shard)
{
    uint32_t count = 0;
    for (uint32_t v = 0; v < 1U << rig.map.vnode_bits; v++)
        count += plan.later.targets[v] == shard;
    return count;
}

static const struct cluster_decision *last_decision(void)
{
    return &rig.map.balancing.decisions[rig.map.balancing.decision_count - 1];
}

/* Each order does only its own part, also while a node is down. */
Test(order_one_step, a_shard_is_added_filled_emptied_and_removed)
{
    rig_init((struct rig_shape){4, 1, 3, 6});
    rig_set_liveness(8, CLUSTER_SILENT);
    const uint32_t replicas = rig_replicas_on(4);
    run(addition(1, (struct cluster_shard_wish){.consensus = CLUSTER_CONSENSUS_RAFT}));
    cr_assert(rig.map.groups[4].consensus == CLUSTER_CONSENSUS_RAFT && rig.copied == 0);
    run(rebalance(CLUSTER_BY_VNODES, 0, 0));
    cr_assert(rig_vnodes_of(4) == 16 && rig.copied == 16 * MIB && !rig.map.balancing.is_chosen);
    cr_assert(last_decision()->cause == CLUSTER_CAUSE_OPERATOR &&
              last_decision()->bytes == 16 * MIB);
    cr_assert_eq(preview(removal(4)), TORC_CONDITION);
    run(rebalance(CLUSTER_BY_VNODES, 4, 0));
    cr_assert(rig_vnodes_of(4) == 0 && !rig.map.groups[4].has_weight);
    begin(removal(4));
    cr_assert_eq(rig_cancel(), TORC_CONDITION);
    finish();
    cr_assert(rig.map.group_count == 4 && rig_replicas_on(4) == replicas);
}

Test(order_one_step, a_lost_majority_holds_up_only_a_plan_that_needs_figures)
{
    rig_init((struct rig_shape){5, 1, 3, 6});
    rig_set_liveness(8 | 16, CLUSTER_SILENT);
    begin(addition(1, (struct cluster_shard_wish){0}));
    begin(rebalance(CLUSTER_BY_VNODES, 0, 0));
    cr_assert_eq(send_order(rebalance(CLUSTER_BY_SIZE, 0, 0)), TORC_OK);
    cr_assert(!rig_step() && rig.verdict.wait == ORDER_WAIT_MAJORITY);
}

Test(order_one_step, moves_to_a_shard_without_a_majority_are_blocked)
{
    rig_init((struct rig_shape){5, 1, 3, 6});
    begin(rebalance(CLUSTER_BY_VNODES, 1, 3));
    cr_assert(!rig_step() && rig.verdict.wait == ORDER_WAIT_VNODES);
    rig_set_liveness(2 | 4 | 8 | 16, CLUSTER_SILENT);
    cr_assert(!rig_step() && rig.verdict.wait == ORDER_WAIT_MAJORITY);
}

/* The previous release would refuse these orders, so no replica may take them at its level. */
Test(order_one_step, the_new_orders_need_their_level)
{
    rig_init((struct rig_shape){4, 1, 3, 6});
    struct cluster_order leave = rig_order_of((struct rig_wish){.leaves = 8});
    leave.kind = CLUSTER_ORDER_REPLACE;
    rig.map.feature_level = CLUSTER_LEVEL_SAFE - 1;
    cr_assert_eq(send_order(rebalance(CLUSTER_BY_VNODES, 0, 0)), TORC_INVALID);
    cr_assert_eq(send_order(balance(CLUSTER_ORDER_REPLICAS, CLUSTER_BY_VNODES)), TORC_INVALID);
    cr_assert_eq(send_order(balance(CLUSTER_ORDER_LEADERS, CLUSTER_BY_VNODES)), TORC_INVALID);
    cr_assert_eq(send_order(leave), TORC_INVALID);
    cr_assert_eq(rig.map.order.number, 0);
}

/* A message that is sent again adds nothing, and another command with the same plan fails. */
Test(order_one_step, a_shard_is_added_once)
{
    rig_init((struct rig_shape){3, 1, 3, 6});
    const struct cluster_order first = addition(2, (struct cluster_shard_wish){0}),
                               second = addition(2, (struct cluster_shard_wish){0});
    cr_assert_eq(send_order(first), TORC_OK);
    cr_assert_eq(send_order(second), TORC_CONDITION);
    cr_assert(rig_step());
    rig_work(0); /* A new leader plans the second shard. */
    cr_assert_eq(send_order(first), TORC_OK);
    finish();
    cr_assert_eq(send_order(first), TORC_OK);
    cr_assert_eq(send_order(second), TORC_STALE);
    cr_assert(rig.map.group_count == 6 && rig.map.order.number == 1);
}

Test(order_one_step, it_gives_way_after_its_step_and_to_a_repair_at_once)
{
    rig_init((struct rig_shape){5, 1, 3, 6});
    cr_assert_eq(send_order(rebalance(CLUSTER_BY_VNODES, 1, 2)), TORC_OK);
    cr_assert_eq(rig_give((struct rig_wish){.leaves = 8}), TORC_CONDITION);
    cr_assert(rig_step());
    begin(addition(1, (struct cluster_shard_wish){0}));
    finish();
    cr_assert_eq(rig_vnodes_of(1), 32);
    cr_assert_eq(send_order(rebalance(CLUSTER_BY_VNODES, 0, 0)), TORC_OK);
    cr_assert_eq(rig_give((struct rig_wish){.dead = 16}), TORC_OK);
    cr_assert_eq(rig.map.order.kind, CLUSTER_ORDER_SHRINK);
    cr_assert_eq(send_order(rebalance(CLUSTER_BY_VNODES, 0, 0)), TORC_CONDITION);
}

Test(order_one_step, a_cancel_removes_new_shards_and_leaves_vnodes_where_they_are)
{
    rig_init((struct rig_shape){3, 1, 2, 6});
    begin(addition(2, (struct cluster_shard_wish){0}));
    cr_assert_eq(rig_cancel(), TORC_OK);
    finish();
    cr_assert(rig.map.group_count == 3 && rig.map.order.state == CLUSTER_ORDER_CANCELLED);
    begin(rebalance(CLUSTER_BY_VNODES, 1, 0));
    rig_work(5);
    cr_assert_eq(rig_cancel(), TORC_OK);
    finish();
    rig_work(UINT32_MAX);
    cr_assert(rig_vnodes_of(1) == 27 && last_decision()->cause == CLUSTER_CAUSE_CANCEL);
}

/* Two nodes of one host get a new shard only with `force`, and so does a disk without room. */
Test(order_one_step, new_shards_keep_the_rule_unless_they_are_forced)
{
    rig_init((struct rig_shape){3, 2, 3, 6});
    rig_set_liveness(4, CLUSTER_SILENT);
    cr_assert_eq(preview(addition(1, (struct cluster_shard_wish){0})), TORC_CONDITION);
    cr_assert_not_null(strstr(plan.refusal.text, "--force"));
    cr_assert_eq(preview(addition(1, (struct cluster_shard_wish){.replicas = 5, .force = true})),
                 TORC_CONDITION);
    cr_assert_not_null(strstr(plan.refusal.text, "--replicas"));
    cr_assert_eq(preview(addition(1, (struct cluster_shard_wish){.force = true})), TORC_OK);
    cr_assert(plan.is_crowded && plan.roomless == 0);
    rig_set_liveness(4, CLUSTER_ALIVE);
    rig.nodes[5].disk.free = 0;
    cr_assert_eq(preview(addition(1, (struct cluster_shard_wish){.force = true})), TORC_OK);
    cr_assert(!plan.is_crowded && plan.roomless == 0);
    rig.nodes[6].disk.free = 0;
    cr_assert_eq(preview(addition(1, (struct cluster_shard_wish){0})), TORC_CONDITION);
    cr_assert_eq(preview(addition(1, (struct cluster_shard_wish){.force = true})), TORC_OK);
    cr_assert_geq(plan.roomless, 5);
}

/* A shard that is being emptied gets no vnodes, unless the order gives it a weight. */
Test(order_one_step, a_shard_that_is_emptied_gets_nothing)
{
    rig_init((struct rig_shape){3, 1, 2, 6});
    begin(rebalance(CLUSTER_BY_VNODES, 2, 0));
    cr_assert_eq(preview(rebalance(CLUSTER_BY_VNODES, 0, 0)), TORC_OK);
    cr_assert(planned_for(2) == 0 && !plan.vnodes.is_due);
    cr_assert_eq(preview(rebalance(CLUSTER_BY_VNODES, 2, 1)), TORC_OK);
    cr_assert_eq(planned_for(2), 32);
    cr_assert_eq(preview(rebalance(CLUSTER_BY_VNODES, 1, 0)), TORC_INVALID);
}

/* A later order has the weights that the map keeps, and changes only those that it names. */
Test(order_one_step, the_choice_of_the_map_holds)
{
    rig_init((struct rig_shape){3, 1, 3, 6});
    run(rebalance(CLUSTER_BY_SIZE, 2, 2));
    cr_assert(rig_vnodes_of(2) == 32 && rig.map.balancing.by == CLUSTER_BY_SIZE);
    cr_assert_eq(preview(rebalance(CLUSTER_BY_SIZE, 2, 2)), TORC_OK);
    cr_assert_not(plan.vnodes.is_due);
    run(rebalance(CLUSTER_BY_SIZE, 3, 5));
    cr_assert(cluster_map_weight(&rig.map.groups[2]) == 2 &&
              cluster_map_weight(&rig.map.groups[3]) == 5);
}

/* Moves that were ordered for another measure are given up if the plan needs none of them. */
Test(order_one_step, useless_moves_are_given_up)
{
    rig_init((struct rig_shape){3, 1, 2, 6});
    for (uint32_t v = 0; v < 64; v++) {
        rig.map.owners[v] = 1 + v % 2;
        rig.map.targets[v] = v < 48 ? 2 - v % 2 : 1;
    }
    cr_assert_eq(preview(rebalance(CLUSTER_BY_SIZE, 0, 0)), TORC_OK);
    cr_assert_arr_eq(plan.later.targets, rig.map.owners, 64 * sizeof(uint32_t));
}

/* A shard gets only what its disks have room for, and one that cannot be emptied is no plan. Two nodes that report
 * the same disk must not both count on all of its free space. */
Test(order_one_step, the_disks_limit_a_rebalance)
{
    rig_init((struct rig_shape){3, 2, 2, 6});
    for (uint32_t v = 0; v < 64; v++) {
        rig.map.owners[v] = rig.map.targets[v] = 1;
        rig_vnodes[v].usage.bytes = GIB;
    }
    for (uint32_t disks = 2; disks > 0; disks--) {
        for (uint32_t node = 1; node <= 2; node++)
            rig.nodes[node].disk =
                (struct cluster_disk){.size = 100 * GIB, .free = 21 * GIB, .id = node % disks};
        cr_assert_eq(preview(rebalance(CLUSTER_BY_SIZE, 0, 0)), TORC_OK);
        cr_assert(planned_for(2) == 10 * disks && plan.vnodes.balance.lacks_room, "%u",
                  planned_for(2));
    }
    cr_assert_eq(preview(rebalance(CLUSTER_BY_SIZE, 1, 0)), TORC_CONDITION);
}

/* A REPLACE in which nodes only join, or only leave, moves replicas and nothing else. */
Test(order_one_step, single_nodes_join_and_leave_without_a_change_of_shards)
{
    rig_init((struct rig_shape){3, 1, 3, 6});
    struct cluster_order order = rig_order_of((struct rig_wish){.joins = rig_add_machine(1)});
    order.kind = CLUSTER_ORDER_REPLACE;
    run(order);
    cr_assert_str_eq(cluster_order_name(&rig.map.order), "node add");
    cr_assert(rig_replicas_on(4) == 3 && rig.map.group_count == 4);
    order = rig_order_of((struct rig_wish){.leaves = 1});
    order.kind = CLUSTER_ORDER_REPLACE;
    run(order);
    cr_assert_str_eq(cluster_order_name(&rig.map.order), "node remove");
    cr_assert(rig.map.node_count == 3 && rig.map.group_count == 4);
    cr_assert(!rig.map.order.has_set_targets && !rig.map.balancing.is_chosen);
}

/* ---- Replicas ---- */

Test(order_one_step, replicas_even_out_by_each_measure_and_nothing_else_changes)
{
    for (enum cluster_measure by = CLUSTER_BY_VNODES; by <= CLUSTER_BY_SIZE; by++) {
        rig_init((struct rig_shape){3, 1, 4, 6});
        rig_add_machine(1);
        cr_assert_eq(preview(balance(CLUSTER_ORDER_REPLICAS, by)), TORC_OK);
        cr_assert(plan.replicas.figures.count == 3 && plan.replicas.figures.by == by);
        begin(balance(CLUSTER_ORDER_REPLICAS, by));
        cr_assert(!rig_step() && rig.verdict.wait == ORDER_WAIT_REPLICAS);
        cr_assert(rig.verdict.bytes_left == 48 * MIB &&
                  rig.verdict.step == CLUSTER_STEP_LATE_REPLICAS);
        finish();
        cr_assert(rig_replicas_on(4) == 3 && rig.copied == 48 * MIB);
        cr_assert(last_decision()->cause == CLUSTER_CAUSE_OPERATOR && last_decision()->count == 3);
        cr_assert(rig.map.group_count == 5 && !rig.map.balancing.is_chosen);
        rig_fini();
    }
    rig_init((struct rig_shape){3, 1, 1, 6});
}

/* A node is down, and then copies are under way. Neither holds the step up, and their shards stay as they are. */
Test(order_one_step, a_balance_of_replicas_spares_shards_in_trouble_or_in_motion)
{
    rig_init((struct rig_shape){5, 1, 9, 6});
    rig_add_machine(1);
    rig_set_liveness(1, CLUSTER_SILENT);
    begin(balance(CLUSTER_ORDER_REPLICAS, CLUSTER_BY_VNODES));
    cr_assert_gt(rig_replicas_on(6), 0);
    rig_add_machine(1);
    begin(balance(CLUSTER_ORDER_REPLICAS, CLUSTER_BY_VNODES));
    for (uint32_t g = 0; g < rig.map.group_count; g++) {
        const struct cluster_map_group *group = &rig.map.groups[g];
        cr_assert(cluster_map_replica_on(group, 1) == NULL || group->replica_count == 3);
        cr_assert(cluster_map_replica_on(group, 6) == NULL ||
                  cluster_map_replica_on(group, 7) == NULL);
    }
    finish();
    cr_assert_eq(rig_replicas_on(1), 6);
}

Test(order_one_step, a_cancel_keeps_the_replicas_that_have_arrived_and_gives_up_the_others)
{
    rig_init((struct rig_shape){3, 1, 7, 6});
    rig_add_machine(1);
    begin(balance(CLUSTER_ORDER_REPLICAS, CLUSTER_BY_VNODES));
    cr_assert_eq(rig_replicas_on(4), 6);
    rig_work(2);
    cr_assert_eq(rig_cancel(), TORC_OK);
    finish();
    rig_work(UINT32_MAX);
    cr_assert(rig_replicas_on(4) == 2 && rig.map.order.state == CLUSTER_ORDER_CANCELLED);
}

/* The preview has all moves, although the cluster needs several plans for them. */
Test(order_one_step, a_large_balance_of_replicas_continues_plans_that_are_cut_short)
{
    rig_init((struct rig_shape){3, 1, 1023, 10});
    rig_add_machine(1);
    cr_assert_eq(preview(balance(CLUSTER_ORDER_REPLICAS, CLUSTER_BY_VNODES)), TORC_OK);
    cr_assert_eq(plan.replicas.figures.count, 768);
    run(balance(CLUSTER_ORDER_REPLICAS, CLUSTER_BY_VNODES));
    cr_assert(rig_replicas_on(4) == 768 && rig.map.balancing.decision_count > 1);
}

/* ---- Leaders ---- */

static uint32_t leaders[7], unfit[7];

/* Node 1 leads all six shards. */
static void pile_leaders(enum cluster_measure by)
{
    for (uint32_t g = 1; g <= 6; g++)
        leaders[g] = 1;
    cr_assert_eq(send_order(balance(CLUSTER_ORDER_LEADERS, by)), TORC_OK, "%s", text);
}

/* Takes the order to its end, with hand-overs that succeed at once. Returns their number. */
static size_t move_leaders(const uint32_t *known_unfit)
{
    size_t count = 0;
    while (cluster_order_is_under_way(&rig.map.order)) {
        struct order_facts facts = rig_facts();
        facts.leaders = leaders;
        facts.unfit = known_unfit;
        struct order_changes *changes = order_step(&facts, &rig.verdict);
        const struct order_handovers *handovers = order_changes_handovers(changes);
        for (size_t i = 0; handovers != NULL && i < handovers->count; i++, count++)
            leaders[handovers->groups[i]] = handovers->nodes[i];
        cr_assert_eq(
            cluster_change_apply(&rig.map, order_changes_next(changes, &rig.map.order), &text),
            TORC_OK);
        order_changes_free(changes);
    }
    return count;
}

static uint32_t led_by(uint32_t node)
{
    uint32_t count = 0;
    for (uint32_t g = 1; g <= 6; g++)
        count += leaders[g] == node;
    return count;
}

Test(order_one_step, the_map_keeps_weighed_leaders_until_a_balance_by_numbers)
{
    rig_init((struct rig_shape){3, 1, 6, 6});
    pile_leaders(CLUSTER_BY_SIZE);
    cr_assert(move_leaders(NULL) == 4 && led_by(2) == 2 && led_by(3) == 2);
    for (uint32_t g = 1; g <= 6; g++)
        cr_assert_eq(rig.map.groups[g].wanted_leader, leaders[g]);
    pile_leaders(CLUSTER_BY_VNODES);
    cr_assert(move_leaders(NULL) == 4 && led_by(2) == 2 && led_by(3) == 2);
    for (uint32_t g = 1; g <= 6; g++)
        cr_assert_eq(rig.map.groups[g].wanted_leader, 0);
}

/* Node 3 is down, and then all its replicas lag. The map must not shun it for good. */
Test(order_one_step, a_node_that_cannot_lead_gets_no_shard_and_the_map_no_wanted_leaders)
{
    rig_init((struct rig_shape){3, 1, 6, 6});
    for (int lags = 0; lags <= 1; lags++) {
        rig_set_liveness(4, lags ? CLUSTER_ALIVE : CLUSTER_SILENT);
        for (uint32_t g = 1; g <= 6; g++)
            unfit[g] = 1 << 2;
        pile_leaders(CLUSTER_BY_SIZE);
        cr_assert(move_leaders(lags ? unfit : NULL) == 3 && led_by(2) == 3);
        for (uint32_t g = 1; g <= 6; g++)
            cr_assert_eq(rig.map.groups[g].wanted_leader, 0);
    }
}

Test(order_one_step, a_balance_of_leaders_refuses_other_orders_and_its_cancel_moves_nothing)
{
    rig_init((struct rig_shape){3, 1, 6, 6});
    pile_leaders(CLUSTER_BY_SIZE);
    cr_assert_eq(send_order(rebalance(CLUSTER_BY_VNODES, 0, 0)), TORC_CONDITION);
    cr_assert_not_null(strstr(text, "leader balance --watch"));
    cr_assert_eq(rig_cancel(), TORC_OK);
    cr_assert(move_leaders(NULL) == 0 && rig.map.order.state == CLUSTER_ORDER_CANCELLED);
    cr_assert_eq(rig.map.groups[1].wanted_leader, 0);
}
