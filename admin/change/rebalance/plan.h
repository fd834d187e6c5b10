/*
 * admin/change/rebalance/plan -- describes the moves of vnodes that ring/order/ has planned: what each shard gives and
 * gets, and how long that takes. The map must be whole (admin_map_is_whole).
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_PLAN_H
#define TORC_ADMIN_CHANGE_REBALANCE_PLAN_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "admin/client/usage.h"
#include "admin/change/rebalance/pace.h"
#include "lib/base/search.h"
#include "ring/cluster/map.h"
#include "shard/move/pace.h"
#include "ring/plan/vnodes/balancer.h"
#include "ring/plan/vnodes/planner.h"

struct admin_plan_data {
    uint64_t keys, bytes;
    uint64_t load; /* As ring_usage_load. */
};

struct admin_plan_shard {
    uint32_t id;
    uint32_t weight;       /* 0: the shard should own nothing. */
    bool emptied;          /* All vnodes of the shard were ordered away before (`shard remove`). */
    uint32_t owns, wanted; /* Vnodes that the map gives the shard now, and as their target. */
    uint32_t gives, gets;  /* Vnodes that the plan moves away from the shard, and to it. */
    bool knows_size; /* The sizes below are known. They are exact if the plan `knows_bytes`. */
    struct admin_plan_data now, given, got;
    uint32_t node_count;
    uint32_t nodes[RING_SHARD_DISKS_MAX]; /* Its nodes, as positions in the map's list. */
    struct move_load load;                /* How busy its leader is. admin_measure sets it. */
};

struct admin_plan_speed { /* The results of admin/change/rebalance/measure. */
    uint64_t
        trip_us; /* How long a leader takes for a question about no rows. 0: nothing is known. */
    uint64_t read_keys, read_bytes; /* Leaders have read so much, */
    uint64_t read_us;               /* in so much time beside that of the questions. */
    uint32_t entry_ms;              /* How long a log takes to decide an entry. */
};

struct admin_plan {
    uint64_t map_version;
    enum cluster_measure by;
    uint32_t vnode_count;
    struct ring_vnode_place *places; /* Owners and targets in the map. */
    uint32_t *targets;               /* One for each vnode. */
    bool knows_bytes, knows_load;    /* The leaders have told these for each vnode. */
    struct admin_plan_data *data;    /* One for each vnode. What is not known is 0. */
    struct admin_plan_shard *shards; /* Ascending by id. */
    size_t shard_count, node_count;
    uint64_t weights,
        total;        /* The sums of the shards' weights, and of what they have by the measure. */
    uint32_t moves;   /* Vnodes whose target is not their owner. */
    uint32_t changes; /* Vnodes whose target differs from the one in the map. */
    struct ring_balance_result balance; /* All zero in a plan by vnodes. */
    /* The hash tag or key of each oversized vnode, if admin_oversized_name has found it. */
    struct admin_text oversized_names[RING_OVERSIZED_MAX];
    struct admin_plan_speed speed;
};

/* Describes the moves from `map` to the targets and weights of `later`. `map` has
 * all shards of both. The caller frees the plan. */
void admin_plan_between(const struct cluster_map *map, const struct cluster_map *later,
                        enum cluster_measure by, const struct admin_ring_usage *usage,
                        struct admin_plan *ret_plan);
void admin_plan_free(struct admin_plan *plan);

/* Returns NULL if the plan has no such shard. */
static inline struct admin_plan_shard *admin_plan_shard(const struct admin_plan *plan, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, plan->shard_count, plan->shards[i].id < id);
    return at < plan->shard_count && plan->shards[at].id == id ? &plan->shards[at] : NULL;
}

/* Returns what the shard has when all moves are done. */
struct admin_plan_data admin_plan_then(const struct admin_plan_shard *shard);
/* Returns the thousandths of its share that the shard has, now or after the moves, by the plan's measure.
 * UINT32_MAX: it has something, and the weight 0. */
uint32_t admin_plan_per_mille(const struct admin_plan *plan, const struct admin_plan_shard *shard,
                              bool is_after);

/* An estimate of the data that will move, and of the time. */
struct admin_plan_forecast {
    bool size_known;
    bool size_counted; /* The leaders have counted keys and bytes. False: both are estimates. */
    uint64_t keys, bytes;
    bool time_known;
    uint64_t ms;
    uint64_t throttle_ms[ADMIN_THROTTLE_COUNT]; /* The time with each of admin_throttles. */
};
/* Estimates the moves of a plan. The time is known only after admin_measure. `bytes_max` is a limit of
 * shard/move/pace.h. In forecast.c. */
struct admin_plan_forecast admin_plan_forecast(const struct admin_plan *plan, uint64_t bytes_max);

/* Prints the vnodes that each shard gives and gets, then the forecast. In plan_print.c, as are the
 * next two. */
void admin_plan_print(const struct admin_plan *plan, const struct admin_plan_forecast *forecast,
                      FILE *out);
/* Prints the forecast beside the measured result. */
void admin_plan_print_outcome(const struct admin_plan_forecast *expected,
                              const struct admin_plan_forecast *measured, FILE *out);
/* Returns the plan as JSON, with each vnode that moves. The caller releases it with json_decref. */
json_t *admin_plan_json(const struct admin_plan *plan, const struct admin_plan_forecast *forecast);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_PLAN_H */
