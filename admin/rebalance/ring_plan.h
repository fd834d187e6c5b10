/*
 * admin/rebalance/ring_plan -- `ring plan`: shows what a rebalance would do now. `rebalance` begins with the
 * same plan.
 */
#ifndef TORC_ADMIN_REBALANCE_RING_PLAN_H
#define TORC_ADMIN_REBALANCE_RING_PLAN_H

#include "admin/cli/options.h"
#include "admin/client/status.h"
#include "admin/rebalance/plan.h"

#define ADMIN_WEIGHT_OPTION(texts)                                                                 \
    {                                                                                              \
        "--weight", ADMIN_OPTION_TEXTS, "SHARD=N",                                                 \
            "the shard gets N times the share of one with weight 1; 0 empties it (each has 1)",    \
            &(texts), 0, 0                                                                         \
    }
/* Help lines about the fields of admin_plan_json. */
#define ADMIN_PLAN_FIELDS                                                                          \
    "  map_version, vnodes  version of the cluster map; how many vnodes there are\n"               \
    "  moves, changes       vnodes that are to move, and vnodes whose order is new\n"              \
    "  keys, bytes, ms      about how much moves, and how long that takes; null: not known\n"      \
    "  ms_by_throttle       auto, gentle, off: ms with each of these throttles\n"                  \
    "  shards[]             shard (its id), weight, vnodes, gives and gets (vnodes), emptied,\n"   \
    "                       keys and bytes (about what it has now; null: not known)\n"             \
    "  moving[]             vnode, from, to (shards)\n"

/* Returns 0, or 2 after it has printed what is wrong. */
int admin_weights_read(const struct admin_texts *texts, struct admin_weights *ret_weights);

/* Prints that the weights are not kept, or nothing if there are none. */
void admin_weights_remark(const struct admin_weights *weights, FILE *out);

/* Prints the limit that an earlier --throttle has set, or nothing if there is none. The forecast of
 * admin_ring_plan reckons with it. */
void admin_throttle_remark(const Torc__Wire__Map *map, FILE *out);

/* Makes a plan, and measures what its forecast needs. Returns 0, and the caller frees the plan.
 * Otherwise returns the exit status after it has printed what is wrong. */
int admin_ring_plan(const struct admin_target *target, const struct admin_status *status,
                    const struct admin_weights *weights, struct admin_plan *ret_plan,
                    struct admin_plan_forecast *ret_forecast);

int admin_ring_plan_main(int argc, char **argv);

#endif /* TORC_ADMIN_REBALANCE_RING_PLAN_H */
