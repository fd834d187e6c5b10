#include "cluster/nodes.h"

#include <criterion/criterion.h>

#include "cluster/change.h"
#include "cluster/codec.h"
#include "tests/lib/simple_map.h"

static struct cluster_map map;

static void start(void)
{
    simple_map_init(&map, 3, 1, 2);
    map.feature_level = CLUSTER_LEVEL_MEMBERS;
    for (uint32_t i = 0; i < 3; i++)
        map.groups[1].replicas[i].used = true;
}

/* Applies a change, and passes the map through its encoding. */
static enum torc_status apply(const Torc__Wire__Place *place)
{
    const char *text;
    enum torc_status status = cluster_change_apply(&map, place, &text);
    Torc__Wire__Map *message = simple_map_message(&map);
    cr_assert_eq(cluster_map_read(message, &map), TORC_OK);
    torc__wire__map__free_unpacked(message, NULL);
    return status;
}

static enum torc_status add(uint32_t id, char *address, uint32_t replaces)
{
    uint8_t storage[WIRE_ID_SIZE] = {0xEE, (uint8_t)id};
    Torc__Wire__Node node = {.id = id, .storage = {WIRE_ID_SIZE, storage}, .address = address};
    Torc__Wire__AddNode change = {.node = &node, .replaces = replaces};
    return apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_ADD_NODE,
                                      .add_node = &change});
}

/* Reports that the replicas which stay are the voters. */
static void report(uint32_t g, uint64_t order)
{
    struct cluster_map_group members = {.id = g, .order = order};
    for (uint32_t i = 0; i < map.groups[g].replica_count; i++) {
        members.replicas[members.replica_count] = map.groups[g].replicas[i];
        members.replicas[members.replica_count].voter = true;
        members.replica_count += map.groups[g].replicas[i].fate == CLUSTER_STAYS;
    }
    Torc__Wire__Replica replicas[CONSENSUS_MEMBERS_MAX], *list[CONSENSUS_MEMBERS_MAX];
    Torc__Wire__Group group, *groups = &group;
    cluster_group_message(&members, &group, replicas, list);
    Torc__Wire__ReportMembers change = {.n_groups = 1, .groups = &groups};
    cr_assert_eq(apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_REPORT_MEMBERS,
                                            .report_members = &change}),
                 TORC_OK);
}

/* A successor takes over the address. The old node leaves with its last replica, and its id stays taken. */
Test(cluster_nodes, a_replaced_node_leaves_for_good)
{
    start();
    struct cluster_map_node old = map.nodes[2];
    cr_assert_eq(add(4, old.address, 0), TORC_INVALID);
    cr_assert_eq(add(4, old.address, 9), TORC_NOT_FOUND);
    for (int repeat = 0; repeat < 2; repeat++)
        cr_assert_eq(add(4, old.address, old.id), TORC_OK);
    cr_assert_eq(map.version, 2);
    cr_assert_not(cluster_node_has_address(&map.nodes[2]));
    report(0, 1);
    report(1, 0); /* The log does not have the order yet. */
    cr_assert_eq(map.node_count, 4);
    report(1, 1);
    cr_assert_eq(map.node_count, 3);
    cr_assert_eq(add(old.id, "tcp://127.0.0.1:9", 0), TORC_EXISTS);
}

/* A successor on the same node comes after its predecessor has left, and one replica always stays. */
Test(cluster_nodes, a_rebuild_in_place_gets_a_new_id)
{
    start();
    struct cluster_map_group *group = &map.groups[1];
    uint64_t next = map.next_replica;
    for (uint32_t i = 0; i < 3; i++)
        cr_assert_eq(cluster_group_replace(group, i, group->replicas[i].node, &map.next_replica) ==
                         NULL,
                     i < 2);
    report(1, 2);
    cr_assert_eq(map.groups[1].replica_count, 3);
    cr_assert_eq(map.groups[1].replicas[1].id, next);
}

/* A change that one group refuses changes no other group, and none is made below the level. */
Test(cluster_nodes, a_refused_change_leaves_no_trace)
{
    start();
    map.groups[1].replicas[0].used = map.groups[1].replicas[1].used = false;
    cr_assert_eq(add(4, "tcp://127.0.0.1:9", 3), TORC_CONDITION);
    map.feature_level = CLUSTER_LEVEL_CLOSES;
    cr_assert_eq(add(4, "tcp://127.0.0.1:9", 0), TORC_UNSUPPORTED);
    cr_assert(map.version == 1 && map.node_count == 3 && map.groups[0].order == 0);
}
