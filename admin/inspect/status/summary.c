#include "admin/inspect/status/summary.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/clients.h"
#include "admin/client/map.h"
#include "admin/client/redundancy.h"
#include "admin/configure/config/survey.h"
#include "admin/inspect/status/balancer.h"
#include "admin/inspect/status/history.h"
#include "admin/inspect/status/indexes.h"
#include "admin/inspect/status/order.h"
#include "admin/inspect/status/progress.h"
#include "admin/inspect/status/rebuilds.h"
#include "admin/inspect/status/tables.h"
#include "admin/inspect/status/verdict.h"
#include "ring/cluster/map.h"

enum { VERSIONS_MAX = 4 };

struct summary {
    struct admin_verdict verdict;
    struct admin_config_notes settings;
};

struct layout { /* The most rows that each part gets. */
    size_t nodes, routers, settings;
};
/* The tables give way to the problems. The first layout that leaves room for all of them is taken. */
static const struct layout layouts[] = {{12, 8, 3}, {12, 4, 2}, {6, 3, 1}, {4, 2, 1}};

/* ---- Totals ---- */

/* Appends "version 0.24.0", or "version 0.24.0 on 2, 0.23.2 on 1". */
static void versions_add(const struct admin_status *status, struct admin_text *text)
{
    const char *versions[VERSIONS_MAX];
    size_t nodes[VERSIONS_MAX] = {0}, count = 0;
    for (struct admin_visit visit = {0}; admin_status_visit_node(status, &visit);) {
        const char *own = visit.report->version;
        size_t at = 0;
        if (visit.report->node == 0)
            continue;
        while (at < count && strcmp(versions[at], own) != 0)
            at++;
        if (at == VERSIONS_MAX)
            continue;
        if (at == count)
            versions[count++] = own;
        nodes[at]++;
    }
    for (size_t i = 0; i < count; i++) {
        admin_text_add(text, "%s %s", i > 0 ? "," : "; version", versions[i]);
        if (count > 1)
            admin_text_add(text, " on %zu", nodes[i]);
    }
}

static void nodes_print(const struct admin_status *status, struct admin_screen *screen)
{
    const struct cluster_map *map = status->map;
    struct admin_text text = {""};
    size_t up = 0;
    for (size_t n = 0; n < map->node_count; n++)
        up += admin_status_up(status, map->nodes[n].id) != NULL;
    versions_add(status, &text);
    admin_screen_row(screen, "nodes:    %zu of %u up%s; feature level %u", up, map->node_count,
                     text.text, map->feature_level);
}

static void routers_print(const struct admin_routers *routers, struct admin_screen *screen)
{
    size_t ready = 0;
    for (size_t i = 0; i < routers->count; i++)
        ready += admin_router_is_ready(&routers->list[i]);
    if (routers->count == 0)
        admin_screen_row(screen, "routers:  %s", routers->is_complete ? "none" : "not known");
    else
        admin_screen_row(screen, "routers:  %zu of %zu serving; %s, %s commands/s%s", ready,
                         routers->count, admin_counted(routers->clients, "client").text,
                         admin_count(routers->commands_per_s).text,
                         routers->is_complete ? "" : "; there may be more");
}

static void clients_print(const struct admin_status *status, const struct admin_routers *routers,
                          struct admin_screen *screen)
{
    admin_screen_item(
        screen, "clients:  ", admin_clients_text(status, routers, ADMIN_CLIENTS_OF_ROUTERS).text);
    admin_screen_item(
        screen, "libtorc:  ", admin_clients_text(status, routers, ADMIN_CLIENTS_OF_LIBTORC).text);
}

/* Shard 0 has no keys, and is not counted. */
static void shards_print(const struct admin_status *status, struct admin_screen *screen)
{
    struct admin_text text = {""};
    size_t count = 0, serving = 0, starting = 0, counted = 0, measured = 0;
    uint64_t keys = 0, bytes = 0;
    for (struct admin_shard shard = admin_status_shard(status, 0);
         admin_status_visit_shard(status, &shard);) {
        if (admin_redundancy_group_starts(status, shard.id)) {
            starting++;
            continue;
        }
        count++;
        serving += shard.leader != NULL;
        counted += shard.size->knows_keys;
        measured += shard.size->knows_bytes;
        keys += shard.size->keys;
        bytes += shard.size->knows_bytes ? shard.size->bytes : 0;
    }
    if (starting > 0)
        admin_text_add(&text, ", %zu more starting", starting);
    if (counted > 0)
        admin_text_add(&text, "; %s%s", counted < count ? "at least " : "",
                       admin_counted(keys, "key").text);
    if (measured > 0)
        admin_text_add(&text, ", %s%s", measured < count ? "at least " : "",
                       admin_bytes(bytes).text);
    admin_screen_row(screen, "shards:   %s of %s serving%s", admin_count(serving).text,
                     admin_count(count).text, text.text);
}

/* ---- Work and settings ---- */

static void work_print(const struct admin_status *status, struct admin_screen *screen)
{
    struct admin_rebuilds rebuilds = {0};
    uint32_t moves = admin_map_moves_left(status->map);
    admin_status_order_show(status, screen);
    admin_status_progress_show(status, screen);
    if (moves > 0)
        admin_screen_text(screen, "running:  %s %s to move; %s shows the progress",
                          admin_count(moves).text, moves == 1 ? "vnode is" : "vnodes are",
                          ADMIN_COMMAND("move list"));
    for (size_t i = 0; i < status->count; i++)
        admin_rebuilds_add(&rebuilds, status->nodes[i].report);
    admin_screen_item(screen, "running:  ", admin_rebuilds_text(&rebuilds).text);
    admin_screen_item(screen, "", admin_balancer_text(status).text);
}

static void settings_print(const struct admin_config_notes *notes, size_t count_max,
                           struct admin_screen *screen)
{
    for (size_t i = 0; i < notes->count && i < count_max; i++) {
        bool is_last = i + 1 == count_max && notes->count > count_max;
        admin_screen_text(screen, "settings: %s%s", notes->texts[i].text,
                          is_last ? admin_text("; %s shows more", ADMIN_COMMAND("config get")).text
                                  : "");
    }
}

/* ---- The whole ---- */

static void top_print(const struct summary *summary, const struct layout *layout,
                      struct admin_screen *screen)
{
    const struct admin_status *status = summary->verdict.status;
    const struct admin_text cluster = admin_cluster_text(status);
    admin_screen_row(screen, "cluster %s", cluster.text[0] == '\0' ? "?" : cluster.text);
    admin_screen_gap(screen);
    admin_nodes_table_print(&summary->verdict.machines, layout->nodes, screen);
    admin_routers_table_print(&summary->verdict.machines.routers, layout->routers, screen);
    if (status->map == NULL)
        return;
    admin_screen_gap(screen);
    nodes_print(status, screen);
    routers_print(&summary->verdict.machines.routers, screen);
    clients_print(status, &summary->verdict.machines.routers, screen);
    shards_print(status, screen);
    admin_screen_item(screen, "replicas: ", admin_redundancy_text(status).text);
    if (status->map->preferred_zone[0] != '\0')
        admin_screen_row(screen, "leaders:  prefer zone %s", status->map->preferred_zone);
    admin_history_show(status, admin_unix_ms(), screen);
    admin_indexes_show(status, screen);
    work_print(status, screen);
    settings_print(&summary->settings, layout->settings, screen);
}

static bool fits(const struct summary *summary, const struct layout *layout, size_t columns)
{
    struct admin_screen counter = {.columns = columns};
    top_print(summary, layout, &counter);
    admin_verdict_print(&summary->verdict, SIZE_MAX, &counter);
    return counter.rows <= ADMIN_SCREEN_ROWS;
}

void admin_summary_print(const struct admin_status *status, struct admin_screen screen)
{
    static struct summary summary;
    const struct layout *layout = layouts;
    admin_verdict_init(&summary.verdict, status);
    admin_config_notes_find(status, &summary.settings);

    while (layout + 1 < layouts + sizeof(layouts) / sizeof(layouts[0]) &&
           !fits(&summary, layout, screen.columns))
        layout++;
    top_print(&summary, layout, &screen);
    admin_verdict_print(&summary.verdict, ADMIN_SCREEN_ROWS, &screen);
    admin_verdict_fini(&summary.verdict);
}
