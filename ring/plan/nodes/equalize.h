/*
 * ring/plan/nodes/equalize -- the search that the plans for replicas and for leaders share: it moves weighted items
 * between nodes until each node is near its share, or no move helps enough.
 *
 * Whether a move helps depends only on where the items are. So a search that begins where another one has
 * ended moves nothing.
 */
#ifndef TORC_RING_PLAN_NODES_EQUALIZE_H
#define TORC_RING_PLAN_NODES_EQUALIZE_H

#include "ring/plan/nodes/facts.h"

struct cluster_item {
    uint64_t weight;
    uint32_t cost;        /* The cost of a move, beside other items: 1 to 2^24. */
    uint32_t group, node; /* Positions in the map. */
    /* The only nodes that may have the item. Without any, `judge` decides for each node. */
    uint32_t candidate_count;
    uint8_t candidates[CLUSTER_REPLICAS_MAX];
    uint32_t previous, next; /* The search links the items of each node. */
};

enum cluster_verdict { CLUSTER_MAY_MOVE = 0, CLUSTER_MUST_NOT_MOVE, CLUSTER_HAS_NO_ROOM };

struct cluster_equalize {
    struct cluster_item *items; /* Each is on a node with a capacity. */
    uint32_t item_count, node_count;
    const uint64_t *amounts;    /* The amount on each node at first, with its items. */
    const uint64_t *capacities; /* A node with 0 takes no part. */
    const struct cluster_plan_options *options; /* For the tolerance, work_max and may_raise. */
    void *context;
    enum cluster_verdict (*judge)(void *context, const struct cluster_item *item, uint32_t to);
    /* Tells that the item has left `from` for item->node. It may change the item's cost. */
    void (*moved)(void *context, struct cluster_item *item, uint32_t from);
    /* Whether the plan has become too large. The search then takes its last moves back, and ends. */
    bool (*is_too_large)(const void *context);
};

enum cluster_equalized {
    CLUSTER_EQUALIZED = 0,
    CLUSTER_EQUALIZED_BUT_FOR_ROOM, /* A move would help that has the verdict CLUSTER_HAS_NO_ROOM. */
    CLUSTER_EQUALIZING_CUT,
};

enum cluster_equalized cluster_equalize(const struct cluster_equalize *task);

/* Whether a weight is too small to be worth a move, beside `count` weights that add up to `total`. All such
 * weights together are about 3 % of the total at most. */
bool cluster_equalize_is_light(uint64_t weight, uint64_t total, uint32_t count);

#endif /* TORC_RING_PLAN_NODES_EQUALIZE_H */
