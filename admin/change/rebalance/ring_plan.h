/*
 * admin/change/rebalance/ring_plan -- `ring plan`: shows what a rebalance would do now. `rebalance` begins with the
 * same plan.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_RING_PLAN_H
#define TORC_ADMIN_CHANGE_REBALANCE_RING_PLAN_H

#include "admin/cli/options.h"
#include "admin/client/status.h"
#include "admin/change/rebalance/plan.h"
#include "ring/cluster/map.h"

#define ADMIN_BY_OPTION(text)                                                                      \
    {                                                                                              \
        "--by", ADMIN_OPTION_TEXT, "MEASURE",                                                      \
            "size, load or vnodes: what each shard gets its share of (the last choice, at first "  \
            "vnodes)",                                                                             \
            &(text), 0, 0                                                                          \
    }
#define ADMIN_WEIGHT_OPTION(texts)                                                                 \
    {                                                                                              \
        "--weight", ADMIN_OPTION_TEXTS, "SHARD=N",                                                 \
            "the shard gets N times the share of one with weight 1; 0 empties it (each has 1)",    \
            &(texts), 0, 0                                                                         \
    }
/* Help lines about the fields of admin_plan_json. */
#define ADMIN_PLAN_FIELDS                                                                          \
    "  map_version, vnodes  version of the cluster map; how many vnodes there are\n"               \
    "  by                   size, load or vnodes\n"                                                \
    "  moves, changes       vnodes that are to move, and vnodes whose order is new\n"              \
    "  keys, bytes, ms      about how much moves, and how long that takes; null: not known\n"      \
    "  ms_by_throttle       auto, gentle, off: ms with each of these throttles\n"                  \
    "  shards[]             shard (its id), weight, vnodes, gives and gets (vnodes), emptied,\n"   \
    "                       keys, bytes and load (what it has now), bytes_then and load_then\n"    \
    "                       (after the moves); null: not known. Load is in small reads per "       \
    "minute\n"                                                                                     \
    "  oversized[]          vnodes that alone exceed a share: vnode, shard (after the moves),\n"   \
    "                       bytes, load, name (its hash tag or key; null: not known)\n"            \
    "  lacks_room           whether a disk had no room for a vnode that should have moved\n"       \
    "  moving[]             vnode, from, to (shards), bytes (null: not known)\n"

/* Reads --by (NULL: not given) and --weight (NULL: none). Returns 0, or 2 after it has printed what is wrong. */
int admin_wish_read(const char *by, const struct admin_texts *weights,
                    struct admin_plan_wish *ret_wish);

/* Asks for the usage of the vnodes, and waits for it if a plan by this measure needs it. Returns 0, or the exit
 * status after it has printed what is wrong. The caller frees the usage in both cases. */
int admin_plan_usage_ask(const struct admin_status *status, enum cluster_measure by,
                         struct admin_ring_usage *ret_usage);

/* Prints where the plan's measure comes from, and whether the cluster keeps it and the weights. Prints nothing
 * for a plain `rebalance` of a cluster that has never chosen. */
void admin_choice_remark(const struct admin_plan *plan, const struct admin_plan_wish *wish,
                         FILE *out);

/* Prints the limit that an earlier --throttle has set, or nothing if there is none. The forecast of
 * admin_ring_plan reckons with it. */
void admin_throttle_remark(const struct cluster_map *map, FILE *out);

/* Prints a reason of admin_plan_make, and returns the exit status. */
int admin_plan_refuse(const char *flaw);

/* Asks for the usage, makes a plan, and measures what its forecast needs. Returns 0, and the caller frees the
 * plan. Otherwise returns the exit status after it has printed what is wrong. The caller frees the usage in both
 * cases. */
int admin_ring_plan(const struct admin_target *target, const struct admin_status *status,
                    const struct admin_plan_wish *wish, struct admin_ring_usage *ret_usage,
                    struct admin_plan *ret_plan, struct admin_plan_forecast *ret_forecast);

int admin_ring_plan_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_RING_PLAN_H */
