/*
 * admin/install/init/map -- makes the first map of a cluster, which `init` sends.
 */
#ifndef TORC_ADMIN_INSTALL_INIT_MAP_H
#define TORC_ADMIN_INSTALL_INIT_MAP_H

#include <stdint.h>

#include "admin/cli/limit_options.h"
#include "admin/cli/protocols.h"
#include "admin/client/map.h"
#include "ring/cluster/map.h"
#include "lib/wire/envelope.h"

/* A cluster can have more shards later. All other limits are those of ring/cluster/map.h. */
enum { ADMIN_MAP_SHARDS_MAX = 1024 };

/* Help for the option --lease of `init` and `dev up`. */
#define ADMIN_LEASE_HELP                                                                           \
    "leaders answer reads under a lease of so long instead of asking a majority; trusts that "     \
    "clocks run alike within 5 % and that no hypervisor stops them (no lease)"

struct admin_map_spec {
    struct wire_id cluster;
    struct cluster_map_node nodes[CLUSTER_MAP_NODES_MAX]; /* Ascending by id. */
    uint32_t node_count;
    uint32_t shard_count, replica_count; /* replica_count <= node_count. */
    uint32_t vnode_count;                /* A power of two, at least shard_count. */
    uint32_t lease_ms; /* Duration of leader leases. 0: none, every read asks a majority. */
    struct admin_protocols protocols;
    struct wire_limits limits; /* All 0: admin_limits_preset. */
    uint32_t feature_level;    /* 0: TORC_LEVEL_MAX. */
    uint64_t made_ms;          /* Unix time to record for the cluster's `init`. 0: now. */
    /* The caller has just formatted the nodes, so they cannot have lost a cluster's data. */
    bool just_formatted;
    /* The tool has chosen the numbers, so a node without a map gives up another one. */
    bool chooses_numbers;
};

/*
 * Makes the first map. The same spec gives the same map, to the byte, so a repeated `init` changes
 * nothing. Each group gets the nodes with the fewest replicas that keep the rule for hosts and zones
 * (ring/cluster/spread.h). If that rule forbids nothing, group 0 is on
 * the first replica_count nodes, the replicas of each shard are on consecutive nodes, and each shard
 * begins one node after the previous one. Returns NULL, or what is wrong with the spec (static memory).
 * Nodes accept every map that this makes, since it follows the rules of ring/cluster/map.h.
 */
const char *admin_map_make(const struct admin_map_spec *spec, struct cluster_map **ret_map);

#endif /* TORC_ADMIN_INSTALL_INIT_MAP_H */
