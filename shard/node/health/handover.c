/*
 * Hands groups over to other nodes: when this node is slow or is being drained, when its replica
 * leaves the group, and when an operator asks for it.
 */
#include "shard/node/health/health_int.h"

enum {
    HANDOVER_INTERVAL_MS = 200,
    /* A leader takes no writes while it hands over. After a failure it waits so many election
     * timeouts, so that it mostly serves. */
    RETRY_TIMEOUTS = 4,
};

static const char *const whys[] = {[NODE_IS_SLOW] = "this node is slow",
                                   [NODE_DRAINS] = "this node is drained or removed",
                                   [NODE_REPLICA_LEAVES] = "the replica here is replaced"};

static bool is_active(const struct node_core *node, uint32_t id)
{
    const struct cluster_map_node *found = cluster_map_find_node(&node->map, id);
    return found != NULL && found->state == CLUSTER_NODE_ACTIVE;
}

/* Whether the replica should lead instead. It must have no reason to hand the group back. */
static bool is_better(struct node_health *health, const struct cluster_map_replica *other,
                      enum node_handover_reason reason)
{
    struct node_core *node = health->node;
    const struct node_peer *peer = node_find_peer(node, other->node);
    if (peer == NULL || other->fate != CLUSTER_STAYS)
        return false;
    if (reason == NODE_REPLICA_LEAVES)
        return true;
    const struct node_peer_health *state = node_peer_health(health, peer);
    return is_active(node, other->node) && !state->room.full &&
           (reason == NODE_DRAINS || state->progress.is_faster);
}

bool node_hand_over(struct node_health *health, struct node_replica *replica,
                    enum node_handover_reason reason)
{
    struct node_core *node = health->node;
    const struct cluster_map_group *group = cluster_map_find_group(&node->map, replica->group);
    struct node_replica_health *state = node_replica_health(node, replica);
    if (node->now_ms < state->handover_at_ms)
        return true;
    for (uint32_t i = 0; group != NULL && i < group->replica_count; i++) {
        /* Taking the candidates in turn spreads the groups over them. */
        const struct cluster_map_replica *other =
            &group->replicas[health->handover_count++ % group->replica_count];
        if (is_better(health, other, reason) &&
            node_hand_over_to(node, replica, other->node, whys[reason]) == TORC_OK) {
            state->handover_at_ms =
                node->now_ms + (uint64_t)RETRY_TIMEOUTS * node->config.timing.election_timeout_ms;
            return true;
        }
    }
    return false;
}

void node_handover_turn(struct node_health *health)
{
    struct node_core *node = health->node;
    if (node->now_ms < health->handover_at_ms)
        return;
    health->handover_at_ms = node_next_tick(node, HANDOVER_INTERVAL_MS);
    bool drains = !is_active(node, node->config.id);
    for (size_t i = 0; i < node->replica_count && (drains || health->progress.is_slow); i++) {
        struct consensus_info info;
        if (node->replicas[i]->state != NODE_REPLICA_RUNNING)
            continue;
        shard_group_info(node->replicas[i]->consensus, &info);
        if (info.role == CONSENSUS_LEADER)
            node_hand_over(health, node->replicas[i], drains ? NODE_DRAINS : NODE_IS_SLOW);
    }
}

void node_handle_transfer(struct node_core *node, uint64_t route, const Torc__Wire__Place *place)
{
    const Torc__Wire__TransferLeaders *transfer = place->transfer_leaders;
    if (transfer->n_groups != transfer->n_nodes) {
        node_send_result(node, route, place->id, TORC_INVALID,
                         "there must be one node for each shard", 0);
        return;
    }
    node_balance_pin(node, transfer);
    enum torc_status result = TORC_OK;
    for (size_t i = 0; i < transfer->n_groups; i++) {
        struct node_replica *replica = node_find_replica(node, transfer->groups[i]);
        bool runs = replica != NULL && replica->state == NODE_REPLICA_RUNNING;
        enum torc_status status = runs ? node_hand_over_to(node, replica, transfer->nodes[i],
                                                           "an operator has asked for it")
                                       : TORC_NOT_LEADER;
        if (status != TORC_OK)
            result = status;
    }
    const char *text = result == TORC_NOT_FOUND
                           ? "the shard has no other voter there that answers its leader"
                       : result == TORC_CONDITION ? "the voter there has to catch up first"
                                                  : "this node does not lead the shard";
    node_send_result(node, route, place->id, result, result == TORC_OK ? "" : text, 0);
}
