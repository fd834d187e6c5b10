#include "ring/plan/nodes/leaders.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/prng.h"
#include "tests/lib/simple_map.h"

static struct cluster_leader_choice shards[CLUSTER_GROUPS_MAX];

/* Places the replicas as `init` does, and elects the leaders at random. */
static void elect(uint32_t node_count, uint32_t shard_count, uint64_t seed)
{
    struct base_prng prng = base_prng_seeded(seed);
    for (uint32_t i = 0; i < shard_count; i++) {
        shards[i].candidate_count = 3;
        for (uint32_t r = 0; r < 3; r++)
            shards[i].candidates[r] = (i + r) % node_count;
        shards[i].leader = shards[i].candidates[base_prng_range(&prng, 0, 2)];
    }
}

static void expect_even(uint32_t node_count, uint32_t shard_count)
{
    uint32_t counts[CLUSTER_MAP_NODES_MAX] = {0};
    for (uint32_t i = 0; i < shard_count; i++) {
        const uint32_t *nodes = shards[i].candidates, leader = shards[i].leader;
        cr_assert(leader == nodes[0] || leader == nodes[1] || leader == nodes[2]);
        counts[leader]++;
    }
    for (uint32_t node = 0; node < node_count; node++) {
        cr_assert_geq(counts[node], shard_count / node_count);
        cr_assert_leq(counts[node], (shard_count + node_count - 1) / node_count);
    }
}

/* In most of these elections single hand-overs leave one node with two shards and another with none. */
Test(leaders, any_election_is_evened_out)
{
    for (uint64_t seed = 0; seed < 300; seed++) {
        uint32_t node_count = 3 + (uint32_t)seed % 20;
        uint32_t shard_count = node_count * (1 + (uint32_t)seed % 3) + (seed % 7 == 0);
        elect(node_count, shard_count, seed);
        cluster_leaders_plan(shards, shard_count);
        expect_even(node_count, shard_count);
    }
}

Test(leaders, the_largest_cluster_is_evened_out)
{
    elect(CLUSTER_MAP_NODES_MAX, CLUSTER_GROUPS_MAX, 1);
    cluster_leaders_plan(shards, CLUSTER_GROUPS_MAX);
    expect_even(CLUSTER_MAP_NODES_MAX, CLUSTER_GROUPS_MAX);
}

Test(leaders, a_second_plan_changes_nothing)
{
    struct cluster_leader_choice before[14];
    elect(12, 14, 1);
    cluster_leaders_plan(shards, 14);
    memcpy(before, shards, sizeof(before));
    cluster_leaders_plan(shards, 14);
    cr_assert_arr_eq(shards, before, sizeof(before));
}

/* Node 1 has replicas of the first two shards, but is slow, say. Node 3 can be reached only over it. */
Test(leaders, only_candidates_get_shards)
{
    shards[0] = shards[1] =
        (struct cluster_leader_choice){.leader = 0, .candidates = {0}, .candidate_count = 1};
    shards[2] =
        (struct cluster_leader_choice){.leader = 1, .candidates = {3}, .candidate_count = 1};
    cluster_leaders_plan(shards, 3);
    cr_assert_eq(shards[0].leader, 0);
    cr_assert_eq(shards[1].leader, 0);
    cr_assert_eq(shards[2].leader, 1);
}

Test(leaders, preferred_ones_are_even_over_the_active_nodes)
{
    struct cluster_map map;
    uint32_t nodes[8], counts[4] = {0};
    simple_map_init(&map, 3, 7, 4);
    map.nodes[0].state = CLUSTER_NODE_DRAINING;
    map.groups[3].replicas[1].voter = map.groups[3].replicas[2].voter = false;
    cluster_leaders_prefer(base_allocator_system(), &map, nodes);
    for (size_t g = 0; g < 8; g++)
        counts[nodes[g]]++;
    cr_assert(nodes[0] == 0 && nodes[3] == 0 && counts[1] == 0 && counts[2] == 3 && counts[3] == 3);
    cluster_map_fini(&map);
}

/* A shard without a voter in the preferred zone still gets a leader. */
Test(leaders, a_preferred_zone_leads_evenly)
{
    struct cluster_map map;
    uint32_t nodes[8], counts[5] = {0};
    simple_map_init(&map, 4, 7, 4);
    map.preferred_zone[0] = map.nodes[1].zone[0] = map.nodes[3].zone[0] = 'x';
    map.groups[3].replicas[1].voter = map.groups[3].replicas[3].voter = false;
    cluster_leaders_prefer(base_allocator_system(), &map, nodes);
    for (size_t g = 1; g < 8; g++)
        counts[nodes[g]]++;
    cr_assert(counts[2] == 3 && counts[4] == 3 && (nodes[3] == 1 || nodes[3] == 3));
    cluster_map_fini(&map);
}

/* Shards that have a wanted leader take no part in the count. */
Test(leaders, wanted_ones_are_preferred_and_the_others_are_even)
{
    struct cluster_map map;
    uint32_t nodes[8], counts[4] = {0};
    simple_map_init(&map, 3, 7, 4);
    for (size_t g = 1; g <= 4; g++)
        map.groups[g].wanted_leader = 2;
    cluster_leaders_prefer(base_allocator_system(), &map, nodes);
    for (size_t g = 1; g < 8; g++)
        counts[nodes[g]]++;
    cr_assert(nodes[1] == 2 && nodes[4] == 2 && counts[1] == 1 && counts[2] == 5 && counts[3] == 1);
    cluster_map_fini(&map);
}

/* The map keeps a wanted leader whatever becomes of its node. */
Test(leaders, a_wanted_one_counts_only_while_it_fits)
{
    struct cluster_map map;
    simple_map_init(&map, 3, 1, 4);
    struct cluster_map_group *group = &map.groups[1];
    group->wanted_leader = 9;
    cr_assert_eq(cluster_leaders_wanted(&map, group), 0);
    group->wanted_leader = 2;
    cr_assert_eq(cluster_leaders_wanted(&map, group), 2);
    group->replicas[1].voter = false;
    cr_assert_eq(cluster_leaders_wanted(&map, group), 0);
    group->replicas[1].voter = true;
    group->replicas[1].fate = CLUSTER_LEAVES;
    cr_assert_eq(cluster_leaders_wanted(&map, group), 0);
    group->replicas[1].fate = CLUSTER_STAYS;
    map.nodes[1].state = CLUSTER_NODE_DRAINING;
    cr_assert_eq(cluster_leaders_wanted(&map, group), 0);
    map.nodes[1].state = CLUSTER_NODE_ACTIVE;
    map.preferred_zone[0] = 'x';
    cr_assert_eq(cluster_leaders_wanted(&map, group), 2);
    map.nodes[2].zone[0] = 'x';
    cr_assert_eq(cluster_leaders_wanted(&map, group), 0);
    map.nodes[1].zone[0] = 'x';
    cr_assert_eq(cluster_leaders_wanted(&map, group), 2);
    cluster_map_fini(&map);
}
