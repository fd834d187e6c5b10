/*
 * ring/order/plan -- works out all that is left of an order. It changes a copy of the map into the one that is
 * wanted, and lets the planners of ring/plan/ work on that copy. Pure, and its work is limited.
 *
 * No data is copied to a place that it then leaves. New shards begin on their final nodes. The replicas of a shard
 * move while the shard is small: before the vnodes if it grows, after them if it shrinks, and not at all if it goes.
 * The plan of an order of one step has only the shards, vnodes, replicas or leaders of that step.
 */
#ifndef TORC_RING_ORDER_PLAN_H
#define TORC_RING_ORDER_PLAN_H

#include "ring/order/facts.h"
#include "ring/order/verdict.h"
#include "ring/plan/nodes/leader_plan.h"
#include "ring/plan/nodes/replica_plan.h"
#include "ring/plan/vnodes/balancer.h"

struct order_copies { /* Replicas that move at the same time. */
    uint32_t count;
    uint64_t bytes;
    struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    struct cluster_replica_move moves[CLUSTER_GROUPS_MAX];
    uint64_t sizes[CLUSTER_GROUPS_MAX]; /* The bytes of each at that time. */
};

struct order_holding { /* On one node. */
    uint32_t replicas;
    uint64_t bytes;
};

struct order_vnodes { /* The new targets are those of `later`. */
    bool is_due; /* False: the targets and the map's choice stay, and all but `balance` is zero. */
    bool fills_shards;   /* A shard without vnodes gets some. */
    bool changes_choice; /* The map gets another measure, or other weights. */
    struct cluster_decision decision;
    struct ring_balance_result balance; /* Zero in a plan by vnodes. */
};

struct order_plan { /* About 650 KiB. Start with all zero. */
    /* The cluster as it will be. Nodes that leave are drained in it. Its owners are the present ones, so they may
     * name shards that it lacks. The next five arrays have the order of its nodes or groups. */
    struct cluster_map later;
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
    struct cluster_shard_facts shards[CLUSTER_GROUPS_MAX];
    struct order_holding now[CLUSTER_MAP_NODES_MAX], then[CLUSTER_MAP_NODES_MAX];
    uint32_t shards_now, shards_then;
    uint32_t added_count; /* The last groups of `later` are new. */
    /* Only with the wish's `force`: they break the rule for hosts and zones; this node lacks the room for them. */
    bool is_crowded;
    uint32_t roomless;
    uint32_t removed[CLUSTER_GROUPS_MAX], removed_count;
    struct order_vnodes vnodes;
    uint32_t kept_vnodes; /* Only from order_rehearse: a cancel gives up their moves. */
    struct cluster_replica_plan replicas; /* For its figures. The steps are in the next two. */
    struct order_copies early, late;      /* Before the vnodes move, and afterwards. */
    /* The next two are only for the step LEADERS. */
    struct cluster_leader_plan leaders;
    bool all_can_lead;
    /* Only from order_plan_preview: the cluster is as the order wants it, and the plan is ordinary balancing. */
    bool is_needless;
    struct wire_reason refusal;
};

/* Replaces the plan. After a failure, `refusal` says what is wrong and what helps.
 *   TORC_INVALID    the order's number of shards, or its weights, are wrong
 *   TORC_CONDITION  the cluster lacks the nodes or the room, or has the loading mark */
enum torc_status order_plan_make(const struct order_facts *facts,
                                 struct order_plan *plan) TORC_MUST_CHECK;
/* Does the same for an order that an operator is about to give, and also applies order_guard_spread. */
enum torc_status order_plan_preview(const struct order_facts *facts,
                                    struct order_plan *plan) TORC_MUST_CHECK;
void order_plan_clear(struct order_plan *plan);

#endif /* TORC_RING_ORDER_PLAN_H */
