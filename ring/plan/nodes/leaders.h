/*
 * ring/plan/nodes/leaders -- chooses a leader for each shard, so that the nodes lead about as many each.
 */
#ifndef TORC_RING_PLAN_NODES_LEADERS_H
#define TORC_RING_PLAN_NODES_LEADERS_H

#include <stddef.h>
#include <stdint.h>

#include "ring/cluster/map.h"

/* Nodes are given by their position in the map. */
struct cluster_leader_choice {
    uint32_t leader;
    uint32_t candidates[CLUSTER_REPLICAS_MAX]; /* Nodes that may become the leader. */
    uint32_t candidate_count;
};

/* Changes the leaders of at most CLUSTER_GROUPS_MAX shards until the node with the most leads as few as
 * the candidates allow, and so on for the other nodes. Leaders that are spread so already stay. */
void cluster_leaders_plan(struct cluster_leader_choice *shards, size_t shard_count);
/* Keeps only the candidates in the map's preferred zone, if the choice has any there. One of them then
 * becomes the leader. */
void cluster_leaders_keep_to_zone(const struct cluster_map *map,
                                  struct cluster_leader_choice *choice);
/* Whether the node is in the map's preferred zone. */
bool cluster_leaders_are_wanted_on(const struct cluster_map *map,
                                   const struct cluster_map_node *node);
/* Returns the group's wanted leader if that still fits: it has a voter that stays on an active node, and in the
 * preferred zone if any such voter is there. Otherwise 0. */
uint32_t cluster_leaders_wanted(const struct cluster_map *map,
                                const struct cluster_map_group *group);
/* Gives each group of the map, in its order, the id of a node that should lead it: its wanted leader if that
 * fits. The other shards are spread by their number. Every node finds the same for the same members, zones
 * and wanted leaders. 0: the group is the placement group, or has no voter on an active node. */
void cluster_leaders_prefer(const struct base_allocator *allocator, const struct cluster_map *map,
                            uint32_t *ret_nodes);

#endif /* TORC_RING_PLAN_NODES_LEADERS_H */
