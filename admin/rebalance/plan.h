/*
 * admin/rebalance/plan -- decides which vnodes a rebalance moves. A pure function of the cluster's map and
 * the shards' weights: ring/planner makes the plan, and ring/checker checks it. The map must be
 * valid (admin_map_is_valid).
 */
#ifndef TORC_ADMIN_REBALANCE_PLAN_H
#define TORC_ADMIN_REBALANCE_PLAN_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "admin/client/size.h"
#include "admin/rebalance/pace.h"
#include "move/pace.h"
#include "ring/planner.h"
#include "wire/torc.pb-c.h"

enum { ADMIN_WEIGHTS_MAX = 64, ADMIN_PLAN_TEXT_SIZE = 512 };

/* Weights of the shards for which it is not 1. A weight of 0 empties the shard. */
struct admin_weights {
    struct ring_group_weight items[ADMIN_WEIGHTS_MAX];
    size_t count;
};

struct admin_plan_shard {
    uint32_t id;
    uint32_t weight;        /* 0: the shard should own nothing. */
    bool emptied;           /* All vnodes of the shard were ordered away before (`shard remove`). */
    uint32_t owns, wanted;  /* Vnodes that the map gives the shard now, and as their target. */
    uint32_t gives, gets;   /* Vnodes that the plan moves away from the shard, and to it. */
    struct admin_size size; /* Set by the caller before a forecast. */
    struct move_load load;  /* The load of the shard's leader. Set by the caller, too. */
};

struct admin_plan_speed { /* The results of admin/rebalance/measure. */
    double read_vnodes;   /* Leaders have read so many vnodes, one after the other. 0: unknown. */
    uint64_t read_ms;     /* The time that they took. */
    uint32_t entry_ms;    /* How long a log takes to decide an entry. */
};

struct admin_plan {
    uint64_t map_version;
    uint32_t vnode_count;
    struct ring_vnode_place *places; /* Owners and targets in the map. */
    uint32_t *targets;               /* One for each vnode. */
    struct admin_plan_shard *shards; /* Ascending by id. */
    size_t shard_count;
    uint32_t moves;                /* Vnodes whose target is not their owner. */
    uint32_t changes;              /* Vnodes whose target differs from the one in the map. */
    struct admin_plan_speed speed; /* Set by the caller before a forecast. */
};

/* Adds a weight such as "3=2": weight 2 for shard 3. Returns false if the text is not valid, or if
 * there are too many weights. */
bool admin_weights_add(struct admin_weights *weights, const char *text);

/* Plans targets that give each shard its share. Returns NULL, and the caller frees the plan.
 * Otherwise returns the reason, which may be in `text` (ADMIN_PLAN_TEXT_SIZE bytes). */
const char *admin_plan_make(const Torc__Wire__Map *map, const struct admin_weights *weights,
                            struct admin_plan *ret_plan, char *text);
/* Makes the plan that stops all moves: every vnode stays where it is. The caller frees it. */
void admin_plan_stay(const Torc__Wire__Map *map, struct admin_plan *ret_plan);
void admin_plan_free(struct admin_plan *plan);

/* An estimate of the data that will move, and of the time. */
struct admin_plan_forecast {
    bool size_known;
    bool size_counted; /* The leaders have counted keys and bytes. False: both are estimates. */
    uint64_t keys, bytes;
    bool time_known;
    uint64_t ms;
    uint64_t throttle_ms[ADMIN_THROTTLE_COUNT]; /* The time with each of admin_throttles. */
};
/* Estimates the moves of a plan. The caller has set its `speed`, and `size` and `load` of its shards.
 * `bytes_max` is a limit of move/pace.h. */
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

#endif /* TORC_ADMIN_REBALANCE_PLAN_H */
