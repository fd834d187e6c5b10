#include "admin/client/loops.h"

#include <string.h>

#include "admin/cli/command.h"
#include "lib/base/assert.h"
#include "lib/base/minmax.h"

/* A busy process has its loop, and about as much work in its other threads. */
enum { BUSY_PROCESS_CPUS = 2, GROWTH_MAX = 4 };

/* Further processes would share the quota of a container. */
#define QUOTA_REMEDY                                                                               \
    "raise the CPU quota of its container, or lift that of its unit with `systemctl set-property " \
    "UNIT "                                                                                        \
    "CPUQuota=`"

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
        return admin_text("%s", QUOTA_REMEDY);
    if (map != NULL && leads_too_many(status, report))
        return admin_text("it leads more shards than its followers, so run %s",
                          ADMIN_COMMAND("leader balance"));
    if (map == NULL || map->node_count >= CLUSTER_MAP_NODES_MAX ||
        report->port_count >= ADMIN_SETUP_NODES_MAX)
        return admin_text("look for hot keys with %s, and run %s", ADMIN_COMMAND("hot"),
                          ADMIN_COMMAND("rebalance --by load"));
    /* With fewer shards, some nodes lead none, and further nodes would lead none either. */
    if (map->group_count <= map->node_count)
        return admin_text(
            "the cluster has fewer shards than nodes, so run %s and %s",
            ADMIN_COMMAND("shard add --count %u", map->node_count + 1 - map->group_count),
            ADMIN_COMMAND("rebalance"));
    size_t present = report->port_count, members = members_on(map, report->host);
    if (present == 0) /* torc-setup always writes host_ports. */
        return admin_text(
            "unless %s shows a hot key, start another node on its machine, and run %s",
            ADMIN_COMMAND("hot"), ADMIN_COMMAND("grow ADDRESS"));
    size_t most =
        base_min(ADMIN_SETUP_NODES_MAX, present + CLUSTER_MAP_NODES_MAX - map->node_count);
    if (members > 0 && members < present)
        return admin_text("its machine has nodes that have not joined, so run %s",
                          ADMIN_COMMAND("grow %s", node->address));
    return admin_text("unless %s shows a hot key, run `torc-setup --nodes %zu <INVITE` on its "
                      "machine, and then %s",
                      ADMIN_COMMAND("hot"), wanted_count(present, report->pacing->idle_cpus, most),
                      ADMIN_COMMAND("grow %s", node->address));
}

/* ---- Routers ---- */

struct admin_text admin_loop_router_remedy(const struct admin_routers *routers,
                                           const struct admin_router *router)
{
    const struct admin_router_report *report = router->report;
    TORC_ASSERT(report->idle_cpus > 0);
    if (report->at_cpu_quota)
        return admin_text("%s", QUOTA_REMEDY);
    size_t present = 0;
    for (const struct admin_router *other = routers->list; other < routers->list + routers->count;
         other++) {
        if (other->state != WIRE_ROUTER_SERVING || strcmp(other->address, router->address) != 0 ||
            strcmp(other->report->host, report->host) != 0)
            continue;
        if (other->report->paced_ms == 0 &&
            other->report->commands_per_s <= report->commands_per_s / 2)
            return admin_text("another router on its port has little to do, so let the clients "
                              "reconnect, or open more connections");
        present++;
    }
    /* torc-setup always lets its routers share their port. */
    if (!report->shares_port || present >= ADMIN_SETUP_ROUTERS_MAX)
        return admin_text("start another `torc-router` on its machine, and spread the connections "
                          "over the routers");
    return admin_text("run `torc-setup --routers %zu <INVITE` on its machine, and let the clients "
                      "reconnect, with several connections for each router",
                      wanted_count(present, report->idle_cpus, ADMIN_SETUP_ROUTERS_MAX));
}
