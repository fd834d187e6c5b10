/*
 * admin/change/grow/run -- one run of `grow` or `shrink`.
 *
 * The functions return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CHANGE_GROW_RUN_H
#define TORC_ADMIN_CHANGE_GROW_RUN_H

#include "admin/change/grow/plan.h"
#include "admin/change/nodes/joiners.h"

struct admin_resize { /* It is large, and points into itself: keep it in static memory. */
    struct admin_order order;
    struct admin_target_options where;
    bool dry_run;
    const char *throttle; /* NULL: the cluster's throttle stays. */
    uint64_t bytes_max;   /* The limit that `throttle` gives. */
    struct admin_joiners joiners;
    uint32_t leavers[CLUSTER_MAP_NODES_MAX];
    /* All plans of a run use one measurement. A vnode's load is unknown for a while after its move. */
    struct admin_ring_usage usage;
    struct admin_resize_request request;
    struct admin_resize_plan plan;
    struct admin_plan_forecast forecast; /* For the vnodes of the plan that is shown. */
    uint32_t decided_before; /* The number of the last decision before the first step. */
};

/* ---- wait.c ---- */

/* Whether all active nodes answer, apart from the named ones of `grow`. */
bool admin_resize_nodes_answer(const struct admin_resize *run);
int admin_resize_wait_for_nodes(struct admin_resize *run);
/* Waits until no replica is on its way, all shards have begun, and all active nodes answer. */
int admin_resize_wait_for_rest(struct admin_resize *run);
/* Shows the moving vnodes until all have arrived. A map below `map_version` lacks their order. */
int admin_resize_wait_for_vnodes(struct admin_resize *run, uint64_t map_version);

/* ---- steps.c ---- */

/* Plans for the present view. */
int admin_resize_plan(struct admin_resize *run);
/* Takes all steps that are left. Each step plans again, so other commands may run meanwhile. */
int admin_resize_carry_out(struct admin_resize *run);

/* ---- print.c ---- */

void admin_resize_print(const struct admin_resize *run, FILE *out);
/* The caller releases the result with json_decref. */
json_t *admin_resize_json(const struct admin_resize *run);

#define ADMIN_RESIZE_FIELDS                                                                        \
    "Fields of --json, when the cluster answers:\n"                                                \
    "  done                 whether nothing is left to do\n"                                       \
    "  error, exit_status   what did not work, or null; the exit status\n"                         \
    "  elapsed_ms           the time of the whole command\n"                                       \
    "  plan                 null if nothing was left, else an object with:\n"                      \
    "  by                   size, load or vnodes\n"                                                \
    "  nodes[]              node, address, joins, leaves; replicas, bytes and each with _then\n"   \
    "  shards, shards_then  the number of shards\n"                                                \
    "  added[], removed[]   shard and nodes of each new shard; ids of the shards that go\n"        \
    "  vnodes               as in `torc-admin ring plan --json`; null if none are ordered\n"       \
    "  replicas[]           group (the shard), from, to (nodes), before_vnodes\n"                  \
    "  bytes, ms            about how much moves, and how long that takes; null: not known\n"

#endif /* TORC_ADMIN_CHANGE_GROW_RUN_H */
