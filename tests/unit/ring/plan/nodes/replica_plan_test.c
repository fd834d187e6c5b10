#include "ring/plan/nodes/replica_plan.h"

#include <criterion/criterion.h>

#include "ring/cluster/nodes.h"
#include "tests/unit/ring/cluster/random_map.h"
#include "tests/unit/ring/plan/nodes/weighed.h"

static struct weighed cluster;
static struct cluster_replica_plan plan;
static struct cluster_plan_options options = {.by = CLUSTER_BY_SIZE, .tolerance_percent = 5};
static const struct cluster_plan_figures *const figures = &plan.figures;

static uint32_t make(void)
{
    cluster_replica_plan(&cluster.facts, &options, CLUSTER_DRAINED_STAY, &plan);
    return figures->count;
}

/* Leaves the replicas on their way. */
static void order(void)
{
    for (uint32_t i = 0; i < figures->count; i++) {
        struct cluster_map_group *group = &cluster.map.groups[plan.moves[i].group];
        const struct cluster_map_replica *old = cluster_map_replica_on(group, plan.moves[i].from);
        cr_assert(old->id == plan.steps[i].replica && plan.moves[i].to == plan.steps[i].node);
        cr_assert_null(cluster_group_replace(group, (uint32_t)(old - group->replicas),
                                             plan.moves[i].to, &cluster.map.next_replica));
    }
}

static void carry_out(void)
{
    order();
    random_map_settle(&cluster.map);
}

/* Returns whether each disk that gets a replica keeps its reserve, at the time when all copies have arrived and no
 * old replica has left. Then frees the room of those. */
static bool fill_disks(void)
{
    bool is_right = true;
    for (uint32_t node = 1; node <= cluster.map.node_count; node++) {
        struct cluster_disk *disk = &cluster.disks[node - 1];
        uint64_t in = 0, out = 0;
        for (const struct cluster_replica_move *move = plan.moves;
             move < plan.moves + figures->count; move++) {
            uint64_t bytes = cluster.shards[move->group].bytes;
            in += weighed_share_disk(&cluster, node, move->to) ? bytes : 0;
            out += weighed_share_disk(&cluster, node, move->from) ? bytes : 0;
        }
        is_right &=
            in == 0 || (in + 2 * disk->needed <= disk->free && in + disk->size / 20 <= disk->free);
        disk->free = disk->free - in + out;
    }
    return is_right;
}

static void draw_trouble(struct base_prng *prng)
{
    for (uint32_t at = 0; at < cluster.map.node_count; at++) {
        uint64_t fate = base_prng_range(prng, 0, 39);
        cluster.liveness[at] = fate == 0   ? CLUSTER_SILENT
                               : fate == 1 ? CLUSTER_FULL
                                           : CLUSTER_ALIVE;
        cluster.map.nodes[at].state = fate == 2 ? CLUSTER_NODE_DRAINING : CLUSTER_NODE_ACTIVE;
    }
}

static bool moves_are_allowed(void)
{
    bool is_right = true;
    for (const struct cluster_replica_move *move = plan.moves; move < plan.moves + figures->count;
         move++) {
        const struct cluster_map_group *group = &cluster.map.groups[move->group];
        is_right &= !cluster.shards[move->group].stays &&
                    cluster.liveness[move->to - 1] == CLUSTER_ALIVE &&
                    cluster_facts_has_share(&cluster.facts, move->to - 1);
        for (uint32_t i = 0; i < group->replica_count; i++)
            is_right &= cluster_facts_has_share(&cluster.facts, group->replicas[i].node - 1);
    }
    return is_right;
}

/* random_map_carry_out checks that the map accepts the steps, and that none breaks the rule. */
Test(cluster_replica_plan, random_plans_are_safe_and_final)
{
    struct base_prng prng = base_prng_seeded(1);
    int finals = 0, tight = 0;
    for (int round = 0; round < 1500; round++) {
        weighed_draw(&cluster, &prng);
        draw_trouble(&prng);
        options.by = (enum cluster_measure)(round % 3);
        options.tolerance_percent = (uint32_t)base_prng_range(&prng, 0, 20);
        bool has_moved = make() > 0, is_final = !figures->is_cut && !plan.lacks_room;
        cr_assert(moves_are_allowed() && fill_disks(), "round %d", round);
        random_map_carry_out(&cluster.map, plan.steps, figures->count);
        for (uint32_t at = 0; options.by == CLUSTER_BY_SIZE && at < cluster.map.node_count; at++)
            cr_assert_eq(figures->nodes[at].after, weighed_bytes_on(&cluster, at + 1));
        finals += has_moved && is_final;
        tight += plan.lacks_room;
        cr_assert(!is_final || make() == 0, "round %d", round);
        weighed_fini(&cluster);
    }
    cr_assert(finals > 500 && tight > 50, "%d, %d", finals, tight);
}

/* That holds even where the nodes become less even. */
Test(cluster_replica_plan, the_rule_for_zones_wins)
{
    struct base_prng prng = base_prng_seeded(2);
    for (int round = 0; round < 300; round++) {
        weighed_draw(&cluster, &prng);
        for (uint32_t node = 1; node <= cluster.map.node_count; node++)
            weighed_set_disk(&cluster, node, base_prng_range(&prng, 4000, 40000) * GIB);
        for (uint32_t g = 0; g < cluster.map.group_count; g++)
            cluster.shards[g].stays = false;
        options.by = round % 2 == 0 ? CLUSTER_BY_SIZE : CLUSTER_BY_LOAD;
        for (int plans = 0; make() > 0; plans++) {
            cr_assert(plans < 10, "round %d", round);
            random_map_carry_out(&cluster.map, plan.steps, figures->count);
        }
        const struct cluster_spread_limit limit =
            random_map_limit(&cluster.map, cluster.map.groups[0].replica_count);
        for (uint32_t g = 0; g < cluster.map.group_count; g++)
            cr_assert(
                random_map_fits(&cluster.map, random_map_nodes_of(&cluster.map.groups[g]), limit));
        weighed_fini(&cluster);
    }
}

/* Any plan must move what the nodes have above their shares. */
Test(cluster_replica_plan, shares_follow_the_disks_and_few_bytes_move)
{
    struct base_prng prng = base_prng_seeded(3);
    for (int round = 0; round < 200; round++) {
        uint32_t nodes = (uint32_t)base_prng_range(&prng, 10, 24);
        uint64_t least = 0;
        weighed_init(&cluster, nodes, (uint32_t)base_prng_range(&prng, 3, nodes), 16 * nodes);
        for (uint32_t g = 1; g < cluster.map.group_count; g++)
            cluster.shards[g].bytes = base_prng_range(&prng, GIB / 4, 2 * GIB);
        for (uint32_t node = 1; node <= nodes; node++)
            weighed_set_disk(&cluster, node, base_prng_range(&prng, 1, 3) * 1000 * GIB);
        make();
        for (uint32_t at = 0; at < nodes; at++) {
            const struct cluster_node_figures *node = &figures->nodes[at];
            uint64_t first = figures->nodes[0].share / (cluster.disks[0].size / GIB);
            cr_assert_leq(node->share / (cluster.disks[at].size / GIB) - first + 1, 2);
            least += node->before > node->share ? node->before - node->share : 0;
        }
        cr_assert(figures->most_after_per_mille <= 1050 && figures->least_after_per_mille >= 950,
                  "round %d: %u, %u", round, figures->most_after_per_mille,
                  figures->least_after_per_mille);
        cr_assert_leq(figures->bytes, least + least / 4, "round %d", round);
        weighed_fini(&cluster);
    }
}

static void begin_equal(uint32_t nodes, uint32_t used, uint32_t shards)
{
    weighed_init(&cluster, nodes, used, shards);
    for (uint32_t g = 1; g <= shards; g++)
        cluster.shards[g].bytes = GIB;
}

/* The others are only 2.5 % above their shares. */
Test(cluster_replica_plan, one_new_node_among_many_gets_its_share)
{
    begin_equal(41, 40, 1000);
    make();
    cr_assert(figures->most_before_per_mille < 1050 && figures->least_before_per_mille == 0);
    cr_assert_geq(figures->least_after_per_mille, 950);
    weighed_fini(&cluster);
}

/* Each plan sees the earlier ones at their targets, so together they move no more than one plan would. */
Test(cluster_replica_plan, limits_cut_a_plan_and_replicas_in_flight_count)
{
    uint32_t total = 0;
    begin_equal(4, 3, 40);
    cr_assert_eq(make(), 30);
    options.bytes_max = 1;
    cr_assert(make() == 1 && figures->is_cut);
    options.bytes_max = 5 * GIB;
    cr_assert(make() == 5 && figures->is_cut);
    options.steps_max = 3;
    for (; make() > 0; order()) {
        cr_assert_leq(figures->count, 3);
        total += figures->count;
    }
    cr_assert(total >= 29 && total <= 30 && !figures->is_cut, "%u", total);
    weighed_fini(&cluster);
}

/* Node 4 has room for two replicas. */
Test(cluster_replica_plan, load_does_not_fill_a_disk)
{
    begin_equal(4, 3, 12);
    for (uint32_t g = 1; g <= 12; g++)
        cluster.shards[g].load = cluster.shards[g].follower_load = 1000;
    weighed_set_disk(&cluster, 4, 5 * GIB);
    options.by = CLUSTER_BY_LOAD;
    cr_assert(make() == 2 && plan.lacks_room);
    weighed_fini(&cluster);
}

/* Nodes 1 and 2 have four replicas, and the others two. Each can lead one shard. */
Test(cluster_replica_plan, writes_move_replicas_and_reads_only_leaders)
{
    begin_equal(4, 3, 4);
    options.by = CLUSTER_BY_LOAD;
    for (uint32_t g = 1; g <= 4; g++) {
        weighed_place(&cluster, g, 1, 2, 3 + g % 2);
        cluster.shards[g].load = 1000;
    }
    cr_assert(make() == 0 && plan.leaders_suffice);
    for (uint32_t g = 1; g <= 4; g++)
        cluster.shards[g].follower_load = 1000;
    cr_assert(make() == 2 && figures->most_after_per_mille == 1000);
    weighed_fini(&cluster);
}

/* Small disks would get fewer replicas by size. */
Test(cluster_replica_plan, a_nearly_empty_cluster_goes_by_numbers)
{
    weighed_init(&cluster, 6, 3, 7);
    cluster.shards[1].bytes = 1000;
    for (uint32_t node = 1; node <= 6; node++)
        weighed_set_disk(&cluster, node, node * 100 * GIB);
    options.slight = CLUSTER_SLIGHT_BYTES;
    cr_assert(make() == 12 && figures->by == CLUSTER_BY_VNODES);
    for (uint32_t at = 0; at < 6; at++)
        cr_assert_eq(figures->nodes[at].after, 4);
    weighed_fini(&cluster);
}

/* The placement group goes too, although it weighs nothing. */
Test(cluster_replica_plan, drained_nodes_are_emptied_on_request)
{
    begin_equal(6, 6, 60);
    cluster.map.nodes[0].state = CLUSTER_NODE_DRAINING;
    make();
    cr_assert_eq(figures->nodes[0].after, 30 * GIB);
    cluster_replica_plan(&cluster.facts, &options, CLUSTER_DRAINED_MOVE, &plan);
    cr_assert(figures->bytes == 30 * GIB && figures->most_after_per_mille <= 1050);
    carry_out();
    for (uint32_t g = 0; g <= 60; g++)
        cr_assert_null(cluster_map_replica_on(&cluster.map.groups[g], 1));
    weighed_fini(&cluster);
}

/* Zone a has a third of the data on a tenth of the nodes, and can never reach its shares. Sizes vary by 2 %. */
Test(cluster_replica_plan, unreachable_shares_and_noise_cause_no_churn)
{
    struct base_prng prng = base_prng_seeded(4);
    begin_equal(20, 20, 400);
    for (uint32_t at = 0; at < 20; at++)
        cluster.map.nodes[at].zone[0] = "abc"[(at >= 2) + (at >= 11)];
    cr_assert_gt(make(), 0);
    carry_out();
    for (int round = 0; round < 50; round++) {
        for (uint32_t g = 1; g <= 400; g++)
            cluster.shards[g].bytes = GIB / 100 * base_prng_range(&prng, 98, 102);
        cr_assert(make() == 0 && figures->most_before_per_mille > 3000, "round %d", round);
    }
    weighed_fini(&cluster);
}

/* A plan for a node's loop ends early, and still helps. */
Test(cluster_replica_plan, the_work_is_bounded_in_the_largest_cluster)
{
    struct base_prng prng = base_prng_seeded(5);
    weighed_init(&cluster, CLUSTER_MAP_NODES_MAX, 200, CLUSTER_GROUPS_MAX - 1);
    for (uint32_t g = 1; g < CLUSTER_GROUPS_MAX; g++)
        cluster.shards[g].bytes = base_prng_range(&prng, 1, 2) * (UINT64_MAX >> 18);
    uint32_t whole = make();
    cr_assert(!figures->is_cut && figures->most_after_per_mille <= 1050);
    options.work_max = CLUSTER_WORK_IN_LOOP / 10;
    cr_assert(make() > 0 && figures->count < whole && figures->is_cut);
    cr_assert_lt(figures->most_after_per_mille, figures->most_before_per_mille);
    weighed_fini(&cluster);
}
