/*
 * Sends the router's report to the nodes that keep the list of routers (docs/understand/routers.md).
 */
#include "router/courier/courier_int.h"
#include "router/courier/roster.h"

enum { OTHER_NODES_MAX = 3 };

/* The other shards serve while all voters of shard 0 are down. An idle router would then hear no node and
 * turn unready, and its load balancer would keep it idle. So a few other nodes are asked for an answer. */
static void ask_other_nodes(struct router_courier *courier)
{
    const struct router_map *map = courier->map;
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = UINT64_MAX;
    for (size_t seen = 0, asked = 0; seen < map->node_count && asked < OTHER_NODES_MAX; seen++) {
        const struct cluster_map_node *node = &map->nodes[courier->next_asked++ % map->node_count];
        bool is_voter = false;
        for (uint32_t i = 0; i < map->placement.voter_count; i++)
            is_voter |= map->placement.nodes[i] == node->id;
        if (is_voter || node->lost)
            continue;
        router_courier_send(courier, router_courier_node_peer(courier, node), node->id,
                            WIRE_TYPE_MAP_REQUEST, &request.base);
        asked++;
    }
}

/* `report` may be NULL. Returns the number of voters. */
static size_t ask_voters(struct router_courier *courier, Torc__Wire__RouterReport *report)
{
    Torc__Wire__RosterEntry self;
    Torc__Wire__RosterRequest roster;
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = UINT64_MAX; /* Leaves the map out of the answer. */
    request.report = report;
    request.roster = courier->roster != NULL ? &roster : NULL;
    const struct router_map_group *placement = &courier->map->placement;
    size_t count = 0;
    for (uint32_t i = 0; i < placement->voter_count; i++) {
        const struct cluster_map_node *node =
            router_map_node_find(courier->map, placement->nodes[i]);
        if (node == NULL || node->lost)
            continue;
        if (courier->roster != NULL)
            router_roster_request(courier->roster, node->id, &self, &roster);
        router_courier_send(courier, router_courier_node_peer(courier, node), node->id,
                            WIRE_TYPE_MAP_REQUEST, &request.base);
        count++;
    }
    return count;
}

void router_courier_fill_report(const struct router_courier *courier,
                                Torc__Wire__RouterReport *report, struct router_report_lists *lists)
{
    size_t count = 0;
    for (size_t i = 0; i < courier->group_count && count < ROUTER_HEALTH_LISTED_MAX; i++) {
        lists->pointers[count] = &lists->failures[count];
        count += router_health_failures(courier, i, &lists->failures[count]);
    }
    report->failures = lists->pointers;
    report->n_failures = count;
    report->serves_nothing = router_health_serves_nothing(courier);
    report->proxied_nodes = lists->proxied_nodes;
    report->n_proxied_nodes = 0;
    for (size_t i = 0; courier->map != NULL && i < courier->map->node_count; i++) {
        uint32_t node = courier->map->nodes[i].id;
        if (report->n_proxied_nodes < ROUTER_HEALTH_LISTED_MAX &&
            router_health_is_proxied(courier, node))
            lists->proxied_nodes[report->n_proxied_nodes++] = node;
    }
}

size_t router_courier_report(struct router_courier *courier, Torc__Wire__RouterReport *report)
{
    if (router_courier_trouble(courier) != NULL)
        return 0;
    struct router_report_lists lists;
    Torc__Wire__RouterReport whole = *report;
    if (courier->config.sends_reports) {
        router_health_check(courier);
        router_courier_fill_report(courier, &whole, &lists);
    }
    size_t count = ask_voters(courier, &whole);
    if (courier->received_at_report == courier->counters.messages_received)
        ask_other_nodes(courier);
    courier->received_at_report = courier->counters.messages_received;
    return count;
}

bool router_courier_report_calls(struct router_courier *courier, uint32_t id,
                                 Torc__Wire__ClientCounts *calls)
{
    const struct cluster_map_node *node =
        router_courier_trouble(courier) == NULL ? router_map_node_find(courier->map, id) : NULL;
    if (node == NULL || node->lost)
        return false;
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = UINT64_MAX;
    request.calls = calls;
    router_courier_send(courier, router_courier_node_peer(courier, node), id, WIRE_TYPE_MAP_REQUEST,
                        &request.base);
    return true;
}

void router_courier_keep_roster(struct router_courier *courier, struct router_roster *roster)
{
    courier->roster = roster;
}

uint64_t router_courier_ask_roster(struct router_courier *courier)
{
    uint64_t at_us = router_roster_ask_at_us(courier->roster);
    if (at_us > courier->now_us)
        return at_us;
    if (router_courier_trouble(courier) == NULL)
        (void)ask_voters(courier, NULL /* report */);
    return BASE_NEVER;
}
