#include "admin/inspect/status/tables.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/text.h"
#include "admin/client/map.h"
#include "lib/base/assert.h"
#include "ring/cluster/map.h"

enum { ADDRESS_WIDTH_MIN = 24, ZONE_WIDTH_MAX = 20, MACHINE_WIDTH_MIN = 12 };

static int wider(int width, const char *text)
{
    return strlen(text) > (size_t)width ? (int)strlen(text) : width;
}

/* ---- Nodes ---- */

struct figures { /* They describe one node, or all nodes of a machine or zone. */
    const char *zone;
    size_t machines, machines_up, nodes, up, replicas, leaders;
    uint64_t free_bytes_min; /* UINT64_MAX: unknown. */
    uint64_t memory_max;     /* 0: unknown. */
};

static const char *zone_of(const struct admin_status *status, const struct admin_status_node *node)
{
    const struct cluster_map_node *known = admin_map_node(status->map, admin_status_node_id(node));
    return known == NULL ? "" : known->zone;
}

static void figures_add(const struct admin_status *status, struct figures *figures,
                        const struct admin_node_report *report)
{
    figures->nodes++;
    if (report == NULL)
        return;
    figures->up += admin_report_is_up(report);
    figures->replicas += report->replica_count;
    for (size_t i = 0; i < report->replica_count; i++)
        figures->leaders += admin_status_is_leader(status, &report->replicas[i]);
    /* A node that takes part in nothing may not report its disk. */
    if (report->disk_needed_bytes > 0 && report->disk_free_bytes < figures->free_bytes_min)
        figures->free_bytes_min = report->disk_free_bytes;
    if (report->memory_resident > figures->memory_max)
        figures->memory_max = report->memory_resident;
}

static struct admin_text free_text(const struct figures *figures)
{
    return figures->free_bytes_min == UINT64_MAX ? admin_text("-")
                                                 : admin_bytes(figures->free_bytes_min);
}

static struct admin_text memory_text(const struct figures *figures)
{
    return figures->memory_max == 0 ? admin_text("-") : admin_bytes(figures->memory_max);
}

/* Returns why the node has no figures to show, or NULL. */
static const char *absence_of(const struct admin_status_node *node)
{
    return node->report == NULL                       ? node->reason
           : node->report->node == 0                  ? "is new, and has no number yet"
           : !node->report->initialised               ? "has no map yet"
           : admin_report_is_in_trouble(node->report) ? "runs, but takes part in no shard"
                                                      : NULL;
}

static struct admin_text state_text(const struct admin_status *status,
                                    const struct admin_status_node *node)
{
    const struct cluster_map_node *known = admin_map_node(status->map, admin_status_node_id(node));
    if (known != NULL && known->state != CLUSTER_NODE_ACTIVE)
        return known->state == CLUSTER_NODE_DRAINING ? admin_text("draining")
                                                     : admin_text("leaving");
    return admin_text("up %s", admin_duration(node->report->uptime_ms).text);
}

#define PLACE        "%-*.*s%-*.*s"
#define NODE_HEAD    PLACE "%4s  %-*s  "
#define NODE_FIGURES "%-14s %8s %7s %10s %10s"
enum {
    NODE_WIDTH = 4 + 2 + 2 + 53,
    PORT_WIDTH = 5
}; /* The former is without the places and the address. */

struct row {
    const struct admin_status_node *node;
    const char *zone, *machine;
};

struct widths {
    int zone, machine; /* With the gap after them. A cluster without zones has no such column. */
    int address;       /* 0: the table has only ports. */
};

/* The arguments of PLACE. */
#define PLACE_CELLS(widths, zone_name, machine_name)                                               \
    (widths).zone, (widths).zone == 0 ? 0 : (widths).zone - 2, (zone_name), (widths).machine,      \
        (widths).machine - 2, (machine_name)

static int rows_compare(const void *left, const void *right)
{
    const struct row *a = left, *b = right;
    const uint32_t a_id = admin_status_node_id(a->node), b_id = admin_status_node_id(b->node);
    int order = strcmp(a->zone, b->zone);
    order = order != 0 ? order : strverscmp(a->machine, b->machine);
    order = order != 0 ? order : (a_id > b_id) - (a_id < b_id);
    return order != 0 ? order : (a->node > b->node) - (a->node < b->node);
}

/* An address that repeats the machine's name says only its port. So does one for which the screen is too narrow.
 * Long names are cut, unless too little of them would be left. */
static struct widths widths_of(const struct row *rows, size_t count, int columns)
{
    struct widths widths = {.machine = wider(0, "machine"), .address = wider(0, "address")};
    bool says_more = false;
    for (const struct row *row = rows; row < rows + count; row++) {
        widths.zone = wider(widths.zone, row->zone);
        widths.machine = wider(widths.machine, row->machine);
        widths.address = wider(widths.address, row->node->address);
        says_more |= strcmp(admin_address_host(row->node->address).text, row->machine) != 0;
    }
    widths.zone = widths.zone > ZONE_WIDTH_MAX ? ZONE_WIDTH_MAX : widths.zone;
    widths.zone = widths.zone == 0 ? 0 : wider(widths.zone, "zone") + 2;
    const int room = columns - NODE_WIDTH - widths.zone - 2;
    const int room_min = widths.machine < MACHINE_WIDTH_MIN ? widths.machine : MACHINE_WIDTH_MIN;
    if (!says_more || room - widths.address < room_min)
        widths.address = 0;
    const int name_room = room - (widths.address != 0 ? widths.address : PORT_WIDTH);
    if (widths.machine > name_room && name_room >= MACHINE_WIDTH_MIN)
        widths.machine = name_room;
    widths.machine += 2;
    return widths;
}

static void node_print(const struct admin_status *status, const struct row *row,
                       struct widths widths, struct admin_screen *screen)
{
    struct admin_text id = {"-"};
    const struct admin_status_node *node = row->node;
    const char *colon = strrchr(node->address, ':');
    const char *address = widths.address != 0 ? node->address : colon != NULL ? colon + 1 : "-";
    const int width = widths.address != 0 ? widths.address : PORT_WIDTH;
    struct figures figures = {.free_bytes_min = UINT64_MAX};
    figures_add(status, &figures, node->report);
    if (admin_status_node_id(node) != 0)
        id = admin_text("%u", admin_status_node_id(node));
    if (absence_of(node) != NULL)
        admin_screen_row(screen, NODE_HEAD "%s", PLACE_CELLS(widths, row->zone, row->machine),
                         id.text, width, address, absence_of(node));
    else
        admin_screen_row(screen, NODE_HEAD NODE_FIGURES,
                         PLACE_CELLS(widths, row->zone, row->machine), id.text, width, address,
                         state_text(status, node).text, admin_count(figures.replicas).text,
                         admin_count(figures.leaders).text, free_text(&figures).text,
                         memory_text(&figures).text);
}

static void each_node_print(const struct admin_status *status, const struct row *rows, size_t count,
                            struct admin_screen *screen)
{
    const struct widths widths = widths_of(rows, count, (int)screen->columns);
    admin_screen_row(screen, NODE_HEAD NODE_FIGURES, PLACE_CELLS(widths, "zone", "machine"), "node",
                     widths.address != 0 ? widths.address : PORT_WIDTH,
                     widths.address != 0 ? "address" : "port", "state", "replicas", "leaders",
                     "disk free", "memory");
    for (size_t i = 0; i < count; i++)
        node_print(status, &rows[i], widths, screen);
}

/* ---- Machines and zones ---- */

#define SUM_FIGURES "%10s %9s %8s %16s %12s"

/* Returns how many rows from the first on have its zone and machine. */
static size_t run_of(const struct row *rows, size_t count)
{
    size_t size = 1;
    while (size < count && strcmp(rows[size].zone, rows->zone) == 0 &&
           strcmp(rows[size].machine, rows->machine) == 0)
        size++;
    return size;
}

static void each_machine_print(const struct admin_status *status, const struct row *rows,
                               size_t count, struct admin_screen *screen)
{
    const struct widths widths = widths_of(rows, count, 0 /* columns: no room for addresses */);
    admin_screen_row(screen, PLACE SUM_FIGURES, PLACE_CELLS(widths, "zone", "machine"), "nodes up",
                     "replicas", "leaders", "least disk free", "most memory");
    for (size_t at = 0, size; at < count; at += size) {
        struct figures figures = {.free_bytes_min = UINT64_MAX};
        size = run_of(rows + at, count - at);
        for (size_t i = at; i < at + size; i++)
            figures_add(status, &figures, rows[i].node->report);
        admin_screen_row(screen, PLACE SUM_FIGURES,
                         PLACE_CELLS(widths, rows[at].zone, rows[at].machine),
                         admin_text("%zu of %zu", figures.up, figures.nodes).text,
                         admin_count(figures.replicas).text, admin_count(figures.leaders).text,
                         free_text(&figures).text, memory_text(&figures).text);
    }
}

#define ZONE_ROW "%-20.20s %12s " SUM_FIGURES

static void zone_print(const struct figures *zone, const char *name, struct admin_screen *screen)
{
    struct admin_text machines = admin_text("%zu of %zu", zone->machines_up, zone->machines);
    admin_screen_row(screen, ZONE_ROW, name, machines.text,
                     admin_text("%zu of %zu", zone->up, zone->nodes).text,
                     admin_count(zone->replicas).text, admin_count(zone->leaders).text,
                     free_text(zone).text, memory_text(zone).text);
}

/* A machine is up if all its nodes are. */
static size_t zones_find(const struct admin_status *status, const struct row *rows,
                         size_t row_count, struct figures zones[ADMIN_TARGET_NODES_MAX])
{
    size_t count = 0;
    for (size_t at = 0, size; at < row_count; at += size) {
        if (count == 0 || strcmp(zones[count - 1].zone, rows[at].zone) != 0)
            zones[count++] = (struct figures){.zone = rows[at].zone, .free_bytes_min = UINT64_MAX};
        struct figures *zone = &zones[count - 1];
        const size_t up_before = zone->up;
        size = run_of(rows + at, row_count - at);
        for (size_t i = at; i < at + size; i++)
            figures_add(status, zone, rows[i].node->report);
        zone->machines++;
        zone->machines_up += zone->up - up_before == size;
    }
    return count;
}

static int zones_compare(const void *left, const void *right)
{
    const struct figures *a = left, *b = right;
    size_t a_down = a->nodes - a->up, b_down = b->nodes - b->up;
    return a_down != b_down ? (a_down > b_down ? -1 : 1) : strcmp(a->zone, b->zone);
}

static void each_zone_print(const struct admin_status *status, const struct row *rows,
                            size_t row_count, size_t rows_max, struct admin_screen *screen)
{
    struct figures zones[ADMIN_TARGET_NODES_MAX];
    const size_t count = zones_find(status, rows, row_count, zones);
    const size_t shown = count <= rows_max ? count : rows_max - 1;
    qsort(zones, count, sizeof(*zones), zones_compare);
    admin_screen_row(screen, ZONE_ROW, "zone", "machines up", "nodes up", "replicas", "leaders",
                     "least disk free", "most memory");
    for (size_t i = 0; i < shown; i++)
        zone_print(&zones[i], zones[i].zone[0] == '\0' ? "(none)" : zones[i].zone, screen);
    if (shown < count)
        admin_screen_row(screen, "and %zu more zones", count - shown);
}

void admin_nodes_table_print(const struct admin_machines *machines, size_t rows_max,
                             struct admin_screen *screen)
{
    const struct admin_status *status = machines->status;
    struct row rows[ADMIN_TARGET_NODES_MAX];
    size_t count = 0, machine_count = 0;
    TORC_ASSERT(rows_max >= 2);
    for (size_t i = 0; i < status->count; i++) {
        if (machines->of_node[i] != NULL)
            rows[count++] = (struct row){&status->nodes[i], zone_of(status, &status->nodes[i]),
                                         machines->of_node[i]->name};
    }
    qsort(rows, count, sizeof(*rows), rows_compare);
    for (size_t at = 0; at < count; at += run_of(rows + at, count - at))
        machine_count++;
    if (count <= rows_max)
        each_node_print(status, rows, count, screen);
    else if (machine_count <= rows_max)
        each_machine_print(status, rows, count, screen);
    else
        each_zone_print(status, rows, count, rows_max, screen);
}

/* ---- Routers ---- */

#define ROUTER_ROW "%-*s %-*.*s %-11s %-7s %7s %10s  %s"

static void router_print(const struct admin_router *router, int address_width, int zone_width,
                         struct admin_screen *screen)
{
    const struct admin_router_report *report = router->report;
    bool has_figures = router->state == WIRE_ROUTER_SERVING;
    struct admin_text date = admin_date(admin_router_expiry_ms(router), "");
    if (date.text[0] == '\0')
        date = admin_text("-");
    date.text[strcspn(date.text, "T")] = '\0';
    admin_screen_row(screen, ROUTER_ROW, address_width, router->address, zone_width, zone_width,
                     router->zone[0] == '\0' ? "-" : router->zone,
                     has_figures && report->serves_nothing ? "cut off"
                                                           : wire_router_state_name(router->state),
                     report->version, has_figures ? admin_count(report->clients).text : "-",
                     has_figures ? admin_count(report->commands_per_s).text : "-", date.text);
}

/* A client needs only a few addresses, and learns the others from them. */
static void cluster_ports_print(const struct admin_routers *routers, struct admin_screen *screen)
{
    const char *shown[2] = {"", ""};
    size_t count = 0;
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        if (router->state != WIRE_ROUTER_SERVING || router->report->cluster_address[0] == '\0')
            continue;
        if (count < 2)
            shown[count] = router->report->cluster_address;
        count++;
    }
    if (count > 2)
        admin_screen_row(screen, "cluster ports: %s, %s and %zu more", shown[0], shown[1],
                         count - 2);
    else if (count > 0)
        admin_screen_row(screen, "cluster ports: %s%s%s", shown[0], count > 1 ? ", " : "",
                         shown[1]);
}

void admin_routers_table_print(const struct admin_routers *routers, size_t rows_max,
                               struct admin_screen *screen)
{
    int address_width = ADDRESS_WIDTH_MIN, zone_width = (int)strlen("zone");
    TORC_ASSERT(rows_max >= 2);
    if (routers->count == 0)
        return;
    for (size_t i = 0; i < routers->count; i++) {
        address_width = wider(address_width, routers->list[i].address);
        zone_width = wider(zone_width, routers->list[i].zone);
    }
    zone_width = zone_width > ZONE_WIDTH_MAX ? ZONE_WIDTH_MAX : zone_width;
    admin_screen_gap(screen);
    admin_screen_row(screen, ROUTER_ROW, address_width, "router", zone_width, zone_width, "zone",
                     "state", "version", "clients", "commands/s", "cert expires");
    const bool all_fit = routers->count <= rows_max;
    const size_t shown_max = all_fit ? routers->count : rows_max - 1;
    size_t shown = 0;
    for (int is_later = 0; is_later <= 1; is_later++) {
        for (size_t i = 0; i < routers->count && shown < shown_max; i++) {
            if ((all_fit || routers->list[i].state == WIRE_ROUTER_SERVING) != is_later)
                continue;
            router_print(&routers->list[i], address_width, zone_width, screen);
            shown++;
        }
    }
    if (!all_fit)
        admin_screen_row(screen, "and %zu more routers", routers->count - shown);
    if (routers->count < rows_max)
        cluster_ports_print(routers, screen);
}
