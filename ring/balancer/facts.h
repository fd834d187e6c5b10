/*
 * ring/balancer/facts -- what the leader of the placement group tells its balancer at each step.
 */
#ifndef TORC_RING_BALANCER_FACTS_H
#define TORC_RING_BALANCER_FACTS_H

#include "ring/cluster/map.h"
#include "ring/plan/nodes/repair.h"

struct balancer_node {
    enum cluster_liveness liveness;
    bool has_trouble; /* It is slow or damaged, or has a replica that is lost or far behind. */
    /* It runs another version than this node, or knows a higher feature level than the map. */
    bool is_upgrading;
    /* The disk with the data directory, in bytes. A size of 0: the disk is unknown. */
    uint64_t disk_size, disk_free, disk_needed;
    uint64_t disk_id; /* As in struct cluster_disk. */
};

struct balancer_facts {
    const struct cluster_map *map;
    const struct balancer_node *nodes; /* In the order of the map's nodes. */
    uint64_t now_ms;                   /* Monotonic. */
    uint64_t unix_ms;
    bool is_held; /* A recovery from a lost majority holds the nodes. */
};

#endif /* TORC_RING_BALANCER_FACTS_H */
