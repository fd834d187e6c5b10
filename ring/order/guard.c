#include "ring/order/guard.h"

#include <stdio.h>

#include "ring/cluster/spread.h"

bool order_guard_count(const struct cluster_map *after, char ret_text[ORDER_TEXT_SIZE])
{
    uint32_t active = 0;
    for (uint32_t at = 0; at < after->node_count; at++)
        active += after->nodes[at].state == CLUSTER_NODE_ACTIVE;
    for (const struct cluster_map_group *group = after->groups;
         group < after->groups + after->group_count; group++) {
        uint32_t size = cluster_spread_set_of(after, group).count;
        if (group->closing || size <= active)
            continue;
        snprintf(ret_text, ORDER_TEXT_SIZE,
                 "shard %u needs %u nodes, and the cluster would have only %u", group->id, size,
                 active);
        return false;
    }
    return true;
}

bool order_guard_spread(const struct cluster_map *before, const struct cluster_map *after,
                        char ret_text[ORDER_TEXT_SIZE])
{
    struct cluster_spread was, will;
    cluster_spread_init(&was, before);
    cluster_spread_init(&will, after);
    if (was.zone_count > 0 && will.zone_spoiler != 0) {
        snprintf(ret_text, ORDER_TEXT_SIZE,
                 "zones would no longer count, because the node at %s has no zone, or another one "
                 "than its host. Correct its setting zone, and start it again",
                 cluster_map_find_node(after, will.zone_spoiler)->address);
        return false;
    }
    for (uint32_t g = 0; g < after->group_count; g++) {
        uint32_t size = cluster_spread_set_of(after, &after->groups[g]).count;
        const struct cluster_spread_limit old = was.limits[size], new = will.limits[size];
        bool of_zones = new.zone > old.zone;
        if (!of_zones && new.host <= old.host)
            continue;
        snprintf(ret_text, ORDER_TEXT_SIZE,
                 "the cluster would have too few %s: a shard could have %u of its %u replicas %s, "
                 "instead of %u",
                 of_zones ? "zones" : "hosts", of_zones ? new.zone : new.host, size,
                 of_zones ? "in one zone" : "on one host", of_zones ? old.zone : old.host);
        return false;
    }
    return true;
}
