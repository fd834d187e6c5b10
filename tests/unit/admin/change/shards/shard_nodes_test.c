#include "admin/change/shards/shard_nodes.h"

#include <criterion/criterion.h>
#include <string.h>

static struct admin_shard_nodes nodes;
static struct cluster_map_node places[CLUSTER_MAP_NODES_MAX];
static uint32_t ids[ADMIN_SHARD_REPLICAS_MAX];

static void fill(const struct admin_shard_node *items, size_t count)
{
    memcpy(nodes.items, items, count * sizeof(*items));
    nodes.count = count;
    static struct cluster_map map;
    map = (struct cluster_map){.nodes = places, .node_count = (uint32_t)count};
    cluster_spread_init(&nodes.rule, &map);
}

/* The nodes with the fewest replicas are chosen, and the lower id on a tie. Each choice counts for
 * the next one. */
Test(shard_nodes, the_emptiest_are_chosen)
{
    const struct admin_shard_node items[] = {
        {1, 4, NULL}, {2, 4, NULL}, {5, 0, NULL}, {7, 3, NULL}};
    const uint32_t expected[][2] = {{5, 7}, {5, 1}, {5, 2}, {5, 7}, {5, 1}};
    fill(items, 4);
    for (size_t i = 0; i < sizeof(expected) / sizeof(expected[0]); i++) {
        cr_assert(admin_shard_nodes_choose(&nodes, 2, ids));
        cr_assert_eq(ids[0], expected[i][0], "%zu", i);
        cr_assert_eq(ids[1], expected[i][1], "%zu", i);
    }
}

/* Nodes with an obstacle are skipped. If too few are left, nothing is chosen. */
Test(shard_nodes, obstacles_are_passed_over)
{
    const struct admin_shard_node items[] = {{1, 0, "does not answer"}, {2, 9, NULL}, {3, 9, NULL}};
    fill(items, 3);
    cr_assert_not(admin_shard_nodes_choose(&nodes, 3, ids));
    cr_assert_eq(nodes.items[1].replica_count, 9);
    cr_assert(admin_shard_nodes_choose(&nodes, 2, ids));
    cr_assert_eq(ids[0], 2);
    cr_assert_eq(ids[1], 3);
}

Test(shard_nodes, a_disk_without_room_is_chosen_last)
{
    const struct admin_shard_node items[] = {{1, 0, NULL}, {2, 9, NULL}};
    fill(items, 2);
    nodes.shard_bytes = 1 << 20;
    nodes.disks.firsts[1] = 1;
    nodes.disks.rooms[1][CLUSTER_RESERVE_LEAST] = nodes.disks.rooms[1][CLUSTER_RESERVE_AMPLE] =
        INT64_C(1) << 40;
    cr_assert(admin_shard_nodes_choose(&nodes, 1, ids));
    cr_assert(ids[0] == 2 && nodes.roomless == 0);
    cr_assert(admin_shard_nodes_choose(&nodes, 2, ids));
    cr_assert_eq(nodes.roomless, 1);
}

/* The two emptiest nodes share a host, so only one of them is chosen. */
Test(shard_nodes, a_host_gets_one_replica)
{
    const struct admin_shard_node items[] = {{1, 0, NULL}, {2, 0, NULL}, {3, 9, NULL}};
    places[0].host[0] = places[1].host[0] = 'a';
    fill(items, 3);
    cr_assert(admin_shard_nodes_choose(&nodes, 2, ids));
    cr_assert(ids[0] == 1 && ids[1] == 3);
    nodes.items[2].obstacle = "does not answer";
    cr_assert_not(admin_shard_nodes_choose(&nodes, 2, ids));
}

/* Replicas of all groups count. A node's own status decides whether it can take another one. */
Test(shard_nodes, they_are_read_from_the_status)
{
    static char trouble[] = "damaged";
    static struct admin_status status;
    struct cluster_map_node items[4];
    Torc__Wire__StatusReply replies[3];
    const struct cluster_map_group group = {.replica_count = 1, .replicas = {{.node = 1}}};
    struct cluster_map_group groups[] = {group, group};
    struct cluster_map map = {0};
    for (uint32_t i = 0; i < 4; i++)
        items[i] = (struct cluster_map_node){.id = i + 1};
    for (uint32_t i = 0; i < 3; i++) {
        torc__wire__status_reply__init(&replies[i]);
        replies[i].node = i + 1;
        status.nodes[i].reply = &replies[i];
    }
    status.nodes[3] = (struct admin_status_node){.id = 4, .reason = "does not answer"};
    status.count = 4;
    replies[1].trouble = trouble;
    replies[2].disk_full = 1;

    map.nodes = items;
    map.node_count = 4;
    map.groups = groups;
    map.group_count = 2;
    status.map = &map;
    admin_shard_nodes_read(&status, &nodes);
    cr_assert_eq(nodes.count, 4);
    cr_assert_eq(nodes.items[0].replica_count, 2);
    cr_assert_null(nodes.items[0].obstacle);
    cr_assert_eq(nodes.items[1].replica_count, 0);
    cr_assert_str_eq(nodes.items[1].obstacle, "takes part in nothing");
    cr_assert_str_eq(nodes.items[2].obstacle, "has a full disk");
    cr_assert_str_eq(nodes.items[3].obstacle, "does not answer");
}
