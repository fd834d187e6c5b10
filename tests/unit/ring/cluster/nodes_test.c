#include "ring/cluster/nodes.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "ring/cluster/change.h"
#include "ring/cluster/codec.h"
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

static enum torc_status label(uint32_t node, char *host, char *zone)
{
    Torc__Wire__LabelNode change = {
        .node = node, .host = host, .sets_zone = zone != NULL, .zone = zone == NULL ? "" : zone};
    return apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_LABEL_NODE,
                                      .label_node = &change});
}

static enum torc_status prefer(char *zone)
{
    return apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_PREFER_ZONE,
                                      .prefer_zone = &(Torc__Wire__PreferZone){.zone = zone}});
}

/* Labels of the greatest sizes pass through the encoding. A repeated change changes nothing. */
Test(cluster_nodes, labels_are_set_and_checked)
{
    char host[CLUSTER_HOST_SIZE + 1] = "", zone[CLUSTER_ZONE_SIZE + 1] = "";
    memset(host, 'h', CLUSTER_HOST_SIZE);
    memset(zone, 'z', CLUSTER_ZONE_SIZE);
    start();
    map.feature_level = CLUSTER_LEVEL_PLACES - 1;
    cr_assert(label(1, "a", NULL) == TORC_UNSUPPORTED && prefer("") == TORC_UNSUPPORTED);
    map.feature_level = CLUSTER_LEVEL_PLACES;
    cr_assert(label(1, host, NULL) == TORC_INVALID && label(1, "a", zone) == TORC_INVALID);
    cr_assert(label(1, "a b", NULL) == TORC_INVALID && label(1, "", "<b>") == TORC_INVALID);
    cr_assert(label(9, "a", NULL) == TORC_NOT_FOUND && prefer(zone) == TORC_NOT_FOUND);
    cr_assert_eq(map.version, 1);
    for (int repeat = 0; repeat < 2; repeat++)
        cr_assert(label(2, host + 1, zone + 1) == TORC_OK && prefer(zone + 1) == TORC_OK);
    cr_assert_eq(map.version, 3);
    cr_assert_str_eq(map.preferred_zone, zone + 1);
    cr_assert_str_eq(map.nodes[1].host, host + 1);
    cr_assert_eq(label(2, "b", NULL), TORC_OK);
    cr_assert_str_eq(map.nodes[1].zone, zone + 1);
    cr_assert(label(2, "", "") == TORC_OK && prefer("") == TORC_OK);
    cr_assert_str_eq(map.nodes[1].host, "b");
    cr_assert(map.nodes[1].zone[0] == '\0' && map.preferred_zone[0] == '\0');
    cr_assert_eq(map.groups[1].order, 0);
    cluster_map_fini(&map);
}

static enum torc_status add_on(uint32_t id, char *host, uint32_t replaces)
{
    uint8_t storage[WIRE_ID_SIZE] = {0xEE, (uint8_t)id};
    char address[32];
    snprintf(address, sizeof(address), "tcp://127.0.0.1:%u", id);
    Torc__Wire__Node node = {
        .id = id, .storage = {WIRE_ID_SIZE, storage}, .address = address, .host = host, .zone = ""};
    Torc__Wire__AddNode change = {.node = &node, .replaces = replaces};
    return apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_ADD_NODE,
                                      .add_node = &change});
}

/* An older version, which does not see the label, gets the same map. */
Test(cluster_nodes, labels_of_a_new_node_are_ignored_below_their_level)
{
    start();
    map.feature_level = CLUSTER_LEVEL_PLACES - 1;
    cr_assert_eq(add_on(4, "not a host", 3), TORC_OK);
    cr_assert_str_empty(map.nodes[3].host);
    cr_assert(cluster_map_replica_on(&map.groups[0], 4) &&
              cluster_map_replica_on(&map.groups[1], 4));
    cluster_map_fini(&map);
}

/* The heir is on the host of node 1. Only group 1 has no replica there. */
Test(cluster_nodes, an_heir_gets_only_the_replicas_that_fit)
{
    start();
    map.feature_level = CLUSTER_LEVEL_PLACES;
    cr_assert(label(1, "a", NULL) == TORC_OK && label(2, "b", NULL) == TORC_OK);
    cr_assert(label(3, "c", NULL) == TORC_OK && add_on(4, "d", 0) == TORC_OK);
    map.groups[1].replicas[0].node = 4;
    cr_assert_eq(add_on(5, "a", 3), TORC_OK);
    cr_assert_null(cluster_map_replica_on(&map.groups[0], 5));
    cr_assert_eq(cluster_map_replica_on(&map.groups[0], 3)->fate, CLUSTER_STAYS);
    cr_assert_not_null(cluster_map_replica_on(&map.groups[1], 5));
    cr_assert_eq(map.nodes[2].state, CLUSTER_NODE_REMOVED);
    cluster_map_fini(&map);
}

/* The decoder refuses labels that are too long or unsafe to print, and any label below their level. */
Test(cluster_nodes, a_map_with_a_bad_label_is_refused)
{
    char too_long[CLUSTER_HOST_SIZE + 1] = "";
    memset(too_long, 'x', CLUSTER_HOST_SIZE);
    char *const texts[] = {"fine", too_long, "a\nb"};
    start();
    Torc__Wire__Map *message = simple_map_message(&map);
    char **const fields[] = {&message->nodes[1]->host, &message->nodes[2]->zone,
                             &message->preferred_zone};
    for (uint32_t i = 0; i < 2 * 3 * 3; i++) {
        char **field = fields[i % 3], *kept = *field;
        *field = texts[i / 3 % 3];
        message->feature_level = CLUSTER_LEVEL_PLACES - i / 9;
        cr_assert_eq(cluster_map_read(message, &map) == TORC_OK, i < 3, "case %u", i);
        *field = kept;
    }
    torc__wire__map__free_unpacked(message, NULL);
    cluster_map_fini(&map);
}
