/*
 * tests/sim/resize -- runs with --orders: the cluster grows, shrinks and replaces machines by itself (README.md).
 */
#ifndef TORC_TESTS_SIM_RESIZE_RESIZE_H
#define TORC_TESTS_SIM_RESIZE_RESIZE_H

#include "ring/cluster/map.h"

struct sim;
struct sim_host;

struct sim_resize {
    /* The operator. Sets of machines have a bit for each. */
    uint32_t first_machines; /* So many are in the first map. */
    uint32_t spare, dead;    /* Only spare machines leave or die, so three always stay. */
    uint32_t disturbed;      /* Per mille of steps at which something happens. */
    uint64_t seen_step, act_at_us;
    /* The checker: the newest map. */
    uint64_t version;
    struct cluster_order order;
    uint32_t
        first_nodes; /* A bit for the id of each node that the map had when that order began. */
};

/* operator.c */
/* Puts the nodes on machines. */
void resize_draw(struct sim *sim);
uint32_t resize_first_nodes(const struct sim *sim);
/* Returns the node of a replica in the first map. */
uint32_t resize_first_node_of(const struct sim *sim, uint32_t group, uint32_t replica);
void resize_continue(struct sim *sim);
/* If the node sees a swap of voters, the machine of one of the two may die. Returns whether it has. */
bool resize_disturb_swap(struct sim *sim, const struct sim_host *host);

/* check.c */
/* A node has taken the map. */
void resize_check_map(struct sim *sim, const struct cluster_map *map);
/* Whether the last order has ended, and no dead node is in the map. */
bool resize_is_at_rest(const struct sim *sim);
void resize_report(const struct sim *sim);

#endif /* TORC_TESTS_SIM_RESIZE_RESIZE_H */
