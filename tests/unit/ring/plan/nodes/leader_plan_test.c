#include "ring/plan/nodes/leader_plan.h"

#include <criterion/criterion.h>
#include <string.h>

#include "ring/plan/nodes/leaders.h"
#include "tests/unit/ring/plan/nodes/weighed.h"

static struct weighed cluster;
static struct cluster_leader_plan plan;
static struct cluster_plan_options options = {.by = CLUSTER_BY_LOAD, .tolerance_percent = 10};
static const struct cluster_plan_figures *const figures = &plan.figures;

static uint32_t make(enum cluster_leaders_from from)
{
    cluster_leader_plan(&cluster.facts, &options, from, &plan);
    return figures->count;
}

static void store_wanted(void)
{
    for (uint32_t g = 0; g < cluster.map.group_count; g++)
        cluster.map.groups[g].wanted_leader = plan.wanted[g];
}

/* Returns the number of hand-overs. */
static uint32_t hand_over(void)
{
    uint32_t count = 0;
    for (uint32_t g = 0; g < cluster.map.group_count; g++) {
        count += cluster.shards[g].leader != plan.leaders[g];
        cluster.shards[g].leader = plan.leaders[g];
    }
    return count;
}

static uint64_t load_on(uint32_t node)
{
    uint64_t load = 0;
    for (uint32_t g = 1; g < cluster.map.group_count; g++) {
        if (cluster.shards[g].leader == node)
            load += cluster.shards[g].load;
        else if (cluster_map_replica_on(&cluster.map.groups[g], node) != NULL)
            load += cluster.shards[g].follower_load;
    }
    return load;
}

static bool is_led_well(uint32_t g)
{
    const struct cluster_map *map = &cluster.map;
    const struct cluster_map_group *group = &map->groups[g];
    bool can_be_in_zone = false;
    if (cluster.shards[g].stays)
        return plan.leaders[g] == cluster.shards[g].leader;
    for (uint32_t i = 0; i < group->replica_count; i++)
        can_be_in_zone |=
            cluster_leaders_are_wanted_on(map, &map->nodes[group->replicas[i].node - 1]);
    return cluster_map_replica_on(group, plan.leaders[g]) != NULL &&
           cluster_leaders_are_wanted_on(map, &map->nodes[plan.leaders[g] - 1]) == can_be_in_zone &&
           (plan.wanted[g] == 0 || plan.wanted[g] == plan.leaders[g]);
}

/* The preferred zone wins, the figures are true, and the nodes agree with the wanted leaders. */
Test(cluster_leader_plan, random_plans_are_valid_and_final)
{
    struct base_prng prng = base_prng_seeded(1);
    uint32_t moves = 0;
    for (int round = 0; round < 1500; round++) {
        weighed_draw(&cluster, &prng);
        if (base_prng_chance(&prng, 1, 3))
            memcpy(cluster.map.preferred_zone, "zone-1", sizeof("zone-1"));
        options.by = (enum cluster_measure)(round % 3);
        options.tolerance_percent = (uint32_t)base_prng_range(&prng, 0, 20);
        moves += make(CLUSTER_FROM_PRESENT);
        store_wanted();
        bool is_right = true;
        for (uint32_t g = 1; g < cluster.map.group_count; g++)
            is_right &=
                is_led_well(g) &&
                (cluster.shards[g].stays ||
                 cluster_leaders_wanted(&cluster.map, &cluster.map.groups[g]) == plan.wanted[g]);
        is_right &= hand_over() == figures->count;
        for (uint32_t at = 0; options.by == CLUSTER_BY_LOAD && at < cluster.map.node_count; at++)
            is_right &= figures->nodes[at].after == load_on(at + 1);
        cr_assert(is_right, "round %d", round);
        cr_assert(make(CLUSTER_FROM_PRESENT) == 0 && make(CLUSTER_FROM_WANTED) == 0, "round %d",
                  round);
        weighed_fini(&cluster);
    }
    cr_assert_gt(moves, 3000);
}

/* Shard 1 has as many reads as three others. Shards 8 to 10 are idle, and are spread by their number. */
Test(cluster_leader_plan, a_hot_shard_gets_a_node_to_itself)
{
    weighed_init(&cluster, 3, 3, 10);
    for (uint32_t g = 1; g <= 10; g++) {
        cluster.shards[g].load = g == 1 ? 3000 : g <= 7 ? 1000 : 1;
        cluster.shards[g].leader = g <= 7 ? 1 + g % 3 : 1;
    }
    cr_assert_eq(make(CLUSTER_FROM_WANTED), 2);
    cr_assert_eq(make(CLUSTER_FROM_PRESENT), 4);
    for (uint32_t at = 0; at < 3; at++)
        cr_assert_eq(figures->nodes[at].after, 3001);
    cr_assert(plan.wanted[1] == 2 && plan.wanted[8] == 0);
    weighed_fini(&cluster);
}

/* Nodes 1 to 3 bear the writes of shard 1, so node 4 should lead both shards with reads. */
Test(cluster_leader_plan, followers_bear_the_writes)
{
    weighed_init(&cluster, 4, 3, 3);
    cluster.shards[1].load = cluster.shards[1].follower_load = 2000;
    for (uint32_t g = 2; g <= 3; g++) {
        weighed_place(&cluster, g, g, 1, 4);
        cluster.shards[g].load = 1000;
    }
    cr_assert(make(CLUSTER_FROM_PRESENT) == 2 && plan.leaders[2] == 4 && plan.leaders[3] == 4);
    weighed_fini(&cluster);
}

/* Without that, each plan would order the same hand-overs again. */
Test(cluster_leader_plan, a_shard_counts_at_its_wanted_leader)
{
    weighed_init(&cluster, 3, 3, 9);
    for (uint32_t g = 1; g <= 9; g++)
        cluster.shards[g] = (struct cluster_shard_facts){.load = 1000, .leader = 1};
    options.steps_max = 4;
    cr_assert(make(CLUSTER_FROM_WANTED) == 4 && figures->is_cut);
    store_wanted();
    cr_assert(make(CLUSTER_FROM_WANTED) == 2 && !figures->is_cut);
    store_wanted();
    cr_assert_eq(make(CLUSTER_FROM_WANTED), 0);
    weighed_fini(&cluster);
}

/* Node 1 is silent, node 2 is full, and shard 1 is not ready on node 3. */
Test(cluster_leader_plan, only_fit_replicas_lead)
{
    weighed_init(&cluster, 4, 3, 2);
    weighed_place(&cluster, 1, 2, 3, 4);
    weighed_place(&cluster, 2, 1, 2, 3);
    cluster.shards[1].load = cluster.shards[2].load = 1000;
    cluster.shards[1].unfit = 1 << 1;
    cluster.shards[2].leader = 0;
    cluster.liveness[0] = CLUSTER_SILENT;
    cluster.liveness[1] = CLUSTER_FULL;
    make(CLUSTER_FROM_PRESENT);
    cr_assert(plan.leaders[1] == 4 && plan.leaders[2] == 3 && figures->nodes[0].share == 0);
    weighed_fini(&cluster);
}

/* The wanted leaders of busier times are dropped. */
Test(cluster_leader_plan, an_idle_cluster_goes_by_numbers)
{
    weighed_init(&cluster, 3, 3, 6);
    for (uint32_t g = 1; g <= 6; g++) {
        cluster.shards[g] = (struct cluster_shard_facts){.load = g == 1 ? 50 : 0, .leader = 1};
        cluster.map.groups[g].wanted_leader = 1;
    }
    options.slight = 600;
    cr_assert(make(CLUSTER_FROM_PRESENT) == 4 && figures->by == CLUSTER_BY_VNODES);
    for (uint32_t g = 1; g <= 6; g++)
        cr_assert_eq(plan.wanted[g], 0);
    weighed_fini(&cluster);
}

/* Each node shares shards with only four others. */
Test(cluster_leader_plan, the_largest_cluster_gets_even_within_the_work_of_a_loop)
{
    struct base_prng prng = base_prng_seeded(2);
    weighed_init(&cluster, CLUSTER_MAP_NODES_MAX, CLUSTER_MAP_NODES_MAX, CLUSTER_GROUPS_MAX - 1);
    for (uint32_t g = 1; g < CLUSTER_GROUPS_MAX; g++)
        cluster.shards[g].load = base_prng_range(&prng, 1000, 9000);
    options.work_max = CLUSTER_WORK_IN_LOOP;
    make(CLUSTER_FROM_WANTED);
    cr_assert(figures->most_before_per_mille > 1200 && figures->most_after_per_mille <= 1100, "%u",
              figures->most_after_per_mille);
    weighed_fini(&cluster);
}
