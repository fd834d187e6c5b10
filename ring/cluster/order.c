#include "ring/cluster/order.h"

#include "lib/base/assert.h"

enum cluster_step cluster_order_own_step(const struct cluster_order *order)
{
    const bool runs = order->state == CLUSTER_ORDER_RUNNING;
    TORC_ASSERT(cluster_order_has_one_step(order));
    if (order->kind == CLUSTER_ORDER_REBALANCE)
        return runs ? CLUSTER_STEP_VNODES : CLUSTER_STEP_KEEP_VNODES;
    if (order->kind == CLUSTER_ORDER_REPLICAS)
        return runs ? CLUSTER_STEP_LATE_REPLICAS : CLUSTER_STEP_KEEP_REPLICAS;
    if (order->kind == CLUSTER_ORDER_LEADERS)
        return CLUSTER_STEP_LEADERS;
    return runs && order->kind == CLUSTER_ORDER_ADD_SHARDS ? CLUSTER_STEP_ADD_SHARDS
                                                           : CLUSTER_STEP_REMOVE_SHARDS;
}

bool cluster_order_is_exclusive(const struct cluster_order *order)
{
    return cluster_order_is_under_way(order) &&
           (!cluster_order_has_one_step(order) || order->step <= cluster_order_own_step(order));
}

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

enum cluster_order_kind cluster_order_direction(const struct cluster_order *order)
{
    uint32_t joining = 0;
    for (uint32_t at = 0; at < order->node_count; at++)
        joining += order->roles[at] == CLUSTER_ROLE_JOINS || order->roles[at] == CLUSTER_ROLE_GAINS;
    const bool has_joiner = joining > 0, has_leaver = joining < order->node_count;
    if (order->kind != CLUSTER_ORDER_REPLACE || has_joiner == has_leaver)
        return order->kind;
    return has_joiner ? CLUSTER_ORDER_GROW : CLUSTER_ORDER_SHRINK;
}

const char *cluster_order_name(const struct cluster_order *order)
{
    static const char *const names[] = {
        "none",         "grow",      "shrink",          "replace",       "shard add",
        "shard remove", "rebalance", "replica balance", "leader balance"};
    const enum cluster_order_kind direction = cluster_order_direction(order);
    TORC_ASSERT(order->kind <= CLUSTER_ORDER_LEADERS);
    if (direction != order->kind)
        return direction == CLUSTER_ORDER_GROW ? "node add" : "node remove";
    return names[order->kind];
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
