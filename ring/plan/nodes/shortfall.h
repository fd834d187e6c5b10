/*
 * ring/plan/nodes/shortfall -- finds the replicas of dead and drained nodes that get no successor for lack of room, and
 * the space that is missing for them. It runs the repair (ring/plan/nodes/disks.h) to its end on a copy of the map.
 */
#ifndef TORC_RING_PLAN_NODES_SHORTFALL_H
#define TORC_RING_PLAN_NODES_SHORTFALL_H

#include "ring/plan/nodes/disks.h"

struct cluster_shortfall {              /* Arrays have the order of the map. */
    uint32_t count;                     /* Replicas that wait for room. */
    uint16_t waits[CLUSTER_GROUPS_MAX]; /* Bit N: replica N of the group does. */
    /* The bytes of these replicas that each node would get, and the space that its disk lacks for all that it
     * is to get. Nodes that share a disk lack the same space. */
    uint64_t bytes[CLUSTER_MAP_NODES_MAX], missing[CLUSTER_MAP_NODES_MAX];
    uint32_t disk_count; /* Disks that lack space, */
    uint64_t total;      /* and its sum. */
    uint32_t worst;      /* The position of the node that lacks the most. */
};

void cluster_shortfall_find(const struct cluster_facts *facts,
                            struct cluster_shortfall *ret_shortfall);
/* Whether the node with this id has a replica of group number `g` that waits for room. */
bool cluster_shortfall_has(const struct cluster_shortfall *shortfall, const struct cluster_map *map,
                           uint32_t g, uint32_t node);

#endif /* TORC_RING_PLAN_NODES_SHORTFALL_H */
