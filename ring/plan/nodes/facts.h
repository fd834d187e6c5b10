/*
 * ring/plan/nodes/facts -- what ring/plan/nodes/replica_plan.h and ring/plan/nodes/leader_plan.h know beside the map, what their
 * callers may ask for, and the figures that they return.
 *
 * Arrays have the order of the map's nodes or groups. The map may have nodes and shards that do not exist yet.
 */
#ifndef TORC_RING_PLAN_NODES_FACTS_H
#define TORC_RING_PLAN_NODES_FACTS_H

#include "ring/plan/nodes/repair.h"

/* The planners take no more than this from any size or load, so that no sum overflows. */
#define CLUSTER_AMOUNT_MAX (UINT64_C(1) << 47)

struct cluster_shard_facts { /* All zero for the placement group. */
    uint64_t bytes;          /* In each replica. */
    uint64_t load;           /* On the leader: reads and writes. */
    uint64_t follower_load;  /* On each other replica: only the writes. */
    uint32_t leader;         /* The id of the node that leads. 0: none does, or it is unknown. */
    uint32_t unfit;          /* Bit N: replica N of the group must not lead. */
    bool stays;              /* Its replicas and its leader count, but do not move. */
};

struct cluster_disk {      /* The disk with a node's data. All zero: unknown. */
    uint64_t size;         /* 0: unknown. The disk then counts as one of average size. */
    uint64_t free, needed; /* As disk_free_bytes and disk_needed_bytes in StatusReply. */
    /* Nodes on one host share a disk if they have the same id and size. So 0 errs on the safe side. */
    uint64_t id;
};

struct cluster_facts {
    const struct cluster_map *map; /* The planners take their memory from its allocator. */
    const enum cluster_liveness *liveness;
    const struct cluster_shard_facts *shards;
    const struct cluster_disk *disks; /* Only replicas are planned with them. */
};

enum {
    CLUSTER_TOLERANCE_PERCENT_DEFAULT = 5,
    CLUSTER_SLIGHT_BYTES = 1 << 20,
    CLUSTER_WORK_IN_LOOP = 2000000, /* A `work_max` that holds a loop up for 20 to 50 ms. */
};

struct cluster_plan_options { /* A limit of 0 is none. */
    enum cluster_measure by;  /* VNODES: by the numbers of replicas or leaders. */
    /* Only a node that is further than this from its share, above or below, causes moves. They go on until
     * the node is within half of it. */
    uint32_t tolerance_percent;
    /* If no shard has this much, of bytes or load, their differences are noise, and the plan goes by
     * numbers. A caller that repeats plans must drop such a plan: it would undo the last one. */
    uint64_t slight;
    /* Only for replicas by VNODES: ring/plan/nodes/balance.h places them, without a tolerance and whatever room the
     * disks have. Of the limits, only `work_max` holds. */
    bool is_exact;
    uint32_t steps_max;
    uint64_t
        bytes_max; /* To copy. The first step may exceed it, or a large shard would never move. */
    uint64_t work_max; /* Moves that the search may consider. */
    /* Whether a move may raise a node from `before` to `after` to relieve one that has `giver`, all in thousandths
     * of their shares. NULL: the planner's own margin is enough. */
    bool (*may_raise)(const void *context, uint32_t giver, uint32_t before, uint32_t after);
    const void *context;
};

struct cluster_node_figures { /* In bytes, load or numbers, as the plan's `by` says. */
    uint64_t before, after;
    uint64_t share; /* 0: the node is drained or does not answer. */
};

/* In the figures per mille, 1,000 is exactly the share. Nodes without a share do not count. */
struct cluster_plan_figures {
    enum cluster_measure by; /* The one that was asked for, or VNODES: see `slight`. */
    uint32_t count;          /* Replicas or leaders that move. */
    uint64_t bytes;          /* To copy. */
    bool is_cut;             /* A limit has ended the plan, so the next one may go on. */
    uint32_t fullest;        /* The id of the node that was furthest above its share. 0: none. */
    uint32_t most_before_per_mille, most_after_per_mille;
    uint32_t least_before_per_mille, least_after_per_mille;
    struct cluster_node_figures nodes[CLUSTER_MAP_NODES_MAX];
};

/* Returns the facts of group number `g`, within CLUSTER_AMOUNT_MAX, and with no more load on a follower than
 * on the leader. */
struct cluster_shard_facts cluster_facts_shard(const struct cluster_facts *facts, uint32_t g);
/* Whether the node at this position is active and lives. Only such nodes have a share. */
bool cluster_facts_has_share(const struct cluster_facts *facts, uint32_t at);
/* Returns options->by, or VNODES if the shards have too little to go by. */
enum cluster_measure cluster_facts_measure(const struct cluster_facts *facts,
                                           const struct cluster_plan_options *options);

/* Given each node's `before` and `after`, works out the shares, `fullest` and the figures per mille. The shares
 * follow the capacities. */
void cluster_figures_sum_up(struct cluster_plan_figures *figures, const struct cluster_map *map,
                            const uint64_t *capacities);
/* Returns a decision with all that the figures know. The caller adds the time and `lasted_ms`. */
struct cluster_decision cluster_figures_decision(const struct cluster_plan_figures *figures,
                                                 enum cluster_moved moves,
                                                 enum cluster_cause cause);

#endif /* TORC_RING_PLAN_NODES_FACTS_H */
