/* The tests play the cluster: they make one step of a plan in the map, and plan again. */
#include "admin/change/grow/plan.h"

#include <criterion/criterion.h>
#include <string.h>

#include "ring/cluster/balancing_change.h"
#include "ring/cluster/balancing_codec.h"
#include "tests/lib/simple_map.h"

enum { VNODE_BITS = 8, VNODES = 1 << VNODE_BITS, NODES_MAX = 8, MIB = 1 << 20 };

static struct admin_view view;
static struct cluster_map *const map = &view.map;
static Torc__Wire__StatusReply replies[NODES_MAX + 1]; /* By the nodes' ids. */
static struct cluster_vnode_usage vnodes[VNODES];
static const struct admin_ring_usage usage = {.vnode_count = VNODES,
                                              .vnodes = vnodes,
                                              .knows_bytes = true,
                                              .knows_load = true,
                                              .load_span_ms = 30000};
static struct admin_discovery joiners;
static struct admin_resize_request request;
static struct admin_resize_plan plan;

static struct cluster_map_node node_of(uint32_t id, const char *zone)
{
    struct cluster_map_node node = {.id = id, .storage = {{(uint8_t)id}}};
    snprintf(node.address, sizeof(node.address), "tcp://127.0.0.1:%u", id);
    snprintf(node.host, sizeof(node.host), "host%u", id);
    snprintf(node.zone, sizeof(node.zone), "%s", zone);
    return node;
}

/* Three nodes. The first shard has twice the bytes of each other one. */
static void begin(uint32_t shards)
{
    simple_map_init(map, 3, shards, VNODE_BITS);
    map->feature_level = CLUSTER_LEVEL_BALANCE;
    for (uint32_t at = 0; at < 3; at++) {
        map->nodes[at] = node_of(at + 1, "");
        for (uint32_t g = 0; g <= shards; g++)
            map->groups[g].replicas[at].used = true;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        torc__wire__status_reply__init(&replies[id]);
        replies[id].node = id;
        replies[id].disk_size_bytes = replies[id].disk_free_bytes = UINT64_C(100000) * MIB;
    }
    for (uint32_t vnode = 0; vnode < VNODES; vnode++)
        vnodes[vnode].usage.bytes = map->owners[vnode] == 1 ? 2 * MIB : MIB;
    request = (struct admin_resize_request){.view = &view, .usage = &usage, .joiners = &joiners};
}

static void end(void)
{
    admin_resize_plan_free(&plan);
    cluster_map_fini(map);
}

TestSuite(grow_plan, .fini = end);

static void name_joiner(uint32_t id, const char *zone)
{
    joiners.found[joiners.count++] =
        (struct admin_found){.reply = &replies[id], .node = node_of(id, zone)};
}

static void name_leavers(const uint32_t *ids, size_t count)
{
    request.joiners = NULL;
    request.leavers = ids;
    request.leaver_count = count;
}

static int make(void)
{
    view.status.count = map->node_count;
    for (uint32_t at = 0; at < map->node_count; at++)
        view.replies[at] = view.status.nodes[at].reply = &replies[map->nodes[at].id];
    return admin_resize_plan_make(&request, &plan);
}

static void make_or_fail(void)
{
    cr_assert_eq(make(), 0, "%s", plan.refusal);
}

static void assert_refused(int code, const char *words)
{
    cr_assert_eq(make(), code, "%s", plan.refusal);
    cr_assert_not_null(strstr(plan.refusal, words), "%s", plan.refusal);
}

/* ---- The cluster's part ---- */

static void note(enum cluster_moved moves)
{
    const Torc__Wire__Decision decision =
        cluster_decision_message(&(struct cluster_decision){.cause = plan.cause});
    (void)cluster_balancing_note(map, &decision, moves, 1);
}

static void copy(const struct admin_resize_copies *copies)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        struct cluster_map_replica *replica =
            cluster_map_find_replica(map, copies->steps[i].replica);
        cr_assert(request.joiners == NULL || replica->node <= 3, "a replica is copied twice");
        replica->node = copies->steps[i].node;
    }
    note(CLUSTER_MOVES_REPLICAS);
}

static void move_vnodes(void)
{
    memcpy(map->targets, plan.vnodes.targets, VNODES * sizeof(*map->targets));
    memcpy(map->owners, plan.vnodes.targets, VNODES * sizeof(*map->owners));
    map->balancing.is_chosen = true;
    map->balancing.by = plan.by;
    for (uint32_t g = 1; g < map->group_count; g++) {
        map->groups[g].weight = plan.vnodes.shards[g - 1].weight;
        map->groups[g].has_weight = map->groups[g].weight != 1;
    }
    if (plan.vnodes.changes > 0)
        note(CLUSTER_MOVES_VNODES);
}

static void add_shard(void)
{
    cluster_map_add_group(map, cluster_map_find_group(&plan.later.map, map->next_group++));
    map->next_replica += 3;
}

static bool join_one(void)
{
    for (size_t i = 0; i < joiners.count && request.joiners != NULL; i++) {
        if (cluster_map_find_node(map, joiners.found[i].node.id) == NULL) {
            cluster_map_add_node(map, &joiners.found[i].node);
            return true;
        }
    }
    return false;
}

/* Makes the first step of the plan. Returns the bytes that it has copied. */
static uint64_t step(void)
{
    uint64_t bytes = 0;
    if (join_one())
        return 0;
    if (plan.added_count > 0) {
        add_shard();
    } else if (plan.early.count > 0) {
        copy(&plan.early);
        bytes = plan.early.bytes;
    } else if (admin_resize_orders_vnodes(&plan)) {
        move_vnodes();
        bytes = admin_plan_forecast(&plan.vnodes, 0).bytes;
    } else if (plan.removed_count > 0) {
        cluster_map_remove_group(map, plan.removed[0]);
    } else if (plan.late.count > 0) {
        copy(&plan.late);
        bytes = plan.late.bytes;
    } else {
        for (size_t i = 0; i < request.leaver_count; i++)
            cluster_map_remove_node(map, request.leavers[i]);
        note(CLUSTER_MOVES_LEADERS);
    }
    return bytes;
}

/* Plays a command that is interrupted after each step. It must end as the first plan said. */
static void run_to_the_end(void)
{
    make_or_fail();
    const uint32_t shards = plan.shards_then;
    const uint64_t expected =
        plan.early.bytes + plan.late.bytes +
        (plan.vnodes.moves > 0 ? admin_plan_forecast(&plan.vnodes, 0).bytes : 0);
    uint64_t copied = 0;
    for (unsigned steps = 0; !plan.is_finished; steps++) {
        cr_assert_lt(steps, 20);
        copied += step();
        make_or_fail();
        cr_assert_eq(plan.shards_then, shards);
    }
    cr_assert_eq(map->group_count, shards + 1);
    cr_assert(copied > 0 && copied <= expected + expected / 10, "%lu, not %lu", copied, expected);
    cr_assert(plan.early.count + plan.late.count == 0 && !admin_resize_orders_vnodes(&plan));
    struct cluster_spread spread;
    cluster_spread_init(&spread, map);
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_spread_set set = cluster_spread_set_of(map, &map->groups[g]);
        cr_assert(set.count == 3 && !cluster_spread_is_violated(&spread, &set));
    }
}

static void assert_nodes_are_even(void)
{
    uint64_t total = 0;
    for (uint32_t at = 0; at < map->node_count; at++)
        total += plan.now[at].bytes;
    for (uint32_t at = 0; at < map->node_count; at++)
        cr_assert_leq(plan.now[at].bytes * map->node_count, total + total / 10, "node at %u", at);
}

static void grow_to_five(uint32_t shards)
{
    begin(shards);
    name_joiner(4, "");
    name_joiner(5, "");
    run_to_the_end();
}

/* ---- grow ---- */

Test(grow_plan, new_shards_begin_on_the_new_nodes_and_are_never_copied)
{
    begin(3);
    name_joiner(4, "");
    name_joiner(5, "");
    make_or_fail();
    cr_assert(!plan.is_finished && plan.by == CLUSTER_BY_SIZE && plan.added_count == 2);
    for (uint32_t shard = 4; shard <= 5; shard++) {
        const struct cluster_map_group *group = cluster_map_find_group(&plan.later.map, shard);
        cr_assert(cluster_map_replica_on(group, 4) != NULL &&
                  cluster_map_replica_on(group, 5) != NULL);
    }
    cr_assert(plan.early.count == 0 && plan.late.count == 2 && plan.late.ms > 0);
    cr_assert(plan.late.moves[0].group <= 3 && plan.late.moves[1].group <= 3);
    cr_assert(plan.now[3].bytes == 0 && plan.then[3].replicas == 3);
}

Test(grow_plan, an_interrupted_command_ends_as_its_first_plan_said)
{
    grow_to_five(6);
    cr_assert_eq(plan.shards_now, 10);
    assert_nodes_are_even();
}

/* No shard is added, so all but the first get vnodes. */
Test(grow_plan, replicas_of_a_shard_that_grows_move_before_its_vnodes)
{
    begin(8);
    name_joiner(4, "");
    make_or_fail();
    cr_assert(plan.added_count == 0 && plan.early.count > 0);
    for (uint32_t i = 0; i < plan.early.count; i++)
        cr_assert_neq(plan.early.moves[i].group, 1);
    for (uint32_t i = 0; i < plan.late.count; i++)
        cr_assert_leq(plan.late.moves[i].group, 1);
    run_to_the_end();
    assert_nodes_are_even();
}

/* Twenty small vnodes of one shard have nearly all the load, and no vnode is idle. */
Test(grow_plan, by_load_the_new_disks_fill_too)
{
    begin(3);
    for (uint32_t vnode = 0; vnode < VNODES; vnode++) {
        bool is_busy = map->owners[vnode] == 1 && vnode < 60;
        vnodes[vnode].usage.traffic.reads = is_busy ? 600000 : 100;
        vnodes[vnode].usage.bytes = is_busy ? 1000 : vnodes[vnode].usage.bytes;
    }
    name_joiner(4, "");
    name_joiner(5, "");
    run_to_the_end();
    cr_assert_eq(plan.by, CLUSTER_BY_LOAD);
    assert_nodes_are_even();
    for (uint32_t g = 1; g <= 5; g++)
        cr_assert_lt(plan.facts.shards[g].load, 5 * 600000);
}

Test(grow_plan, a_command_stays_finished_when_the_data_changes)
{
    grow_to_five(3);
    for (uint32_t vnode = 0; vnode < VNODES; vnode++)
        vnodes[vnode].usage.bytes *= map->owners[vnode] == 1 ? 5 : 1;
    make_or_fail();
    cr_assert(plan.is_finished && !admin_resize_orders_vnodes(&plan));
    request.has_by = true;
    request.by = CLUSTER_BY_VNODES;
    make_or_fail();
    cr_assert(!plan.is_finished && admin_resize_orders_vnodes(&plan));
}

/* Each new node is in another zone, so only the third zone's node keeps all its replicas. */
Test(grow_plan, the_rule_for_zones_holds)
{
    begin(3);
    for (uint32_t at = 0; at < 3; at++)
        map->nodes[at].zone[0] = (char)('a' + at);
    name_joiner(4, "");
    assert_refused(1, "has no zone");
    joiners.count = 0;
    name_joiner(4, "a");
    name_joiner(5, "b");
    run_to_the_end();
    cr_assert_eq(plan.now[2].replicas, map->group_count);
    name_leavers((uint32_t[]){3}, 1);
    assert_refused(1, "too few zones");
    name_leavers((uint32_t[]){1, 5}, 2);
    run_to_the_end();
}

Test(grow_plan, new_shards_get_the_mean_weight)
{
    begin(3);
    map->balancing.is_chosen = true;
    for (uint32_t g = 1; g <= 3; g++) {
        map->groups[g].has_weight = true;
        map->groups[g].weight = 100;
    }
    name_joiner(4, "");
    make_or_fail();
    cr_assert(plan.by == CLUSTER_BY_VNODES &&
              admin_plan_shard(&plan.vnodes, 4)->gets == VNODES / 4);
}

Test(grow_plan, the_number_of_shards_can_be_given)
{
    begin(3);
    name_joiner(4, "");
    request.shard_count = 2;
    assert_refused(2, "has 3 already");
    request.shard_count = VNODES + 1;
    assert_refused(2, "at most 256");
    request.shard_count = 7;
    run_to_the_end();
    cr_assert_eq(plan.shards_now, 7);
}

/* The advice works: without new shards, the old disks need no room. */
Test(grow_plan, full_disks_take_no_new_shard)
{
    begin(3);
    for (uint32_t id = 1; id <= 3; id++)
        replies[id].disk_free_bytes = MIB;
    name_joiner(4, "");
    assert_refused(1, "--shards 3");
    request.shard_count = 3;
    make_or_fail();
    cr_assert(plan.vnodes.moves == 0 && plan.then[3].bytes > 0);
}

/* A plain `rebalance` would undo any other measure, since the map cannot keep one. */
Test(grow_plan, an_older_cluster_goes_by_vnodes)
{
    begin(3);
    map->feature_level = CLUSTER_LEVEL_BALANCE - 1;
    name_joiner(4, "");
    make_or_fail();
    cr_assert(plan.by == CLUSTER_BY_VNODES && plan.vnodes.moves == VNODES / 4 &&
              !plan.vnodes.chooses);
}

/* ---- shrink ---- */

Test(grow_plan, shrinking_copies_no_replica_of_a_shard_that_goes)
{
    grow_to_five(3);
    name_leavers((uint32_t[]){4, 5}, 2);
    make_or_fail();
    cr_assert(!plan.is_finished && plan.removed_count == 2 && plan.late.count == 0);
    for (uint32_t i = 0; i < plan.early.count; i++)
        cr_assert(plan.early.moves[i].group != plan.removed[0] &&
                  plan.early.moves[i].group != plan.removed[1]);
    cr_assert(plan.then[3].replicas == 0 && plan.then[4].replicas == 0);
    run_to_the_end();
    cr_assert(map->node_count == 3 && plan.shards_now == 3);
}

Test(grow_plan, shrinking_needs_enough_nodes_and_room)
{
    grow_to_five(3);
    name_leavers((uint32_t[]){3, 4, 5}, 3);
    assert_refused(1, "needs 3 nodes");
    name_leavers((uint32_t[]){4, 5}, 2);
    request.shard_count = 6;
    assert_refused(2, "has only 5");
    /* The reserve is a twentieth of the disk. */
    replies[1].disk_free_bytes = replies[1].disk_size_bytes / 20 + 10 * MIB;
    for (request.shard_count = 3; request.shard_count <= 5; request.shard_count++)
        assert_refused(1, "room");
}
