/*
 * ring/balancer/plan_int -- the planning of each kind of move. Each function fills the lists and the figures of the
 * plan, and returns what balancer_plan_make does. The lists have room for all vnodes, or CLUSTER_GROUPS_MAX items.
 */
#ifndef TORC_RING_BALANCER_PLAN_INT_H
#define TORC_RING_BALANCER_PLAN_INT_H

#include "ring/balancer/plan.h"

bool balancer_plan_vnodes(struct balancer_plan *plan, const struct base_allocator *allocator,
                          const struct balancer_survey *survey);
bool balancer_plan_leaders(struct balancer_plan *plan, const struct base_allocator *allocator,
                           const struct balancer_survey *survey);
bool balancer_plan_replicas(struct balancer_plan *plan, const struct base_allocator *allocator,
                            const struct balancer_survey *survey);

#endif /* TORC_RING_BALANCER_PLAN_INT_H */
