#include "admin/client/routers.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/array.h"
#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/client/target.h"
#include "lib/net/address.h"

/* Nodes may know different routers, so the joined list may be longer than a node's. */
enum { LIST_MAX = 4 * WIRE_ROUTERS_MAX };

/* ---- Addresses and zones ---- */

/* Whether other machines can use the IP address. */
static bool is_remote(const char *peer)
{
    return peer[0] != '\0' && !net_address_is_loopback(peer);
}

static void address_choose(struct admin_router *router)
{
    const struct admin_router_report *report = router->report;
    const char *address = report->advertise[0] != '\0'    ? report->advertise
                          : report->tls_listen[0] != '\0' ? report->tls_listen
                                                          : report->listen;
    const char *host = !net_address_is_wildcard(address) ? ""
                       : is_remote(router->peer)         ? router->peer
                                                         : report->host;
    ADMIN_STORE(router->address, "%.*s", (int)sizeof(router->address) - 1,
                host[0] == '\0' ? address : admin_address(host, net_address_port(address)).text);
}

bool admin_router_has_name(const struct admin_router *router, const char *name)
{
    return net_address_equal(router->address, name) ||
           net_address_has_host(router->address, name) || net_address_equal(router->peer, name) ||
           strcmp(name, admin_router_instance(router).text) == 0 ||
           (name[0] != '\0' &&
            (strcmp(name, router->address) == 0 || strcasecmp(name, router->report->host) == 0));
}

static bool is_on_machine_of(const struct admin_router *router, const struct cluster_map_node *node)
{
    if (is_remote(router->peer) && net_address_has_host(node->address, router->peer))
        return true;
    return node->host[0] != '\0' && strcmp(router->report->host, node->host) == 0;
}

/* Returns "" if the nodes on the router's machine are in different zones, as in a test. */
static const char *zone_of(const struct admin_router *router, const struct cluster_map *map)
{
    if (router->report->zone[0] != '\0')
        return router->report->zone;
    const char *zone = NULL;
    for (size_t i = 0; map != NULL && i < map->node_count; i++) {
        if (!is_on_machine_of(router, &map->nodes[i]))
            continue;
        if (zone != NULL && strcmp(zone, map->nodes[i].zone) != 0)
            return "";
        zone = map->nodes[i].zone;
    }
    return zone != NULL && wire_router_text_fits(zone) ? zone : "";
}

/* ---- Joining ---- */

/* The node that has heard a router last is right. But nodes answer at different instants, so a node that has
 * missed the last report must not hide that the router has stopped. */
static bool knows_better(const struct admin_router *one, const struct admin_router *other)
{
    bool stops = one->report->stopping, other_stops = other->report->stopping;
    return stops != other_stops ? stops : one->silent_ms < other->silent_ms;
}

static void row_join(struct admin_routers *routers, const struct admin_router *heard)
{
    size_t at = 0;
    while (at < routers->count && routers->list[at].instance != heard->instance)
        at++;
    if (at == LIST_MAX)
        return;
    struct admin_router *known = &routers->list[at];
    const bool is_new = at == routers->count;
    /* A node on the router's own machine may see it come from loopback. */
    const char *peer =
        !is_new && is_remote(known->peer) ? known->peer : net_address_unmapped(heard->peer);
    if (is_new || knows_better(heard, known))
        *known = *heard;
    known->peer = peer;
    routers->count += is_new;
}

static void table_join(struct admin_routers *routers, const struct admin_router_table *table)
{
    for (size_t i = 0; i < table->count; i++)
        row_join(routers, &table->routers[i]);
    routers->is_complete |= table->is_complete;
    routers->is_expected |= table->expects_routers;
    routers->is_full |= table->is_full;
    /* Each node sees the router of its own machine come from loopback, which names no machine. */
    if (table->refused_peer[0] != '\0' && !is_remote(routers->refused_peer))
        routers->refused_peer = net_address_unmapped(table->refused_peer);
}

/* Each rolling restart of pods leaves as many stopped routers as there are pods. */
static void stopped_drop(struct admin_routers *routers)
{
    bool any_serves = false;
    size_t kept = 0;
    for (size_t i = 0; i < routers->count; i++)
        any_serves |= routers->list[i].state == WIRE_ROUTER_SERVING;
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        if (!any_serves || router->state != WIRE_ROUTER_STOPPED ||
            router->silent_ms < WIRE_ROUTER_MISSED_MS)
            routers->list[kept++] = *router;
    }
    routers->count = kept;
}

static int router_compare(const void *a, const void *b)
{
    const struct admin_router *one = a, *other = b;
    int order = strcmp(one->address, other->address);
    if (order == 0)
        order = strcmp(one->report->id, other->report->id);
    return order != 0 ? order
                      : (one->instance > other->instance) - (one->instance < other->instance);
}

static const struct admin_router_table *table_of(const struct admin_status_node *node)
{
    return node->report == NULL ? NULL : node->report->routers;
}

void admin_routers_join(const struct admin_status *status, struct admin_routers *ret_routers)
{
    size_t rows = 0;
    for (size_t i = 0; i < status->count; i++)
        rows += table_of(&status->nodes[i]) == NULL ? 0 : table_of(&status->nodes[i])->count;
    struct admin_routers routers = {.refused_peer = ""};
    routers.list = admin_array((rows < LIST_MAX ? rows : LIST_MAX) + 1, sizeof(*routers.list));
    for (size_t i = 0; i < status->count; i++) {
        if (table_of(&status->nodes[i]) != NULL)
            table_join(&routers, table_of(&status->nodes[i]));
    }
    stopped_drop(&routers);
    for (size_t i = 0; i < routers.count; i++) {
        struct admin_router *router = &routers.list[i];
        address_choose(router);
        router->zone = zone_of(router, status->map);
        routers.counts[router->state]++;
        if (router->state == WIRE_ROUTER_SERVING) {
            routers.clients += router->report->clients;
            routers.commands_per_s += router->report->commands_per_s;
        }
    }
    qsort(routers.list, routers.count, sizeof(*routers.list), router_compare);
    *ret_routers = routers;
}

void admin_routers_free(struct admin_routers *routers)
{
    free(routers->list);
    *routers = (struct admin_routers){.refused_peer = ""};
}

struct admin_failing admin_router_failing(const struct admin_router *router, size_t index,
                                          const struct monitor_leaders *leaders)
{
    const Torc__Wire__ShardFailures *failures = router->report->message->failures[index];
    return (struct admin_failing){failures->group, failures->reads, failures->writes,
                                  failures->unanswered_s > 0 ? failures->unanswered_s
                                                             : failures->failing_s,
                                  monitor_failure_judge(router->report->message, index, *leaders)};
}

/* ---- Showing ---- */

struct admin_text admin_router_instance(const struct admin_router *router)
{
    return admin_text("%08x", router->instance);
}

bool admin_router_is_ready(const struct admin_router *router)
{
    return router->state == WIRE_ROUTER_SERVING && !router->report->serves_nothing;
}

uint64_t admin_router_expiry_ms(const struct admin_router *router)
{
    const uint64_t last_s = UINT64_C(253402300799); /* X.509 has no date after the year 9999. */
    uint64_t expiry_s = router->report->certificate_expiry_s;
    return 1000 * (expiry_s < last_s ? expiry_s : last_s);
}

json_t *admin_router_json(const struct admin_router *router)
{
    const struct admin_router_report *report = router->report;
    bool is_current = router->state == WIRE_ROUTER_SERVING;
    uint64_t expiry_ms = admin_router_expiry_ms(router);
    return ADMIN_JSON(
        "address", router->address, "tls", json_boolean(report->tls_listen[0] != '\0'), "state",
        wire_router_state_name(router->state), "cut_off",
        is_current ? json_boolean(report->serves_nothing) : json_null(), "silent_ms",
        admin_json_number(true, router->silent_ms), "id", admin_json_label(report->id), "instance",
        admin_router_instance(router).text, "host", admin_json_label(report->host), "peer",
        admin_json_label(router->peer), "zone", admin_json_label(router->zone), "key",
        admin_json_label(router->key), "listen", admin_json_label(report->listen), "tls_listen",
        admin_json_label(report->tls_listen), "cluster_address",
        admin_json_label(report->cluster_address), "version", admin_json_label(report->version),
        "uptime_ms", admin_json_number(is_current, report->uptime_ms), "clients",
        admin_json_number(is_current, report->clients), "throttled_clients",
        admin_json_number(is_current, report->throttled_clients), "commands_per_s",
        admin_json_number(is_current, report->commands_per_s), "certificate_expires_ms",
        admin_json_number(expiry_ms != 0, expiry_ms));
}

json_t *admin_routers_json(const struct admin_routers *routers)
{
    json_t *json = json_array();
    for (size_t i = 0; i < routers->count; i++)
        json_array_append_new(json, admin_router_json(&routers->list[i]));
    return json;
}
