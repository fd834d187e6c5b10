#include "admin/change/rebalance/plan_amounts.h"

#include <criterion/criterion.h>

#include "admin/cli/text.h"

#define GIB (UINT64_C(1) << 30)

enum { VNODES = 64 };

/* A plan by load keeps the ample reserve, and one by size the least. */
Test(plan_amounts, load_gets_less_room_than_size)
{
    Torc__Wire__StatusReply reply = {
        .disk_size_bytes = 100 * GIB, .disk_free_bytes = 30 * GIB, .disk_needed_bytes = 8 * GIB};
    cr_assert_eq(admin_plan_disk_room(&reply, CLUSTER_BY_SIZE), 20 * GIB);
    cr_assert_eq(admin_plan_disk_room(&reply, CLUSTER_BY_LOAD) / GIB, 11);
    reply.disk_free_bytes = 15 * GIB;
    cr_assert_eq(admin_plan_disk_room(&reply, CLUSTER_BY_LOAD), 0);
    reply.disk_full = true;
    cr_assert_eq(admin_plan_disk_room(&reply, CLUSTER_BY_SIZE), 0);
    cr_assert_eq(admin_plan_disk_room(NULL, CLUSTER_BY_SIZE), UINT64_MAX);
}

/* Shard 1 on node 10 has all vnodes, each with a GiB and some load. Shard 2 is on node 20. */
static struct two_nodes {
    struct cluster_map map;
    struct cluster_map_node nodes[2];
    struct cluster_map_group groups[3];
    uint32_t owners[VNODES];
    struct cluster_vnode_usage used[VNODES];
} c;

static void cluster_make(void)
{
    for (uint32_t i = 0; i < 3; i++) {

        c.groups[i] = (struct cluster_map_group){
            .id = i, .replica_count = 1, .replicas = {{.node = i == 2 ? 20 : 10}}};
    }
    for (uint32_t i = 0; i < 2; i++) {
        c.nodes[i].id = 10 * (i + 1);
    }
    for (uint32_t v = 0; v < VNODES; v++) {
        c.owners[v] = 1;
        c.used[v].usage = (struct ring_usage){.bytes = GIB, .traffic.reads = 60000};
    }

    c.map = (struct cluster_map){.node_count = 2,
                                 .nodes = c.nodes,
                                 .group_count = 3,
                                 .groups = c.groups,
                                 .vnode_bits = 6,
                                 .owners = c.owners,
                                 .targets = c.owners};
}

/* A shard gets only what the disk of its node has room for, and one that cannot be emptied is no plan. */
Test(plan_amounts, the_disks_of_the_nodes_limit_a_plan)
{
    static struct admin_status status = {.count = 1};
    static struct admin_plan_wish wish = {.has_by = true, .by = CLUSTER_BY_LOAD};
    Torc__Wire__StatusReply reply = {
        .node = 20, .disk_size_bytes = 100 * GIB, .disk_free_bytes = 20 * GIB};
    const struct admin_ring_usage usage = {.vnode_count = VNODES,
                                           .vnodes = c.used,
                                           .knows_bytes = true,
                                           .knows_load = true,
                                           .load_span_ms = 30000};
    struct admin_plan_facts facts = {.usage = &usage, .status = &status};
    struct admin_plan plan;
    char text[ADMIN_PLAN_TEXT_SIZE];
    status.nodes[0].reply = &reply;
    cluster_make();
    cr_assert_null(admin_plan_make(&c.map, &wish, facts, &plan, text));
    cr_assert(plan.shards[1].got.bytes == 12 * GIB && plan.balance.lacks_room);
    admin_plan_free(&plan);
    cr_assert(admin_weights_add(&wish.weights, "1=0"));
    cr_assert_eq(admin_plan_make(&c.map, &wish, facts, &plan, text), admin_plan_no_room);
}

/* Two nodes that report the same disk must not both count on all of its free space. */
Test(plan_amounts, the_nodes_of_one_disk_divide_its_room)
{
    static struct admin_status status = {.count = 2};
    static const struct admin_plan_wish wish = {.has_by = true, .by = CLUSTER_BY_SIZE};
    static char host[] = "machine";
    Torc__Wire__StatusReply replies[2];
    const struct admin_ring_usage usage = {
        .vnode_count = VNODES, .vnodes = c.used, .knows_bytes = true};
    struct admin_plan plan;
    char text[ADMIN_PLAN_TEXT_SIZE];
    cluster_make();
    for (uint32_t i = 0; i < 2; i++) {
        replies[i] = (Torc__Wire__StatusReply){
            .node = c.nodes[i].id, .disk_size_bytes = 100 * GIB, .disk_free_bytes = 21 * GIB};
        status.nodes[i].reply = &replies[i];
        ADMIN_STORE(c.nodes[i].host, "%s", host);
    }
    for (uint32_t disks = 1; disks <= 2; disks++) {
        replies[1].disk_id = disks - 1;
        cr_assert_null(admin_plan_make(&c.map, &wish, (struct admin_plan_facts){&usage, &status},
                                       &plan, text));
        cr_assert_eq(plan.shards[1].got.bytes, disks * 10 * GIB);
        admin_plan_free(&plan);
    }
}
