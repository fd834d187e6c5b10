/*
 * Hands groups over to other nodes: when this node is slow or is being drained, when its replica
 * leaves the group, and when an operator asks for it.
 */
#include "shard/node/node_int.h"

enum {
    HANDOVER_INTERVAL_MS = 200,
    /* A leader takes no writes while it hands over. After a failure it waits so many election
     * timeouts, so that it mostly serves. */
    RETRY_TIMEOUTS = 4,
};

enum torc_status node_hand_over_to(struct shard_node *node, struct node_replica *replica,
                                   uint32_t to_node)
{
    const struct consensus_member *to = shard_group_member_on(replica->consensus, to_node);
    if (to == NULL && to_node != 0)
        return TORC_NOT_FOUND;
    struct consensus_event event = {.type = CONSENSUS_TRANSFER,
                                    .now_ms = node->now_ms,
                                    .u.transfer_to = to == NULL ? 0 : to->replica};
    enum torc_status status = shard_group_step(replica->consensus, &event);
    replica->dirty |= status == TORC_OK;
    return status;
}

static bool is_active(const struct shard_node *node, uint32_t id)
{
    const struct cluster_map_node *found = cluster_map_find_node(&node->map, id);
    return found != NULL && found->state == CLUSTER_NODE_ACTIVE;
}

/* Whether the replica should lead instead. It must have no reason to hand the group back. */
static bool is_better(struct shard_node *node, const struct cluster_map_replica *other,
                      enum node_handover_reason reason)
{
    const struct node_peer *peer = node_find_peer(node, other->node);
    if (peer == NULL || other->fate != CLUSTER_STAYS)
        return false;
    if (reason == NODE_REPLICA_LEAVES)
        return true;
    return is_active(node, other->node) && !peer->room.full &&
           (reason == NODE_DRAINS || peer->pulse.is_faster);
}

bool node_hand_over(struct shard_node *node, struct node_replica *replica,
                    enum node_handover_reason reason)
{
    const struct cluster_map_group *group = cluster_map_find_group(&node->map, replica->group);
    if (node->now_ms < replica->handover_at_ms)
        return true;
    for (uint32_t i = 0; group != NULL && i < group->replica_count; i++) {
        /* Taking the candidates in turn spreads the groups over them. */
        const struct cluster_map_replica *other =
            &group->replicas[node->handover_count++ % group->replica_count];
        if (is_better(node, other, reason) &&
            node_hand_over_to(node, replica, other->node) == TORC_OK) {
            replica->handover_at_ms =
                node->now_ms + (uint64_t)RETRY_TIMEOUTS * node->config.timing.election_timeout_ms;
            return true;
        }
    }
    return false;
}

void node_handover_turn(struct shard_node *node)
{
    if (node->now_ms < node->handover_at_ms)
        return;
    node->handover_at_ms = node_next_tick(node, HANDOVER_INTERVAL_MS);
    bool drains = !is_active(node, node->config.id);
    for (size_t i = 0; i < node->replica_count && (drains || node->pulse.is_slow); i++) {
        struct consensus_info info;
        if (node->replicas[i]->state != NODE_REPLICA_RUNNING)
            continue;
        shard_group_info(node->replicas[i]->consensus, &info);
        if (info.role == CONSENSUS_LEADER)
            node_hand_over(node, node->replicas[i], drains ? NODE_DRAINS : NODE_IS_SLOW);
    }
}

void node_handle_transfer(struct shard_node *node, uint64_t route, const Torc__Wire__Place *place)
{
    const Torc__Wire__TransferLeaders *transfer = place->transfer_leaders;
    if (transfer->n_groups != transfer->n_nodes) {
        node_send_result(node, route, place->id, TORC_INVALID,
                         "there must be one node for each group", 0);
        return;
    }
    enum torc_status result = TORC_OK;
    for (size_t i = 0; i < transfer->n_groups; i++) {
        struct node_replica *replica = node_find_replica(node, transfer->groups[i]);
        bool runs = replica != NULL && replica->state == NODE_REPLICA_RUNNING;
        enum torc_status status =
            runs ? node_hand_over_to(node, replica, transfer->nodes[i]) : TORC_NOT_LEADER;
        if (status != TORC_OK)
            result = status;
    }
    const char *text = result == TORC_NOT_FOUND
                           ? "the group has no other voter there that answers its leader"
                           : "this node does not lead the group";
    node_send_result(node, route, place->id, result, result == TORC_OK ? "" : text, 0);
}
