/*
 * Gives up the first map, so that `torc-admin init` can make the cluster anew with another one.
 *
 * `init` first has every node of the map give it up, and empties nodes only after that. A node
 * gives the map up only if no client ever wrote anything here, and takes part in nothing
 * afterwards. So no acknowledged write is lost: a majority of its group accepted it, and every node
 * of that majority refuses to give up the map. Once all nodes have given it up, no node accepts a
 * write any more. No clock and no timeout is trusted for that.
 *
 * The node decides at the beginning of a turn. Writes that arrived since the last turn are then in
 * the state or in the memory of consensus, which are both searched, and none of them has been
 * answered.
 */
#include "ring/cluster/codec.h"
#include "shard/node/lifecycle/lifecycle_int.h"
#include "shard/node/lifecycle/untouched.h"

struct obstacle { /* Why the map is not given up; TORC_OK: nothing stands against it. */
    enum torc_status status;
    uint32_t group;
    const char *text;
};

static const struct obstacle none = {.status = TORC_OK, .text = ""};

/* Whether entries with writes of clients are accepted and not applied yet. They may be decided and
 * acknowledged already. */
static bool has_client_entries(const struct shard_group *consensus)
{
    struct consensus_info info;
    shard_group_info(consensus, &info);
    for (uint64_t slot = info.applied + 1; slot <= info.last; slot++) {
        const struct consensus_entry *entry = shard_group_entry_at(consensus, slot);
        if (entry != NULL && !shard_untouched_by_entry(entry))
            return true;
    }
    return false;
}

static struct obstacle check_replica(const struct node_core *node,
                                     const struct node_replica *replica)
{
    /* Before its id is marked, a replica takes part in nothing, so it has no data. If only some of
     * the nodes got the first map, no leader ever marks the id. */
    if (replica->state == NODE_REPLICA_UNMARKED)
        return none;
    if (replica->state == NODE_REPLICA_LOST)
        return (struct obstacle){TORC_DAMAGED, replica->group, wire_trouble_text(replica->trouble)};
    if (replica->state != NODE_REPLICA_RUNNING)
        return (struct obstacle){TORC_BUSY, replica->group, "a replica is being built"};
    if (replica->group == CLUSTER_PLACEMENT_GROUP)
        return none; /* Clients write nothing there. */
    if (replica->trouble != WIRE_TROUBLE_NONE)
        return (struct obstacle){TORC_DAMAGED, replica->group, wire_trouble_text(replica->trouble)};
    if (has_client_entries(replica->consensus) || !shard_untouched_state(node->kv, replica->group))
        return (struct obstacle){TORC_EXISTS, replica->group, "clients have written to it"};
    return none;
}

/* Looks for replicas that the map has on this node and whose data is lost. Clients may have written
 * to them. */
static struct obstacle check_lost_replicas(const struct node_core *node)
{
    for (uint32_t g = 0; g < node->map.group_count; g++) {
        const struct cluster_map_group *group = &node->map.groups[g];
        const struct cluster_map_replica *here = cluster_map_replica_on(group, node->config.id);
        if (here == NULL || node_find_replica(node, group->id) != NULL)
            continue;
        if (group->id == CLUSTER_PLACEMENT_GROUP || here->used)
            return (struct obstacle){TORC_DAMAGED, group->id,
                                     "a replica was built once and has no data here"};
    }
    return none;
}

static struct obstacle find_obstacle(const struct node_core *node)
{
    if (node->greeting)
        return (struct obstacle){TORC_BUSY, 0, "it has only just started"};
    if (node->map.version == 0 && node->replica_count > 0)
        return (struct obstacle){TORC_BUSY, 0, "it has replicas, and waits for the map"};
    /* Another first map would come without the users, and so open the cluster to everybody. */
    if (node->access.record.version > 0 || node->map.access_version > 0)
        return (struct obstacle){TORC_EXISTS, 0, "access keys or users were stored"};
    for (size_t i = 0; i < node->replica_count; i++) {
        struct obstacle found = check_replica(node, node->replicas[i]);
        if (found.status != TORC_OK)
            return found;
    }
    if (node->map.version == 0 && node->map.witness.knew_earlier_life)
        return (struct obstacle){TORC_DAMAGED, 0, "its data was lost"};
    return check_lost_replicas(node);
}

static void answer(struct node_core *node, uint64_t route, const struct obstacle *found)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    Torc__Wire__Renewal renewal = TORC__WIRE__RENEWAL__INIT;
    struct base_bytes encoded = {0};
    bool mapless = node->map.version == 0;
    renewal.state =
        mapless ? TORC__WIRE__RENEWAL_STATE__MAPLESS : TORC__WIRE__RENEWAL_STATE__IN_CLUSTER;
    renewal.birth = node_cluster_birth(node).hash;
    renewal.made_ms = node_cluster_birth(node).made_ms;
    renewal.group = found->group;
    if (!mapless) {
        cluster_map_encode(&node->map, node->allocator, &encoded);
        renewal.map =
            (ProtobufCBinaryData){.len = encoded.size, .data = (uint8_t *)(uintptr_t)encoded.data};
    }
    result.status = (uint32_t)found->status;
    result.text = (char *)(uintptr_t)found->text;
    result.renewal = &renewal;
    node_send(node, 0, route, WIRE_TYPE_RESULT, &result.base, base_bytes_of(NULL, 0));
    base_free(node->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
}

void node_handle_renewal(struct node_lifecycle *lifecycle, uint64_t route,
                         const Torc__Wire__Renewal *renewal)
{
    struct node_core *node = lifecycle->node;
    struct obstacle found = find_obstacle(node);
    bool retire = renewal->step == TORC__WIRE__RENEWAL_STEP__RETIRE;
    if (retire && node->map.version > 0 && renewal->birth != node_cluster_birth(node).hash)
        found = (struct obstacle){TORC_STALE, 0, "it has another initial configuration by now"};
    if (retire && found.status == TORC_OK && node->map.version > 0) {
        lifecycle->renewal.wanted = true;
        lifecycle->renewal.route = route;
        lifecycle->renewal.given_up.token = renewal->token;
        return; /* The next turn refuses, or the process that runs after it answers. */
    }
    /* Only a node that has given up its map may be reset, and such a node runs
     * shard/driver/refusal.c. */
    if (renewal->step == TORC__WIRE__RENEWAL_STEP__RESET && node->map.version > 0)
        found = (struct obstacle){TORC_STALE, 0, "it has not given up its initial configuration"};
    /* All nodes of the old map have given it up. So the node that once spoke to this one is in no
     * cluster any more, and does not stand against another first map. */
    if (renewal->step == TORC__WIRE__RENEWAL_STEP__RESET && found.status == TORC_OK)
        node_forget_witness(node);
    answer(node, route, &found);
}

const struct shard_renewal *node_renewal_turn(struct node_lifecycle *lifecycle)
{
    struct node_core *node = lifecycle->node;
    struct node_renewal *renewal = &lifecycle->renewal;
    if (renewal->done || !renewal->wanted)
        return renewal->done ? &renewal->given_up : NULL;
    renewal->wanted = false;
    struct obstacle found = find_obstacle(node);
    if (found.status != TORC_OK) {
        answer(node, renewal->route, &found);
        return NULL;
    }
    renewal->given_up.birth = node_cluster_birth(node).hash;
    renewal->given_up.made_ms = node_cluster_birth(node).made_ms;
    cluster_map_encode(&node->map, node->allocator, &renewal->given_up.map);
    renewal->done = true;
    return &renewal->given_up;
}

void node_renewal_free(struct node_lifecycle *lifecycle)
{
    struct base_bytes map = lifecycle->renewal.given_up.map;
    base_free(lifecycle->node->allocator, (void *)(uintptr_t)map.data, map.size);
}
