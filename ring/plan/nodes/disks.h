/*
 * ring/plan/nodes/disks -- says how large a share of the data each node's disk should bear, and whether it has room for
 * the copies of a plan, by the rule of ring/plan/nodes/room.h.
 *
 * A disk's capacity is its size. Once other files take more than an eighth of it, the capacity shrinks with
 * what they leave. The eighth keeps logs and data that awaits a compaction from changing the shares. Nodes on
 * one disk divide its capacity, and draw on the same room.
 */
#ifndef TORC_RING_PLAN_NODES_DISKS_H
#define TORC_RING_PLAN_NODES_DISKS_H

#include "ring/plan/nodes/room.h"

struct cluster_disks {                          /* By the positions of the nodes. */
    uint64_t capacities[CLUSTER_MAP_NODES_MAX]; /* 0: the node has no share. */
    uint32_t firsts[CLUSTER_MAP_NODES_MAX];     /* The first node on the same disk. */
    /* For each first node: the disk's room, the bytes of its voters, and the bytes that are on their way to it. */
    int64_t rooms[CLUSTER_MAP_NODES_MAX][CLUSTER_RESERVE_COUNT];
    uint64_t held[CLUSTER_MAP_NODES_MAX], taken[CLUSTER_MAP_NODES_MAX];
};

/* Replicas that are on their way have taken their room already. Those that leave have not freed theirs: they
 * go only after all copies have arrived. */
void cluster_disks_init(struct cluster_disks *disks, const struct cluster_facts *facts,
                        const struct cluster_spread *spread);

/* Returns the space that the node's disk lacks for so many bytes beside those that are on their way. */
uint64_t cluster_disks_missing(const struct cluster_disks *disks, uint32_t at, uint64_t bytes,
                               enum cluster_reserve reserve);
/* Whether they fit with the ample reserve. True if there are no bytes at all. */
bool cluster_disks_have_room(const struct cluster_disks *disks, uint32_t at, uint64_t bytes);
void cluster_disks_take(struct cluster_disks *disks, uint32_t at, uint64_t bytes);
/* Undoes cluster_disks_take. */
void cluster_disks_give_back(struct cluster_disks *disks, uint32_t at, uint64_t bytes);

/* Plans as cluster_repair_plan_with does, and prefers disks that keep the ample reserve. A replica gets no successor
 * while no disk has room for it with the least reserve. */
size_t cluster_disks_plan_repair(const struct cluster_facts *facts,
                                 struct cluster_replacement *ret_steps, size_t max);
/* Plans as if the missing space were freed: each successor goes to the disk that lacks the least. *ret_disks has
 * taken the room for the steps. */
size_t cluster_disks_plan_overdraft(const struct cluster_facts *facts,
                                    struct cluster_replacement *ret_steps, size_t max,
                                    struct cluster_disks *ret_disks);

#endif /* TORC_RING_PLAN_NODES_DISKS_H */
