#include "admin/client/machines.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/array.h"
#include "admin/cli/json.h"
#include "admin/client/call.h"
#include "admin/client/map.h"
#include "lib/net/address.h"

bool admin_machines_is_stray(const struct admin_status *status,
                             const struct admin_status_node *node)
{
    return status->map != NULL && node->report == NULL && node->id == 0 && !node->younger &&
           node->failure >= ADMIN_FAILURE_SILENT && node->failure <= ADMIN_FAILURE_CLOSED;
}

/* ---- Finding the machine of a process ---- */

/* Machines move when the list is sorted, so the search keeps each one's first position. */
struct draft {
    struct admin_machine machine;
    size_t position;
};

struct search {
    const struct admin_status *status;
    struct draft *drafts;
    size_t count;
    struct draft *of_node[ADMIN_TARGET_NODES_MAX];
    char address_hosts[ADMIN_TARGET_NODES_MAX][CLUSTER_HOST_SIZE];
};

static struct draft *draft_named(struct search *search, const char *name, const char *zone)
{
    struct draft *added = &search->drafts[search->count];
    *added = (struct draft){.machine.zone = zone, .position = search->count};
    ADMIN_STORE(added->machine.name, "%s", ADMIN_PRINTABLE(name));
    struct draft *draft = search->drafts;
    while (strcmp(draft->machine.name, added->machine.name) != 0)
        draft++;
    search->count += draft == added;
    return draft;
}

/* A node that has moved is listed at two addresses, and counts once. */
static bool is_first_entry(const struct admin_status *status, size_t at)
{
    const uint32_t id = admin_status_node_id(&status->nodes[at]);
    return id != 0 && admin_status_listed(status, id) == &status->nodes[at];
}

static void node_add(struct search *search, size_t at)
{
    const struct admin_status *status = search->status;
    const struct admin_status_node *node = &status->nodes[at];
    const uint32_t id = admin_status_node_id(node);
    const struct cluster_map_node *known = admin_map_node(status->map, id);
    const char *host = known != NULL ? known->host : node->report != NULL ? node->report->host : "";
    const char *zone = known != NULL ? known->zone : "";
    net_address_host(node->address, search->address_hosts[at]);
    search->of_node[at] =
        draft_named(search, host[0] != '\0' ? host : search->address_hosts[at], zone);
    struct admin_machine *machine = &search->of_node[at]->machine;
    machine->answers |=
        node->report != NULL || node->younger || admin_failure_is_of_key(node->failure);
    if (!is_first_entry(status, at))
        return;
    machine->zone = machine->nodes == 0 || strcmp(machine->zone, zone) == 0 ? zone : "";
    machine->nodes++;
    machine->nodes_up += admin_report_is_up(admin_status_report(status, id));
}

/* Returns the machine whose nodes have this host. NULL: none has, or several have, as in a test on one address. */
static struct draft *only_machine_at(const struct search *search, const char *host)
{
    struct draft *found = NULL;
    for (size_t i = 0; i < search->status->count && host[0] != '\0'; i++) {
        struct draft *draft = search->of_node[i];
        if (draft == NULL ||
            (strcmp(draft->machine.name, host) != 0 && strcmp(search->address_hosts[i], host) != 0))
            continue;
        if (found != NULL && found != draft)
            return NULL;
        found = draft;
    }
    return found;
}

static struct draft *router_add(struct search *search, const struct admin_router *router)
{
    char address[CLUSTER_HOST_SIZE];
    const char *own = router->report->host;
    /* A node sees the router of its own machine come from loopback, which names no machine. */
    const bool is_local = net_address_is_loopback(router->peer);
    const char *hosts[] = {net_address_host(router->address, address), own,
                           is_local ? "" : router->peer};
    struct draft *draft = NULL;
    for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]) && draft == NULL; i++)
        draft = only_machine_at(search, hosts[i]);
    if (draft == NULL)
        draft = draft_named(search, own[0] != '\0' ? own : address, router->zone);
    draft->machine.routers++;
    draft->machine.routers_up += admin_router_is_ready(router);
    draft->machine.answers |= router->state != WIRE_ROUTER_UNREACHABLE;
    return draft;
}

static bool is_gone(const struct admin_router *router)
{
    return router->state == WIRE_ROUTER_STOPPED ||
           (router->state == WIRE_ROUTER_UNREACHABLE && router->silent_ms >= WIRE_ROUTER_MISSED_MS);
}

/* ---- The list ---- */

static int drafts_compare(const void *left, const void *right)
{
    const struct admin_machine *a = &((const struct draft *)left)->machine,
                               *b = &((const struct draft *)right)->machine;
    const int order = strcmp(a->zone, b->zone);
    return order != 0 ? order : strverscmp(a->name, b->name);
}

void admin_machines_find(const struct admin_status *status, struct admin_machines *ret_machines)
{
    struct admin_machines *machines = ret_machines;
    *machines = (struct admin_machines){.status = status};
    admin_routers_join(status, &machines->routers);
    const size_t routers = machines->routers.count, room = status->count + routers + 1;
    struct search *search = admin_array(1, sizeof(*search));
    struct draft *drafts = admin_array(room, sizeof(*drafts));
    struct draft **of_router = admin_array(room, sizeof(struct draft *));
    size_t *sorted = admin_array(room, sizeof(*sorted));
    machines->list = admin_array(room, sizeof(*machines->list));
    machines->of_router = admin_array(room, sizeof(const struct admin_machine *));
    search->status = status;
    search->drafts = drafts;
    for (size_t i = 0; i < status->count; i++) {
        if (!admin_machines_is_stray(status, &status->nodes[i]))
            node_add(search, i);
    }
    for (size_t i = 0; i < routers; i++) {
        if (!is_gone(&machines->routers.list[i]))
            of_router[i] = router_add(search, &machines->routers.list[i]);
    }
    qsort(drafts, search->count, sizeof(*drafts), drafts_compare);
    for (; machines->count < search->count; machines->count++) {
        machines->list[machines->count] = drafts[machines->count].machine;
        sorted[drafts[machines->count].position] = machines->count;
    }
    for (size_t i = 0; i < status->count; i++) {
        if (search->of_node[i] != NULL)
            machines->of_node[i] = &machines->list[sorted[search->of_node[i] - drafts]];
    }
    for (size_t i = 0; i < routers; i++) {
        if (of_router[i] != NULL)
            machines->of_router[i] = &machines->list[sorted[of_router[i] - drafts]];
    }
    free(sorted);
    free(of_router);
    free(drafts);
    free(search);
}

void admin_machines_free(struct admin_machines *machines)
{
    admin_routers_free(&machines->routers);
    free(machines->list);
    free(machines->of_router);
}

const struct admin_machine *admin_machines_of(const struct admin_machines *machines, uint32_t node)
{
    const struct admin_status_node *listed =
        node == 0 ? NULL : admin_status_listed(machines->status, node);
    return listed == NULL ? NULL : machines->of_node[listed - machines->status->nodes];
}

/* ---- For programs ---- */

static json_t *machine_json(const struct admin_machines *machines,
                            const struct admin_machine *machine)
{
    const struct admin_status *status = machines->status;
    json_t *nodes = json_array(), *routers = json_array();
    for (size_t i = 0; i < status->count; i++) {
        if (machines->of_node[i] == machine && is_first_entry(status, i))
            json_array_append_new(nodes, json_integer(admin_status_node_id(&status->nodes[i])));
    }
    for (size_t i = 0; i < machines->routers.count; i++) {
        if (machines->of_router[i] == machine)
            json_array_append_new(
                routers, json_string(admin_router_instance(&machines->routers.list[i]).text));
    }
    const bool is_whole =
        machine->nodes_up == machine->nodes && machine->routers_up == machine->routers;
    return ADMIN_JSON("machine", machine->name, "zone", admin_json_label(machine->zone), "state",
                      !machine->answers ? "down"
                      : is_whole        ? "up"
                                        : "partial",
                      "nodes", nodes, "nodes_up", machine->nodes_up, "routers", routers,
                      "routers_up", machine->routers_up);
}

json_t *admin_machines_json(const struct admin_status *status)
{
    struct admin_machines machines;
    json_t *list = json_array();
    admin_machines_find(status, &machines);
    for (size_t i = 0; i < machines.count; i++)
        json_array_append_new(list, machine_json(&machines, &machines.list[i]));
    admin_machines_free(&machines);
    return list;
}
