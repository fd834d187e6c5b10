/*
 * ring/cluster/spread -- the rule that keeps the replicas of a group apart (docs/run/sizing.md#hosts-and-zones).
 *
 * A group has on one host at most the smallest number of replicas with which it fits on the active nodes.
 * Given that limit, the same holds for zones. Dead nodes are active, so a failure never loosens the rule.
 *
 * Zones count only while each host lies in one zone, or the cluster has a single host. The allowed sets of
 * nodes are then those of a laminar matroid. So a planner may choose node after node, and never runs into a
 * dead end.
 *
 * The replicas of the map use the rule when they apply AddNode (ring/cluster/nodes.c). So another rule needs a
 * new feature level. All functions name nodes by their position in the map.
 */
#ifndef TORC_RING_CLUSTER_SPREAD_H
#define TORC_RING_CLUSTER_SPREAD_H

#include "ring/cluster/map.h"

struct cluster_spread_limit { /* Replicas of one group. */
    uint32_t host, zone;
};

struct cluster_spread {
    const struct cluster_map *map; /* Borrowed. Its groups may change, but not its nodes. */
    /* For each node, the position of the first node with the same label. A node without the label has its
     * own position. */
    uint32_t hosts[CLUSTER_MAP_NODES_MAX], zones[CLUSTER_MAP_NODES_MAX];
    uint32_t host_count, zone_count; /* Active nodes only. zone_count 0: zones do not count. */
    /* The id of an active node that keeps zones from counting: it has no zone, or another one than an
     * earlier node of its host. 0: zones count, or no active node has one. */
    uint32_t zone_spoiler;
    struct cluster_spread_limit limits[CLUSTER_REPLICAS_MAX + 1]; /* By the size of the group. */
};

struct cluster_spread_set { /* The nodes of one group. */
    uint32_t count;
    uint32_t nodes[CLUSTER_REPLICAS_MAX];
};

enum cluster_spread_move {
    CLUSTER_SPREAD_BREAKS = 0, /* A host or zone gets a replica beyond its limit. */
    CLUSTER_SPREAD_KEEPS,
    CLUSTER_SPREAD_MENDS, /* It keeps the rule, and relieves a host or zone that is over its limit. */
};

/* Works the rule out for a map. Only this function compares labels, so call it once for all groups. */
void cluster_spread_init(struct cluster_spread *spread, const struct cluster_map *map);
/* Whether the rule forbids any choice of `size` different active nodes. */
bool cluster_spread_restricts(const struct cluster_spread *spread, uint32_t size);

/* The map must have a node with the id. */
uint32_t cluster_spread_position(const struct cluster_map *map, uint32_t id);
/* The nodes of the group's replicas, without the replicas that leave. */
struct cluster_spread_set cluster_spread_set_of(const struct cluster_map *map,
                                                const struct cluster_map_group *group);
bool cluster_spread_set_has(const struct cluster_spread_set *set, uint32_t node);
/* Puts `to` in the place of `from`, which the set must have. */
void cluster_spread_set_replace(struct cluster_spread_set *set, uint32_t from, uint32_t to);
/* The most nodes of the set that share a host, and a zone. The latter is 0 unless zones count. */
struct cluster_spread_limit cluster_spread_crowd(const struct cluster_spread *spread,
                                                 const struct cluster_spread_set *set);
bool cluster_spread_is_violated(const struct cluster_spread *spread,
                                const struct cluster_spread_set *set);
/* Judges the move of a replica from a node of the set to a node that is not in it. */
enum cluster_spread_move cluster_spread_judge(const struct cluster_spread *spread,
                                              const struct cluster_spread_set *set, uint32_t from,
                                              uint32_t to);

/* Counts the labels, host and zone, that the nodes with these ids share. So a higher result means that the nodes are
 * more likely to fail together. A node that the map lacks shares none. */
uint32_t cluster_spread_nearness(const struct cluster_map *map, uint32_t id, uint32_t other_id);

#define CLUSTER_SPREAD_UNUSABLE UINT32_MAX
/* Chooses `size` nodes within the rule whose `costs` have the lowest sum, the cheapest first. A tie goes to
 * the earlier node. False: too many nodes have the cost CLUSTER_SPREAD_UNUSABLE. */
bool cluster_spread_choose(const struct cluster_spread *spread, const uint32_t *costs,
                           uint32_t size, struct cluster_spread_set *ret_set);

/* Whether more than half of the group's voters are on nodes that are not `lost`. */
bool cluster_spread_survives(const struct cluster_map *map, const struct cluster_map_group *group,
                             const bool *lost);

#endif /* TORC_RING_CLUSTER_SPREAD_H */
