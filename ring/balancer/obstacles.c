#include "ring/balancer/obstacles.h"

static bool found(struct balancer_verdict *verdict, enum balancer_state state, uint32_t subject)
{
    verdict->state = state;
    verdict->subject = subject;
    return true;
}

/* A drained node without replicas may be away for weeks, and the cluster does not miss it. */
static bool find_node(const struct balancer_facts *facts, struct balancer_verdict *verdict)
{
    const struct cluster_map *map = facts->map;
    uint32_t upgrading = 0, draining = 0;
    for (uint32_t at = 0; at < map->node_count; at++) {
        const struct balancer_node *node = &facts->nodes[at];
        bool is_active = map->nodes[at].state == CLUSTER_NODE_ACTIVE;
        uint32_t id = map->nodes[at].id;
        if (!is_active && !cluster_map_has_replicas_on(map, id))
            continue;
        if (node->liveness > CLUSTER_FULL || node->has_trouble)
            return found(verdict, BALANCER_DEGRADED, id);
        upgrading = upgrading == 0 && node->is_upgrading ? id : upgrading;
        draining = draining == 0 && !is_active ? id : draining;
    }
    if (upgrading != 0)
        return found(verdict, BALANCER_UPGRADING, upgrading);
    return draining != 0 && found(verdict, BALANCER_DRAINING, draining);
}

/* A shrink leaves its nodes active until its last step, and may be interrupted for long. Only its decisions say
 * which nodes and shards are to go, and replicas must not be sent back to those nodes. Once the map stores
 * orders, such a decision may be that of a cancelled one. */
static bool find_shrink(const struct cluster_map *map, struct balancer_verdict *verdict)
{
    const struct cluster_balancing *balancing = &map->balancing;
    for (uint32_t i = map->order.number == 0 ? balancing->decision_count : 0;
         i-- > 0 && balancing->decisions[i].cause == CLUSTER_CAUSE_SHRINK;) {
        const struct cluster_decision *decision = &balancing->decisions[i];
        if (decision->before_per_mille != UINT32_MAX || decision->subject == 0)
            continue; /* It empties nothing. */
        if (decision->moves == CLUSTER_MOVES_REPLICAS &&
            cluster_map_find_node(map, decision->subject) != NULL)
            return found(verdict, BALANCER_DRAINING, decision->subject);
        if (decision->moves == CLUSTER_MOVES_VNODES &&
            cluster_map_find_group(map, decision->subject) != NULL)
            return found(verdict, BALANCER_RESHAPING, decision->subject);
    }
    for (uint32_t g = 1; g < map->group_count; g++) {
        if (map->groups[g].closing)
            return found(verdict, BALANCER_RESHAPING, map->groups[g].id);
    }
    return false;
}

bool balancer_find_obstacle(const struct balancer_facts *facts, struct balancer_verdict *verdict)
{
    const struct cluster_map *map = facts->map;
    if (facts->is_held || map->recovery.begun > map->recovery.ended)
        return found(verdict, BALANCER_RECOVERING, 0);
    if (cluster_map_is_loading(map))
        return found(verdict, BALANCER_RESTORING, 0);
    if (map->moves.paused)
        return found(verdict, BALANCER_PAUSED, 0);
    if (cluster_order_is_under_way(&map->order))
        return found(verdict, BALANCER_RESIZING, 0);
    return find_node(facts, verdict) || find_shrink(map, verdict);
}
