/*
 * Removes a group from the map once the group itself says that it is empty. The map alone cannot
 * tell, because it lags behind the groups' logs: the group may own a vnode that the map shows
 * elsewhere, or may be receiving one.
 *
 *     the map marks the group as closing ──▶ CLOSE is decided, and acts only if the group is empty
 *                                        ──▶ the map knows all epochs at which it owned vnodes
 *                                        ──▶ a history, if one is on, has the rest of its journal
 *                                        ──▶ the placement group removes it from the map
 *
 * Each step is durable, in the map, the group's log or the archive, so a new leader goes on
 * where the last one stopped. After CLOSE the group takes no vnode, even from a leader with an
 * older map.
 */
#include "shard/machine/vnodes/vnodes.h"
#include "shard/node/lifecycle/lifecycle_int.h"

enum {
    CLOSING_INTERVAL_MS = 300,
    /* Enough for two cuts at the slowest pace of their budget, and less than `shard remove` waits. */
    RECORDER_WAIT_MS = 45000,
};

/* Whether the map knows all epochs at which the group owned a vnode. Afterwards the map has to say
 * what became of copies that were sent to the group (answer_for_removed.c). */
static bool map_knows_epochs(const struct node_core *node, const struct node_replica *replica)
{
    const struct shard_machine *machine = shard_service_machine(replica->service);
    if (replica->birth.vnode_bits != node->map.vnode_bits)
        return false;
    for (uint32_t vnode = 0; vnode < UINT32_C(1) << node->map.vnode_bits; vnode++) {
        if (shard_vnode_at(machine, vnode)->epoch > node->map.epochs[vnode])
            return false;
    }
    return true;
}

/* Whether the group has closed, and no history needs its journal any more. Followers count the
 * time too, so that a new leader does not wait for a dead recorder all over again. */
static bool may_go(const struct node_core *node, struct node_replica *replica)
{
    struct node_replica_lifecycle *own = node_replica_lifecycle(node, replica);
    uint64_t history = node->map.settings.history.id;
    struct shard_machine_info info;
    shard_machine_info(shard_service_machine(replica->service), &info);
    if (!info.closed)
        return false;
    if (own->recorder_until_ms == 0)
        own->recorder_until_ms = node->now_ms + RECORDER_WAIT_MS;
    return history == 0 || history == replica->recorded_history ||
           node->now_ms >= own->recorder_until_ms;
}

/* Asks the placement group to remove the group. */
static void ask_to_remove(struct node_core *node, const struct node_replica *replica)
{
    Torc__Wire__CloseGroup close = TORC__WIRE__CLOSE_GROUP__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    close.id = replica->group;
    place.change_case = TORC__WIRE__PLACE__CHANGE_CLOSE_GROUP;
    place.close_group = &close;
    node_place(node, node_place_target(node), &place);
}

/* Asks the placement group to put the group back into the map. Version 0.2 could remove a group
 * while it still owned vnodes, and only a group in the map can give them away. */
static void ask_to_return(struct node_core *node, const struct node_replica *replica)
{
    Torc__Wire__Replica replicas[CONSENSUS_MEMBERS_MAX], *list[CONSENSUS_MEMBERS_MAX];
    Torc__Wire__Group group;
    cluster_group_message(&replica->birth.group, &group, replicas, list);
    Torc__Wire__ReturnGroup back = TORC__WIRE__RETURN_GROUP__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    back.group = &group;
    place.change_case = TORC__WIRE__PLACE__CHANGE_RETURN_GROUP;
    place.return_group = &back;
    node_place(node, node_place_target(node), &place);
}

/* Takes the next step towards the removal of the replica's group, if this node leads the group.
 * Returns whether the group is to be removed. */
static bool advance(struct node_core *node, struct node_replica *replica)
{
    const struct cluster_map_group *group = cluster_map_find_group(&node->map, replica->group);
    bool removed_unclosed = group == NULL && replica->group < node->map.next_group &&
                            !cluster_map_has_closed(&node->map, replica->group);
    bool closing = removed_unclosed || (group != NULL && group->closing);
    if (!closing || replica->state != NODE_REPLICA_RUNNING)
        return closing;
    bool leads = shard_service_leads(replica->service);
    if (removed_unclosed && leads)
        ask_to_return(node, replica);
    else if (may_go(node, replica) && leads && map_knows_epochs(node, replica))
        ask_to_remove(node, replica);
    return true;
}

void node_closing_turn(struct node_lifecycle *lifecycle)
{
    struct node_core *node = lifecycle->node;
    bool due = node->now_ms >= lifecycle->closing_at_ms;
    if (!due && lifecycle->closing_map == node->map.version)
        return;
    bool any = false;
    for (size_t i = 0; i < node->replica_count; i++) {
        if (node->replicas[i]->group != CLUSTER_PLACEMENT_GROUP)
            any |= advance(node, node->replicas[i]);
    }
    lifecycle->closing_map = node->map.version;
    lifecycle->closing_at_ms = any ? node->now_ms + CLOSING_INTERVAL_MS : BASE_NEVER;
}
