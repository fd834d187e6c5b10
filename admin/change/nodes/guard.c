#include "admin/change/nodes/guard.h"

#include "admin/cli/report.h"
#include "ring/cluster/order_change.h"
#include "ring/order/guard.h"

bool admin_guard_is_ordered_out(const struct cluster_map *map, uint32_t node)
{
    return cluster_order_is_under_way(&map->order) && cluster_order_removes(&map->order, node);
}

int admin_guard_stays(const struct cluster_map *map, uint32_t node)
{
    if (!admin_guard_is_ordered_out(map, node))
        return 0;
    return admin_fail("node %u is about to leave: %s", node,
                      admin_trouble(cluster_order_busy_trouble(&map->order)).text);
}

void admin_guard_map_without(const struct cluster_map *map, uint32_t leaver,
                             struct cluster_map *ret_later)
{
    cluster_map_init(ret_later, map->allocator);
    cluster_map_copy(ret_later, map);
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (map->nodes[at].id == leaver || admin_guard_is_ordered_out(map, map->nodes[at].id))
            ret_later->nodes[at].state = CLUSTER_NODE_DRAINING;
    }
}

int admin_guard_count(const struct cluster_map *map, uint32_t leaver)
{
    struct cluster_map later;
    struct wire_reason why;
    admin_guard_map_without(map, leaver, &later);
    bool passes = !cluster_map_has_replicas_on(map, leaver) || order_guard_count(&later, &why),
         has_drained = false;
    cluster_map_fini(&later);
    if (passes)
        return 0;
    for (uint32_t at = 0; at < map->node_count; at++)
        has_drained |= map->nodes[at].id != leaver && map->nodes[at].state == CLUSTER_NODE_DRAINING;
    return admin_fail("%s, so nothing was changed. First add one with %s%s, or use %s", why.text,
                      ADMIN_COMMAND("node add ADDRESS"),
                      has_drained ? admin_text(", or keep a drained one with %s",
                                               ADMIN_COMMAND("node drain ID --cancel"))
                                        .text
                                  : "",
                      ADMIN_COMMAND("replace %u --with MACHINE", leaver));
}

int admin_guard_majority(const struct admin_view *view)
{
    if (admin_view_is_led(view, CLUSTER_PLACEMENT_GROUP) ||
        cluster_repair_has_majority(&view->map, view->liveness, &view->map.groups[0]))
        return 0;
    return admin_fail(
        "shard 0 has no majority, so no node can be replaced or removed, and nothing was changed. "
        "Start the missing nodes with their data. If that is gone, %s prints a plan",
        ADMIN_COMMAND("recover --lost NODES"));
}

int admin_guard_refuse_living(uint32_t node)
{
    return admin_fail("node %u is not dead: it answers. Check the name, or leave --dead out", node);
}
