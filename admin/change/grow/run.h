/*
 * admin/change/grow/run -- one run of `grow`, `shrink` or `replace`.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CHANGE_GROW_RUN_H
#define TORC_ADMIN_CHANGE_GROW_RUN_H

#include "admin/change/nodes/joiners.h"
#include "admin/change/rebalance/plan.h"
#include "lib/wire/routers.h"
#include "ring/order/plan.h"

struct admin_resize {           /* It is large, and points into itself: keep it in static memory. */
    struct admin_order command; /* The view, and the options that all commands for nodes have. */
    struct admin_texts with;
    bool watch, cancel, force, dead, has_by, has_timeout;
    const char *throttle; /* NULL: the cluster's throttle stays. */
    uint64_t bytes_max;   /* The limit that `throttle` gives. */

    struct admin_joiners joiners;
    struct cluster_order leavers; /* The command line as an order, without the joiners. */
    struct cluster_order order;   /* The cluster's order as this command makes it. */
    /* The map forgets the address and host of a node that has left. */
    struct cluster_map_node dead_nodes[CLUSTER_MAP_NODES_MAX];
    uint32_t dead_count;
    uint32_t forgotten_routers[WIRE_ROUTERS_MAX]; /* The instances that this run has reported. */
    uint32_t forgotten_count;
    bool chose_measure;
    /* All plans of a run use one measurement. A vnode's load is unknown for a while after its move. */
    struct admin_ring_usage usage;
    struct order_plan plan;
    struct admin_plan vnodes; /* The plan's vnodes, for showing them. All zero if they stay. */
    struct admin_plan_forecast forecast;
    json_t *plan_json; /* NULL: no plan was shown. */
    bool is_done;
};

static inline const char *admin_resize_name(const struct admin_resize *run)
{
    return cluster_order_kind_name(run->leavers.kind);
}

/* ---- machines.c ---- */

/* Fills `joiners`, and the nodes of `leavers`. */
int admin_resize_find_machines(struct admin_resize *run);
/* Whether --dead was given, and the cluster's order runs on after its first step has removed dead nodes. */
bool admin_resize_has_outlived_dead(const struct admin_resize *run);
/* Returns the joiner with this number, or NULL. */
const struct admin_found *admin_resize_joiner(const struct admin_resize *run, uint32_t node);

/* ---- plan.c ---- */

/* Without --by, takes the measure in `leavers` from the map. Returns false if neither names a measure. */
bool admin_resize_inherit_measure(struct admin_resize *run);
/* Fills `usage`, and chooses the measure in `leavers` unless --by has. */
int admin_resize_measure(struct admin_resize *run);
/* Fills `usage` with whatever the nodes know now. */
void admin_resize_estimate(struct admin_resize *run);
/* Returns the planner's input for the view and `order`. It is valid until the next call or refresh. */
const struct order_facts *admin_resize_facts(const struct admin_resize *run);
/* Rehearses the plan, and fills `vnodes` and `forecast` for it. */
void admin_resize_forecast(struct admin_resize *run);

/* ---- print.c ---- */

/* Prints the plan, and fills `plan_json`. */
void admin_resize_show(struct admin_resize *run);

/* ---- send.c ---- */

int admin_resize_send(struct admin_resize *run, Torc__Wire__ChangeOrder *change);
/* Sets the throttle, if one was given. */
int admin_resize_set_throttle(struct admin_resize *run);

/* ---- routers.c ---- */

/* Fills `dead_nodes` from `leavers`. */
void admin_resize_note_dead(struct admin_resize *run);
/* Has the cluster forget the unreachable routers of the machines whose nodes are all among these. */
void admin_resize_forget_routers(struct admin_resize *run);

/* ---- follow.c ---- */

/* Shows the progress of `order` until it ends, and then its outcome. With --detach, only says how to do that. */
int admin_resize_follow(struct admin_resize *run);

/* ---- give.c and cancel.c ---- */

int admin_resize_give(struct admin_resize *run);
int admin_resize_cancel(struct admin_resize *run);

#define ADMIN_RESIZE_FIELDS                                                                        \
    "Fields of --json, when the cluster answers:\n"                                                \
    "  done                 whether nothing is left to do\n"                                       \
    "  error, exit_status   what did not work, or null; the exit status\n"                         \
    "  elapsed_ms           the time of the whole command\n"                                       \
    "  order                the cluster's last order, as in `torc-admin status --json`\n"          \
    "  plan                 null if nothing was planned, else an object with:\n"                   \
    "  by                   size, load or vnodes\n"                                                \
    "  nodes[]              node, address, joins, leaves; replicas, bytes and each with _then\n"   \
    "  shards, shards_then  the number of shards\n"                                                \
    "  added[], removed[]   shard and nodes of each new shard; ids of the shards that go\n"        \
    "  vnodes               as in `torc-admin ring plan --json`; null if none are ordered\n"       \
    "  replicas[]           group (the shard), from, to (nodes), before_vnodes\n"                  \
    "  bytes, ms            about how much moves, and how long that takes; null: not known\n"

#endif /* TORC_ADMIN_CHANGE_GROW_RUN_H */
