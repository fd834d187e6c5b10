/*
 * ring/plan/nodes/balance -- plans `torc-admin replica balance` by numbers: first the fewest moves that mend the groups which
 * break the rule for hosts and zones, then moves that even out the nodes' numbers of replicas.
 */
#ifndef TORC_RING_PLAN_NODES_BALANCE_H
#define TORC_RING_PLAN_NODES_BALANCE_H

#include "ring/plan/nodes/repair.h"

/*
 * Returns the number of steps. The map accepts all of them at once, and none breaks the rule. The plan leaves
 * out groups that are closing or change their members, or have a replica on a silent or drained node. It is
 * cut short at CLUSTER_GROUPS_MAX steps, and where a group has no room for more successors; the next plan
 * goes on from there. Too slow for a node's loop.
 */
size_t cluster_balance_plan(const struct cluster_map *map, const enum cluster_liveness *liveness,
                            struct cluster_replacement ret_steps[CLUSTER_GROUPS_MAX]);

/* Writes up to `max` steps that take the group to the nodes of `goal`, and returns their number. Each step
 * keeps the rule. Steps for which the group has no room are left out. */
size_t cluster_balance_steps(const struct cluster_spread *spread,
                             const struct cluster_map_group *group,
                             const struct cluster_spread_set *goal,
                             struct cluster_replacement *ret_steps, size_t max);

#endif /* TORC_RING_PLAN_NODES_BALANCE_H */
