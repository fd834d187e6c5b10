#include "ring/order/guard.h"

#include "ring/cluster/spread.h"

bool order_guard_count(const struct cluster_map *after, struct wire_reason *ret_why)
{
    uint32_t active = 0;
    for (uint32_t at = 0; at < after->node_count; at++)
        active += after->nodes[at].state == CLUSTER_NODE_ACTIVE;
    for (const struct cluster_map_group *group = after->groups;
         group < after->groups + after->group_count; group++) {
        uint32_t size = cluster_spread_set_of(after, group).count;
        if (group->closing || size <= active)
            continue;
        *ret_why = WIRE_REASON(SHARD_LACKS_NODES, group->id, size, active);
        return false;
    }
    return true;
}

bool order_guard_spread(const struct cluster_map *before, const struct cluster_map *after,
                        struct wire_reason *ret_why)
{
    struct cluster_spread was, will;
    cluster_spread_init(&was, before);
    cluster_spread_init(&will, after);
    if (was.zone_count > 0 && will.zone_spoiler != 0) {
        *ret_why =
            WIRE_REASON(ZONES_SPOILED, cluster_map_find_node(after, will.zone_spoiler)->address);
        return false;
    }
    for (uint32_t g = 0; g < after->group_count; g++) {
        uint32_t size = cluster_spread_set_of(after, &after->groups[g]).count;
        const struct cluster_spread_limit old = was.limits[size], new = will.limits[size];
        bool of_zones = new.zone > old.zone;
        if (!of_zones && new.host <= old.host)
            continue;
        *ret_why = of_zones ? WIRE_REASON(TOO_FEW_ZONES, new.zone, size, old.zone)
                            : WIRE_REASON(TOO_FEW_HOSTS, new.host, size, old.host);
        return false;
    }
    return true;
}
