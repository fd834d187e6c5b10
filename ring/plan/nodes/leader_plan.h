/*
 * ring/plan/nodes/leader_plan -- chooses leaders that give the nodes equal shares of the load, or of the bytes that
 * they lead (docs/understand/balancing.md#by-size-and-load).
 *
 * By load, a node also bears the writes of the shards that it follows. A replica that is on its way counts at
 * its target, and may be chosen. A shard with a fit replica in the preferred zone is led there. When the plan
 * is carried out, the next one is empty, unless this one `is_cut`.
 */
#ifndef TORC_RING_PLAN_NODES_LEADER_PLAN_H
#define TORC_RING_PLAN_NODES_LEADER_PLAN_H

#include "ring/plan/nodes/facts.h"

enum cluster_leaders_from {
    /* A shard counts at its wanted leader, since the nodes are about to hand it over. Shards that weigh next
     * to nothing are left to the nodes, which spread them by numbers. */
    CLUSTER_FROM_WANTED = 0,
    /* A shard counts at its present leader, and the plan spreads the light shards too. That part ignores the
     * limits, so only an operator's order uses it. */
    CLUSTER_FROM_PRESENT,
};

struct
    cluster_leader_plan { /* About 40 KiB. The arrays have ids of nodes, in the order of the groups. */
    struct cluster_plan_figures figures;
    uint32_t leaders[CLUSTER_GROUPS_MAX]; /* 0: the placement group, or no node can lead. */
    /* For SetLeaders: the same, but 0 for light shards. By numbers, all shards are light. */
    uint32_t wanted[CLUSTER_GROUPS_MAX];
};

void cluster_leader_plan(const struct cluster_facts *facts,
                         const struct cluster_plan_options *options, enum cluster_leaders_from from,
                         struct cluster_leader_plan *ret_plan);

#endif /* TORC_RING_PLAN_NODES_LEADER_PLAN_H */
