/*
 * ring/plan/nodes/replica_plan -- plans moves of replicas that give each node its share of the bytes or of the load
 * (docs/understand/balancing.md#by-size-and-load).
 *
 *   - By size, shares follow the disks (ring/plan/nodes/disks.h). By load and by numbers they are equal.
 *   - By load, a replica weighs its shard's writes and an equal part of its reads, whoever leads. No replica
 *     moves for the sake of load if other leaders would do (ring/plan/nodes/leader_plan.h).
 *   - The plan first repairs groups that break the rule for hosts and zones. No step breaks that rule, and
 *     none goes to a disk without room.
 *   - A replica that is on its way counts at its target. Groups stay as they are if they are closing, change
 *     their members, have not begun (their replicas are not `used`), or have a replica on a silent node.
 *
 * The map accepts all steps at once. When they are carried out, the next plan is empty, unless this one
 * `is_cut`, or `lacks_room` and has made some.
 */
#ifndef TORC_RING_PLAN_NODES_REPLICA_PLAN_H
#define TORC_RING_PLAN_NODES_REPLICA_PLAN_H

#include "ring/plan/nodes/facts.h"

struct cluster_replica_move { /* Ids. */
    uint32_t group, from, to;
};

struct cluster_replica_plan { /* About 120 KiB. */
    struct cluster_plan_figures figures;
    bool lacks_room;      /* A disk had no room for a replica that would have gone there. */
    bool leaders_suffice; /* The figures are then those with the best leaders. */
    struct cluster_replacement steps[CLUSTER_GROUPS_MAX];  /* figures.count of them. */
    struct cluster_replica_move moves[CLUSTER_GROUPS_MAX]; /* The same, as people name them. */
};

/* The fate of groups with a replica on a living node that is drained or removed. */
enum cluster_drained {
    CLUSTER_DRAINED_STAY = 0, /* cluster_repair_plan moves them. */
    CLUSTER_DRAINED_MOVE,     /* The drained replicas move first, if there is room for them. */
};

void cluster_replica_plan(const struct cluster_facts *facts,
                          const struct cluster_plan_options *options, enum cluster_drained drained,
                          struct cluster_replica_plan *ret_plan);

#endif /* TORC_RING_PLAN_NODES_REPLICA_PLAN_H */
