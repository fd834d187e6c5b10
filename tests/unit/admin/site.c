#include "tests/unit/admin/site.h"

#include "admin/cli/text.h"
#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "paxos/consensus.h"

enum { REPLICAS_MAX = 5, TEXT_SIZE = 40 };

struct site site;
static uint32_t machine_count;
static Torc__Wire__RouterTable table = TORC__WIRE__ROUTER_TABLE__INIT;

Torc__Wire__ReplicaStatus *site_replica(uint32_t node, uint32_t group)
{
    static Torc__Wire__ReplicaStatus replicas[SITE_MAX][SITE_SHARDS];
    return &replicas[node - 1][group];
}

static void elect(void)
{
    for (uint32_t g = 0; g < SITE_SHARDS; g++) {
        const struct cluster_map_group *group = &site.groups[g];
        size_t running = 0;
        bool is_led = false;
        for (size_t i = 0; i < group->replica_count; i++)
            running += site.status.nodes[group->replicas[i].node - 1].reply != NULL;
        for (size_t i = 0; i < group->replica_count; i++) {
            const uint32_t node = group->replicas[i].node;
            Torc__Wire__ReplicaStatus *replica = site_replica(node, g);
            replica->serving = !is_led && 2 * running > group->replica_count &&
                               site.status.nodes[node - 1].reply != NULL;
            replica->role = replica->serving ? CONSENSUS_LEADER : CONSENSUS_FOLLOWER;
            is_led |= replica->serving;
        }
    }
}

Torc__Wire__KnownRouter *site_add_router(const char *address, const char *host,
                                         uint64_t certificate_expiry_s)
{
    static Torc__Wire__KnownRouter *pointers[SITE_MAX];
    static uint8_t packed[SITE_MAX][256];
    Torc__Wire__RouterReport report = TORC__WIRE__ROUTER_REPORT__INIT;
    const size_t at = table.n_routers++;
    TORC_ASSERT(at < SITE_MAX);
    report.listen = (char *)(uintptr_t)address;
    report.host = (char *)(uintptr_t)host;
    report.certificate_expiry_s = certificate_expiry_s;
    torc__wire__known_router__init(pointers[at] = &site.routers[at]);
    site.routers[at].instance = (uint32_t)at + 1;
    site.routers[at].report.len = torc__wire__router_report__pack(&report, packed[at]);
    site.routers[at].report.data = packed[at];
    table.routers = pointers;
    table.is_complete = table.expects_routers = true;
    return &site.routers[at];
}

static void node_make(uint32_t at)
{

    static Torc__Wire__ReplicaStatus *replicas[SITE_MAX][SITE_SHARDS];
    static char addresses[SITE_MAX][TEXT_SIZE];
    const uint32_t machine = at % machine_count + 1;

    (void)snprintf(addresses[at], TEXT_SIZE, "tcp://db%u:%u", machine, 7401 + at / machine_count);
    struct cluster_map_node *node = &site.nodes[at];
    *node = (struct cluster_map_node){.id = at + 1, .zone = {"abc"[(machine - 1) % 3]}};
    ADMIN_STORE(node->address, "%s", addresses[at]);
    ADMIN_STORE(node->host, "db%u", machine);
    Torc__Wire__StatusReply *reply = &site.replies[at];
    torc__wire__status_reply__init(reply);
    reply->node = at + 1;
    reply->initialised = true;
    reply->level_max = TORC_LEVEL_MAX;
    reply->uptime_ms = 7200000;
    reply->replicas = replicas[at];
    reply->routers = &table;
    site.status.nodes[at] = (struct admin_status_node){.address = addresses[at],
                                                       .id = at + 1,
                                                       .reason = "does not answer",
                                                       .failure = ADMIN_FAILURE_SILENT,
                                                       .reply = reply};
}

static void group_make(uint32_t g, uint32_t count)
{
    site.groups[g] = (struct cluster_map_group){.id = g, .replica_count = count};
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t node = (g + i) % (uint32_t)site.status.count + 1;
        Torc__Wire__StatusReply *reply = &site.replies[node - 1];
        site.groups[g].replicas[i] =
            (struct cluster_map_replica){.id = 10 * (g + 1) + i, .node = node, .voter = true};
        torc__wire__replica_status__init(reply->replicas[reply->n_replicas++] =
                                             site_replica(node, g));
        site_replica(node, g)->group = g;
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
    site.status.nodes[node - 1].reply = NULL;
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
