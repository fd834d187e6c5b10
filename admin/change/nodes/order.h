/*
 * admin/change/nodes/order -- the steps that commands share which change nodes or replicas: read the command
 * line, ask the operator, change the map, and follow the cluster while it does the work.
 *
 * The functions return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CHANGE_NODES_ORDER_H
#define TORC_ADMIN_CHANGE_NODES_ORDER_H

#include "admin/change/nodes/goal.h"
#include "admin/client/changes.h"

enum {
    ADMIN_EXIT_BLOCKED = 3,
    ADMIN_ORDER_STALE = -1, /* No exit status: the caller plans again. */
    ADMIN_ORDER_PATIENCE_MS = 30000,
};

#define ADMIN_PATIENCE_OPTION(order)                                                               \
    {                                                                                              \
        "--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",                                 \
            "how long to wait while it is blocked (30s)", &(order).patience_ms, 1, BASE_DAY_MS     \
    }

#define ADMIN_NODE_HELP "NODE is a number, an address, or a host that has one node.\n"
#define ADMIN_ORDER_HELP                                                                           \
    "The cluster does the work: Ctrl-C stops only the waiting. Repeat the command to wait.\n"      \
    "\n"                                                                                           \
    "Exit status:\n"                                                                               \
    "  0  it is done (with --detach: it is ordered)\n"                                             \
    "  1  something did not work, or the answer was not yes\n"                                     \
    "  2  the command line is wrong, and nothing was done\n"                                       \
    "  3  it is ordered, and blocked; the message says what helps\n"                               \
    "\n"                                                                                           \
    "Fields of --json:\n"                                                                          \
    "  done        false with --detach\n"                                                          \
    "  elapsed_ms  time since the order\n"

#define ADMIN_LEAVER_HARM "A node that has left can join again only with an empty data directory."

struct admin_order {
    struct admin_view view;
    char **arguments;
    size_t argument_count;
    const char *text; /* The value of the command's own option with a value; NULL: not given. */
    bool flag;        /* The command's own flag was given. */
    bool detach;
    uint64_t patience_ms, began_ms;
};

/* Opens the view of a command that reads its options itself. Close the view in any case. */
int admin_order_open(struct admin_order *order, const struct admin_target_options *where);
/* Refreshes the view until a node answers with a map, for the command's patience at most. */
int admin_order_refresh(struct admin_order *order);

/* Runs a command. `own` is its one own option, without a target; or NULL. */
int admin_order_main(const struct admin_usage *usage, const struct admin_option *own,
                     int (*run)(struct admin_order *order), int argc, char **argv);

/* The same for a command that has both an option with a value and a flag. */
int admin_order_main_with_two(const struct admin_usage *usage, const struct admin_option *first,
                              const struct admin_option *second,
                              int (*run)(struct admin_order *order), int argc, char **argv);

/* Asks the placement group for the change, and refreshes the view unless no leader has answered. Prints
 * nothing, and returns what admin_change_send returns. */
struct admin_outcome admin_order_try_place(struct admin_order *order, struct admin_change change);
/* Does the same, and prints a refusal. */
int admin_order_place(struct admin_order *order, struct admin_change change);
/* Sends a change that is not one of the map to a node, if that is up. Only warns if it does not answer. */
void admin_order_tell(const struct admin_view *view, uint32_t node, struct admin_change change);

/* Asks the placement group for the steps of the goal, and prints a refusal. */
int admin_order_steps(struct admin_order *order, const struct admin_goal *goal);
/* Shows the progress until the goal is reached, or until all that is left has been blocked for some time. */
int admin_order_wait(struct admin_order *order, const struct admin_goal *goal);
/* For a step without a question: in a dry run, prints the sentence `plan` and returns true. */
bool admin_order_stops_dry(const char *plan);
/* Waits unless --detach was given, and prints the result. */
int admin_order_finish(struct admin_order *order, const struct admin_goal *goal,
                       const char *result);
/* Prints the result without waiting. */
int admin_order_report(const struct admin_order *order, const char *result);

/* Marks the node as removed, and waits until repairs have emptied it. NULL: it has left already. In leave.c. */
int admin_order_remove_node(struct admin_order *order, const struct cluster_map_node *node,
                            bool is_dead);

#endif /* TORC_ADMIN_CHANGE_NODES_ORDER_H */
