/*
 * Shows the progress of an order until it ends, is blocked for too long, or the operator presses Ctrl-C.
 */
#include <string.h>
#include <unistd.h>

#include "admin/change/grow/run.h"
#include "admin/change/nodes/rule.h"
#include "admin/change/rebalance/moves.h"
#include "admin/cli/frame.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/inspect/status/order.h"
#include "admin/inspect/status/progress.h"

enum {
    LOOK_INTERVAL_MS = 200,
    LINE_INTERVAL_MS = 5000,
    BLOCKER_AGE_MS = 3000, /* Elections and restarts block for less, and need no operator. */
    STALL_MS = 20000,
    LINE_COLUMNS = 79, /* A line that wraps cannot be redrawn. */
};

struct follower {
    struct admin_order_progress progress;
    char said[ADMIN_ORDER_LINE_SIZE], said_step[ADMIN_ORDER_WORD_SIZE];
    uint64_t line_ms;
    uint64_t free_ms;                 /* When last the order was not blocked. */
    uint64_t bytes_left, advanced_ms; /* The former has not changed since the latter. */
    bool is_drawn;                    /* The terminal's current line has the progress. */
};

/* ---- Looking ---- */

/* The map keeps only its last order. If another has followed, the nodes show how the earlier one has ended. */
static enum cluster_order_state outcome_by_nodes(const struct cluster_order *order,
                                                 const struct cluster_map *map)
{
    for (uint32_t i = 0; i < order->node_count; i++) {
        if (cluster_order_removes(order, order->nodes[i]) !=
            (cluster_map_find_node(map, order->nodes[i]) == NULL))
            return CLUSTER_ORDER_STOPPED;
    }
    return order->state == CLUSTER_ORDER_RUNNING ? CLUSTER_ORDER_DONE : CLUSTER_ORDER_CANCELLED;
}

static void take_stored(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    if (map->order.revision <
        run->order.revision) /* The nodes that answer lack this command's change. */
        return;
    /* An order that was meant to extend another gets the next number if that one has just ended. */
    const uint32_t newest = run->order.nodes[run->order.node_count - 1];
    if (map->order.number == run->order.number ||
        (map->order.revision == run->order.revision &&
         cluster_order_role(&map->order, newest) != CLUSTER_ROLE_NONE))
        run->order = map->order;
    else
        run->order.state = outcome_by_nodes(&run->order, map);
}

static void look(struct admin_resize *run, struct follower *follower)
{
    const struct admin_view *view = &run->command.view;
    struct admin_order_progress *progress = &follower->progress;
    take_stored(run);
    admin_status_order_progress(&view->status, &run->order, progress);
    if (progress->wait != ORDER_WAIT_REPLICAS)
        return;
    /* The leader of shard 0 sees neither the links between other nodes nor why a copy waits. */
    const struct admin_goal goal = {.all_groups = true};
    struct admin_goal_rest rest;
    admin_goal_rest(view, &goal, &rest);
    progress->is_blocked = rest.groups > 0 && rest.blocked == rest.groups;
    if (progress->is_blocked)
        ADMIN_STORE(progress->text, "%s", rest.text);
}

/* ---- Showing ---- */

static void clear_line(struct follower *follower, FILE *out)
{
    if (follower->is_drawn)
        fputs("\r\033[K", out);
    follower->is_drawn = false;
}

static void explain_stall(const struct admin_status *status, FILE *out)
{
    static struct admin_reasons reasons;
    struct admin_moves moves;
    admin_moves_read(status, &moves);
    admin_moves_explain(status, &moves, &reasons);
    admin_moves_free(&moves);
    fprintf(out, "no vnode has arrived for %d s:\n", STALL_MS / 1000);
    for (size_t i = 0; i < reasons.count; i++)
        admin_print(out, "  %s\n", reasons.items[i]);
}

static void show(const struct admin_resize *run, struct follower *follower, uint64_t now_ms)
{
    const struct admin_order_progress *progress = &follower->progress;
    const struct admin_status *status = &run->command.view.status;
    FILE *out = admin_out();
    clear_line(follower, out);
    if (progress->bytes_left != follower->bytes_left || progress->wait != ORDER_WAIT_VNODES) {
        follower->bytes_left = progress->bytes_left;
        follower->advanced_ms = now_ms;
    } else if (now_ms - follower->advanced_ms >= STALL_MS && status->map != NULL) {
        explain_stall(status, out);
        follower->advanced_ms = now_ms;
    }
    if (progress->is_blocked ? now_ms - follower->free_ms < BLOCKER_AGE_MS
                             : progress->wait == ORDER_WAIT_NONE)
        return;
    struct admin_text line = admin_status_order_line(progress);
    const bool redraws = isatty(fileno(out)) && !progress->is_blocked;
    if (strcmp(progress->step, follower->said_step) != 0 ||
        (!redraws && now_ms - follower->line_ms >= LINE_INTERVAL_MS &&
         strcmp(line.text, follower->said) != 0)) {
        admin_print(out, "%s\n", line.text);
        ADMIN_STORE(follower->said, "%s", line.text);
        ADMIN_STORE(follower->said_step, "%s", progress->step);
        follower->line_ms = now_ms;
    } else if (redraws) {
        admin_status_progress_redraw(status, progress, line.text);
        fprintf(out, "%.*s", LINE_COLUMNS, line.text);
        follower->is_drawn = true;
    }
    fflush(out);
}

/* ---- The end ---- */

static int leave_running(const struct admin_resize *run,
                         const struct admin_order_progress *progress)
{
    struct admin_text text = {""};
    if (admin_is_interrupted())
        admin_text_add(&text, "interrupted");
    else
        admin_text_add(&text, "blocked: %s", progress->text);
    admin_fail("%s. The cluster continues %s: %s", text.text,
               admin_is_interrupted() ? "without this command" : "as soon as it can",
               admin_status_order_hint(&run->order).text);
    return ADMIN_EXIT_BLOCKED;
}

#define STOPPED_ADVICE                                                                             \
    "`torc-admin node list` shows drained nodes, and `torc-admin rebalance --dry-run` uneven "     \
    "shards"

static int report_end(struct admin_resize *run, uint64_t elapsed_ms)
{
    const struct cluster_order *order = &run->order;
    FILE *out = admin_out();
    if (order->state == CLUSTER_ORDER_STOPPED && !run->force)
        return admin_fail("an operator or a recovery has ended the order halfway. " STOPPED_ADVICE);
    run->is_done = true;
    if (run->force) {
        admin_print(out, "The order has ended. " STOPPED_ADVICE ".\n");
        return 0;
    }
    fprintf(out, "%s in %s. The leaders even out within a minute or two.\n",
            order->state == CLUSTER_ORDER_DONE ? "Done" : "Taken back",
            admin_duration(elapsed_ms).text);
    admin_resize_forget_routers(run); /* A machine may have died just before the order. */
    bool has_removed = false;
    for (uint32_t i = 0; i < order->node_count; i++)
        has_removed |= cluster_order_removes(order, order->nodes[i]);
    if (has_removed)
        fputs("Stop the nodes that have left if they run, and take addresses without a node "
              "out of the routers' seeds.\n",
              out);
    admin_rule_advise(out, &run->command.view.map);
    return 0;
}

static bool is_reversed(const struct cluster_order *order)
{
    return order->state == CLUSTER_ORDER_CANCELLING || order->state == CLUSTER_ORDER_CANCELLED;
}

int admin_resize_follow(struct admin_resize *run)
{
    FILE *out = admin_out();
    const uint64_t began_ms = admin_now_ms();
    const bool was_reversed = is_reversed(&run->order);
    if (!cluster_order_is_under_way(&run->order))
        return report_end(run, 0 /* elapsed_ms */);
    admin_print(out, "The cluster does the work, also without this command: %s.\n",
                admin_status_order_hint(&run->order).text);
    admin_resize_forget_routers(run);
    if (run->command.detach)
        return 0;
    /* From now on a new node counts as reachable only while it answers with the map. */
    admin_discovery_free(&run->joiners.discovery);
    struct follower follower = {.free_ms = began_ms, .advanced_ms = began_ms};
    if (!admin_is_interrupted())
        admin_interrupt_catch(ADMIN_INTERRUPT_HANGUP | ADMIN_INTERRUPT_ONCE);
    for (look(run, &follower);
         cluster_order_is_under_way(&run->order) && is_reversed(&run->order) == was_reversed;
         look(run, &follower)) {
        const uint64_t now_ms = admin_now_ms();
        follower.free_ms = follower.progress.is_blocked ? follower.free_ms : now_ms;
        show(run, &follower, now_ms);
        /* An operator who pauses the moves does not mean to end the commands that wait for them. */
        bool may_time_out = follower.progress.wait != ORDER_WAIT_PAUSED || run->has_timeout;
        if ((may_time_out && now_ms - follower.free_ms >= run->command.patience_ms) ||
            !admin_wait_delay(LOOK_INTERVAL_MS))
            break;
        admin_view_refresh(&run->command.view);
    }
    clear_line(&follower, out);
    fflush(out);
    if (is_reversed(&run->order) && !was_reversed)
        return admin_fail("somebody has cancelled the order, and the cluster takes it back; "
                          "`torc-admin status` shows how far that is");
    return cluster_order_is_under_way(&run->order) ? leave_running(run, &follower.progress)
                                                   : report_end(run, admin_now_ms() - began_ms);
}
