/*
 * admin/nodes/leader_plan -- chooses a leader for each shard, so that the nodes lead about as many each.
 */
#ifndef TORC_ADMIN_NODES_LEADER_PLAN_H
#define TORC_ADMIN_NODES_LEADER_PLAN_H

#include <stddef.h>
#include <stdint.h>

#include "cluster/map.h"

/* Nodes are given by their position in the map. */
struct admin_leader_choice {
    uint32_t leader;
    uint32_t candidates[CLUSTER_REPLICAS_MAX]; /* Nodes that may become the leader. */
    uint32_t candidate_count;
};

/* Changes the leaders of at most CLUSTER_GROUPS_MAX shards until the node with the most leads as few as
 * the candidates allow, and so on for the other nodes. Leaders that are spread so already stay. */
void admin_leader_plan(struct admin_leader_choice *shards, size_t shard_count);

#endif /* TORC_ADMIN_NODES_LEADER_PLAN_H */
