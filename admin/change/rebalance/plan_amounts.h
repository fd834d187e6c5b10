/*
 * admin/change/rebalance/plan_amounts -- the part of a plan by size or load: gives ring/plan/vnodes/balancer the cluster's figures,
 * with the tolerances that hold for an operator. Pure.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_PLAN_AMOUNTS_H
#define TORC_ADMIN_CHANGE_REBALANCE_PLAN_AMOUNTS_H

#include "admin/change/rebalance/plan.h"
#include "ring/cluster/map.h"

/* Sets the plan's `targets` and `balance`, from its places, data and weights. Returns NULL, or the reason in
 * `text` (ADMIN_PLAN_TEXT_SIZE bytes). */
const char *admin_plan_amounts(const struct cluster_map *map, struct admin_plan_facts facts,
                               struct admin_plan *plan, char *text);

/* Returns the bytes that a plan may send to a node. `reply` is NULL if nothing is known of it. */
uint64_t admin_plan_disk_room(const Torc__Wire__StatusReply *reply, enum cluster_measure by);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_PLAN_AMOUNTS_H */
