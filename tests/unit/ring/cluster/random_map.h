/*
 * tests/unit/ring/cluster/random_map -- small maps with random hosts and zones, and the rule for them by brute
 * force. It shares no code with ring/cluster/spread.c. A set of nodes is a mask of their positions.
 */
#ifndef TORC_TESTS_UNIT_RING_CLUSTER_RANDOM_MAP_H
#define TORC_TESTS_UNIT_RING_CLUSTER_RANDOM_MAP_H

#include "lib/base/prng.h"
#include "ring/plan/nodes/repair.h"

enum { RANDOM_MAP_NODES_MAX = 9 };

/* Hosts and zones have unequal sizes. Some labels are missing, and some hosts lie in two zones. All groups
 * have the same size, and are on random nodes. Node N has position N - 1. Free it with cluster_map_fini. */
void random_map_draw(struct cluster_map *map, struct base_prng *prng, uint32_t nodes_max,
                     uint32_t shards_max);
/* The nodes of the replicas that do not leave. */
unsigned random_map_nodes_of(const struct cluster_map_group *group);
/* Tries all sets of active nodes. */
struct cluster_spread_limit random_map_limit(const struct cluster_map *map, uint32_t size);
/* The replicas beyond the limit, summed over the hosts, and over the zones. */
struct cluster_spread_limit random_map_excess(const struct cluster_map *map, unsigned nodes,
                                              struct cluster_spread_limit limit);
bool random_map_fits(const struct cluster_map *map, unsigned nodes,
                     struct cluster_spread_limit limit);
/* Has the map accept the steps at once, checks that no group gets a greater excess, and ends the changes. */
void random_map_carry_out(struct cluster_map *map, const struct cluster_replacement *steps,
                          size_t count);
/* Lets the leaving replicas go, and makes their successors voters. */
void random_map_settle(struct cluster_map *map);

#endif /* TORC_TESTS_UNIT_RING_CLUSTER_RANDOM_MAP_H */
