/*
 * ring/plan/nodes/repair -- plans which replicas get successors, and on which nodes. The same input gives the
 * same plan. A plan has at most one step for each group, so the map accepts all of it at once.
 * No step breaks the rule for hosts and zones (ring/cluster/spread.h).
 */
#ifndef TORC_RING_PLAN_NODES_REPAIR_H
#define TORC_RING_PLAN_NODES_REPAIR_H

#include "ring/cluster/spread.h"

enum cluster_liveness { /* Arrays of these have the order of the map's nodes. */
                        CLUSTER_ALIVE = 0,
                        CLUSTER_FULL, /* The node lives, but has no room for more. */
                        CLUSTER_SILENT,
                        CLUSTER_DEAD, /* The node has been silent for too long. */
};

struct cluster_replacement {
    uint64_t replica;
    uint32_t node; /* Gets the successor. */
};

enum cluster_obstacle {
    CLUSTER_NO_OBSTACLE = 0,
    CLUSTER_NO_MAJORITY,
    CLUSTER_NO_NODE,
    CLUSTER_NO_PLACE, /* Only nodes that would break the rule for hosts and zones are free. */
};

/* How long a replica that is lost or damaged waits for its successor. A silent node may come back
 * whole, so its replicas wait for all of replace_after. A lost replica does not. */
uint64_t cluster_repair_lost_wait_ms(uint64_t replace_after_ms);

enum {
    CLUSTER_REPAIR_RECEIVERS_MAX = 2
}; /* Replicas on one node that receive snapshots at once. */
/* The copy of a larger shard takes long, and the logs must hold all writes to it meanwhile. */
#define CLUSTER_REPAIR_SHARD_BYTES_MAX UINT64_C(50000000000)
/* Returns the bytes of snapshots that a node may send in a second however busy clients keep it. `rate_max` is its
 * setting rebuild_rate_max. `processors` is 0 if their number is unknown. */
uint64_t cluster_repair_rate(uint64_t rate_max, uint64_t processors);

/* Whether a replica of the group joins, leaves or is rebuilt. A place on a lost node does not count: it may
 * wait for a new node for a long time. */
bool cluster_repair_is_under_way(const struct cluster_map *map,
                                 const struct cluster_map_group *group);

/* Whether most voters of the group are on nodes that live. */
bool cluster_repair_has_majority(const struct cluster_map *map,
                                 const enum cluster_liveness *liveness,
                                 const struct cluster_map_group *group);

/* Says what keeps a replica that does not leave yet from getting a successor on another node. */
enum cluster_obstacle cluster_repair_obstacle(const struct cluster_spread *spread,
                                              const enum cluster_liveness *liveness,
                                              const struct cluster_map_group *group,
                                              const struct cluster_map_replica *replica);

/* Plans successors for replicas on nodes that are dead or not active, each on the living node with the
 * fewest replicas. Returns the number of steps, at most `max`. */
size_t cluster_repair_plan(const struct cluster_map *map, const enum cluster_liveness *liveness,
                           struct cluster_replacement *ret_steps, size_t max);

#define CLUSTER_REPAIR_NO_ROOM UINT64_MAX

struct cluster_repair_room { /* Groups and nodes are given by their positions. */
    void *context;
    /* Returns the bytes that the node's disk lacks to take a replica of the group with ease, or
     * CLUSTER_REPAIR_NO_ROOM if it cannot take one. */
    uint64_t (*shortage)(const void *context, uint32_t group, uint32_t node);
    void (*take)(void *context, uint32_t group, uint32_t node);
};

/* Does the same, but prefers the node with the least shortage, and leaves out those without room. Room never breaks
 * the rule for hosts and zones. But it counts for more than fixing a group that breaks that rule already. */
size_t cluster_repair_plan_with(const struct cluster_map *map,
                                const enum cluster_liveness *liveness,
                                const struct cluster_repair_room *room,
                                struct cluster_replacement *ret_steps, size_t max);

#endif /* TORC_RING_PLAN_NODES_REPAIR_H */
