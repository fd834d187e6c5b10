/*
 * admin/change/grow/run -- the engine behind each command that gives the cluster an order: it plans, guards, asks,
 * stores the order, follows it, and cancels it. A command only says what it wants, and shows its part of the plan.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CHANGE_GROW_RUN_H
#define TORC_ADMIN_CHANGE_GROW_RUN_H

#include "admin/change/nodes/joiners.h"
#include "admin/change/rebalance/plan.h"
#include "lib/wire/routers.h"
#include "ring/order/plan.h"

struct admin_resize;

struct admin_resize_way { /* A command. */
    const char *name;     /* As cluster_order_name calls its order. */
    enum cluster_order_kind kind;
    const char *argument; /* Names the argument that the order needs, or is NULL. */
    bool adds;            /* The arguments name new nodes. */
    /* The command is about one node. It may accept too few hosts or zones, and does not wait for other nodes that are down. */
    bool is_single;
    struct admin_usage usage;
    /* Only `give` must be set. `check` reads the command's own options, before any node is asked. */
    int (*check)(struct admin_resize *run);
    int (*give)(struct admin_resize *run);
    int (*watch)(struct admin_resize *run);
    void (*add_fields)(const struct admin_resize *run, int code, json_t *result);
};

struct admin_resize { /* It is large, and points into itself: keep it in static memory. */
    const struct admin_resize_way *way;
    struct admin_order command; /* The view, and the options that all commands for nodes have. */
    struct admin_texts with;
    bool watch, cancel, force, dead, has_timeout;
    const char *by;       /* NULL: --by was not given. */
    const char *throttle; /* NULL: the cluster's throttle stays. */
    uint64_t bytes_max;   /* The limit that `throttle` gives. */

    struct admin_joiners joiners;
    struct cluster_order asked; /* The command line as an order, without the joiners. */
    struct cluster_order order; /* The cluster's order as this command makes it. */
    /* The map does not store `order`, which has one step, so this command takes that step and waits for the result.
     * The feature level is too low, a later order has taken its place, or no order has started the moves. */
    bool is_local;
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
    bool is_direct; /* The command has needed no order, and has printed its own result. */
};

/* ---- main.c ---- */

/* Runs a command. It gets the options that all have, unless one of its `own` has the same name. Own options without a
 * name are left out. */
int admin_resize_main(struct admin_resize *run, const struct admin_resize_way *way,
                      const struct admin_option *own, size_t own_count, int argc, char **argv);
/* Reads --by and --throttle. */
int admin_resize_read_options(struct admin_resize *run);
void admin_resize_close(struct admin_resize *run);

/* ---- machines.c ---- */

/* Fills `joiners`, and the nodes of `asked`. */
int admin_resize_find_machines(struct admin_resize *run);
/* Whether --dead was given, and the cluster's order runs on after its first step has removed dead nodes. */
bool admin_resize_has_outlived_dead(const struct admin_resize *run);
/* Returns the joiner with this number, or NULL. */
const struct admin_found *admin_resize_joiner(const struct admin_resize *run, uint32_t node);

/* ---- plan.c ---- */

/* Without --by, takes the measure in `asked` from the map. Returns false if neither names a measure. */
bool admin_resize_inherit_measure(struct admin_resize *run);
/* Fills `usage`, and chooses the measure in `asked` unless --by has. */
int admin_resize_measure(struct admin_resize *run);
/* Fills `usage` with whatever the nodes know now. */
void admin_resize_estimate(struct admin_resize *run);
/* Returns the planner's input for the view and `order`. It is valid until the next call or refresh. */
const struct order_facts *admin_resize_facts(const struct admin_resize *run);
/* Plans a balance of replicas or leaders anew, to find what it has left undone. The plan is valid until the next call. */
const struct order_plan *admin_resize_plan_again(const struct admin_resize *run);
/* Fills `vnodes` and `forecast` for the plan. The plan of an order for nodes is rehearsed first. */
void admin_resize_forecast(struct admin_resize *run);

/* ---- print.c ---- */

/* Prints the plan, and fills `plan_json`. */
void admin_resize_show(struct admin_resize *run);
/* Prints why a new shard has such a high number, if it is the first after a recovery. */
void admin_resize_explain_number(uint32_t shard);
/* Prints the limit that an earlier --throttle has set, unless the command sets another. The forecast reckons with it. */
void admin_resize_remark_throttle(const struct admin_resize *run);
/* Returns the number, the nodes and the protocol of so many shards of the map, from the id `first` on. */
json_t *admin_resize_shards_json(const struct cluster_map *map, uint32_t first, uint32_t count);

/* ---- send.c ---- */

/* Gives the order `wish`. NULL cancels the present one, or with --force stops it. With an order of one step, it returns
 * when that step is taken, unless the step moves leaders, which takes as long as the whole order. */
int admin_resize_send(struct admin_resize *run, const struct cluster_order *wish);
/* Pauses or resumes moves, and sets the throttle if one was given. */
int admin_resize_set_moves(struct admin_resize *run, bool paused);
/* Only sets the throttle. */
int admin_resize_set_throttle(struct admin_resize *run);

/* ---- routers.c ---- */

/* Fills `dead_nodes` from `asked`. */
void admin_resize_note_dead(struct admin_resize *run);
/* Has the cluster forget the unreachable routers of the machines whose nodes are all among these. */
void admin_resize_forget_routers(struct admin_resize *run);

/* ---- seeds.c ---- */

/* Returns a bit for each seed of the process whose machine has a node in the map. */
uint32_t admin_seeds_with_nodes(const struct cluster_map *map);
/* Rewrites the profile's seeds if a bit of `before` has gone since. */
void admin_seeds_renew(const struct cluster_map *map, uint32_t before);

/* ---- follow.c ---- */

/* Shows the progress of `order` until it ends, and then its outcome. With --detach, only says how to do that. */
int admin_resize_follow(struct admin_resize *run);
/* Only shows the progress, until the order has ended, or with `until_step` until it has taken its one step. */
int admin_resize_await(struct admin_resize *run, bool until_step);
/* Whether the command is `rebalance` and vnodes move, or is `replica balance` and replicas do. */
bool admin_resize_has_moves(const struct admin_resize *run);
/* Makes `order` the one of the command's kind that moves vnodes or replicas now. If the map has none, a local one stands
 * for its moves. */
void admin_resize_adopt_moves(struct admin_resize *run);

/* ---- give.c and cancel.c ---- */

/* Does all that an order for nodes needs. The second function takes machines that are found already. */
int admin_resize_give(struct admin_resize *run);
int admin_resize_give_found(struct admin_resize *run);
/* For an order of one step: the first fills `order`, `usage` and `plan`. The second gives the order, as admin_resize_send. */
int admin_resize_plan_step(struct admin_resize *run);
int admin_resize_give_step(struct admin_resize *run);
int admin_resize_cancel(struct admin_resize *run);

#define ADMIN_RESIZE_HELP                                                                          \
    "\n"                                                                                           \
    "The command shows one plan, asks once, and stores the order in the cluster. Clients\n"        \
    "continue. Ctrl-C or a closed terminal ends only the watching: `torc-admin status` shows\n"    \
    "the order, and --watch follows it again.\n"                                                   \
    "\n"                                                                                           \
    "Exit status:\n"                                                                               \
    "  0  it is done (with --detach: it is ordered; with --dry-run: it can be done)\n"             \
    "  1  it cannot be done, it failed or was cancelled, or the answer was not yes\n"              \
    "  2  the command line is wrong, and nothing was done\n"                                       \
    "  3  it is ordered, and the order is blocked or the command was interrupted\n"                \
    "\n"                                                                                           \
    "Fields of --json, when the cluster answers:\n"                                                \
    "  done                 whether nothing is left to do\n"                                       \
    "  error, exit_status   what did not work, or null; the exit status\n"                         \
    "  elapsed_ms, dry_run  the time of the whole command; true after a dry run\n"                 \
    "  order                the cluster's last order, as in `torc-admin status --json`\n"

#define ADMIN_RESIZE_PLAN_FIELDS                                                                   \
    "  plan                 null if nothing was planned, else an object with:\n"                   \
    "  by                   size, load or vnodes\n"                                                \
    "  nodes[]              node, address, joins, leaves; replicas, bytes and each with _then\n"   \
    "  shards, shards_then  the number of shards\n"                                                \
    "  added[], removed[]   shard, nodes, consensus of each new shard; ids of those that go\n"     \
    "  vnodes               as in `torc-admin ring plan --json`; null if none are ordered\n"       \
    "  replicas[]           group (the shard), from, to (nodes), before_vnodes\n"                  \
    "  bytes, ms            about how much moves, and how long that takes; null: not known\n"

#endif /* TORC_ADMIN_CHANGE_GROW_RUN_H */
