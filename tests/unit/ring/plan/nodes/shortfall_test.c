/* Nodes 1 to 3 have two shards of 40 GiB, and node 1 is dead. Each disk keeps a reserve of 1.25 GiB. */
#include "ring/plan/nodes/shortfall.h"

#include <criterion/criterion.h>

#include "tests/unit/ring/plan/nodes/weighed.h"

static struct weighed cluster;
static struct cluster_shortfall shortfall;

static void begin(void)
{
    weighed_init(&cluster, 5, 3, 2);
    cluster.map.version = 1;
    cluster.shards[1].bytes = cluster.shards[2].bytes = 40 * GIB;
    for (uint32_t node = 1; node <= 5; node++)
        weighed_set_disk(&cluster, node, 1000 * GIB);
    cluster.liveness[0] = CLUSTER_DEAD;
    cluster.disks[3].free = cluster.disks[4].free = 30 * GIB;
}

static void end(void)
{
    weighed_fini(&cluster);
}

TestSuite(cluster_shortfall, .init = begin, .fini = end);

static uint32_t waiting(void)
{
    cluster_shortfall_find(&cluster.facts, &shortfall);
    return shortfall.count;
}

/* Only the placement group is repaired until exactly the missing space is freed. */
Test(cluster_shortfall, a_repair_waits_for_the_missing_space)
{
    struct cluster_replacement steps[3];
    cr_assert_eq(cluster_disks_plan_repair(&cluster.facts, steps, 3), 1);
    cr_assert(waiting() == 2 && shortfall.disk_count == 2);
    cr_assert(cluster_shortfall_has(&shortfall, &cluster.map, 1, 1));
    cr_assert_not(cluster_shortfall_has(&shortfall, &cluster.map, 1, 2));
    cluster.disks[3].free += shortfall.missing[3];
    cluster.disks[4].free += shortfall.missing[4] - 1;
    cr_assert(waiting() == 1 && shortfall.total == 1 && shortfall.worst == 4);
    cluster.disks[4].free++;
    cr_assert(waiting() == 0 && cluster_disks_plan_repair(&cluster.facts, steps, 3) == 3);
}

/* Each of the two nodes sees room for one shard, but it is the same room. */
Test(cluster_shortfall, a_shared_disk_counts_once)
{
    cluster.map.nodes[3].host[0] = cluster.map.nodes[4].host[0] = 'a';
    cluster.disks[3].free = 50 * GIB;
    cluster.disks[4] = cluster.disks[3];
    cr_assert(waiting() == 1 && shortfall.total == 32 * GIB + GIB / 4);
}

/* The operator needs the figure most when the disks are full already. */
Test(cluster_shortfall, full_disks_lack_space_too)
{
    cluster.liveness[3] = cluster.liveness[4] = CLUSTER_FULL;
    cluster.disks[3].free = cluster.disks[4].free = 0;
    cr_assert(waiting() == 2 && shortfall.total == 84 * GIB + GIB / 2);
}

/* Node 2 keeps both shards in 20 GiB. */
Test(cluster_shortfall, data_that_compresses_needs_less)
{
    cluster.disks[1].free = 980 * GIB;
    cr_assert_eq(waiting(), 0);
}

static uint64_t bytes_of_step(struct cluster_replacement step)
{
    for (uint32_t g = 1; g < cluster.map.group_count; g++) {
        const struct cluster_map_group *group = &cluster.map.groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (group->replicas[i].id == step.replica &&
                cluster_map_replica_on(group, step.node) == NULL)
                return cluster.shards[g].bytes;
        }
    }
    return 0;
}

/* In random clusters, all copies of a repair together leave each disk the space that its nodes need. */
Test(cluster_shortfall, no_repair_fills_a_disk)
{
    static struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    size_t waits = 0, copies = 0;
    for (uint64_t seed = 1; seed <= 500; seed++) {
        struct base_prng prng = base_prng_seeded(seed);
        weighed_fini(&cluster);
        weighed_draw(&cluster, &prng);
        cluster.liveness[0] = CLUSTER_DEAD;
        for (uint32_t at = 0; at < cluster.map.node_count; at++)
            cluster.disks[at].size +=
                CLUSTER_AMOUNT_MAX; /* So no disk suggests that data compresses. */
        size_t count = cluster_disks_plan_repair(&cluster.facts, steps, CLUSTER_GROUPS_MAX);
        for (uint32_t at = 0; at < cluster.map.node_count; at++) {
            uint64_t bytes = 0;
            for (size_t i = 0; i < count; i++)
                bytes += weighed_share_disk(&cluster, at + 1, steps[i].node)
                             ? bytes_of_step(steps[i])
                             : 0;
            cr_assert(bytes == 0 || bytes + cluster.disks[at].needed < cluster.disks[at].free);
            copies += bytes > 0;
        }
        waits += waiting();
        cr_assert_eq(shortfall.count == 0, shortfall.total == 0);
    }
    cr_assert(waits > 0 && copies > 0);
}
