/*
 * ring/plan/nodes/room -- the rule that says whether a disk has room for copies of replicas or vnodes. All planners apply
 * it, and so does the node that receives a copy.
 *
 *     room of the disk = its free space - a reserve
 *     cost of copies   = their bytes + the space that the compaction of these bytes takes
 *
 * Copies fit if their cost is within the room. Callers choose only the reserve.
 */
#ifndef TORC_RING_PLAN_NODES_ROOM_H
#define TORC_RING_PLAN_NODES_ROOM_H

#include "ring/plan/nodes/facts.h"

/* In descending order. Each is above the free space at which a node counts as full. */
enum cluster_reserve {
    /* For copies that the cluster can do without. They must not cause the warning of `status`. */
    CLUSTER_RESERVE_AMPLE = 0,
    /* For repairs and for an operator's orders. No copy begins with less. */
    CLUSTER_RESERVE_LEAST,
    /* For a copy that has begun. It is smaller, or each dip of the free space would end a copy that just fits. */
    CLUSTER_RESERVE_RUNNING,
    CLUSTER_RESERVE_COUNT
};

/* A disk of which nothing is known has this room, which is above every cost. */
#define CLUSTER_ROOM_UNLIMITED INT64_MAX

uint64_t cluster_room_reserve(const struct cluster_disk *disk, enum cluster_reserve reserve);
/* Negative if less than the reserve is free. */
int64_t cluster_room_of(const struct cluster_disk *disk, enum cluster_reserve reserve);
/* `bytes` is the sum of all copies to one disk. */
uint64_t cluster_room_cost(uint64_t bytes, enum cluster_reserve reserve);
/* Returns the space that must be freed before the cost fits. 0: it fits. */
uint64_t cluster_room_missing(int64_t room, uint64_t cost);
/* Returns the most bytes whose cost fits, or UINT64_MAX for unlimited room. */
uint64_t cluster_room_bytes(int64_t room, enum cluster_reserve reserve);

/* Estimates the size of the files for `bytes` of the `held` bytes of keys and values on a disk. It is below `bytes`
 * only if the disk proves that the data compresses. Without this, a repair of such data would wait in vain. */
uint64_t cluster_room_compressed(const struct cluster_disk *disk, uint64_t held, uint64_t bytes);

#endif /* TORC_RING_PLAN_NODES_ROOM_H */
