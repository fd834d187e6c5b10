#include "admin/install/setup/planner.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/cluster/map.h"

enum { PAIR_CPUS = 4, PAIRS_MAX = 8, LONE_ROUTER_CPUS = 2, REPLICAS = 3 };

#define PROCESS_MEMORY (UINT64_C(512) << 20)
#define LOG_SIZE       (UINT64_C(4) << 30) /* The default of log_size_max. */
#define NODE_DISK_SIZE (4 * LOG_SIZE)
#define MEMORY_REASON  "each process needs 512 MiB of memory"

/* Lowers *count to `most`, but not below 1. */
static void limit(uint64_t *count, uint64_t most, const char *reason, const char **ret_reason)
{
    most = most > 0 ? most : 1;
    if (*count <= most)
        return;
    *count = most;
    *ret_reason = reason;
}

static uint64_t clamp(uint64_t value, uint64_t least, uint64_t most)
{
    return value < least ? least : value > most ? most : value;
}

/* All directories get equally many nodes, so the smallest share of a disk decides. */
static uint64_t nodes_per_directory(const struct admin_setup_resources *resources)
{
    uint64_t most = ADMIN_SETUP_NODES_MAX;
    for (size_t i = 0; i < resources->disk_count; i++) {
        const struct admin_setup_disk *disk = &resources->disks[i];
        uint64_t sharers = 1;
        for (size_t j = 0; j < resources->disk_count; j++)
            sharers += j != i && resources->disks[j].device == disk->device;
        most = clamp(disk->size / sharers / NODE_DISK_SIZE, 1, most);
        most = clamp(disk->free_size / sharers / LOG_SIZE, 1, most);
    }
    return most;
}

static uint64_t count_nodes(const struct admin_setup_resources *resources, const char **ret_reason)
{
    uint64_t disks = resources->disk_count, processes = resources->memory / PROCESS_MEMORY;
    uint64_t nodes = clamp(resources->cpus / PAIR_CPUS, 1, PAIRS_MAX);
    limit(&nodes,
          resources->routers == ADMIN_SETUP_UNSET ? processes / 2
                                                  : base_excess(processes, resources->routers),
          MEMORY_REASON, ret_reason);
    limit(&nodes, disks * nodes_per_directory(resources),
          "each node needs 16 GiB of a disk, of which 4 GiB are free", ret_reason);
    nodes = nodes > disks ? nodes : disks; /* A node uses only one disk. */
    limit(&nodes, CLUSTER_MAP_NODES_MAX / (resources->hosts + 1),
          "a cluster has at most 256 nodes, and needs room to replace a machine", ret_reason);
    if (resources->hosts < REPLICAS)
        limit(&nodes, 1,
              "the cluster has fewer than three hosts, so further nodes would put two replicas of "
              "a shard on one machine",
              ret_reason);
    if (nodes > disks)
        limit(&nodes, nodes - nodes % disks,
              *ret_reason != NULL ? *ret_reason : "all disks get equally many nodes", ret_reason);
    return nodes;
}

struct admin_setup_counts admin_setup_planner_count(const struct admin_setup_resources *resources)
{
    TORC_ASSERT(resources->hosts > 0);
    TORC_ASSERT(resources->disk_count > 0);
    struct admin_setup_counts counts = {.nodes = resources->nodes, .routers = resources->routers};
    if (counts.nodes == ADMIN_SETUP_UNSET)
        counts.nodes = count_nodes(resources, &counts.reason);
    if (counts.routers != ADMIN_SETUP_UNSET)
        return counts;
    counts.routers = counts.nodes > 0
                         ? clamp(resources->cpus / PAIR_CPUS, 1, PAIRS_MAX)
                         : clamp(resources->cpus / LONE_ROUTER_CPUS, 1, ADMIN_SETUP_ROUTERS_MAX);
    limit(&counts.routers, base_excess(resources->memory / PROCESS_MEMORY, counts.nodes),
          counts.reason != NULL ? counts.reason : MEMORY_REASON, &counts.reason);
    return counts;
}
