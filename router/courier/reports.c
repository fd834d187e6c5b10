/*
 * Sends the router's report to the nodes that keep the list of routers (docs/understand/routers.md).
 */
#include "router/courier/courier_int.h"

size_t router_courier_report(struct router_courier *courier, Torc__Wire__RouterReport *report)
{
    if (router_courier_trouble(courier) != NULL)
        return 0;
    /* Nodes of earlier versions skip the unknown field, and answer as they answer a probe. */
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = UINT64_MAX; /* Leaves the map out of the answer. */
    request.report = report;
    const struct router_map_group *placement = &courier->map->placement;
    size_t count = 0;
    for (uint32_t i = 0; i < placement->voter_count; i++) {
        const struct cluster_map_node *node =
            router_map_node_find(courier->map, placement->voters[i]);
        if (node == NULL || node->lost)
            continue;
        router_courier_send(courier, router_courier_node_peer(courier, node), node->id,
                            WIRE_TYPE_MAP_REQUEST, &request.base);
        count++;
    }
    return count;
}
