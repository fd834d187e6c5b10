/* Nodes 1 to 3 have a shard of 40 GiB. All five nodes have disks of 1,000 GiB, with a reserve of 50. */
#include "ring/plan/nodes/disks.h"

#include <criterion/criterion.h>

#include "tests/unit/ring/plan/nodes/weighed.h"

static struct weighed cluster;
static struct cluster_disks disks;

static void begin(void)
{
    weighed_init(&cluster, 5, 3, 1);
    cluster.shards[1].bytes = 40 * GIB;
    for (uint32_t node = 1; node <= 5; node++)
        weighed_set_disk(&cluster, node, 1000 * GIB);
}

static void end(void)
{
    weighed_fini(&cluster);
}

TestSuite(cluster_disks, .init = begin, .fini = end);

static void look(void)
{
    struct cluster_spread spread;
    cluster_spread_init(&spread, &cluster.map);
    cluster_disks_init(&disks, &cluster.facts, &spread);
}

/* Replicas and a few other files leave the capacity alone. */
Test(cluster_disks, other_files_count_beyond_an_eighth)
{
    cluster.disks[0].free -= 100 * GIB;
    cluster.disks[1].free -= 600 * GIB;
    cluster.disks[2].free = 0;
    look();
    cr_assert_eq(disks.capacities[0], 1000 * GIB);
    cr_assert_eq(disks.capacities[1] / GIB, 421);
    cr_assert_eq(disks.capacities[2] / GIB, 3);
    cr_assert_eq(disks.capacities[3], 1000 * GIB);
}

/* The id of a disk means something only on its host. */
Test(cluster_disks, nodes_on_one_disk_share_its_capacity_and_room)
{
    cluster.map.nodes[2].host[0] = cluster.map.nodes[3].host[0] = cluster.map.nodes[4].host[0] =
        'a';
    cluster.disks[0].id = cluster.disks[4].id = cluster.disks[3].id;
    look();
    cr_assert(disks.capacities[0] == 1000 * GIB && disks.capacities[2] == 1000 * GIB);
    cr_assert(disks.capacities[3] == 500 * GIB && disks.capacities[4] == 500 * GIB);
    cluster_disks_take(&disks, 3, 700 * GIB);
    cr_assert(cluster_disks_have_room(&disks, 4, 60 * GIB));
    cr_assert_not(cluster_disks_have_room(&disks, 4, 61 * GIB));
    cluster_disks_give_back(&disks, 3, 700 * GIB);
    cr_assert(cluster_disks_have_room(&disks, 4, 760 * GIB));
}

/* The replica that leaves frees nothing yet. */
Test(cluster_disks, a_replica_on_its_way_has_taken_its_room)
{
    struct cluster_map_group *group = &cluster.map.groups[1];
    group->replicas[0].fate = CLUSTER_LEAVES;
    group->replicas[group->replica_count++] = (struct cluster_map_replica){.id = 99, .node = 4};
    look();
    cr_assert(cluster_disks_have_room(&disks, 3, 720 * GIB));
    cr_assert_not(cluster_disks_have_room(&disks, 3, 721 * GIB));
    cr_assert_not(cluster_disks_have_room(&disks, 0, 729 * GIB));
}

/* Nodes that still count their bytes tell their free space, but no size. */
Test(cluster_disks, an_unknown_disk_is_an_average_one)
{
    weighed_set_disk(&cluster, 1, 3000 * GIB);
    cluster.liveness[1] = CLUSTER_SILENT;
    cluster.disks[3] = (struct cluster_disk){.free = 7 * GIB, .needed = GIB};
    cluster.disks[4] = (struct cluster_disk){.size = 0};
    look();
    cr_assert(disks.capacities[1] == 0 && disks.capacities[3] == 2000 * GIB);
    cr_assert(cluster_disks_have_room(&disks, 3, 4 * GIB));
    cr_assert_not(cluster_disks_have_room(&disks, 3, 5 * GIB));
    cr_assert(cluster_disks_have_room(&disks, 4, 9000 * GIB));
}

/* By numbers, node 4 would get the placement group and node 5 the shard. */
Test(cluster_disks, a_repair_avoids_a_disk_without_room)
{
    struct cluster_replacement steps[2];
    cluster.liveness[0] = CLUSTER_DEAD;
    cr_assert(cluster_disks_plan_repair(&cluster.facts, steps, 2) == 2 && steps[1].node == 5);
    cluster.disks[4].free = 90 * GIB;
    cr_assert(cluster_disks_plan_repair(&cluster.facts, steps, 2) == 2 && steps[1].node == 4);
    /* Neither keeps the ample reserve, and node 5 lacks less. */
    cluster.disks[3].free = 80 * GIB;
    cr_assert(cluster_disks_plan_repair(&cluster.facts, steps, 2) == 2 && steps[1].node == 5);
}

/* Node 5 has room for one of the four shards, and by numbers it would get two. */
Test(cluster_disks, a_repair_counts_its_own_steps)
{
    struct cluster_replacement steps[5];
    uint32_t count = 0;
    weighed_fini(&cluster);
    weighed_init(&cluster, 5, 3, 4);
    for (uint32_t g = 1; g <= 4; g++)
        cluster.shards[g].bytes = 40 * GIB;
    weighed_set_disk(&cluster, 5, 100 * GIB);
    cluster.liveness[0] = CLUSTER_DEAD;
    cr_assert_eq(cluster_disks_plan_repair(&cluster.facts, steps, 5), 5);
    for (size_t i = 1; i < 5; i++)
        count += steps[i].node == 5;
    cr_assert_eq(count, 1);
}

/* Node 4 is on the host of node 2, and has more room than node 5. */
Test(cluster_disks, room_breaks_no_rule_but_may_leave_one_broken)
{
    struct cluster_replacement steps[2];
    cluster.liveness[0] = CLUSTER_DEAD;
    cluster.disks[4].free = 90 * GIB;
    cluster.map.nodes[1].host[0] = cluster.map.nodes[3].host[0] = 'a';
    cr_assert(cluster_disks_plan_repair(&cluster.facts, steps, 2) == 2 && steps[1].node == 5);
    /* Node 1 is on that host too, so its successor on node 4 makes nothing worse. */
    cluster.map.nodes[0].host[0] = 'a';
    cr_assert(cluster_disks_plan_repair(&cluster.facts, steps, 2) == 2 && steps[1].node == 4);
    cluster.disks[4].free = 200 * GIB;
    cr_assert(cluster_disks_plan_repair(&cluster.facts, steps, 2) == 2 && steps[1].node == 5);
}
