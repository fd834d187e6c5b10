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
#include "admin/client/map.h"
#include "admin/inspect/status/order.h"
#include "admin/inspect/status/progress.h"
#include "ring/order/step.h"

enum {
    LOOK_INTERVAL_MS = 200,
    STEP_INTERVAL_MS = 50, /* The leader takes a step as soon as the nodes have reported. */
    LINE_INTERVAL_MS = 5000,
    BLOCKER_AGE_MS = 3000, /* Elections and restarts block for less, and need no operator. */
    STALL_MS = 10000,
    ELECTION_MS_MAX = 15000,
    LINE_COLUMNS = 79, /* A line that wraps cannot be redrawn. */
};

struct follower {
    struct admin_order_progress progress;
    char said[ADMIN_ORDER_LINE_SIZE], said_step[ADMIN_ORDER_WORD_SIZE];
    uint64_t line_ms;
    uint64_t free_ms; /* When last the order was not blocked. */
    uint64_t vnodes_left, sent_bytes,
        advanced_ms; /* The first two have not changed since the last. */
    bool is_drawn;   /* The terminal's current line has the progress. */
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

static void make_local(struct admin_resize *run)
{
    run->is_local = true;
    run->order.step = cluster_order_own_step(&run->order) + 1;
    if (run->usage.vnode_count == 0)
        admin_resize_estimate(run);
}

bool admin_resize_has_moves(const struct admin_resize *run)
{
    struct admin_goal_rest rest = {.groups = 0};
    if (run->asked.kind == CLUSTER_ORDER_REBALANCE)
        return admin_map_moves_left(&run->command.view.map) > 0;
    if (run->asked.kind == CLUSTER_ORDER_REPLICAS)
        admin_goal_rest(&run->command.view, &(struct admin_goal){.all_groups = true}, &rest);
    return rest.groups > 0;
}

void admin_resize_adopt_moves(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    run->order = map->order;
    if (cluster_order_is_under_way(&run->order) && run->order.kind == run->asked.kind)
        return;
    run->order = (struct cluster_order){
        .kind = run->asked.kind, .by = map->balancing.by, .state = CLUSTER_ORDER_RUNNING};
    make_local(run);
}

/* Only an order with dead nodes takes the place of one that has not taken its step. */
static void take_stored_step(struct admin_resize *run)
{
    const struct cluster_order *stored = &run->command.view.map.order;
    if (stored->kind == run->order.kind && stored->wish.command == run->order.wish.command)
        run->order = *stored;
    else if (cluster_order_is_exclusive(&run->order) &&
             cluster_order_has_role(stored, CLUSTER_ROLE_DEAD))
        run->order.state = CLUSTER_ORDER_STOPPED;
    else if (cluster_order_is_under_way(&run->order) && run->command.view.status.map != NULL)
        make_local(run);
}

static void take_stored(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    if (map->order.revision <
        run->order.revision) /* The nodes that answer lack this command's change. */
        return;
    if (cluster_order_has_one_step(&run->order)) {
        take_stored_step(run);
        return;
    }
    /* An order that was meant to extend another gets the next number if that one has just ended. */
    const uint32_t newest = run->order.nodes[run->order.node_count - 1];
    if (map->order.number == run->order.number ||
        (map->order.revision == run->order.revision &&
         cluster_order_role(&map->order, newest) != CLUSTER_ROLE_NONE))
        run->order = map->order;
    else
        run->order.state = outcome_by_nodes(&run->order, map);
}

/* Returns when the next round may plan: all shards have their new leaders, or after the round's pause any leader. */
static void hand_over(struct admin_view *view, const struct order_handovers *handovers,
                      uint32_t round)
{
    const uint64_t retry_ms = admin_now_ms() + order_handover_pause_ms(round);
    struct admin_wait wait = admin_wait_for(ELECTION_MS_MAX, LOOK_INTERVAL_MS);
    for (uint32_t at = 0; at < view->map.node_count; at++)
        admin_order_tell(view, view->map.nodes[at].id,
                         admin_change_transfer(handovers->groups, handovers->nodes,
                                               handovers->count, true /* unpins */));
    for (bool waits = handovers->count > 0; waits && admin_wait_next(&wait);) {
        admin_view_refresh(view);
        waits = false;
        for (size_t i = 0; i < handovers->count; i++) {
            const uint32_t leader = admin_view_shard(view, handovers->groups[i]).leader_node;
            waits |= leader == 0 || (leader != handovers->nodes[i] && admin_now_ms() < retry_ms);
        }
    }
}

/* If an answer is lost, the next try finds a new shard in the map, which then tells whose shard that is. */
static int make_changes(struct admin_resize *run, struct order_changes *changes)
{
    const uint32_t round = run->order.round;
    struct cluster_order after = run->order;
    struct admin_change change;
    for (uint32_t id; admin_change_next(changes, &after, &change, &id); run->order = after) {
        const struct admin_outcome outcome = admin_order_try_place(&run->command, change);
        if (outcome.status == TORC_OK)
            continue;
        if (outcome.status == TORC_STALE && id == 0 && !admin_is_interrupted())
            return 0; /* The map has changed since the plan, so the step is planned again. */
        const struct cluster_map_group *added =
            id == 0 ? NULL : cluster_map_find_group(&run->command.view.map, id);
        if (added == NULL)
            return admin_fail("%s", outcome.why.text);
        if (added->added_by != run->order.wish.command)
            return admin_fail(
                "another command has added shard %u meanwhile; %s shows what is there", added->id,
                ADMIN_COMMAND("shard list"));
    }
    if (order_changes_handovers(changes) != NULL)
        hand_over(&run->command.view, order_changes_handovers(changes), round);
    run->order = after;
    return 0;
}

/* Does for a local order what the leader of shard 0 does for a stored one. Without that leader, the nodes that answer
 * may lack the last change. Only hand-overs of shards do not need it. */
static int take_local_steps(struct admin_resize *run, struct admin_order_progress *progress)
{
    const struct admin_view *view = &run->command.view;
    int code = 0;
    while (code == 0 && cluster_order_is_under_way(&run->order) &&
           (admin_view_is_led(view, CLUSTER_PLACEMENT_GROUP) ||
            (run->order.kind == CLUSTER_ORDER_LEADERS && view->status.map != NULL))) {
        struct order_verdict verdict;
        struct order_changes *changes = order_step(admin_resize_facts(run), &verdict);
        if (changes == NULL) {
            admin_status_order_verdict(&view->status, &verdict, progress);
            break;
        }
        code = make_changes(run, changes);
        order_changes_free(changes);
    }
    return code;
}

/* The leader of shard 0 sees neither the links between other nodes nor why a copy waits. */
static void look_at_replicas(const struct admin_view *view, struct admin_order_progress *progress)
{
    const struct admin_goal goal = {.all_groups = true};
    struct admin_goal_rest rest;
    admin_goal_rest(view, &goal, &rest);
    progress->is_blocked = rest.groups > 0 && rest.blocked == rest.groups;
    if (progress->is_blocked)
        ADMIN_STORE(progress->text, "%s", rest.why.text);
}

static void look_at_vnodes(const struct admin_status *status, struct follower *follower)
{
    struct admin_moves moves;
    admin_moves_read(status, &moves);
    if (moves.left != follower->vnodes_left || moves.sent_bytes != follower->sent_bytes)
        follower->advanced_ms = admin_now_ms();
    follower->vnodes_left = moves.left;
    follower->sent_bytes = moves.sent_bytes;
    /* The leader suggests resuming the moves, which would delete old copies that may still be needed. */
    if (follower->progress.wait == ORDER_WAIT_PAUSED && moves.differing > 0)
        ADMIN_STORE(follower->progress.text,
                    "moves are paused: what arrived of a vnode is not what left; %s shows the "
                    "keys, and %s says what to do",
                    ADMIN_COMMAND("move compare"), ADMIN_COMMAND("status"));
    admin_moves_free(&moves);
}

static int look(struct admin_resize *run, struct follower *follower)
{
    const struct admin_view *view = &run->command.view;
    struct admin_order_progress *progress = &follower->progress;
    if (!run->is_local)
        take_stored(run);
    admin_status_order_progress(&view->status, &run->order, progress);
    if (run->is_local && take_local_steps(run, progress) != 0)
        return 1;
    if (progress->wait == ORDER_WAIT_REPLICAS)
        look_at_replicas(view, progress);
    if (progress->wait != ORDER_WAIT_VNODES &&
        (progress->wait != ORDER_WAIT_ROOM || follower->vnodes_left == 0))
        follower->advanced_ms = admin_now_ms();
    if (view->status.map != NULL)
        look_at_vnodes(&view->status, follower);
    return 0;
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
    fprintf(out, "nothing has moved for %d s:\n", STALL_MS / 1000);
    for (size_t i = 0; i < reasons.count; i++)
        fprintf(out, "  %s\n", reasons.items[i].text);
}

static void show(const struct admin_resize *run, struct follower *follower, uint64_t now_ms)
{
    const struct admin_order_progress *progress = &follower->progress;
    const struct admin_status *status = &run->command.view.status;
    FILE *out = admin_out();
    clear_line(follower, out);
    if (now_ms - follower->advanced_ms >= STALL_MS && status->map != NULL) {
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
        fprintf(out, "%s\n", line.text);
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
    struct admin_text text = admin_text("%s", admin_is_interrupted() ? "interrupted" : "");
    if (progress->is_blocked)
        admin_text_add(&text, "%sblocked: %s", admin_is_interrupted() ? " while " : "",
                       progress->text);
    else if (!admin_is_interrupted())
        admin_text_add(&text, "still waiting: %s", progress->text);
    if (run->is_local && run->order.kind == CLUSTER_ORDER_LEADERS)
        return admin_fail("%s. Run the command again", text.text);
    admin_fail("%s. The cluster continues %s: %s", text.text,
               progress->is_blocked ? "as soon as it can" : "without this command",
               run->is_local && run->order.kind == CLUSTER_ORDER_REMOVE_SHARD
                   ? "repeat it to wait"
                   : admin_status_order_hint(&run->order).text);
    return ADMIN_EXIT_BLOCKED;
}

#define STOPPED_ADVICE                                                                             \
    admin_text("%s shows drained nodes, and %s uneven shards", ADMIN_COMMAND("node list"),         \
               ADMIN_COMMAND("rebalance --dry-run"))                                               \
        .text

static int report_end(struct admin_resize *run, uint64_t elapsed_ms)
{
    const struct cluster_order *order = &run->order;
    FILE *out = admin_out();
    if (order->state == CLUSTER_ORDER_STOPPED && !run->force)
        return admin_fail("an operator, a repair or a recovery has ended the order halfway. %s",
                          STOPPED_ADVICE);
    run->is_done = true;
    if (run->force) {
        fprintf(out, "The order has ended. %s.\n", STOPPED_ADVICE);
        return 0;
    }
    fprintf(out, "%s in %s.%s\n", order->state == CLUSTER_ORDER_DONE ? "Done" : "Taken back",
            admin_duration(elapsed_ms).text,
            cluster_order_has_one_step(order) ? ""
                                              : " The leaders even out within a minute or two.");
    if (cluster_order_has_one_step(order))
        return 0;
    admin_resize_forget_routers(run); /* A machine may have died just before the order. */
    bool has_removed = false;
    for (uint32_t i = 0; i < order->node_count; i++)
        has_removed |= cluster_order_removes(order, order->nodes[i]);
    if (has_removed)
        fputs("Stop the nodes that have left if they run.\n", out);
    admin_rule_advise(out, &run->command.view.map);
    return 0;
}

static bool is_reversed(const struct cluster_order *order)
{
    return order->state == CLUSTER_ORDER_CANCELLING || order->state == CLUSTER_ORDER_CANCELLED;
}

/* ---- Waiting ---- */

static bool is_out_of_patience(const struct admin_resize *run, const struct follower *follower,
                               uint64_t now_ms)
{
    const struct cluster_order *order = &run->order;
    /* A shard begins or closes within seconds, so any wait counts. */
    if (order->kind == CLUSTER_ORDER_ADD_SHARDS || order->kind == CLUSTER_ORDER_REMOVE_SHARD)
        return now_ms - run->command.began_ms >= run->command.patience_ms;
    /* An operator who pauses the moves does not mean to end the commands that wait for them. The vnodes of a rebalance
     * outlast any fault. */
    const bool is_patient =
        follower->progress.wait == ORDER_WAIT_PAUSED ||
        (order->kind == CLUSTER_ORDER_REBALANCE && !cluster_order_is_exclusive(order));
    return (!is_patient || run->has_timeout) &&
           now_ms - follower->free_ms >= run->command.patience_ms;
}

/* Whether a command for one new node has done its part, and the order only waits for another node that is down. That
 * node may be the next one that the operator replaces. */
static bool waits_for_other_node(const struct admin_resize *run,
                                 const struct admin_order_progress *progress)
{
    const struct admin_view *view = &run->command.view;
    struct admin_goal_rest rest;
    if (!run->way->is_single || run->watch || run->cancel || progress->wait != ORDER_WAIT_NODE ||
        run->order.step <= CLUSTER_STEP_NODES ||
        cluster_order_role(&run->order, progress->subject) != CLUSTER_ROLE_NONE ||
        admin_view_node(view, progress->subject) != NULL)
        return false;
    for (uint32_t i = 0; i < run->order.node_count; i++) {
        const uint32_t node = run->order.nodes[i];
        if (cluster_order_removes(&run->order, node) &&
            cluster_map_find_node(&view->map, node) != NULL)
            return false;
    }
    admin_goal_rest(view, &(struct admin_goal){.all_groups = true}, &rest);
    return rest.groups == 0;
}

int admin_resize_await(struct admin_resize *run, bool until_step)
{
    FILE *out = admin_out();
    const bool was_reversed = is_reversed(&run->order);
    struct follower follower = {.free_ms = admin_now_ms(), .advanced_ms = admin_now_ms()};
    bool waits = true, has_its_part = false;
    int code;
    if (!admin_is_interrupted())
        admin_interrupt_catch(ADMIN_INTERRUPT_HANGUP | ADMIN_INTERRUPT_ONCE);
    while ((code = look(run, &follower)) == 0) {
        const uint64_t now_ms = admin_now_ms();
        waits = until_step ? cluster_order_is_exclusive(&run->order)
                           : cluster_order_is_under_way(&run->order);
        if (!waits || is_reversed(&run->order) != was_reversed)
            break;
        follower.free_ms = follower.progress.is_blocked ? follower.free_ms : now_ms;
        show(run, &follower, now_ms);
        has_its_part = now_ms - follower.free_ms >= BLOCKER_AGE_MS &&
                       waits_for_other_node(run, &follower.progress);
        if (has_its_part || is_out_of_patience(run, &follower, now_ms) ||
            !admin_wait_delay(until_step ? STEP_INTERVAL_MS : LOOK_INTERVAL_MS))
            break;
        admin_view_refresh(&run->command.view);
    }
    clear_line(&follower, out);
    fflush(out);
    if (code != 0)
        return code;
    if (is_reversed(&run->order) && !was_reversed)
        return admin_fail("somebody has cancelled the order, and the cluster takes it back; %s "
                          "shows how far that is",
                          ADMIN_COMMAND("status"));
    if (has_its_part)
        fprintf(out,
                "The new node is in the cluster. It gets the rest of its share when node "
                "%u is back or replaced.\n",
                follower.progress.subject);
    return waits && !has_its_part ? leave_running(run, &follower.progress) : 0;
}

int admin_resize_follow(struct admin_resize *run)
{
    const uint64_t began_ms = run->command.began_ms;
    if (cluster_order_is_under_way(&run->order)) {
        if (!run->is_local || admin_resize_has_moves(run))
            fprintf(admin_out(), "The cluster does the work, also without this command: %s.\n",
                    admin_status_order_hint(&run->order).text);
        admin_resize_forget_routers(run);
        if (run->command.detach)
            return 0;
        /* From now on a new node counts as reachable only while it answers with the map. */
        admin_discovery_free(&run->joiners.discovery);
        const int code = admin_resize_await(run, false /* until_step */);
        if (code != 0 || cluster_order_is_under_way(&run->order))
            return code;
    }
    return report_end(run, admin_now_ms() - began_ms);
}
