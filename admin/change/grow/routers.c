/*
 * Forgets the routers of the machines that an order takes out as dead. The operator has said that those machines are gone,
 * so their routers must not keep the cluster degraded.
 */
#include <string.h>

#include "admin/change/grow/run.h"
#include "admin/change/routers/tell.h"
#include "admin/cli/frame.h"
#include "admin/client/names.h"
#include "admin/client/routers.h"
#include "lib/net/address.h"

/* Routers report every second. A router that is forgotten by mistake is listed again with its next report. */
enum { SILENCE_MS = 2500 };

static bool names_host(const struct cluster_map_node *node, const char *host)
{
    /* A number would be taken for the node's id. */
    return host[strspn(host, "0123456789")] != '\0' && admin_names_match(node, host);
}

static bool is_beside(const struct admin_router *router, const struct cluster_map_node *node)
{
    char host[NET_ADDRESS_HOST_SIZE] = "";
    if (net_address_port(router->address) != 0)
        net_address_host(router->address, host);
    /* Each node sees the router of its own machine come from loopback, which names no machine. */
    bool is_local =
        net_address_equal(router->peer, "127.0.0.1") || net_address_equal(router->peer, "::1");
    return names_host(node, host) || (!is_local && names_host(node, router->peer)) ||
           names_host(node, router->report->host);
}

/* A machine that keeps a node is not gone, and its router should run. */
static bool is_lost(const struct admin_resize *run, const struct admin_router *router)
{
    const struct cluster_map *map = &run->command.view.map;
    bool was_beside_dead = false;
    for (uint32_t i = 0; i < run->dead_count; i++)
        was_beside_dead |= is_beside(router, &run->dead_nodes[i]);
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (cluster_order_role(&run->order, map->nodes[at].id) != CLUSTER_ROLE_DEAD &&
            is_beside(router, &map->nodes[at]))
            return false;
    }
    return was_beside_dead && router->silent_ms >= SILENCE_MS;
}

void admin_resize_note_dead(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    for (uint32_t at = 0; at < map->node_count && run->dead_count < CLUSTER_MAP_NODES_MAX; at++) {
        if (cluster_order_role(&run->asked, map->nodes[at].id) == CLUSTER_ROLE_DEAD)
            run->dead_nodes[run->dead_count++] = map->nodes[at];
    }
}

/* After a failure, `status` still shows the router, and says how to forget it. */
static bool nodes_tell(const struct admin_status *status, uint32_t *instances, size_t count)
{
    struct admin_caller *caller = admin_caller_new(&status->cluster);
    bool is_done = true;
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (at.report->routers != NULL)
            is_done &= admin_routers_tell(caller, at.node,
                                          admin_change_forget_routers(
                                              instances, count, false /* expects_none */)) == NULL;
    }
    admin_caller_free(caller);
    return is_done;
}

/* A node may still list a router that the run has reported at its start, and the run then tells the nodes again. */
static void report_once(struct admin_resize *run, const struct admin_router *router)
{
    for (uint32_t i = 0; i < run->forgotten_count; i++) {
        if (run->forgotten_routers[i] == router->instance)
            return;
    }
    if (run->forgotten_count < WIRE_ROUTERS_MAX)
        run->forgotten_routers[run->forgotten_count++] = router->instance;
    fprintf(admin_out(),
            "The router at %s was on a dead machine, and `status` no longer lists it.\n",
            router->address);
}

void admin_resize_forget_routers(struct admin_resize *run)
{
    const struct admin_status *status = &run->command.view.status;
    const struct admin_router *lost[WIRE_ROUTERS_MAX];
    uint32_t instances[WIRE_ROUTERS_MAX];
    size_t count = 0;
    struct admin_routers routers;
    if (run->dead_count == 0)
        return;
    admin_routers_join(status, &routers);
    for (size_t i = 0; i < routers.count && count < WIRE_ROUTERS_MAX; i++) {
        if (!is_lost(run, &routers.list[i]))
            continue;
        lost[count] = &routers.list[i];
        instances[count++] = routers.list[i].instance;
    }
    const bool is_done = count > 0 && nodes_tell(status, instances, count);
    for (size_t i = 0; i < count && is_done; i++)
        report_once(run, lost[i]);
    admin_routers_free(&routers);
}
