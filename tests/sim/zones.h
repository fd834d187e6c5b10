/*
 * tests/sim/zones -- hosts and zones, in runs with --zones. Here a "machine" is the host of the rule, since
 * the simulator calls each node's driver a host.
 */
#ifndef TORC_TESTS_SIM_ZONES_H
#define TORC_TESTS_SIM_ZONES_H

#include "ring/cluster/map.h"
#include "tests/sim/options.h"

struct sim;

struct sim_zones {
    uint32_t machines[SIM_NODES_MAX]; /* The machine of each node. */
    uint32_t machine_count;
    uint32_t zone_count;      /* The machines take turns with the zones. 0: there are none. */
    struct cluster_map *maps; /* By version. Version 0: no node was seen with that map. */
    size_t maps_capacity;
    uint64_t *ordered; /* Replicas for which the operator has asked for a successor. */
    size_t ordered_count, ordered_capacity;
};

/* fault_zones.c */
bool zones_are_wanted(const struct sim *sim);
void zones_draw(struct sim *sim);
/* The settings of the node with this index. Both stay as they are if the run has none. */
void zones_label(const struct sim *sim, uint32_t index, char ret_host[CLUSTER_HOST_SIZE],
                 char ret_zone[CLUSTER_ZONE_SIZE]);
/* Lets a machine or a zone fail, or the operator act. */
void zones_continue(struct sim *sim, const struct cluster_map *map);
/* Whether the map has all nodes and their labels, and `replica balance` has nothing left to do. */
bool zones_are_at_rest(const struct sim *sim, const struct cluster_map *map);

/* check_spread.c */
/* A node has taken the map. */
void check_spread_map(struct sim *sim, const struct cluster_map *map);
/* The operator asks for a successor of the replica. The map's next versions are not judged for that. */
void check_spread_excuse(struct sim *sim, uint64_t replica);
/* A tool has planned the steps for the map. Checks and excuses them. */
void check_spread_plan(struct sim *sim, const struct cluster_map *map, const uint64_t *replicas,
                       const uint32_t *nodes, size_t count);
/* At rest, no group breaks the rule. */
void check_spread_end(struct sim *sim);
void check_spread_fini(struct sim *sim);

#endif /* TORC_TESTS_SIM_ZONES_H */
