/*
 * ring/order/step_int -- what the files behind ring/order/step.h share.
 */
#ifndef TORC_RING_ORDER_STEP_INT_H
#define TORC_RING_ORDER_STEP_INT_H

#include "ring/order/plan.h"
#include "ring/order/step.h"

struct order_changes {
    const struct base_allocator *allocator;
    struct order_plan plan;
    /* Shards and nodes need one change each. Any other step has one change in all. */
    Torc__Wire__Place__ChangeCase kind;
    uint32_t count;
    Torc__Wire__OrderStep first; /* Its `next_step` is that of the last change. */
    uint64_t map_version;
    struct cluster_decision decision;
    /* The vnodes, shards or nodes that change, and their new shards or nodes. */
    uint32_t things[1 << CLUSTER_VNODE_BITS_MAX], places[1 << CLUSTER_VNODE_BITS_MAX];
    uint64_t replicas[CLUSTER_GROUPS_MAX]; /* Instead of `things`. */
    uint32_t thing_count;
    uint32_t weighted[CLUSTER_GROUPS_MAX], weights[CLUSTER_GROUPS_MAX], weight_count;
    bool hands_over;
    struct order_handovers handovers;
    struct { /* The change that was returned last. */
        Torc__Wire__Place place;
        Torc__Wire__OrderStep step;
        Torc__Wire__Decision decision;
        Torc__Wire__BalanceChoice choice;
        Torc__Wire__WantedLeaders wanted;
        Torc__Wire__ChangeOrder nothing;
        Torc__Wire__AddGroup add;
        Torc__Wire__RemoveGroup remove;
        Torc__Wire__SetNodeState state;
        Torc__Wire__SetTargets targets;
        Torc__Wire__ReplaceReplicas replace;
        Torc__Wire__SetLeaders leaders;
    } message;
};

/* step_wait.c: fills the verdict but for its text. Its wait is NONE if the order's step may be planned. */
void order_find_wait(const struct order_facts *facts, struct order_verdict *verdict);
/* Whether the order's present step takes the node out of the cluster. */
bool order_step_removes(const struct cluster_order *order, uint32_t node);

#endif /* TORC_RING_ORDER_STEP_INT_H */
