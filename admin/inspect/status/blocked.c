#include "admin/inspect/status/blocked.h"

#include "admin/client/map.h"

static enum cluster_liveness liveness_of(const struct admin_status *status,
                                         const struct admin_node_report *judge, uint32_t id)
{
    const struct admin_node_report *report = admin_status_report(status, id);
    /* A node that has just started is heard in a moment, and a damaged one rebuilds its replicas itself. */
    bool returns = report != NULL &&
                   (report->uptime_ms <= ADMIN_STARTED_MS || admin_report_is_in_trouble(report));
    uint64_t unheard_ms = admin_report_unheard_ms(judge, id);
    bool is_overdue = judge->replace_after_ms != 0 && unheard_ms >= judge->replace_after_ms;
    if (unheard_ms != 0)
        return is_overdue && !returns ? CLUSTER_DEAD : CLUSTER_SILENT;
    return report != NULL && report->disk_full ? CLUSTER_FULL : CLUSTER_ALIVE;
}

static struct admin_blocked blocked_on(const struct cluster_spread *spread,
                                       const enum cluster_liveness *liveness, uint32_t node)
{
    const struct cluster_map *map = spread->map;
    struct admin_blocked blocked = {.node = node};
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        const struct cluster_map_replica *replica = cluster_map_replica_on(group, node);
        if (replica == NULL || replica->fate == CLUSTER_LEAVES)
            continue; /* A replica that leaves has its successor. */
        enum cluster_obstacle obstacle = cluster_repair_obstacle(spread, liveness, group, replica);
        if (obstacle != CLUSTER_NO_OBSTACLE && blocked.replicas++ == 0) {
            blocked.group = group->id;
            blocked.obstacle = obstacle;
        }
    }
    return blocked;
}

bool admin_blocked_liveness(const struct admin_status *status, const struct cluster_map *map,
                            enum cluster_liveness ret_liveness[CLUSTER_MAP_NODES_MAX])
{
    const struct admin_node_report *judge = admin_status_judge(status);
    if (judge == NULL)
        return false;
    for (uint32_t i = 0; i < map->node_count; i++)
        ret_liveness[i] = liveness_of(status, judge, map->nodes[i].id);
    return true;
}

size_t admin_blocked_find(const struct admin_status *status,
                          struct admin_blocked ret_blocked[CLUSTER_MAP_NODES_MAX])
{
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    const struct cluster_map *map = status->map;
    struct cluster_spread spread;
    size_t count = 0;
    if (map == NULL || !admin_map_is_whole(map))
        return 0;
    cluster_spread_init(&spread, map);
    bool has_leader = admin_blocked_liveness(status, map, liveness);
    for (uint32_t i = 0; has_leader && i < map->node_count; i++) {
        if (liveness[i] != CLUSTER_DEAD && map->nodes[i].state == CLUSTER_NODE_ACTIVE)
            continue;
        ret_blocked[count] = blocked_on(&spread, liveness, map->nodes[i].id);
        count += ret_blocked[count].replicas > 0;
    }

    return count;
}
