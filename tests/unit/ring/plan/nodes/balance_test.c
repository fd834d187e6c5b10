#include "ring/plan/nodes/balance.h"

#include <criterion/criterion.h>

#include "ring/plan/nodes/replica_plan.h"
#include "tests/unit/ring/cluster/random_map.h"

static struct cluster_map map;
static struct cluster_replica_plan plan;
static uint64_t work_max;
static enum cluster_liveness liveness[RANDOM_MAP_NODES_MAX];

/* Carries plans out until one is empty. Returns how many were not. */
static int balance(void)
{
    static const struct cluster_shard_facts shards[CLUSTER_GROUPS_MAX];
    static const struct cluster_disk disks[RANDOM_MAP_NODES_MAX];
    const struct cluster_plan_options options = {.is_exact = true, .work_max = work_max};
    for (int plans = 0;; plans++) {
        cluster_replica_plan(&(struct cluster_facts){&map, liveness, shards, disks}, &options,
                             CLUSTER_DRAINED_STAY, &plan);
        if (plan.figures.count == 0 || plans == 100)
            return plans;
        random_map_carry_out(&map, plan.steps, plan.figures.count);
    }
}

/* Adds one to the load of each node of the set, or takes one away. */
static void add_loads(int *loads, unsigned nodes, int one)
{
    for (uint32_t i = 0; i < map.node_count; i++)
        loads[i] += nodes >> i & 1 ? one : 0;
}

/* The least sum of the squares of the loads, after so many more groups have taken one of the sets. */
static int least_squares(int *loads, const unsigned *sets, size_t set_count, uint32_t groups)
{
    int least = groups == 0 ? 0 : INT32_MAX;
    for (uint32_t i = 0; groups == 0 && i < map.node_count; i++)
        least += loads[i] * loads[i];
    for (size_t i = 0; groups > 0 && i < set_count; i++) {
        add_loads(loads, sets[i], 1);
        int sum = least_squares(loads, sets + i, set_count - i, groups - 1);
        add_loads(loads, sets[i], -1);
        least = sum < least ? sum : least;
    }
    return least;
}

/* No other placement within the rule has a more even load. */
Test(cluster_balance, the_load_is_as_even_as_by_brute_force)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int round = 0; round < 500; round++) {
        random_map_draw(&map, &prng, 6, 4);
        uint32_t size = map.groups[0].replica_count;
        const struct cluster_spread_limit limit = random_map_limit(&map, size);
        unsigned sets[1 << 6];
        size_t set_count = 0;
        for (unsigned nodes = 0; nodes < 1U << map.node_count; nodes++) {
            if ((uint32_t)__builtin_popcount(nodes) == size && random_map_fits(&map, nodes, limit))
                sets[set_count++] = nodes;
        }
        int loads[RANDOM_MAP_NODES_MAX] = {0};
        int least = least_squares(loads, sets, set_count, map.group_count);
        cr_assert_leq(balance(), 1, "round %d", round);
        for (uint32_t g = 0; g < map.group_count; g++)
            add_loads(loads, random_map_nodes_of(&map.groups[g]), 1);
        cr_assert_eq(least_squares(loads, NULL, 0, 0), least, "round %d", round);
        cluster_map_fini(&map);
    }
}

/* One plan is enough, unless groups are so large that they lack room for their successors. */
Test(cluster_balance, it_ends_without_a_violation)
{
    struct base_prng prng = base_prng_seeded(2);
    for (int round = 0; round < 1000; round++) {
        random_map_draw(&map, &prng, RANDOM_MAP_NODES_MAX, 30);
        uint32_t size = map.groups[0].replica_count;
        const struct cluster_spread_limit limit = random_map_limit(&map, size);
        bool is_right = balance() <= (size < 5 ? 1 : 3);
        for (uint32_t g = 0; g < map.group_count; g++)
            is_right &= random_map_fits(&map, random_map_nodes_of(&map.groups[g]), limit);
        cr_assert(is_right, "round %d", round);
        cluster_map_fini(&map);
    }
}

/* Groups with a replica on a silent or drained node stay as they are, and a full node gets nothing. */
Test(cluster_balance, it_spares_nodes_in_trouble)
{
    struct base_prng prng = base_prng_seeded(3);
    size_t moves = 0;
    for (int round = 0; round < 1000; round++) {
        unsigned before[11], absent = 0, full = 0;
        random_map_draw(&map, &prng, RANDOM_MAP_NODES_MAX, 10);
        for (uint32_t i = 0; i < map.node_count; i++) {
            uint64_t fate = base_prng_range(&prng, 0, 11);
            liveness[i] = fate == 0 ? CLUSTER_SILENT : fate == 1 ? CLUSTER_FULL : CLUSTER_ALIVE;
            map.nodes[i].state = fate == 2 ? CLUSTER_NODE_DRAINING : CLUSTER_NODE_ACTIVE;
            absent |= (unsigned)(fate == 0 || fate == 2) << i;
            full |= (unsigned)(fate == 1) << i;
        }
        for (uint32_t g = 0; g < map.group_count; g++)
            before[g] = random_map_nodes_of(&map.groups[g]);
        bool is_right = balance() <= 3;
        for (uint32_t g = 0; g < map.group_count; g++) {
            unsigned gained = random_map_nodes_of(&map.groups[g]) & ~before[g];
            is_right &=
                (gained & (absent | full)) == 0 && (gained == 0 || (before[g] & absent) == 0);
            moves += gained != 0;
        }
        cr_assert(is_right, "round %d", round);
        cluster_map_fini(&map);
    }
    cr_assert_gt(moves, 500);
}

/* With the least work, each plan makes one chain of moves. Together they leave nothing for a plan without a limit. */
Test(cluster_balance, plans_that_are_cut_short_reach_the_same_end)
{
    struct base_prng prng = base_prng_seeded(4);
    int most = 0;
    for (int round = 0; round < 200; round++) {
        random_map_draw(&map, &prng, RANDOM_MAP_NODES_MAX, 30);
        work_max = 1;
        const int plans = balance();
        most = plans > most ? plans : most;
        work_max = 0;
        cr_assert_eq(balance(), 0, "round %d", round);
        cluster_map_fini(&map);
    }
    cr_assert_gt(most, 3);
}
