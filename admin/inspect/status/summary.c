#include "admin/inspect/status/summary.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/clients.h"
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

enum { TEXT_SIZE = 512, VERSIONS_MAX = 4 };

struct summary {
    struct admin_verdict verdict;
    struct admin_config_notes settings;
    char redundancy[ADMIN_REDUNDANCY_TEXT_SIZE]; /* "": no shard lacks a replica. */
};

struct layout { /* The most rows that each part gets. */
    size_t nodes, routers, settings;
};
/* The tables give way to the problems. The first layout that leaves room for all of them is taken. */
static const struct layout layouts[] = {{12, 8, 3}, {12, 4, 2}, {6, 3, 1}, {4, 2, 1}};

/* ---- Totals ---- */

/* Appends "version 0.24.0", or "version 0.24.0 on 2, 0.23.2 on 1". */
static void versions_add(const struct admin_status *status, char text[TEXT_SIZE])
{
    char versions[VERSIONS_MAX][ADMIN_VERSION_SIZE], own[ADMIN_VERSION_SIZE];
    size_t nodes[VERSIONS_MAX] = {0}, count = 0;
    for (size_t i = 0; i < status->count; i++) {
        size_t at = 0;
        if (status->nodes[i].reply == NULL || status->nodes[i].reply->node == 0)
            continue;
        admin_status_version(status->nodes[i].reply, own);
        while (at < count && strcmp(versions[at], own) != 0)
            at++;
        if (at == VERSIONS_MAX)
            continue;
        if (at == count)
            memcpy(versions[count++], own, sizeof(own));
        nodes[at]++;
    }
    for (size_t i = 0; i < count; i++) {
        admin_text_add(text, TEXT_SIZE, "%s %s", i > 0 ? "," : "; version", versions[i]);
        if (count > 1)
            admin_text_add(text, TEXT_SIZE, " on %zu", nodes[i]);
    }
}

static void nodes_print(const struct admin_status *status, struct admin_screen *screen)
{
    const Torc__Wire__Map *map = status->map;
    char text[TEXT_SIZE] = "";
    size_t up = 0;
    for (size_t n = 0; n < map->n_nodes; n++) {
        bool is_up = false;
        for (size_t i = 0; i < status->count; i++) {
            const Torc__Wire__StatusReply *reply = status->nodes[i].reply;
            is_up |= reply != NULL && reply->node == map->nodes[n]->id && reply->initialised &&
                     reply->trouble[0] == '\0';
        }
        up += is_up;
    }
    versions_add(status, text);
    admin_screen_row(screen, "nodes:    %zu of %zu up%s; feature level %u", up, map->n_nodes, text,
                     map->feature_level);
}

static void routers_print(const struct admin_routers *routers, struct admin_screen *screen)
{
    char clients[ADMIN_NUMBER_SIZE], rate[ADMIN_NUMBER_SIZE];
    size_t ready = 0;
    for (size_t i = 0; i < routers->count; i++)
        ready += admin_router_is_ready(&routers->list[i]);
    if (routers->count == 0)
        admin_screen_row(screen, "routers:  %s", routers->is_complete ? "none" : "not known");
    else
        admin_screen_row(screen, "routers:  %zu of %zu serving; %s client%s, %s commands/s%s",
                         ready, routers->count, admin_count(routers->clients, clients),
                         routers->clients == 1 ? "" : "s",
                         admin_count(routers->commands_per_s, rate),
                         routers->is_complete ? "" : "; there may be more");
}

static void clients_print(const struct admin_status *status, const struct admin_routers *routers,
                          struct admin_screen *screen)
{
    char text[ADMIN_CLIENTS_TEXT_SIZE];
    if (admin_clients_text(status, routers, ADMIN_CLIENTS_OF_ROUTERS, text) != NULL)
        admin_screen_text(screen, "clients:  %s", text);
    if (admin_clients_text(status, routers, ADMIN_CLIENTS_OF_LIBTORC, text) != NULL)
        admin_screen_text(screen, "libtorc:  %s", text);
}

/* Shard 0 has no keys, and is not counted. */
static void shards_print(const struct admin_status *status, struct admin_screen *screen)
{
    char text[TEXT_SIZE] = "", numbers[2][ADMIN_NUMBER_SIZE];
    size_t count = 0, serving = 0, starting = 0, counted = 0, measured = 0, at;
    uint64_t keys = 0, bytes = 0;
    for (size_t g = 0; g < status->map->n_groups; g++) {
        const uint32_t id = status->map->groups[g]->id;
        if (id == CLUSTER_PLACEMENT_GROUP)
            continue;
        if (admin_redundancy_group_starts(status, id)) {
            starting++;
            continue;
        }
        const Torc__Wire__ReplicaStatus *size = admin_status_size(status, id);
        count++;
        serving += admin_status_leader(status, id, &at) != NULL;
        counted += size != NULL;
        measured += size != NULL && size->knows_bytes;
        keys += size == NULL ? 0 : size->keys;
        bytes += size != NULL && size->knows_bytes ? size->bytes : 0;
    }
    if (starting > 0)
        admin_text_add(text, TEXT_SIZE, ", %zu more starting", starting);
    if (counted > 0)
        admin_text_add(text, TEXT_SIZE, "; %s%s key%s", counted < count ? "at least " : "",
                       admin_count(keys, numbers[0]), keys == 1 ? "" : "s");
    if (measured > 0)
        admin_text_add(text, TEXT_SIZE, ", %s%s", measured < count ? "at least " : "",
                       admin_bytes(bytes, numbers[0]));
    admin_screen_row(screen, "shards:   %s of %s serving%s", admin_count(serving, numbers[0]),
                     admin_count(count, numbers[1]), text);
}

/* ---- Work and settings ---- */

static void work_print(const struct admin_status *status, struct admin_screen *screen)
{
    char text[ADMIN_BALANCER_TEXT_SIZE];
    struct admin_rebuilds rebuilds = {0};
    uint32_t moves = admin_ring_moves_left(status->map->ring);
    admin_status_order_show(status, screen);
    admin_status_progress_show(status, screen);
    if (moves > 0)
        admin_screen_text(screen,
                          "running:  %s %s to move; `torc-admin move list` shows the progress",
                          admin_count(moves, text), moves == 1 ? "vnode is" : "vnodes are");
    for (size_t i = 0; i < status->count; i++)
        admin_rebuilds_add(&rebuilds, status->nodes[i].reply);
    if (rebuilds.count > 0)
        admin_screen_text(screen, "running:  %s", admin_rebuilds_text(&rebuilds, text));
    if (admin_balancer_text(status, text) != NULL)
        admin_screen_text(screen, "%s", text);
}

static void settings_print(const struct admin_config_notes *notes, size_t count_max,
                           struct admin_screen *screen)
{
    for (size_t i = 0; i < notes->count && i < count_max; i++) {
        bool is_last = i + 1 == count_max && notes->count > count_max;
        admin_screen_text(screen, "settings: %s%s", notes->texts[i],
                          is_last ? "; `torc-admin config get` shows more" : "");
    }
}

/* ---- The whole ---- */

static void top_print(const struct summary *summary, const struct layout *layout,
                      struct admin_screen *screen)
{
    const struct admin_status *status = summary->verdict.status;
    char id[ADMIN_CLUSTER_TEXT_SIZE];
    const char *cluster = admin_cluster_text(status, id);
    admin_screen_row(screen, "cluster %s", cluster == NULL ? "?" : cluster);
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
    if (summary->redundancy[0] != '\0')
        admin_screen_text(screen, "replicas: %s", summary->redundancy);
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
    admin_redundancy_text(status, summary.redundancy);
    while (layout + 1 < layouts + sizeof(layouts) / sizeof(layouts[0]) &&
           !fits(&summary, layout, screen.columns))
        layout++;
    top_print(&summary, layout, &screen);
    admin_verdict_print(&summary.verdict, ADMIN_SCREEN_ROWS, &screen);
    admin_verdict_fini(&summary.verdict);
}
