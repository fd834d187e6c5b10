#include "admin/client/loops.h"

#include <string.h>

#include "admin/cli/notes.h"
#include "lib/base/assert.h"
#include "lib/base/minmax.h"

/* A busy process has its loop, and about as much work in its other threads. */
enum { BUSY_PROCESS_CPUS = 2, GROWTH_MAX = 4 };

/* Nodes and routers each get half of the idle CPUs, since more work for one kind is more for the other. */
static size_t wanted_count(size_t present, uint32_t idle_cpus, size_t most)
{
    size_t added = idle_cpus / 2 / BUSY_PROCESS_CPUS;
    return base_min(present + (added > 0 ? added : 1), base_min(GROWTH_MAX * present, most));
}

/* ---- Nodes ---- */

static bool leads_keys(const struct admin_status *status,
                       const struct admin_replica_report *replica)
{
    return replica->group != CLUSTER_PLACEMENT_GROUP && admin_status_is_leader(status, replica);
}

static size_t led_shards(const struct admin_status *status, const struct admin_node_report *report)
{
    size_t count = 0;
    for (size_t i = 0; i < report->replica_count; i++)
        count += leads_keys(status, &report->replicas[i]);
    return count;
}

/* Whether a follower that has time left could take one of the node's shards, and would then lead no more. */
static bool leads_too_many(const struct admin_status *status,
                           const struct admin_node_report *report)
{
    size_t led = led_shards(status, report);
    if (status->map->preferred_zone[0] != '\0')
        return false;
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (at.report->pacing != NULL || at.report->slow || led_shards(status, at.report) + 2 > led)
            continue;
        for (size_t i = 0; i < report->replica_count; i++) {
            if (admin_report_replica(at.report, report->replicas[i].group) != NULL &&
                leads_keys(status, &report->replicas[i]))
                return true;
        }
    }
    return false;
}

static size_t members_on(const struct cluster_map *map, const char *host)
{
    size_t count = 0;
    for (size_t i = 0; i < map->node_count; i++)
        count += strcmp(map->nodes[i].host, host) == 0;
    return count;
}

struct admin_text admin_loop_node_remedy(const struct admin_status *status,
                                         const struct admin_status_node *node)
{
    const struct admin_node_report *report = node->report;
    const struct cluster_map *map = status->map;
    TORC_ASSERT(report->pacing->idle_cpus > 0);
    if (report->pacing->at_cpu_quota)
        return ADMIN_ROW_TEXT(LOOP_AT_QUOTA);
    if (map != NULL && leads_too_many(status, report))
        return ADMIN_ROW_TEXT(LOOP_LEADS_MORE);
    if (map == NULL || map->node_count >= CLUSTER_MAP_NODES_MAX ||
        report->port_count >= ADMIN_SETUP_NODES_MAX)
        return ADMIN_ROW_TEXT(LOOP_HAS_HOT_KEYS);
    /* With fewer shards, some nodes lead none, and further nodes would lead none either. */
    if (map->group_count <= map->node_count)
        return ADMIN_ROW_TEXT(LOOP_LACKS_SHARDS, map->node_count + 1 - map->group_count);
    size_t present = report->port_count, members = members_on(map, report->host);
    if (present == 0) /* torc-setup always writes host_ports. */
        return ADMIN_ROW_TEXT(LOOP_LACKS_NODE);
    size_t most =
        base_min(ADMIN_SETUP_NODES_MAX, present + CLUSTER_MAP_NODES_MAX - map->node_count);
    if (members > 0 && members < present)
        return ADMIN_ROW_TEXT(LOOP_HAS_NEWCOMERS, node->address);
    return ADMIN_ROW_TEXT(LOOP_LACKS_NODES, wanted_count(present, report->pacing->idle_cpus, most),
                          node->address);
}

/* ---- Routers ---- */

struct admin_text admin_loop_router_remedy(const struct admin_routers *routers,
                                           const struct admin_router *router)
{
    const struct admin_router_report *report = router->report;
    TORC_ASSERT(report->idle_cpus > 0);
    if (report->at_cpu_quota)
        return ADMIN_ROW_TEXT(LOOP_AT_QUOTA);
    size_t present = 0;
    for (const struct admin_router *other = routers->list; other < routers->list + routers->count;
         other++) {
        if (other->state != WIRE_ROUTER_SERVING || strcmp(other->address, router->address) != 0 ||
            strcmp(other->report->host, report->host) != 0)
            continue;
        if (other->report->paced_ms == 0 &&
            other->report->commands_per_s <= report->commands_per_s / 2)
            return ADMIN_ROW_TEXT(LOOP_HAS_IDLE_PEER);
        present++;
    }
    /* torc-setup always lets its routers share their port. */
    if (!report->shares_port || present >= ADMIN_SETUP_ROUTERS_MAX)
        return ADMIN_ROW_TEXT(LOOP_LACKS_ROUTER);
    return ADMIN_ROW_TEXT(LOOP_LACKS_ROUTERS,
                          wanted_count(present, report->idle_cpus, ADMIN_SETUP_ROUTERS_MAX));
}
