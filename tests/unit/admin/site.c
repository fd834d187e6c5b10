#include "tests/unit/admin/site.h"

#include "admin/cli/text.h"
#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "paxos/consensus.h"
#include "tests/unit/admin/blank.h"

enum { REPLICAS_MAX = 5, TEXT_SIZE = 40 };

struct site site;
static uint32_t machine_count;
static struct admin_replica_report reported[SITE_MAX][SITE_SHARDS];
static struct admin_router_table table = BLANK_TABLE;

struct admin_replica_report *site_replica(uint32_t node, uint32_t group)
{
    struct admin_replica_report *replica = reported[node - 1];
    while (replica->group != group)
        replica++;
    return replica;
}

static void elect(void)
{
    for (uint32_t g = 0; g < SITE_SHARDS; g++) {
        const struct cluster_map_group *group = &site.groups[g];
        size_t running = 0;
        bool is_led = false;
        for (size_t i = 0; i < group->replica_count; i++)
            running += site.status.nodes[group->replicas[i].node - 1].report != NULL;
        for (size_t i = 0; i < group->replica_count; i++) {
            const uint32_t node = group->replicas[i].node;
            struct admin_replica_report *replica = site_replica(node, g);
            replica->serving = !is_led && 2 * running > group->replica_count &&
                               site.status.nodes[node - 1].report != NULL;
            replica->role = replica->serving ? CONSENSUS_LEADER : CONSENSUS_FOLLOWER;
            is_led |= replica->serving;
        }
    }
}

struct admin_router *site_add_router(const char *address, const char *host,
                                     uint64_t certificate_expiry_s)
{
    static struct admin_router_report reports[SITE_MAX];
    static char addresses[SITE_MAX][TEXT_SIZE];
    const size_t at = table.count++;
    TORC_ASSERT(at < SITE_MAX);
    reports[at] = (struct admin_router_report)BLANK_ROUTER;
    ADMIN_STORE(addresses[at], "%s", address);
    reports[at].listen = addresses[at];
    reports[at].host = host;
    reports[at].certificate_expiry_s = certificate_expiry_s;
    site.routers[at] =
        (struct admin_router){(uint32_t)at + 1, .peer = "", .key = "", .report = &reports[at]};
    table.routers = site.routers;
    table.is_complete = table.expects_routers = true;
    return &site.routers[at];
}

static void node_make(uint32_t at)
{

    static char addresses[SITE_MAX][TEXT_SIZE];
    const uint32_t machine = at % machine_count + 1;

    (void)snprintf(addresses[at], TEXT_SIZE, "tcp://db%u:%u", machine, 7401 + at / machine_count);
    struct cluster_map_node *node = &site.nodes[at];
    *node = (struct cluster_map_node){.id = at + 1, .zone = {"abc"[(machine - 1) % 3]}};
    ADMIN_STORE(node->address, "%s", addresses[at]);
    ADMIN_STORE(node->host, "db%u", machine);
    struct admin_node_report *report = &site.reports[at];
    blank_node(report);
    report->node = at + 1;
    report->initialised = true;
    report->level_max = TORC_LEVEL_MAX;
    report->uptime_ms = 7200000;
    report->replicas = reported[at];
    report->routers = &table;
    site.status.nodes[at] = (struct admin_status_node){.address = addresses[at],
                                                       .id = at + 1,
                                                       .reason = "does not answer",
                                                       .failure = ADMIN_FAILURE_SILENT,
                                                       .report = report};
}

static void group_make(uint32_t g, uint32_t count)
{
    site.groups[g] = (struct cluster_map_group){.id = g, .replica_count = count};
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t node = (g + i) % (uint32_t)site.status.count + 1;
        struct admin_node_report *report = &site.reports[node - 1];
        site.groups[g].replicas[i] =
            (struct cluster_map_replica){.id = 10 * (g + 1) + i, .node = node, .voter = true};
        reported[node - 1][report->replica_count] = admin_unreported;
        reported[node - 1][report->replica_count++].group = g;
    }
}

void site_make(uint32_t machines, uint32_t nodes_each, uint32_t replicas)
{

    static uint32_t owners[] = {1, 2, 3, 3};
    char address[TEXT_SIZE];
    TORC_ASSERT(machines * nodes_each <= SITE_MAX && replicas <= REPLICAS_MAX);
    machine_count = machines;
    site.map = (struct cluster_map){.feature_level = TORC_LEVEL_MAX,
                                    .node_count = machines * nodes_each,
                                    .nodes = site.nodes,
                                    .group_count = SITE_SHARDS,
                                    .groups = site.groups,
                                    .vnode_bits = 2,
                                    .owners = owners,
                                    .targets = owners};
    site.status.map = &site.map;
    site.status.count = site.map.node_count;
    for (uint32_t at = 0; at < site.status.count; at++)
        node_make(at);
    for (uint32_t g = 0; g < SITE_SHARDS; g++)
        group_make(g, replicas);
    for (uint32_t machine = 1; machine <= machines; machine++) {
        (void)snprintf(address, sizeof(address), "db%u:7379", machine);
        site_add_router(address, "localhost", 0 /* certificate_expiry_s */);
    }
    elect();
}

void site_stop_node(uint32_t node)
{
    site.status.nodes[node - 1].report = NULL;
    elect();
}

void site_stop_router(uint32_t machine)
{
    site.routers[machine - 1].state = WIRE_ROUTER_UNREACHABLE;
    site.routers[machine - 1].silent_ms = WIRE_ROUTER_SILENT_MS;
}

void site_stop_machine(uint32_t machine)
{
    for (uint32_t node = machine; node <= site.status.count; node += machine_count)
        site_stop_node(node);
    site_stop_router(machine);
}
