/*
 * admin/change/grow/plan -- works out what is left of a `grow` or `shrink`. A pure function of the request and of the
 * cluster's present state: it changes a copy of the map into the one that is wanted, and lets the planners for
 * vnodes and replicas work on that copy.
 *
 * No data is copied to a place that it then leaves. New shards begin on their final nodes. The replicas of a shard
 * move while the shard is small: before the vnodes if it grows, after them if it shrinks, and not at all if it goes.
 */
#ifndef TORC_ADMIN_CHANGE_GROW_PLAN_H
#define TORC_ADMIN_CHANGE_GROW_PLAN_H

#include "admin/client/discover.h"
#include "admin/change/nodes/facts.h"
#include "admin/change/rebalance/plan.h"
#include "ring/plan/nodes/replica_plan.h"

struct admin_resize_request {
    const struct admin_view *view;
    const struct admin_ring_usage *usage;
    /* The named nodes of `grow`, which may be in the map already. NULL: the command is `shrink`. */
    const struct admin_discovery *joiners;
    const uint32_t *leavers; /* They may have left already. */
    size_t leaver_count;
    uint32_t shard_count; /* 0: the plan chooses it. */
    bool has_by;
    enum cluster_measure by;
    bool
        load_has_ended; /* The uneven load in `usage` is over, and no reason to choose that measure. */
    bool only_replicas; /* Shards and vnodes stay as they are. */
};

struct admin_resize_copies { /* Replicas that move at the same time. */
    uint32_t count;
    uint64_t bytes;
    uint64_t ms; /* At the rate that even busy nodes allow. */
    struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    struct cluster_replica_move moves[CLUSTER_GROUPS_MAX];
};

struct admin_resize_holding { /* On one node. */
    uint32_t replicas;
    uint64_t bytes;
};

struct admin_resize_plan { /* It is large: keep it in static memory. Empty: all zero. */
    enum cluster_cause cause;
    enum cluster_measure by;
    bool
        is_finished; /* An earlier command has done all. The rest of the plan is then only ordinary balancing. */
    /* The cluster as it will be. Nodes that leave are drained in its map. All but that map is borrowed. */
    struct admin_view later;
    struct admin_facts facts;                               /* The sizes and loads in `later`. */
    struct admin_resize_holding now[CLUSTER_MAP_NODES_MAX]; /* In the order of its nodes. */
    struct admin_resize_holding then[CLUSTER_MAP_NODES_MAX];
    uint32_t shards_now, shards_then;
    uint32_t added_count; /* The last groups of `later` are new. */
    uint32_t removed[CLUSTER_GROUPS_MAX], removed_count;
    struct admin_plan vnodes;               /* All zero unless it is to be ordered. */
    bool fills_shards;                      /* It gives vnodes to a shard that has none. */
    struct cluster_replica_plan replicas;   /* For its figures. The steps are in the next two. */
    struct admin_resize_copies early, late; /* Before the vnodes move, and afterwards. */
    char refusal[ADMIN_PLAN_TEXT_SIZE];
};

/* Replaces the plan. Returns 0, or the exit status for `refusal`, which says what is wrong and what helps. */
int admin_resize_plan_make(const struct admin_resize_request *request,
                           struct admin_resize_plan *plan);
void admin_resize_plan_free(struct admin_resize_plan *plan);

/* Whether a `shrink` has ended. That needs no usage and no plan. In finished.c. */
bool admin_resize_leavers_have_left(const struct admin_resize_request *request);

static inline bool admin_resize_orders_vnodes(const struct admin_resize_plan *plan)
{
    return plan->vnodes.targets != NULL;
}

/* Whether the plan chooses the measure itself, for which the usage should have both bytes and load. */
static inline bool admin_resize_chooses_measure(const struct admin_resize_request *request)
{
    const struct cluster_map *map = &request->view->map;
    return !request->has_by && !map->balancing.is_chosen &&
           map->feature_level >= CLUSTER_LEVEL_BALANCE;
}

#endif /* TORC_ADMIN_CHANGE_GROW_PLAN_H */
