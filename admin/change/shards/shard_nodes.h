/*
 * admin/change/shards/shard_nodes -- chooses the nodes for the replicas of a new shard. Pure.
 */
#ifndef TORC_ADMIN_CHANGE_SHARDS_SHARD_NODES_H
#define TORC_ADMIN_CHANGE_SHARDS_SHARD_NODES_H

#include <stddef.h>
#include <stdint.h>

#include "admin/client/status.h"
#include "ring/cluster/spread.h"
#include "ring/plan/nodes/disks.h"

enum { ADMIN_SHARD_REPLICAS_MAX = 7 };

struct admin_shard_node {
    uint32_t id;
    uint32_t replica_count;
    const char *obstacle; /* Why the node takes no new replica, for people, or NULL. */
};

struct admin_shard_nodes { /* It borrows the status' map. */
    struct admin_shard_node items[ADMIN_TARGET_NODES_MAX];
    size_t count;
    struct cluster_spread rule;

    struct cluster_disks disks;
    uint64_t shard_bytes; /* The share of a new shard. 0: room does not count. */
    uint32_t roomless;    /* A node that was chosen although it lacks that room, or 0. */
};

/* Lists the nodes of the status' map, with their replicas. A node takes no new replica if it does
 * not answer, takes part in nothing, or has a full disk. */
void admin_shard_nodes_read(const struct admin_status *status, struct admin_shard_nodes *ret_nodes);
/* After this call, nodes without room for the share of one of so many new shards are chosen last. `grow` has the same
 * rule for room. */
void admin_shard_nodes_mind_room(const struct admin_status *status, uint32_t added_count,
                                 struct admin_shard_nodes *nodes);

/*
 * Chooses the nodes of one more shard: those with the fewest replicas that keep the rule, and the lower id
 * on a tie. Counts the new replicas in `nodes`, for the next call.
 * Returns false and chooses nothing if too few nodes can take a replica.
 */
bool admin_shard_nodes_choose(struct admin_shard_nodes *nodes, uint32_t replica_count,
                              uint32_t ret_ids[ADMIN_SHARD_REPLICAS_MAX]);

#endif /* TORC_ADMIN_CHANGE_SHARDS_SHARD_NODES_H */
