#include "ring/cluster/change.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/version.h"
#include "ring/cluster/codec.h"
#include "tests/lib/counting.h"

enum { NODES = 4, VNODES = 4 };

static struct counting counting;
static struct cluster_map map;
static const char *text;

/* Makes a map whose groups all have voters on nodes 1 to 3. Group 1 owns vnodes 0 and 2, group 2
 * owns 1 and 3. */
static void begin_with(uint32_t feature_level, uint32_t group_count)
{
    cluster_map_init(&map, counting_init(&counting));
    cluster_map_reserve(&map, NODES, group_count, 2 /* bits */);
    map.version = 1;
    map.feature_level = feature_level;
    map.read_mode = CONSENSUS_READ_QUORUM;
    map.limits = (struct wire_limits){64, 1024, 4096};
    map.next_replica = 1;
    for (uint32_t i = 0; i < NODES; i++) {
        map.nodes[i] = (struct cluster_map_node){.id = i + 1, .storage.bytes = {(uint8_t)(i + 1)}};
        snprintf(map.nodes[i].address, CLUSTER_ADDRESS_SIZE, "tcp://127.0.0.1:%u", 7001 + i);
    }
    for (uint32_t g = 0; g < group_count; g++) {
        map.groups[g] = (struct cluster_map_group){
            .id = g, .consensus = CLUSTER_CONSENSUS_PAXOS, .replica_count = 3};
        for (uint32_t i = 0; i < 3; i++)
            map.groups[g].replicas[i] = (struct cluster_map_replica){
                .id = map.next_replica++, .node = i + 1, .voter = true, .used = true};
    }
    for (uint32_t vnode = 0; vnode < VNODES; vnode++) {
        map.owners[vnode] = 1 + vnode % 2;
        map.epochs[vnode] = 1;
    }
    if (feature_level >= CLUSTER_LEVEL_MOVES) {
        memcpy(map.targets, map.owners, VNODES * sizeof(*map.targets));
        map.next_group = group_count;
    }
    cr_assert_null(cluster_map_flaw(&map));
}

static void begin(uint32_t feature_level)
{
    begin_with(feature_level, 3);
}

static void end(void)
{
    cluster_map_fini(&map);
    counting_fini(&counting);
}

/* Applies a change, and checks that the map is the same to the byte if the change was refused or
 * changed nothing. */
static enum torc_status apply(const Torc__Wire__Place *place)
{
    struct base_bytes before, after;
    uint64_t version = map.version;
    cluster_map_encode(&map, map.allocator, &before);
    enum torc_status status = cluster_change_apply(&map, place, &text);
    cr_assert_null(cluster_map_flaw(&map));
    cluster_map_encode(&map, map.allocator, &after);
    cr_assert_eq((text[0] == '\0'), (status == TORC_OK), "%s", text);
    cr_assert(status == TORC_OK || map.version == version);
    cr_assert(map.version == version || map.version == version + 1);
    cr_assert_eq(base_bytes_equal(before, after), (map.version == version));
    cr_assert_eq(cluster_map_decode(after, &map), TORC_OK);
    base_free(map.allocator, (void *)(uintptr_t)before.data, before.size);
    base_free(map.allocator, (void *)(uintptr_t)after.data, after.size);
    return status;
}

static Torc__Wire__Place place_of(Torc__Wire__Place__ChangeCase change)
{
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = change;
    return place;
}

static enum torc_status raise_level(uint32_t level)
{
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL);
    Torc__Wire__RaiseLevel change = TORC__WIRE__RAISE_LEVEL__INIT;
    change.level = level;
    place.raise_level = &change;
    return apply(&place);
}

static enum torc_status add_group(uint32_t id, uint32_t *nodes, size_t node_count,
                                  uint32_t consensus)
{
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_ADD_GROUP);
    Torc__Wire__AddGroup change = TORC__WIRE__ADD_GROUP__INIT;
    change.id = id;
    change.nodes = nodes;
    change.n_nodes = node_count;
    change.consensus = consensus;
    change.command = 77;
    place.add_group = &change;
    return apply(&place);
}

static enum torc_status remove_group(uint32_t id)
{
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP);
    Torc__Wire__RemoveGroup change = TORC__WIRE__REMOVE_GROUP__INIT;
    change.id = id;
    place.remove_group = &change;
    return apply(&place);
}

static enum torc_status close_group(uint32_t id)
{
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_CLOSE_GROUP);
    Torc__Wire__CloseGroup change = TORC__WIRE__CLOSE_GROUP__INIT;
    change.id = id;
    place.close_group = &change;
    return apply(&place);
}

/* Asks for the return of a removed group that has one replica, on node 1. */
static enum torc_status return_group(uint32_t id, uint64_t replica_id)
{
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_RETURN_GROUP);
    Torc__Wire__ReturnGroup change = TORC__WIRE__RETURN_GROUP__INIT;
    Torc__Wire__Group group = TORC__WIRE__GROUP__INIT;
    Torc__Wire__Replica replica = TORC__WIRE__REPLICA__INIT, *replicas = &replica;
    replica.id = replica_id;
    replica.node = 1;
    replica.voter = 1;
    group.id = id;
    group.consensus = CLUSTER_CONSENSUS_PAXOS;
    group.replicas = &replicas;
    group.n_replicas = 1;
    change.group = &group;
    place.return_group = &change;
    return apply(&place);
}

static enum torc_status set_targets(uint64_t version, uint32_t *vnodes, uint32_t *targets,
                                    size_t count)
{
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_SET_TARGETS);
    Torc__Wire__SetTargets change = TORC__WIRE__SET_TARGETS__INIT;
    change.map_version = version;
    change.vnodes = vnodes;
    change.targets = targets;
    change.n_vnodes = change.n_targets = count;
    place.set_targets = &change;
    return apply(&place);
}

static enum torc_status set_target(uint32_t vnode, uint32_t target)
{
    return set_targets(0, &vnode, &target, 1);
}

struct row {
    uint32_t vnode, group;
    uint64_t epoch;
};

static enum torc_status publish(const struct row *rows, size_t count)
{
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_PUBLISH);
    Torc__Wire__Publish change = TORC__WIRE__PUBLISH__INIT;
    Torc__Wire__VnodeOwner owners[VNODES], *list[VNODES];
    for (size_t i = 0; i < count; i++) {
        torc__wire__vnode_owner__init(&owners[i]);
        owners[i].vnode = rows[i].vnode;
        owners[i].group = rows[i].group;
        owners[i].epoch = rows[i].epoch;
        list[i] = &owners[i];
    }
    change.owners = list;
    change.n_owners = count;
    place.publish = &change;
    return apply(&place);
}

static enum torc_status publish_one(uint32_t vnode, uint32_t group, uint64_t epoch)
{
    const struct row row = {vnode, group, epoch};
    return publish(&row, 1);
}

/* The first rise to CLUSTER_LEVEL_MOVES sets the fields that moves need. A second one changes
 * nothing. */
Test(placement_change, raising_the_level_twice_changes_nothing)
{
    begin(1);
    map.targets[0] = 77; /* Below that level targets and orders are ignored. */
    map.orders[0] = 5;
    cr_assert_eq(raise_level(CLUSTER_LEVEL_MOVES), TORC_OK);
    cr_assert_eq(map.version, 2);
    cr_assert_eq(map.feature_level, CLUSTER_LEVEL_MOVES);
    cr_assert_eq(map.next_group, 3);
    for (uint32_t vnode = 0; vnode < VNODES; vnode++) {
        cr_assert_eq(map.targets[vnode], map.owners[vnode]);
        cr_assert_eq(map.orders[vnode], 0);
    }
    cr_assert_eq(set_target(0, 2), TORC_OK);
    cr_assert_eq(raise_level(CLUSTER_LEVEL_MOVES), TORC_OK);
    cr_assert_eq(map.version, 3);
    cr_assert_eq(map.targets[0], 2);
    end();
}

/* The level never falls. If it rises above the levels that this version knows, the node must
 * stop. */
Test(placement_change, the_level_never_falls_and_has_a_maximum)
{
    begin(CLUSTER_LEVEL_MOVES);
    cr_assert_eq(raise_level(1), TORC_STALE);
    cr_assert_eq(raise_level(TORC_LEVEL_MAX + 1), TORC_NEWER);
    cr_assert_not_null(strstr(text, TORC_VERSION));
    end();
}

/* A leader proposes only changes that this version can apply. The refusal names the version. */
Test(placement_change, unknown_changes_are_not_proposed)
{
    Torc__Wire__RaiseLevel level = TORC__WIRE__RAISE_LEVEL__INIT;
    Torc__Wire__Place raise = place_of(TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL);
    Torc__Wire__Place none = place_of(TORC__WIRE__PLACE__CHANGE__NOT_SET);
    Torc__Wire__Place remove = place_of(TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP);
    raise.raise_level = &level;
    level.level = TORC_LEVEL_MAX;
    cr_assert_null(cluster_change_unknown(&raise));
    cr_assert_null(cluster_change_unknown(&remove));
    level.level = TORC_LEVEL_MAX + 1;
    cr_assert_not_null(strstr(cluster_change_unknown(&raise), TORC_VERSION));
    cr_assert_not_null(strstr(cluster_change_unknown(&none), TORC_VERSION));
    for (uint32_t i = 1; i <= TORC_LEVEL_MAX; i++) {
        begin(i);
        cr_assert_eq(apply(&none), TORC_UNSUPPORTED);
        cr_assert_not_null(strstr(text, TORC_VERSION));
        end();
    }
}

/* Replicas of earlier versions ignore these changes, so they are refused until the level rises. */
Test(placement_change, changes_wait_for_the_level)
{
    uint32_t nodes[] = {1, 2, 3};
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_SET_MOVES);
    Torc__Wire__MoveSettings settings = TORC__WIRE__MOVE_SETTINGS__INIT;
    place.set_moves = &settings;
    settings.paused = 1;
    begin(1);
    cr_assert_eq(add_group(3, nodes, 3, 0), TORC_UNSUPPORTED);
    cr_assert_not_null(strstr(text, "torc-admin upgrade"));
    cr_assert_eq(remove_group(2), TORC_UNSUPPORTED);
    cr_assert_eq(set_target(0, 2), TORC_UNSUPPORTED);
    cr_assert_eq(publish_one(0, 2, 5), TORC_UNSUPPORTED);
    cr_assert_eq(apply(&place), TORC_UNSUPPORTED);
    end();
}

/* A new group owns nothing. Its replicas are voters with new ids, and no node has built them
 * yet. */
Test(placement_change, a_group_is_added)
{
    uint32_t nodes[] = {4, 2};
    begin(CLUSTER_LEVEL_MOVES);
    cr_assert_eq(add_group(3, nodes, 2, 0), TORC_OK);
    const struct cluster_map_group *group = cluster_map_find_group(&map, 3);
    cr_assert_eq(map.group_count, 4);
    cr_assert_eq(map.next_group, 4);
    cr_assert_eq(map.next_replica, 12);
    cr_assert_eq(group->consensus, CLUSTER_CONSENSUS_PAXOS);
    cr_assert_eq(group->replica_count, 2);
    for (uint32_t i = 0; i < 2; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        cr_assert_eq(replica->id, 10 + i);
        cr_assert_eq(replica->node, nodes[i]);
        cr_assert(replica->voter && !replica->used && replica->used_by == 0);
    }
    cr_assert_eq(add_group(4, nodes, 1, CLUSTER_CONSENSUS_PAXOS), TORC_OK);
    end();
}

/* Older versions do not know the command's number, and all replicas must make the same map. */
Test(placement_change, a_group_names_its_command_from_level_7_on)
{
    uint32_t node = 1;
    for (uint32_t level = CLUSTER_LEVEL_GUARDS - 1; level <= CLUSTER_LEVEL_GUARDS; level++) {
        begin(level);
        cr_assert_eq(add_group(3, &node, 1, 0), TORC_OK);
        cr_assert_eq(cluster_map_find_group(&map, 3)->added_by,
                     level == CLUSTER_LEVEL_GUARDS ? 77 : 0);
        end();
    }
}

/* The request names the id of the new group, so a repeated request does not add a second one. */
Test(placement_change, wrong_groups_are_refused)
{
    uint32_t nodes[] = {1, 2, 3, 4, 5, 6, 7, 8}, twice[] = {2, 3, 2};
    begin(CLUSTER_LEVEL_MOVES);
    cr_assert_eq(add_group(2, nodes, 3, 0), TORC_EXISTS);
    cr_assert_eq(add_group(4, nodes, 3, 0), TORC_STALE);
    cr_assert_eq(add_group(3, nodes, 0, 0), TORC_INVALID);
    cr_assert_eq(add_group(3, nodes, 8, 0), TORC_INVALID);
    cr_assert_eq(add_group(3, nodes, 5, 0), TORC_NOT_FOUND);
    cr_assert_eq(add_group(3, twice, 3, 0), TORC_INVALID);
    cr_assert_eq(add_group(3, nodes, 3, CLUSTER_CONSENSUS_RAFT + 1), TORC_INVALID);
    end();
}

/* An older node could not run the group, so Raft waits for the feature level. */
Test(placement_change, a_group_of_raft_needs_its_feature_level)
{
    uint32_t node = 1;
    begin(CLUSTER_LEVEL_PROTOCOLS - 1);
    cr_assert_eq(add_group(3, &node, 1, CLUSTER_CONSENSUS_RAFT), TORC_UNSUPPORTED);
    map.feature_level = CLUSTER_LEVEL_PROTOCOLS;
    cr_assert_eq(add_group(3, &node, 1, CLUSTER_CONSENSUS_RAFT), TORC_OK);
    cr_assert_eq(cluster_map_find_group(&map, 3)->consensus, CLUSTER_CONSENSUS_RAFT);
    end();
}

/* A new group runs the protocol of the placement group, unless the change names another one. */
Test(placement_change, the_placement_group_gives_the_default_consensus)
{
    uint32_t node = 1;
    begin(CLUSTER_LEVEL_PROTOCOLS);
    map.groups[0].consensus = CLUSTER_CONSENSUS_RAFT;
    cr_assert_eq(add_group(3, &node, 1, CLUSTER_CONSENSUS_PAXOS), TORC_OK);
    cr_assert_eq(add_group(4, &node, 1, 0), TORC_OK);
    cr_assert_eq(cluster_map_find_group(&map, 3)->consensus, CLUSTER_CONSENSUS_PAXOS);
    cr_assert_eq(cluster_map_find_group(&map, 4)->consensus, CLUSTER_CONSENSUS_RAFT);
    end();
}

/* The map has room for CLUSTER_GROUPS_MAX groups. */
Test(placement_change, groups_are_bounded)
{
    uint32_t node = 1;
    begin_with(CLUSTER_LEVEL_MOVES, CLUSTER_GROUPS_MAX - 1);
    cr_assert_eq(add_group(map.next_group, &node, 1, 0), TORC_OK);
    cr_assert_eq(add_group(map.next_group, &node, 1, 0), TORC_FULL);
    end();
}

/* A group can be removed only if it owns no vnode and is the target of none. Its id is never used
 * again. */
Test(placement_change, an_empty_group_is_removed)
{
    uint32_t nodes[] = {1, 2, 3};
    begin(CLUSTER_LEVEL_MOVES);
    cr_assert_eq(remove_group(0), TORC_INVALID);
    cr_assert_eq(remove_group(2), TORC_CONDITION);
    cr_assert_eq(remove_group(3), TORC_NOT_FOUND);
    cr_assert_eq(add_group(3, nodes, 3, 0), TORC_OK);
    cr_assert_eq(add_group(4, nodes, 3, 0), TORC_OK);
    cr_assert_eq(set_target(1, 3), TORC_OK);
    cr_assert_eq(remove_group(3), TORC_CONDITION);
    cr_assert_eq(set_target(1, 2), TORC_OK);
    cr_assert_eq(remove_group(3), TORC_OK);
    cr_assert_null(cluster_map_find_group(&map, 3));
    cr_assert_not_null(cluster_map_find_group(&map, 4));
    cr_assert_eq(remove_group(4), TORC_OK);
    uint64_t version = map.version;
    cr_assert_eq(remove_group(3), TORC_OK);
    cr_assert_eq(map.version, version);
    cr_assert_eq(add_group(4, nodes, 3, 0), TORC_EXISTS);
    cr_assert_eq(add_group(5, nodes, 3, 0), TORC_OK);
    end();
}

/* The map may not know yet what a group owns. So the group stays in the map until its log is
 * closed, and gets no vnode meanwhile. */
Test(placement_change, a_group_closes_before_it_goes)
{
    uint32_t nodes[] = {1, 2, 3};
    begin(CLUSTER_LEVEL_CLOSES);
    cr_assert_eq(add_group(3, nodes, 3, 0), TORC_OK);
    cr_assert_eq(close_group(3), TORC_INVALID);
    cr_assert_eq(remove_group(3), TORC_OK);
    cr_assert(cluster_map_find_group(&map, 3)->closing);
    cr_assert_not(cluster_map_has_closed(&map, 3));
    uint64_t version = map.version;
    cr_assert_eq(remove_group(3), TORC_OK);
    cr_assert_eq(map.version, version);
    cr_assert_eq(set_target(1, 3), TORC_CONDITION);
    /* It owned a vnode after all. That has another target. */
    cr_assert_eq(publish_one(1, 3, 5), TORC_OK);
    cr_assert_eq(map.targets[1], 2);
    cr_assert_eq(map.orders[1], 6);
    cr_assert_eq(close_group(3), TORC_CONDITION);
    cr_assert_eq(publish_one(1, 2, 6), TORC_OK);
    cr_assert_eq(close_group(3), TORC_OK);
    cr_assert_null(cluster_map_find_group(&map, 3));
    cr_assert(cluster_map_has_closed(&map, 3));
    cr_assert_not(cluster_map_has_closed(&map, 2));
    cr_assert_not(cluster_map_has_closed(&map, 4)); /* There was never a group 4. */
    version = map.version;
    cr_assert_eq(close_group(3), TORC_OK);
    cr_assert_eq(remove_group(3), TORC_OK);
    cr_assert_eq(return_group(3, 1000), TORC_OK);
    cr_assert_eq(map.version, version);
    end();
}

/* A group that was removed at a lower level has never closed its log. It comes back for that,
 * once. */
Test(placement_change, a_group_that_never_closed_returns)
{
    uint32_t nodes[] = {1, 2, 3};
    begin(CLUSTER_LEVEL_MOVES);
    for (uint32_t id = 3; id < 6; id++)
        cr_assert_eq(add_group(id, nodes, 3, 0), TORC_OK);
    uint64_t replica = cluster_map_find_group(&map, 4)->replicas[0].id;
    cr_assert_eq(remove_group(3), TORC_OK);
    cr_assert_eq(remove_group(4), TORC_OK);
    cr_assert_eq(return_group(4, replica), TORC_UNSUPPORTED);
    cr_assert_eq(close_group(5), TORC_UNSUPPORTED);
    cr_assert_eq(raise_level(CLUSTER_LEVEL_CLOSES), TORC_OK);
    cr_assert_eq(map.unasked_count, 2);
    cr_assert_not(cluster_map_has_closed(&map, 3));
    cr_assert_not(cluster_map_has_closed(&map, 4));
    cr_assert_eq(return_group(4, map.groups[1].replicas[0].id), TORC_INVALID);
    cr_assert_eq(return_group(4, map.next_replica), TORC_INVALID);
    cr_assert_eq(map.unasked_count, 2);
    cr_assert_eq(return_group(4, replica), TORC_OK);
    cr_assert(cluster_map_find_group(&map, 4)->closing);
    cr_assert_eq(map.unasked_count, 1);
    cr_assert_eq(close_group(4), TORC_OK);
    cr_assert(cluster_map_has_closed(&map, 4));
    cr_assert_eq(return_group(4, replica), TORC_OK);
    cr_assert_null(cluster_map_find_group(&map, 4));
    end();
}

/* Each new target gets an even order above the vnode's earlier ones. The same target again keeps
 * the order. */
Test(placement_change, targets_are_ordered)
{
    uint32_t vnodes[] = {0, 1, 2}, targets[] = {2, 2, 2};
    begin(CLUSTER_LEVEL_MOVES);
    map.epochs[2] = 7;
    cr_assert_eq(set_targets(1, vnodes, targets, 3), TORC_OK);
    cr_assert_eq(map.version, 2);
    cr_assert_eq(map.orders[0], 2);
    cr_assert_eq(map.orders[1], 0); /* The vnode is at this target already. */
    cr_assert_eq(map.orders[2], 8);
    cr_assert_eq(map.targets[2], 2);
    cr_assert_eq(map.owners[2], 1);
    cr_assert_eq(set_targets(2, vnodes, targets, 3), TORC_OK);
    cr_assert_eq(map.version, 2);
    cr_assert_eq(set_target(0, 1), TORC_OK); /* The way back needs an order too. */
    cr_assert_eq(map.orders[0], 4);
    end();
}

/* If one row is wrong, none takes effect. */
Test(placement_change, wrong_targets_are_refused)
{
    uint32_t vnodes[] = {0, VNODES}, targets[] = {2, 2};
    begin(CLUSTER_LEVEL_MOVES);
    cr_assert_eq(set_targets(0, vnodes, targets, 2), TORC_INVALID);
    vnodes[1] = 2;
    targets[1] = 9;
    cr_assert_eq(set_targets(0, vnodes, targets, 2), TORC_NOT_FOUND);
    targets[1] = CLUSTER_PLACEMENT_GROUP;
    cr_assert_eq(set_targets(0, vnodes, targets, 2), TORC_INVALID);
    cr_assert_eq(set_targets(2, vnodes, targets, 1), TORC_STALE);
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_SET_TARGETS);
    Torc__Wire__SetTargets change = TORC__WIRE__SET_TARGETS__INIT;
    change.vnodes = vnodes;
    change.n_vnodes = 1;
    place.set_targets = &change;
    cr_assert_eq(apply(&place), TORC_INVALID);
    end();
}

/* The group with the highest epoch owns the vnode. */
Test(placement_change, owners_are_published)
{
    begin(CLUSTER_LEVEL_MOVES);
    cr_assert_eq(set_target(0, 2), TORC_OK);
    cr_assert_eq(map.orders[0], 2);
    cr_assert_eq(publish_one(0, 2, 2), TORC_OK);
    cr_assert_eq(map.owners[0], 2);
    cr_assert_eq(map.epochs[0], 2);
    cr_assert_eq(map.orders[0], 2);
    cr_assert_eq(map.version, 3);
    /* Rows with a known or older epoch change nothing, even if there was never such a group. */
    const struct row rows[] = {{0, 2, 2}, {0, 9, 1}, {1, 1, 1}};
    cr_assert_eq(publish(rows, 3), TORC_OK);
    cr_assert_eq(map.version, 3);
    end();
}

/* If the target refuses a vnode, the owner keeps it at an epoch above the order, and the move
 * begins again only with a new order. A vnode that arrives late at an earlier target follows its
 * present order. */
Test(placement_change, a_refused_vnode_gets_a_new_order)
{
    begin(CLUSTER_LEVEL_MOVES);
    cr_assert_eq(set_target(0, 2), TORC_OK);
    cr_assert_eq(publish_one(0, 1, 3), TORC_OK);
    cr_assert_eq(map.owners[0], 1);
    cr_assert_eq(map.epochs[0], 3);
    cr_assert_eq(map.targets[0], 2);
    cr_assert_eq(map.orders[0], 4);
    cr_assert_eq(set_target(0, 1), TORC_OK);
    cr_assert_eq(map.orders[0], 6);
    cr_assert_eq(publish_one(0, 2, 4), TORC_OK); /* The owner did not know the new target yet. */
    cr_assert_eq(map.owners[0], 2);
    cr_assert_eq(map.orders[0], 6);
    /* No owner publishes this, but even then the vnode must not get stuck. */
    cr_assert_eq(publish_one(0, 2, 6), TORC_OK);
    cr_assert_eq(map.orders[0], 8);
    end();
}

/* If one row is wrong, none takes effect. */
Test(placement_change, wrong_owners_are_refused)
{
    begin(CLUSTER_LEVEL_MOVES);
    const struct row wrong[] = {{VNODES, 1, 5}, {1, 0, 5}, {1, 9, 5}, {1, 1, UINT64_MAX}};
    const enum torc_status expected[] = {TORC_INVALID, TORC_INVALID, TORC_NOT_FOUND, TORC_INVALID};
    for (size_t i = 0; i < 4; i++) {
        const struct row rows[] = {{0, 2, 5}, wrong[i]};
        cr_assert_eq(publish(rows, 2), expected[i], "%zu", i);
    }
    end();
}

/* A row of a removed group is skipped, and the other rows take effect. */
Test(placement_change, rows_of_removed_groups_are_skipped)
{
    begin(CLUSTER_LEVEL_CLOSES);
    const struct row rows[] = {{0, 9, 5}, {1, 1, 5}};
    cr_assert_eq(publish(rows, 2), TORC_OK);
    cr_assert_eq(map.owners[0], 1);
    cr_assert_eq(map.epochs[0], 1);
    cr_assert_eq(map.owners[1], 1);
    cr_assert_eq(map.epochs[1], 5);
    end();
}

/* The settings of moves. The same settings again change nothing. */
Test(placement_change, settings_of_moves_change)
{
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_SET_MOVES);
    Torc__Wire__MoveSettings settings = TORC__WIRE__MOVE_SETTINGS__INIT;
    place.set_moves = &settings;
    settings.paused = 1;
    settings.bytes_max = 5 << 20;
    begin(CLUSTER_LEVEL_MOVES);
    for (int i = 0; i < 2; i++) {
        cr_assert_eq(apply(&place), TORC_OK);
        cr_assert(map.moves.paused);
        cr_assert_eq(map.moves.bytes_max, 5 << 20);
        cr_assert_eq(map.version, 2);
    }
    end();
}

/* Only the node of a replica may mark it as used, and only with the storage id of the map.
 * tests/unit/shard/placement/placement_test.c tests more of this. */
Test(placement_change, a_replica_is_marked_as_used)
{
    Torc__Wire__Place place = place_of(TORC__WIRE__PLACE__CHANGE_MARK_USED);
    Torc__Wire__MarkUsed mark = TORC__WIRE__MARK_USED__INIT;
    place.mark_used = &mark;
    begin(1);
    map.groups[1].replicas[1].used = false;
    mark.replica = map.groups[1].replicas[1].id;
    mark.node = 3;
    mark.incarnation = 6;
    mark.storage = (ProtobufCBinaryData){WIRE_ID_SIZE, map.nodes[1].storage.bytes};
    cr_assert_eq(apply(&place), TORC_NOT_FOUND);
    mark.node = 2;
    mark.storage.data = map.nodes[1].storage.bytes; /* `apply` has replaced the map. */
    cr_assert_eq(apply(&place), TORC_OK);
    cr_assert_eq(map.groups[1].replicas[1].used_by, 6);
    end();
}
