/*
 * ring/plan/nodes/balance -- places replicas by numbers, as evenly as possible: first the fewest moves that mend the groups which
 * break the rule for hosts and zones, then moves that even out the nodes' numbers of replicas.
 */
#ifndef TORC_RING_PLAN_NODES_BALANCE_H
#define TORC_RING_PLAN_NODES_BALANCE_H

#include "ring/plan/nodes/repair.h"

/*
 * Gives each group of the map the nodes on which it is to end, or none if it stays as it is. So do groups that are closing
 * or change their members, or have a replica on a silent or drained node. Returns false if the search has considered
 * `work_max` moves before its end; the next one goes on from there. 0 is no limit.
 */
bool cluster_balance_goals(const struct cluster_map *map, const enum cluster_liveness *liveness,
                           uint64_t work_max, struct cluster_spread_set *ret_goals);

/* Writes up to `max` steps that take the group to the nodes of `goal`, and returns their number. Each step
 * keeps the rule. Steps for which the group has no room are left out. */
size_t cluster_balance_steps(const struct cluster_spread *spread,
                             const struct cluster_map_group *group,
                             const struct cluster_spread_set *goal,
                             struct cluster_replacement *ret_steps, size_t max);

#endif /* TORC_RING_PLAN_NODES_BALANCE_H */
