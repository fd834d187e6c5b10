#include "ring/order/plan.h"

#include <criterion/criterion.h>
#include <string.h>

#include "ring/cluster/order_change.h"
#include "tests/unit/ring/order/rig.h"

enum { VNODES = 256 };

static struct order_plan plan;
static struct rig_wish wish = {.by = CLUSTER_BY_SIZE};

/* Three nodes, and new ones. The first shard has twice the bytes of each other one. */
static void begin(uint32_t shards, uint32_t joiners)
{
    rig_init((struct rig_shape){3, 1, shards, 8});
    for (uint32_t v = 0; v < VNODES; v += shards)
        rig_vnodes[v].usage.bytes *= 2;
    while (joiners-- > 0)
        wish.joins |= rig_add_machine(1);
}

static void end(void)
{
    order_plan_clear(&plan);
    rig_fini();
}

TestSuite(order_plan, .fini = end);

/* The last nodes count as newcomers while they have no replicas. */
static enum torc_status preview(void)
{
    struct wire_sentence why;
    struct cluster_map map = rig.map;
    struct cluster_order order = map.order, wanted = rig_order_of(wish);
    struct order_facts facts = rig_facts();
    for (; rig_replicas_on(map.nodes[map.node_count - 1].id) == 0; map.node_count--)
        facts.newcomer_count++;
    cr_assert_eq(cluster_order_give(&order, &map, &wanted, &why), TORC_OK);
    facts.map = &map;
    facts.order = &order;
    facts.newcomers = map.nodes + map.node_count;
    return order_plan_preview(&facts, &plan);
}

static void make(void)
{
    cr_assert_eq(preview(), TORC_OK, "%s", plan.refusal.text);
}

static void assert_refused(enum torc_status status, const char *words)
{
    cr_assert_eq(preview(), status, "%s", plan.refusal.text);
    cr_assert_not_null(strstr(plan.refusal.text, words), "%s", plan.refusal.text);
}

/* The order must end as its preview said, and a repeat must have nothing to do. */
static void run_to_the_end(void)
{
    make();
    uint64_t expected = plan.early.bytes + plan.late.bytes + plan.vnodes.decision.bytes;
    rig.copied = 0;
    cr_assert(!plan.is_needless && rig_give(wish) == TORC_OK);
    cr_assert(rig_run_to(CLUSTER_STEP_END), "%s", rig.verdict.reason.text);
    cr_assert_eq(rig.map.group_count, plan.shards_then + 1);
    cr_assert(rig.copied >= expected - expected / 10 && rig.copied <= expected + expected / 10,
              "%lu, not %lu", rig.copied, expected);
    make();
    cr_assert(plan.is_needless);
}

static void assert_nodes_are_even(void)
{
    uint64_t total = 0;
    for (uint32_t at = 0; at < rig.map.node_count; at++)
        total += plan.now[at].bytes;
    for (uint32_t at = 0; at < rig.map.node_count; at++)
        cr_assert_leq(plan.now[at].bytes * rig.map.node_count, total + total / 10, "node at %u",
                      at);
}

Test(order_plan, new_shards_begin_on_the_new_nodes_and_are_never_copied)
{
    begin(3, 2);
    make();
    cr_assert_eq(plan.added_count, 2);
    for (uint32_t g = 4; g <= 5; g++)
        cr_assert(cluster_map_replica_on(&plan.later.groups[g], 4) != NULL &&
                  cluster_map_replica_on(&plan.later.groups[g], 5) != NULL);
    cr_assert(plan.early.count == 0 && plan.late.count == 2);
    cr_assert(plan.late.moves[0].group <= 3 && plan.late.moves[1].group <= 3);
    cr_assert(plan.now[3].bytes == 0 && plan.then[3].replicas == 3);
    cr_assert(plan.vnodes.decision.subject == 1 && plan.vnodes.decision.before_per_mille == 2515);
}

Test(order_plan, a_node_whose_first_replicas_are_on_their_way_still_needs_its_order)
{
    struct wire_sentence why;
    struct cluster_order order = {0};
    begin(3, 1);
    rig.map.nodes[2].state = CLUSTER_NODE_REMOVED;
    rig_work(0);
    cr_assert_gt(rig_replicas_on(4), 0);
    struct cluster_order wanted = rig_order_of(wish);
    struct order_facts facts = rig_facts();
    wanted.kind = CLUSTER_ORDER_REPLACE;
    cr_assert_eq(cluster_order_give(&order, &rig.map, &wanted, &why), TORC_OK);
    facts.order = &order;
    cr_assert_eq(order_plan_preview(&facts, &plan), TORC_OK, "%s", plan.refusal.text);
    cr_assert_not(plan.is_needless);
}

Test(order_plan, a_repeat_stays_needless_when_the_data_changes)
{
    begin(6, 2);
    run_to_the_end();
    cr_assert_eq(plan.shards_now, 10);
    assert_nodes_are_even();
    for (uint32_t v = 0; v < VNODES; v++)
        rig_vnodes[v].usage.bytes *= rig.map.owners[v] == 1 ? 5 : 1;
    make();
    cr_assert(plan.is_needless && !plan.vnodes.is_due);
    wish.by = CLUSTER_BY_VNODES;
    make();
    cr_assert(!plan.is_needless && plan.vnodes.is_due);
}

Test(order_plan, a_repeat_adds_no_shards_after_a_node_was_drained)
{
    begin(3, 2);
    run_to_the_end();
    rig.map.nodes[0].state = CLUSTER_NODE_DRAINING;
    make();
    cr_assert(plan.is_needless);
    wish.shards = 8;
    make();
    cr_assert(!plan.is_needless);
}

Test(order_plan, a_repeat_adds_the_shards_that_the_first_run_has_left_out)
{
    begin(3, 2);
    wish.shards = 3;
    run_to_the_end();
    wish.shards = 0;
    make();
    cr_assert(!plan.is_needless && plan.added_count == 2);
}

/* No shard is added, so all but the first get vnodes. */
Test(order_plan, replicas_of_a_shard_that_grows_move_before_its_vnodes)
{
    begin(8, 1);
    make();
    cr_assert(plan.added_count == 0 && plan.early.count > 0);
    for (uint32_t i = 0; i < plan.early.count; i++)
        cr_assert_neq(plan.early.moves[i].group, 1);
    for (uint32_t i = 0; i < plan.late.count; i++)
        cr_assert_leq(plan.late.moves[i].group, 1);
    run_to_the_end();
    assert_nodes_are_even();
}

/* Twenty small vnodes of one shard have nearly all the load, and no vnode is idle. */
Test(order_plan, by_load_the_new_disks_fill_too)
{
    begin(3, 2);
    for (uint32_t v = 0; v < VNODES; v++) {
        bool is_busy = rig.map.owners[v] == 1 && v < 60;
        rig_vnodes[v].usage.traffic.reads = is_busy ? 600000 : 100;
        rig_vnodes[v].usage.bytes = is_busy ? 1000 : rig_vnodes[v].usage.bytes;
    }
    wish.by = CLUSTER_BY_LOAD;
    run_to_the_end();
    assert_nodes_are_even();
    for (uint32_t g = 1; g <= 5; g++)
        cr_assert(plan.shards[g].load < 5 * 600000 && rig.map.groups[g].wanted_leader != 0);
}

/* Each new node is in another zone, so only the third zone's node keeps all its replicas. */
Test(order_plan, the_rule_for_zones_holds)
{
    begin(3, 2);
    for (uint32_t at = 0; at < 4; at++)
        rig.map.nodes[at].zone[0] = (char)('a' + at % 3);
    assert_refused(TORC_CONDITION, "has no zone");
    rig.map.nodes[4].zone[0] = 'b';
    run_to_the_end();
    cr_assert_eq(plan.now[2].replicas, rig.map.group_count);
    wish.joins = 0;
    wish.leaves = 4;
    assert_refused(TORC_CONDITION, "too few zones");
    wish.leaves = 1 | 16;
    run_to_the_end();
}

Test(order_plan, new_shards_get_the_mean_weight)
{
    begin(3, 1);
    rig.map.balancing.is_chosen = true;
    for (uint32_t g = 1; g <= 3; g++) {
        rig.map.groups[g].has_weight = true;
        rig.map.groups[g].weight = 100;
    }
    wish.by = CLUSTER_BY_VNODES;
    cr_assert(rig_give(wish) == TORC_OK && rig_run_to(CLUSTER_STEP_END));
    cr_assert(rig_vnodes_of(4) == VNODES / 4 && rig.map.groups[4].weight == 100);
}

Test(order_plan, the_number_of_shards_can_be_given)
{
    begin(3, 1);
    wish.shards = 2;
    assert_refused(TORC_INVALID, "has 3 already");
    wish.shards = VNODES + 1;
    assert_refused(TORC_INVALID, "at most 256");
    wish.shards = 7;
    run_to_the_end();
    cr_assert_eq(plan.shards_now, 7);
}

/* The advice works: without new shards, the old disks need no room. */
Test(order_plan, full_disks_take_no_new_shard)
{
    begin(3, 1);
    for (uint32_t id = 1; id <= 3; id++)
        rig.nodes[id].disk.free = MIB;
    assert_refused(TORC_CONDITION, "--shards 3");
    wish.shards = 3;
    make();
    cr_assert(plan.vnodes.decision.count == 0 && plan.then[3].bytes > 0);
}

Test(order_plan, shrinking_copies_no_replica_of_a_shard_that_goes)
{
    rig_init((struct rig_shape){5, 1, 5, 8});
    wish.leaves = 8 | 16;
    make();
    cr_assert(plan.removed_count == 2 && plan.late.count == 0);
    for (uint32_t i = 0; i < plan.early.count; i++)
        cr_assert(plan.early.moves[i].group != plan.removed[0] &&
                  plan.early.moves[i].group != plan.removed[1]);
    cr_assert(plan.then[3].replicas == 0 && plan.then[4].replicas == 0);
    run_to_the_end();
    cr_assert(rig.map.node_count == 3 && plan.shards_now == 3);
}

Test(order_plan, shrinking_needs_enough_nodes_and_room)
{
    rig_init((struct rig_shape){5, 1, 5, 8});
    wish.leaves = 4 | 8 | 16;
    assert_refused(TORC_CONDITION, "needs 3 nodes");
    wish.leaves = 8 | 16;
    wish.shards = 6;
    assert_refused(TORC_INVALID, "has only 5");
    /* The reserve is a twentieth of the disk. */
    rig.nodes[1].disk.free = rig.nodes[1].disk.size / 20 + 10 * MIB;
    for (wish.shards = 3; wish.shards <= 5; wish.shards++)
        assert_refused(TORC_CONDITION, "room");
}
