/* Plans for random clusters, checked by what they leave behind. */
#include "ring/plan/nodes/repair.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "tests/lib/simple_map.h"
#include "tests/unit/ring/cluster/random_map.h"

enum { NODES_MAX = 9, SHARDS_MAX = 30 };

static struct cluster_map map;
static struct cluster_replacement steps[SHARDS_MAX + 1];

/* Makes groups of three, spread evenly over all nodes but the last. */
static void draw_map(struct base_prng *prng)
{
    simple_map_init(&map, (uint32_t)base_prng_range(prng, 4, NODES_MAX),
                    (uint32_t)base_prng_range(prng, 1, SHARDS_MAX), 5);
    for (uint32_t i = 0; i < 3 * map.group_count; i++) {
        map.groups[i / 3].replica_count = 3;
        map.groups[i / 3].replicas[i % 3] = (struct cluster_map_replica){
            .id = i + 1, .node = 1 + i % (map.node_count - 1), .voter = true, .used = true};
    }
}

/* Carries the steps out, and checks that replicas of a group stay on distinct nodes. */
static void carry_out(size_t count)
{
    for (size_t i = 0; i < count; i++)
        cluster_map_find_replica(&map, steps[i].replica)->node = steps[i].node;
    cr_assert_null(cluster_map_flaw(&map));
}

/* Afterwards a replica is on a dead or drained node only if an obstacle says why. No other one moves. */
Test(cluster_repair, a_drain_ends_or_has_an_obstacle)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int round = 0; round < 1000; round++) {
        enum cluster_liveness liveness[NODES_MAX];
        bool leaves[NODES_MAX + 1], wrong = false;
        draw_map(&prng);
        for (uint32_t i = 0; i < map.node_count; i++) {
            liveness[i] = base_prng_chance(&prng, 1, 3)
                              ? (enum cluster_liveness)base_prng_range(&prng, 1, 3)
                              : CLUSTER_ALIVE;
            map.nodes[i].state =
                base_prng_chance(&prng, 1, 5) ? CLUSTER_NODE_DRAINING : CLUSTER_NODE_ACTIVE;
            leaves[i + 1] =
                liveness[i] == CLUSTER_DEAD || map.nodes[i].state != CLUSTER_NODE_ACTIVE;
        }
        for (size_t count;
             !wrong && (count = cluster_repair_plan(&map, liveness, steps, SHARDS_MAX)) > 0;
             carry_out(count)) {
            for (size_t i = 0; i < count; i++) {
                const struct cluster_map_replica *all =
                    map.groups[(steps[i].replica - 1) / 3].replicas;
                int silent = 0;
                for (int r = 0; r < 3; r++)
                    silent += liveness[all[r].node - 1] >= CLUSTER_SILENT;
                wrong |= silent > 1 || !leaves[all[(steps[i].replica - 1) % 3].node] ||
                         leaves[steps[i].node] || liveness[steps[i].node - 1] != CLUSTER_ALIVE;
            }
        }
        struct cluster_spread spread;
        cluster_spread_init(&spread, &map);
        for (uint32_t i = 0; i < 3 * map.group_count; i++)
            wrong |=
                leaves[map.groups[i / 3].replicas[i % 3].node] &&
                cluster_repair_obstacle(&spread, liveness, &map.groups[i / 3],
                                        &map.groups[i / 3].replicas[i % 3]) == CLUSTER_NO_OBSTACLE;
        cr_assert_not(wrong, "round %d", round);
        cluster_map_fini(&map);
    }
}

/* While all nodes live, the rule never blocks a drain that leaves enough nodes. */
Test(cluster_repair, a_drain_keeps_the_rule_and_ends)
{
    const enum cluster_liveness liveness[NODES_MAX] = {CLUSTER_ALIVE};
    struct base_prng prng = base_prng_seeded(3);
    for (int round = 0; round < 1000; round++) {
        random_map_draw(&map, &prng, NODES_MAX, SHARDS_MAX);
        unsigned drained = 0, used = 0;
        for (uint32_t spare = map.node_count - map.groups[0].replica_count; spare > 0; spare--) {
            uint32_t at = (uint32_t)base_prng_range(&prng, 0, map.node_count - 1);
            map.nodes[at].state = CLUSTER_NODE_DRAINING;
            drained |= 1U << at;
        }
        for (size_t count; (count = cluster_repair_plan(&map, liveness, steps, SHARDS_MAX)) > 0;)
            random_map_carry_out(&map, steps, count);
        for (uint32_t g = 0; g < map.group_count; g++)
            used |= random_map_nodes_of(&map.groups[g]);
        cr_assert_eq(used & drained, 0, "round %d", round);
        cluster_map_fini(&map);
    }
}

/* Nodes 1 and 2 are one host, 3 and 4 the next, and so on. Each group is on nodes 1, 3 and 5. */
Test(cluster_repair, a_dead_host_is_not_rebuilt_on_the_others)
{
    enum cluster_liveness liveness[NODES_MAX] = {CLUSTER_DEAD, CLUSTER_DEAD};
    struct cluster_spread spread;
    simple_map_init(&map, 6, 1, 1);
    for (uint32_t i = 0; i < 6; i++) {
        struct cluster_map_group *group = &map.groups[i / 3];
        map.nodes[i].host[0] = (char)('a' + i / 2);
        group->replicas[i % 3] = group->replicas[i % 3 * 2];
        group->replicas[i % 3].used = true;
        group->replica_count = 3;
    }
    cluster_spread_init(&spread, &map);
    cr_assert_eq(cluster_repair_plan(&map, liveness, steps, SHARDS_MAX), 0);
    cr_assert_eq(cluster_repair_obstacle(&spread, liveness, &map.groups[1], map.groups[1].replicas),
                 CLUSTER_NO_PLACE);
    liveness[1] = CLUSTER_ALIVE;
    cr_assert_eq(cluster_repair_plan(&map, liveness, steps, SHARDS_MAX), 2);
    cr_assert(steps[0].node == 2 && steps[1].node == 2);
    /* The operator gives the host up. */
    liveness[1] = CLUSTER_DEAD;
    map.nodes[0].state = map.nodes[1].state = CLUSTER_NODE_REMOVED;
    cr_assert_eq(cluster_repair_plan(&map, liveness, steps, SHARDS_MAX), 2);
    cr_assert(steps[0].node == 4 && steps[1].node == 6);
    cluster_map_fini(&map);
}

/* The same with six hosts, of which two share each zone. */
Test(cluster_repair, a_dead_zone_is_not_rebuilt_in_the_others)
{
    const enum cluster_liveness liveness[NODES_MAX] = {CLUSTER_DEAD, CLUSTER_DEAD};
    simple_map_init(&map, 6, 1, 1);
    for (uint32_t i = 0; i < 6; i++) {
        struct cluster_map_group *group = &map.groups[i / 3];
        map.nodes[i].host[0] = (char)('a' + i);
        map.nodes[i].zone[0] = (char)('a' + i / 2);
        group->replicas[i % 3] = group->replicas[i % 3 * 2];
        group->replicas[i % 3].used = true;
        group->replica_count = 3;
    }
    cr_assert_eq(cluster_repair_plan(&map, liveness, steps, SHARDS_MAX), 0,
                 "one zone gets a majority");
    cluster_map_fini(&map);
}
