/*
 * ring/plan/nodes/shares -- divides a total among nodes by their capacities, and says how full a node is, in integers
 * that are as exact for 12 replicas as for a petabyte.
 */
#ifndef TORC_RING_PLAN_NODES_SHARES_H
#define TORC_RING_PLAN_NODES_SHARES_H

#include "ring/cluster/map.h"

enum { CLUSTER_FILL_ONE = 1000000 }; /* The fill of a node that has exactly its share. */

struct cluster_shares {
    uint64_t total;
    unsigned up, down;                      /* The shifts that scale the total to 40 bits. */
    uint64_t scaled[CLUSTER_MAP_NODES_MAX]; /* Each node's share. 0: it has no capacity. */
};

/* The sum of the capacities must fit into 64 bits. */
void cluster_shares_init(struct cluster_shares *shares, uint64_t total, const uint64_t *capacities,
                         uint32_t node_count);

/* An amount above the total counts as the total. */
static inline uint64_t cluster_shares_scale(const struct cluster_shares *shares, uint64_t amount)
{
    return (amount < shares->total ? amount : shares->total) << shares->up >> shares->down;
}

/* Returns the fill of the node at this position with `amount` on it. The node must have a share. */
static inline uint64_t cluster_shares_fill(const struct cluster_shares *shares, uint32_t at,
                                           uint64_t amount)
{
    return shares->total == 0
               ? CLUSTER_FILL_ONE
               : cluster_shares_scale(shares, amount) * CLUSTER_FILL_ONE / shares->scaled[at];
}

/* Returns the node's share in the unit of the total, rounded. */
uint64_t cluster_shares_of(const struct cluster_shares *shares, uint32_t at);

/* Returns amount * part / whole without an overflow, exact to about 31 bits. `part` <= `whole` > 0. */
uint64_t cluster_portion(uint64_t amount, uint64_t part, uint64_t whole);

#endif /* TORC_RING_PLAN_NODES_SHARES_H */
