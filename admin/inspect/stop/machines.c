#include "admin/inspect/stop/machines.h"

#include <string.h>
#include <strings.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/names.h"
#include "lib/net/address.h"
#include "lib/net/lookup.h"

enum { CLUE_COUNT = 3, IP_SIZE = 64 };

/* A name that has never resolved has no addresses. */
static void resolve(const char *host, char ips[ADMIN_STOP_IPS_SIZE])
{
    char found[NET_LOOKUP_IPS_MAX][NET_LOOKUP_IP_SIZE];
    size_t count = 0;
    struct net_lookup *lookup = net_lookup_new_shared(host);
    struct admin_wait wait = admin_wait_for(BASE_NEVER, 1 /* pause_ms */);
    while (!net_lookup_is_done(lookup, found, &count))
        admin_wait_next(&wait);
    net_lookup_free(lookup);
    for (size_t i = 0; i < count; i++)
        admin_append(ips, ADMIN_STOP_IPS_SIZE, " %s ", found[i]);
}

static bool has_ip(const char *ips, const char *text)
{
    return strstr(ips, admin_text(" %s ", text).text) != NULL;
}

static bool is_on(const struct cluster_map_node *node, const char *name)
{
    return name[0] != '\0' &&
           (strcmp(node->host, name) == 0 || net_address_has_host(node->address, name));
}

/* The first clue that fits any machine decides. The host name comes last, since containers and network
 * namespaces may share one. */
static bool has_router(const void *context, const struct admin_router *router)
{
    const struct admin_stop_machines *machines = context;
    char host[CLUSTER_HOST_SIZE];
    const char *const clues[CLUE_COUNT] = {net_address_host(router->address, host), router->peer,
                                           router->report->host};
    for (size_t c = 0; c < CLUE_COUNT; c++) {
        bool is_elsewhere = false;
        for (size_t i = 0; i < machines->place_count; i++) {
            const char *name = machines->places[i].name;
            if (strcasecmp(name, clues[c]) == 0 || has_ip(machines->places[i].ips, clues[c]) ||
                strcmp(name, router->zone) == 0)
                return true;
        }
        for (size_t at = 0; at < machines->node_count; at++) {
            if (!is_on(&machines->nodes[at].node, clues[c]) &&
                !has_ip(machines->nodes[at].ips, clues[c]))
                continue;
            if (machines->nodes[at].stops_with_machine)
                return true;
            is_elsewhere = true;
        }
        if (is_elsewhere)
            return false;
    }
    return false;
}

static bool shares_ip(const char *ips, const char *others)
{
    char ip[IP_SIZE];
    for (int used; sscanf(ips, "%63s%n", ip, &used) == 1; ips += used) {
        if (has_ip(others, ip))
            return true;
    }
    return false;
}

/*
 * Finds a machine by a name that the map lacks: it has only routers, or its nodes know it by another name.
 * Marks those nodes, which must not go unchecked. Returns false if no node or router is there.
 */
static bool find_unmapped(const struct admin_stop_machines *machines,
                          const struct admin_routers *routers, const char *name,
                          char ret_ips[ADMIN_STOP_IPS_SIZE], bool ret_named[CLUSTER_MAP_NODES_MAX])
{
    struct admin_text peers = {""};
    bool is_found = false;
    resolve(name, ret_ips);
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        if (!has_ip(ret_ips, router->peer) &&
            !has_ip(ret_ips, admin_address_host(router->address).text) &&
            strcasecmp(router->report->host, name) != 0)
            continue;
        is_found = true;
        if (router->peer[0] != '\0' && !has_ip(peers.text, router->peer))
            admin_text_add(&peers, " %s ", router->peer);
    }
    for (size_t at = 0; at < machines->node_count; at++) {
        ret_named[at] = shares_ip(ret_ips, machines->nodes[at].ips) ||
                        shares_ip(peers.text, machines->nodes[at].ips);
        is_found |= ret_named[at];
    }
    return is_found;
}

static int add_name(struct admin_stop_machines *machines, const struct cluster_map *map,
                    const struct admin_routers *routers, const char *typed)
{
    bool named[CLUSTER_MAP_NODES_MAX] = {false}, has_nodes = false;
    bool has_prefix = strncmp(typed, "host:", strlen("host:")) == 0 ||
                      strncmp(typed, "zone:", strlen("zone:")) == 0;
    const char *name = has_prefix ? strchr(typed, ':') + 1 : typed;
    char ips[ADMIN_STOP_IPS_SIZE] = "";
    struct net_address address;
    bool is_host = net_address_read(name, &address) && !address.has_port;
    if (is_host)
        name = address.host;
    for (uint32_t at = 0; at < map->node_count && name[0] != '\0'; at++)
        has_nodes |= is_on(&map->nodes[at], name) || strcmp(map->nodes[at].zone, name) == 0;
    bool is_of_node = name[strspn(name, "0123456789")] == '\0' || !is_host;
    bool is_known = !has_nodes && !is_of_node && find_unmapped(machines, routers, name, ips, named);
    if (!is_known && admin_names_mark_with_zones(map, typed, named) != 0)
        return 2;
    bool is_place = is_known || has_nodes;
    for (uint32_t at = 0; at < map->node_count; at++) {
        machines->nodes[at].stops |= named[at];
        machines->nodes[at].stops_with_machine |= named[at] && is_place;
    }
    if (!is_place)
        return 0;
    if (machines->place_count == ADMIN_STOP_NAMES_MAX)
        return admin_refuse("name at most %d hosts and zones", ADMIN_STOP_NAMES_MAX);
    admin_store(machines->places[machines->place_count].name, CLUSTER_HOST_SIZE, "%s", name);
    memcpy(machines->places[machines->place_count++].ips, ips, sizeof(ips));
    return 0;
}

int admin_stop_machines_find(struct admin_stop_machines *machines, const struct cluster_map *map,
                             const struct admin_routers *routers, char *const *names,
                             size_t name_count, struct admin_stop_subject *subject)
{
    machines->node_count = map->node_count;
    for (uint32_t at = 0; at < map->node_count; at++) {
        machines->nodes[at].node = map->nodes[at];
        if (cluster_node_has_address(&map->nodes[at]) &&
            !admin_address_is_lost(map->nodes[at].address))
            resolve(admin_address_host(map->nodes[at].address).text, machines->nodes[at].ips);
    }
    for (size_t i = 0; i < name_count; i++) {
        for (const char *rest = names[i];; rest++) {
            size_t size = strcspn(rest, ",");
            if (add_name(machines, map, routers, admin_text("%.*s", (int)size, rest).text) != 0)
                return 2;
            rest += size;
            if (rest[0] == '\0')
                break;
        }
    }
    subject->node_count = 0;
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (machines->nodes[at].stops)
            subject->nodes[subject->node_count++] = map->nodes[at].id;
    }
    subject->has_router = machines->place_count > 0 ? has_router : NULL;
    subject->context = machines;
    return 0;
}
