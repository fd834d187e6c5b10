/*
 * ring/balancer/plan -- asks the planners of ring/plan/, and makes a change of the map from their answer.
 */
#ifndef TORC_RING_BALANCER_PLAN_H
#define TORC_RING_BALANCER_PLAN_H

#include "ring/balancer/survey.h"

struct balancer_plan { /* Start with all zero. It must not be copied: the change points into it. */
    struct cluster_decision decision;
    /* The things that move, and their new places: vnodes and shards, replicas and nodes, or shards and nodes. */
    uint32_t *things, *places;
    uint64_t *replicas; /* Instead of `things`. */
    size_t count, capacity;
    Torc__Wire__Place change;
    union {
        Torc__Wire__SetTargets targets;
        Torc__Wire__ReplaceReplicas replicas;
        Torc__Wire__SetLeaders leaders;
    } body;
    Torc__Wire__WantedLeaders wanted;
    Torc__Wire__BalanceChoice choice;
    Torc__Wire__Decision message;
};

/* Plans moves of one kind, for a cluster in which nothing moves. The gauges of the survey must have looked.
 * Returns false if no plan is worth its moves. The decision lacks `lasted_ms`. */
bool balancer_plan_make(struct balancer_plan *plan, const struct base_allocator *allocator,
                        const struct balancer_survey *survey, enum cluster_moved moves);
/* Returns the change for the plan that was made last, with its decision as it is now. */
Torc__Wire__Place *balancer_plan_change(struct balancer_plan *plan, const struct cluster_map *map);
/* Frees the lists. */
void balancer_plan_clear(struct balancer_plan *plan, const struct base_allocator *allocator);

#endif /* TORC_RING_BALANCER_PLAN_H */
