#include "ring/cluster/spread.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/simple_map.h"
#include "tests/unit/ring/cluster/random_map.h"

static struct cluster_map map;
static struct cluster_spread spread;

/* Each letter is the label of a node. '-': it has none. */
static void label(const char *hosts, const char *zones)
{
    if (map.nodes != NULL)
        cluster_map_fini(&map);
    simple_map_init(&map, (uint32_t)strlen(hosts), 1, 1);
    for (uint32_t i = 0; i < map.node_count; i++) {
        map.nodes[i].host[0] = (char)(hosts[i] == '-' ? '\0' : hosts[i]);
        map.nodes[i].zone[0] = (char)(zones[i] == '-' ? '\0' : zones[i]);
    }
    cluster_spread_init(&spread, &map);
}

Test(cluster_spread, limits_of_known_clusters)
{
    static const struct {
        const char *hosts, *zones;
        uint32_t size, host, zone, zone_count, spoiler;
        bool restricts;
    } cases[] = {
        {"----", "----", 3, 1, 3, 0, 0, false},     {"aaaa", "----", 3, 3, 3, 0, 0, false},
        {"aabbcc", "------", 3, 1, 3, 0, 0, true},  {"aaabbb", "------", 3, 2, 3, 0, 0, true},
        {"aaaab", "-----", 5, 4, 5, 0, 0, false},   {"abcdef", "xxyyzz", 3, 1, 1, 3, 0, true},
        {"abcdef", "xxxyyy", 3, 1, 2, 2, 0, true},  {"aaaaaa", "xyzxyz", 3, 3, 1, 3, 0, true},
        {"abcdef", "xxy-zz", 3, 1, 3, 0, 4, false}, {"aabbcc", "xyyyzz", 3, 1, 3, 0, 2, true},
        {"aabcde", "xxyyyy", 4, 1, 3, 2, 0, true}, /* Hosts come first: zone x has only one. */
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        label(cases[i].hosts, cases[i].zones);
        cr_assert_eq(spread.limits[cases[i].size].host, cases[i].host, "case %zu", i);
        cr_assert_eq(spread.limits[cases[i].size].zone, cases[i].zone, "case %zu", i);
        cr_assert_eq(spread.zone_count, cases[i].zone_count, "case %zu", i);
        cr_assert_eq(spread.zone_spoiler, cases[i].spoiler, "case %zu", i);
        cr_assert_eq(cluster_spread_restricts(&spread, cases[i].size), cases[i].restricts,
                     "case %zu", i);
    }
}

/* Learners have no vote, and a leaving voter still has one. */
Test(cluster_spread, a_group_survives_with_most_voters)
{
    label("abcd", "----");
    struct cluster_map_group *group = &map.groups[1];
    cr_assert(cluster_spread_survives(&map, group, (bool[]){true, false, false, false}));
    cr_assert_not(cluster_spread_survives(&map, group, (bool[]){true, false, false, true}));
    group->replicas[3].voter = false;
    group->replicas[1].fate = CLUSTER_LEAVES;
    cr_assert(cluster_spread_survives(&map, group, (bool[]){true, false, false, true}));
    cr_assert_not(cluster_spread_survives(&map, group, (bool[]){true, true, false, false}));
}

static uint32_t draw_map(struct base_prng *prng)
{
    random_map_draw(&map, prng, RANDOM_MAP_NODES_MAX, 3);
    for (uint32_t i = 0; i < map.node_count; i++)
        map.nodes[i].state =
            base_prng_chance(prng, 1, 8) ? CLUSTER_NODE_DRAINING : CLUSTER_NODE_ACTIVE;
    cluster_spread_init(&spread, &map);
    return map.groups[0].replica_count;
}

static bool judges_right(const struct cluster_map_group *group, struct cluster_spread_limit limit)
{
    const struct cluster_spread_set set = cluster_spread_set_of(&map, group);
    unsigned nodes = random_map_nodes_of(group);
    const struct cluster_spread_limit old = random_map_excess(&map, nodes, limit);
    bool is_right = cluster_spread_is_violated(&spread, &set) == (old.host + old.zone > 0);
    for (uint32_t i = 0; i < set.count * map.node_count; i++) {
        uint32_t from = set.nodes[i % set.count], to = i / set.count;
        if (nodes >> to & 1)
            continue;
        unsigned moved = nodes ^ 1U << from ^ 1U << to;
        const struct cluster_spread_limit new = random_map_excess(&map, moved, limit);
        enum cluster_spread_move move = cluster_spread_judge(&spread, &set, from, to);
        if (move == CLUSTER_SPREAD_BREAKS)
            is_right &= new.host + new.zone > 0;
        else
            is_right &=
                new.host <= old.host &&new.zone <= old.zone &&
                (new.host + new.zone < old.host + old.zone) == (move == CLUSTER_SPREAD_MENDS);
    }
    return is_right;
}

Test(cluster_spread, limits_and_moves_agree_with_brute_force)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int round = 0; round < 2000; round++) {
        uint32_t size = draw_map(&prng);
        const struct cluster_spread_limit limit = random_map_limit(&map, size);
        bool is_right =
            spread.limits[size].host == limit.host && spread.limits[size].zone == limit.zone;
        for (uint32_t g = 0; g < map.group_count; g++)
            is_right &= judges_right(&map.groups[g], limit);
        cr_assert(is_right, "round %d", round);
        cluster_map_fini(&map);
    }
}

static uint64_t cost_of(const uint32_t *costs, unsigned nodes)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < map.node_count; i++)
        sum += nodes >> i & 1 ? costs[i] : 0;
    return sum;
}

/* The greedy choice never runs into a dead end, and finds the cheapest set. */
Test(cluster_spread, the_choice_agrees_with_brute_force)
{
    struct base_prng prng = base_prng_seeded(2);
    for (int round = 0; round < 2000; round++) {
        uint32_t size = draw_map(&prng), costs[RANDOM_MAP_NODES_MAX];
        for (uint32_t i = 0; i < map.node_count; i++)
            costs[i] = map.nodes[i].state != CLUSTER_NODE_ACTIVE || base_prng_chance(&prng, 1, 8)
                           ? CLUSTER_SPREAD_UNUSABLE
                           : (uint32_t)base_prng_range(&prng, 0, 9);
        uint64_t best = CLUSTER_SPREAD_UNUSABLE;
        for (unsigned nodes = 0; nodes < 1U << map.node_count; nodes++) {
            if ((uint32_t)__builtin_popcount(nodes) == size && cost_of(costs, nodes) < best &&
                random_map_fits(&map, nodes, spread.limits[size]))
                best = cost_of(costs, nodes);
        }
        struct cluster_spread_set set = {.count = 0};
        bool is_chosen = cluster_spread_choose(&spread, costs, size, &set);
        unsigned chosen = 0;
        for (uint32_t i = 0; i < set.count; i++)
            chosen |= 1U << set.nodes[i];
        cr_assert(is_chosen ? cost_of(costs, chosen) == best &&
                                  (uint32_t)__builtin_popcount(chosen) == size &&
                                  random_map_fits(&map, chosen, spread.limits[size])
                            : best == CLUSTER_SPREAD_UNUSABLE,
                  "round %d", round);
        cluster_map_fini(&map);
    }
}
