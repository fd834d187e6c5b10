/*
 * ring/cluster/order -- the part of the cluster map that says which nodes are to join or leave, and which shards the
 * cluster is to have (docs/adr/0094-orders-live-in-the-map.md). ring/order/ carries it out. Maps have it from
 * CLUSTER_LEVEL_ORDERS on. The numbers of all enums here are stored.
 */
#ifndef TORC_RING_CLUSTER_ORDER_H
#define TORC_RING_CLUSTER_ORDER_H

#include "ring/cluster/balancing.h"

enum { CLUSTER_ORDER_NODES_MAX = 256, CLUSTER_ORDER_WEIGHTS_MAX = 64 };

enum cluster_order_kind {
    CLUSTER_ORDER_GROW = 1,
    CLUSTER_ORDER_SHRINK,
    CLUSTER_ORDER_REPLACE, /* Nodes join, leave, or both. The shards and their vnodes stay. */
    /* The orders of one step. They name no node, and need CLUSTER_LEVEL_SAFE. */
    CLUSTER_ORDER_ADD_SHARDS,
    CLUSTER_ORDER_REMOVE_SHARD,
    CLUSTER_ORDER_REBALANCE,
    CLUSTER_ORDER_REPLICAS, /* `replica balance` */
    CLUSTER_ORDER_LEADERS,  /* `leader balance` */
};

enum cluster_order_state {
    CLUSTER_ORDER_RUNNING = 1,
    CLUSTER_ORDER_CANCELLING, /* The cluster returns to the nodes and the number of shards that it had. */
    CLUSTER_ORDER_DONE,
    CLUSTER_ORDER_CANCELLED,
    CLUSTER_ORDER_STOPPED, /* An operator or a recovery has ended it halfway. */
};

enum cluster_role {
    CLUSTER_ROLE_NONE = 0,
    CLUSTER_ROLE_JOINS, /* The node gets its share. A cancel removes it from the cluster. */
    CLUSTER_ROLE_GAINS, /* The same, but a cancel keeps it: it had replicas before, or dead nodes need it. */
    CLUSTER_ROLE_LEAVES,
    CLUSTER_ROLE_DEAD, /* It leaves before all else, and no cancel keeps it. */
};

enum cluster_step { /* An order for nodes passes them all, in this sequence. */
                    CLUSTER_STEP_KEEP_VNODES =
                        0, /* Only a cancel has the first two. They give up moves. */
                    CLUSTER_STEP_KEEP_REPLICAS,
                    CLUSTER_STEP_NODES, /* New nodes answer, and dead ones leave. */
                    CLUSTER_STEP_ADD_SHARDS,
                    CLUSTER_STEP_EARLY_REPLICAS,
                    CLUSTER_STEP_VNODES,
                    CLUSTER_STEP_REMOVE_SHARDS,
                    CLUSTER_STEP_LATE_REPLICAS,
                    CLUSTER_STEP_LEADERS,
                    CLUSTER_STEP_REMOVE_NODES,
                    CLUSTER_STEP_END,
};

struct
    cluster_shard_wish { /* The arguments of an order of one step. All zero in any other order. */
    uint64_t command;    /* Random. It tells a message that is sent again from another command. */
    /* A rebalance gives these shards other weights than the map has. */
    uint32_t weight_count, weighted[CLUSTER_ORDER_WEIGHTS_MAX], weights[CLUSTER_ORDER_WEIGHTS_MAX];
    bool chooses; /* The map keeps the measure and the weights of the rebalance. */
    /* For new shards. 0: as many replicas as the newest shard has, and the protocol of shard 0. */
    uint32_t replicas, consensus;
    bool force;       /* They may break the rule for hosts and zones, and use disks without room. */
    uint32_t removed; /* The shard that is to go. */
};

struct cluster_order { /* All zero: none was ever given. */
    /* The operator gives these: */
    enum cluster_order_kind kind;
    uint32_t node_count;
    uint32_t nodes[CLUSTER_ORDER_NODES_MAX]; /* Distinct ids. The nodes may have left the map. */
    uint32_t roles[CLUSTER_ORDER_NODES_MAX]; /* enum cluster_role. A cancel does not change them. */
    uint32_t
        shards; /* As cluster_order_count_shards counts. 0: the first plan chooses, and stores, the number. */
    enum cluster_measure by;
    uint64_t began_ms; /* Unix time. */
    struct cluster_shard_wish wish;
    /* The map keeps these: */
    uint32_t number; /* Counts from 1. */
    enum cluster_order_state state;
    uint32_t shards_before, first_new_shard;
    uint64_t revision; /* Rises whenever an operator gives, extends or ends an order. */
    /* The first step that may have changes left to make, and the number of those that it has made. Sizes and loads
     * never rest, so an order that planned until no move is left might never end. */
    enum cluster_step step;
    uint32_t round;
    bool has_changed_map, has_set_targets;
    uint64_t later_bytes; /* By the last plan, the steps from `step` on will copy so much. */
};

static inline bool cluster_order_is_under_way(const struct cluster_order *order)
{
    return order->state == CLUSTER_ORDER_RUNNING || order->state == CLUSTER_ORDER_CANCELLING;
}

static inline bool cluster_order_has_one_step(const struct cluster_order *order)
{
    return order->kind > CLUSTER_ORDER_REPLACE;
}

/* Whether it only evens out the nodes that the cluster has, by replicas or by leaders. */
static inline bool cluster_order_evens_nodes(const struct cluster_order *order)
{
    return order->kind >= CLUSTER_ORDER_REPLICAS;
}

/* Returns the step in which an order of one step, or its cancel, changes the map. The next step only waits for the result. */
enum cluster_step cluster_order_own_step(const struct cluster_order *order);
/* Whether the order keeps other commands from changing shards and vnodes. An order of one step does so only until it
 * has taken that step: the shards need no order to finish what the map tells them. */
bool cluster_order_is_exclusive(const struct cluster_order *order);

/* Returns the role that the node was given. */
enum cluster_role cluster_order_role(const struct cluster_order *order, uint32_t node);
bool cluster_order_has_role(const struct cluster_order *order, enum cluster_role role);
/* Adds the node, or changes its role. False: the order is full. */
bool cluster_order_set_role(struct cluster_order *order, uint32_t node, enum cluster_role role);
/* Whether the node is to leave, or to get its share. A cancel turns both around. */
bool cluster_order_removes(const struct cluster_order *order, uint32_t node);
bool cluster_order_fills(const struct cluster_order *order, uint32_t node);

/* Returns the kind, but GROW for a REPLACE in which no node leaves, and SHRINK for one in which none joins. */
enum cluster_order_kind cluster_order_direction(const struct cluster_order *order);

/* Names for JSON and logs. That of an order is the command that gives it. */
const char *cluster_order_name(const struct cluster_order *order);
const char *cluster_order_state_name(enum cluster_order_state state);
const char *cluster_step_name(enum cluster_step step);

#endif /* TORC_RING_CLUSTER_ORDER_H */
