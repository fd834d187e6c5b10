#include "ring/cluster/order.h"

#include "lib/base/assert.h"

static uint32_t position_of(const struct cluster_order *order, uint32_t node)
{
    uint32_t at = 0;
    while (at < order->node_count && order->nodes[at] != node)
        at++;
    return at;
}

enum cluster_role cluster_order_role(const struct cluster_order *order, uint32_t node)
{
    uint32_t at = position_of(order, node);
    return at == order->node_count ? CLUSTER_ROLE_NONE : (enum cluster_role)order->roles[at];
}

bool cluster_order_has_role(const struct cluster_order *order, enum cluster_role role)
{
    for (uint32_t at = 0; at < order->node_count; at++) {
        if (order->roles[at] == role)
            return true;
    }
    return false;
}

bool cluster_order_set_role(struct cluster_order *order, uint32_t node, enum cluster_role role)
{
    TORC_ASSERT(role != CLUSTER_ROLE_NONE);
    uint32_t at = position_of(order, node);
    if (at == CLUSTER_ORDER_NODES_MAX)
        return false;
    order->node_count += at == order->node_count;
    order->nodes[at] = node;
    order->roles[at] = role;
    return true;
}

bool cluster_order_removes(const struct cluster_order *order, uint32_t node)
{
    enum cluster_role role = cluster_order_role(order, node);
    bool is_reversed =
        order->state == CLUSTER_ORDER_CANCELLING || order->state == CLUSTER_ORDER_CANCELLED;
    return role == CLUSTER_ROLE_DEAD ||
           role == (is_reversed ? CLUSTER_ROLE_JOINS : CLUSTER_ROLE_LEAVES);
}

bool cluster_order_fills(const struct cluster_order *order, uint32_t node)
{
    return cluster_order_role(order, node) != CLUSTER_ROLE_NONE &&
           !cluster_order_removes(order, node);
}

const char *cluster_order_kind_name(enum cluster_order_kind kind)
{
    static const char *const names[] = {"none", "grow", "shrink", "replace"};
    TORC_ASSERT(kind <= CLUSTER_ORDER_REPLACE);
    return names[kind];
}

const char *cluster_order_state_name(enum cluster_order_state state)
{
    static const char *const names[] = {"none", "running",   "cancelling",
                                        "done", "cancelled", "stopped"};
    TORC_ASSERT(state <= CLUSTER_ORDER_STOPPED);
    return names[state];
}

const char *cluster_step_name(enum cluster_step step)
{
    static const char *const names[] = {
        "keep_vnodes", "keep_replicas", "nodes",         "add_shards", "early_replicas",
        "vnodes",      "remove_shards", "late_replicas", "leaders",    "remove_nodes",
        "end"};
    TORC_ASSERT(step <= CLUSTER_STEP_END);
    return names[step];
}
