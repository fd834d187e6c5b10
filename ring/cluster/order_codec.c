#include "ring/cluster/order_codec.h"

#include "ring/cluster/map.h"

static Torc__Wire__ShardWish shard_wish_message(const struct cluster_shard_wish *wish)
{
    Torc__Wire__ShardWish message = TORC__WIRE__SHARD_WISH__INIT;
    message.command = wish->command;
    message.n_weighted = message.n_weights = wish->weight_count;
    message.weighted = (uint32_t *)(uintptr_t)wish->weighted;
    message.weights = (uint32_t *)(uintptr_t)wish->weights;
    message.chooses = wish->chooses;
    message.replicas = wish->replicas;
    message.consensus = wish->consensus;
    message.force = wish->force;
    message.removed = wish->removed;
    return message;
}

Torc__Wire__Order cluster_order_message(const struct cluster_order *order,
                                        Torc__Wire__ShardWish *ret_part)
{
    Torc__Wire__Order message = TORC__WIRE__ORDER__INIT;
    *ret_part = shard_wish_message(&order->wish);
    message.shard_wish = cluster_order_has_one_step(order) ? ret_part : NULL;
    message.n_nodes = message.n_roles = order->node_count;
    message.nodes = (uint32_t *)(uintptr_t)order->nodes;
    message.roles = (uint32_t *)(uintptr_t)order->roles;
    message.number = order->number;
    message.kind = order->kind;
    message.state = order->state;
    message.shards = order->shards;
    message.by = order->by;
    message.began_ms = order->began_ms;
    message.shards_before = order->shards_before;
    message.first_new_shard = order->first_new_shard;
    message.revision = order->revision;
    message.step = order->step;
    message.round = order->round;
    message.has_changed_map = order->has_changed_map;
    message.has_set_targets = order->has_set_targets;
    message.later_bytes = order->later_bytes;
    return message;
}

static bool read_shard_wish(const Torc__Wire__ShardWish *message,
                            struct cluster_shard_wish *ret_wish)
{
    if (message == NULL || message->n_weighted > CLUSTER_ORDER_WEIGHTS_MAX ||
        message->n_weighted != message->n_weights || message->replicas > CLUSTER_NEW_REPLICAS_MAX ||
        message->consensus > CLUSTER_CONSENSUS_RAFT)
        return false;
    *ret_wish = (struct cluster_shard_wish){.command = message->command,
                                            .weight_count = (uint32_t)message->n_weights,
                                            .chooses = message->chooses != 0,
                                            .replicas = message->replicas,
                                            .consensus = message->consensus,
                                            .force = message->force != 0,
                                            .removed = message->removed};
    for (size_t i = 0; i < message->n_weights; i++) {
        if (message->weights[i] > CLUSTER_WEIGHT_MAX)
            return false;
        ret_wish->weighted[i] = message->weighted[i];
        ret_wish->weights[i] = message->weights[i];
    }
    return true;
}

bool cluster_order_read_wish(const Torc__Wire__Order *message, struct cluster_order *ret_wish)
{
    if (message->kind < CLUSTER_ORDER_GROW || message->kind > CLUSTER_ORDER_LEADERS ||
        message->by > CLUSTER_BY_LOAD || message->shards >= CLUSTER_GROUPS_MAX ||
        message->n_nodes != message->n_roles)
        return false;
    struct cluster_order wish = {.kind = (enum cluster_order_kind)message->kind,
                                 .shards = message->shards,
                                 .by = (enum cluster_measure)message->by,
                                 .began_ms = message->began_ms,
                                 .first_new_shard = message->first_new_shard};
    if (cluster_order_has_one_step(&wish)
            ? message->n_nodes > 0 || !read_shard_wish(message->shard_wish, &wish.wish)
            : message->n_nodes == 0)
        return false;
    for (size_t i = 0; i < message->n_nodes; i++) {
        uint32_t node = message->nodes[i], role = message->roles[i];
        if (node == 0 || role == CLUSTER_ROLE_NONE || role > CLUSTER_ROLE_DEAD ||
            cluster_order_role(&wish, node) != CLUSTER_ROLE_NONE ||
            !cluster_order_set_role(&wish, node, (enum cluster_role)role))
            return false;
    }
    *ret_wish = wish;
    return true;
}

bool cluster_order_read(const Torc__Wire__Order *message, struct cluster_order *ret_order)
{
    bool is_complete =
        message->state == CLUSTER_ORDER_DONE || message->state == CLUSTER_ORDER_CANCELLED;
    if (message->number == 0 || message->state < CLUSTER_ORDER_RUNNING ||
        message->state > CLUSTER_ORDER_STOPPED || message->step > CLUSTER_STEP_END ||
        is_complete != (message->step == CLUSTER_STEP_END) ||
        message->shards_before >= CLUSTER_GROUPS_MAX ||
        !cluster_order_read_wish(message, ret_order))
        return false;
    ret_order->state = (enum cluster_order_state)message->state;
    ret_order->step = (enum cluster_step)message->step;
    ret_order->number = message->number;
    ret_order->shards_before = message->shards_before;
    ret_order->revision = message->revision;
    ret_order->round = message->round;
    ret_order->has_changed_map = message->has_changed_map != 0;
    ret_order->has_set_targets = message->has_set_targets != 0;
    ret_order->later_bytes = message->later_bytes;
    return true;
}
