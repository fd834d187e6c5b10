/*
 * ring/order/facts -- the input of a plan or a step. All pointers are borrowed for the call.
 */
#ifndef TORC_RING_ORDER_FACTS_H
#define TORC_RING_ORDER_FACTS_H

#include "ring/cluster/usage.h"
#include "ring/plan/nodes/facts.h"

struct order_node {
    enum cluster_liveness liveness;
    struct cluster_disk disk;
};

struct order_facts {
    const struct cluster_map *map;     /* Plans take their memory from its allocator. */
    const struct cluster_order *order; /* Under way. It need not be the map's own. */
    /* Nodes of the order that the map does not have yet. Only order_plan_preview takes any. */
    const struct cluster_map_node *newcomers;
    uint32_t newcomer_count;
    const struct order_node *nodes;           /* For the map's nodes, and then for the newcomers. */
    const struct cluster_vnode_usage *vnodes; /* One for each vnode. */
    uint32_t
        unreported_shard; /* The order lacks its figures, or its leader. 0: there is no such shard. */
    const uint32_t
        *leaders; /* For each group, the id of the node that leads it, or 0. May be NULL. */
    /* For each group, a bit for each replica that must not lead. NULL: only the map and `nodes` tell. */
    const uint32_t *unfit;
    uint64_t unix_ms;
    bool
        may_crowd; /* Only for order_plan_preview: the operator may accept too few hosts or zones. */
    bool is_held;  /* A recovery from a lost majority holds the nodes. */
};

#endif /* TORC_RING_ORDER_FACTS_H */
