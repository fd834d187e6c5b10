/*
 * Shows the plan of a new order, asks the operator, takes the new nodes in, and gives the order.
 */
#include "admin/change/grow/run.h"
#include "admin/change/nodes/guard.h"
#include "admin/change/nodes/rule.h"
#include "admin/cli/frame.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/names.h"
#include "lib/base/entropy.h"
#include "ring/cluster/order_change.h"
#include "ring/cluster/settings.h"

enum { LOOK_INTERVAL_MS = 200 };

/* ---- The order ---- */

static bool has_dead(const struct admin_resize *run)
{
    return cluster_order_has_role(&run->asked, CLUSTER_ROLE_DEAD);
}

/* Sets run->order to what the map would make of the command line. */
static int try_order(struct admin_resize *run, struct cluster_order *ret_wish)
{
    const struct cluster_map *map = &run->command.view.map;
    const struct cluster_order *leavers = &run->asked;
    bool fits = true;
    *ret_wish = *leavers;
    ret_wish->node_count = 0;
    ret_wish->began_ms = admin_unix_ms();
    for (uint32_t i = 0; i < leavers->node_count; i++) {
        /* Only a wish without living leavers can extend an order. */
        if (leavers->roles[i] == CLUSTER_ROLE_DEAD || !has_dead(run) ||
            !admin_guard_is_ordered_out(map, leavers->nodes[i]))
            fits &= cluster_order_set_role(ret_wish, leavers->nodes[i],
                                           (enum cluster_role)leavers->roles[i]);
    }
    for (size_t i = 0; i < run->joiners.discovery.count; i++)
        fits &= cluster_order_set_role(ret_wish, run->joiners.discovery.found[i].node.id,
                                       CLUSTER_ROLE_JOINS);
    if (!fits)
        return admin_fail("an order names at most %d nodes", CLUSTER_ORDER_NODES_MAX);
    struct wire_sentence why;
    run->order = run->is_local ? (struct cluster_order){0} : map->order;
    return cluster_order_give(&run->order, map, ret_wish, &why) == TORC_OK
               ? 0
               : admin_fail("%s", admin_sentence(why).text);
}

static bool is_given(const struct admin_resize *run)
{
    return run->order.revision == run->command.view.map.order.revision;
}

/* ---- The plan ---- */

/* Returns 0 if there is none. A joiner may still lack the map, and the first step waits for that. */
static uint32_t silent_node(const struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    for (uint32_t at = 0; at < view->map.node_count; at++) {
        const struct cluster_map_node *node = &view->map.nodes[at];
        bool has_just_joined = cluster_order_fills(&run->order, node->id) &&
                               !cluster_map_has_replicas_on(&view->map, node->id);
        if (node->state == CLUSTER_NODE_ACTIVE && view->reports[at] == NULL && !has_just_joined &&
            admin_resize_joiner(run, node->id) == NULL &&
            cluster_order_role(&run->order, node->id) != CLUSTER_ROLE_DEAD)
            return node->id;
    }
    return 0;
}

static int refuse_silent(const struct admin_view *view, uint32_t node)
{
    if (admin_view_is_in_trouble(view, node))
        return admin_fail("node %u %s", node, ADMIN_VIEW_TROUBLE);
    const struct admin_dead_name dead = admin_names_dead(&view->status, node);
    return admin_fail("node %u does not answer, and the plan needs all nodes. Start it; if it is "
                      "gone for good, run %s or %s. Then run this command again",
                      node, ADMIN_COMMAND("shrink %s --dead", dead.text),
                      ADMIN_COMMAND("replace %s --with MACHINE", dead.text));
}

static int refuse_plan(const struct admin_resize *run)
{
    if (!run->dead)
        return admin_fail("%s", admin_worded(run->plan.refusal).text);
    return admin_fail("%s. %s puts a new machine in the place of a dead one",
                      admin_worded(run->plan.refusal).text,
                      ADMIN_COMMAND("replace %s --with MACHINE", run->command.arguments[0]));
}

/* One dead machine must not keep the operator from replacing another, or from adding a node that repairs need. */
static bool is_repair(const struct admin_resize *run)
{
    return has_dead(run) || (run->way->is_single && run->joiners.discovery.count > 0);
}

/* A command that has ended has nothing to do, also while a node is down. Any other plan but a repair needs all nodes. */
static int make_plan(struct admin_resize *run, struct cluster_order *ret_wish)
{
    struct admin_wait wait = admin_wait_for(run->command.patience_ms, LOOK_INTERVAL_MS);
    for (;;) {
        int code = try_order(run, ret_wish);
        if (code != 0 || is_given(run))
            return code;
        const enum torc_status status = order_plan_preview(admin_resize_facts(run), &run->plan);
        const uint32_t silent = silent_node(run);
        if (status == TORC_OK && (silent == 0 || run->plan.is_needless || is_repair(run)))
            return 0;
        if (status == TORC_INVALID)
            return admin_refuse("%s", admin_worded(run->plan.refusal).text);
        if (silent != 0)
            admin_wait_say(&wait, "waiting for node %u, which does not answer", silent);
        if (silent == 0 || !admin_wait_next(&wait))
            return silent == 0 || has_dead(run) ? refuse_plan(run)
                                                : refuse_silent(&run->command.view, silent);
        if (admin_order_refresh(&run->command) != 0)
            return 1;
    }
}

/* ---- The three outcomes of a plan ---- */

static int do_nothing(struct admin_resize *run)
{
    fprintf(admin_out(), "Nothing is left to do: the %s.\n",
            run->joiners.discovery.count == 0
                ? "nodes have left the cluster"
                : "new nodes are in the cluster, and have got their share");
    run->is_done = true;
    return 0;
}

static int join_order(struct admin_resize *run)
{
    FILE *out = admin_out();
    run->order = run->command.view.map.order;
    fputs("The cluster has this order already.\n", out);
    if (run->by != NULL && run->asked.by != run->order.by)
        fputs("WARNING: the order keeps its measure, so --by has no effect.\n", out);
    if (run->plan_json == NULL && (admin_is_dry_run || admin_is_json)) {
        admin_resize_estimate(run);
        if (order_plan_make(admin_resize_facts(run), &run->plan) == TORC_OK)
            admin_resize_show(run);
    }
    if (admin_is_dry_run)
        return 0;
    return admin_resize_set_throttle(run) != 0 ? 1 : admin_resize_follow(run);
}

/* The operator may have taken long to agree, so the guards apply again. */
static int give_order(struct admin_resize *run)
{
    struct cluster_order wish;
    /* A terminal that closes now must not leave new nodes in the cluster without their order. */
    admin_interrupt_catch(ADMIN_INTERRUPT_HANGUP | ADMIN_INTERRUPT_ONCE);
    if (admin_order_refresh(&run->command) != 0 || try_order(run, &wish) != 0)
        return 1;
    if (admin_resize_set_throttle(run) != 0 ||
        admin_joiners_take_in(&run->joiners, &run->command) != 0)
        return 1;
    if (admin_order_refresh(&run->command) != 0)
        return 1;
    /* Another command may have chosen a measure meanwhile, which only --by may replace. */
    (void)admin_resize_inherit_measure(run);
    if (make_plan(run, &wish) != 0)
        return 1;
    if (is_given(run))
        return join_order(run);
    if (run->plan.is_needless && !has_dead(run))
        return do_nothing(run);
    return admin_resize_send(run, &wish) != 0 ? 1 : admin_resize_follow(run);
}

static int propose(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    FILE *out = admin_out();
    admin_resize_show(run);
    /* Without new shards and vnodes, only a repair makes sense. */
    if (cluster_map_is_loading(map) && run->asked.kind != CLUSTER_ORDER_REPLACE && !has_dead(run))
        return admin_fail("%s", admin_trouble(cluster_loading_trouble(map)).text);
    if (map->moves.paused && run->vnodes.moves > 0 && !has_dead(run))
        return admin_fail(
            "moves of vnodes are paused, so nothing was changed; %s lets them continue",
            ADMIN_COMMAND("rebalance --resume"));
    if (silent_node(run) != 0)
        fprintf(out, "WARNING: node %u does not answer%s, and the order will wait for that node.\n",
                silent_node(run), has_dead(run) ? " either" : "");
    if (run->order.number == map->order.number)
        fprintf(out, "This becomes part of the %s that is under way.\n",
                cluster_order_name(&map->order));
    if (run->way->is_single)
        admin_rule_warn(map, &run->plan.later);
    if (!run->way->adds)
        admin_harm(ADMIN_ENDS_PROTECTION, ADMIN_LEAVER_HARM);
    admin_harm_of_moves();
    if (admin_is_dry_run)
        return 0;
    return admin_agree("Continue?") ? give_order(run) : 1;
}

int admin_resize_give_found(struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    struct cluster_order wish;
    if (view->status.map == NULL && admin_order_refresh(&run->command) != 0)
        return 1;
    if (run->asked.node_count + run->joiners.discovery.count == 0)
        return admin_resize_has_outlived_dead(run) ? join_order(run) : do_nothing(run);
    admin_resize_note_dead(run);
    int code = try_order(run, &wish);
    if (code == 0 && has_dead(run))
        code = admin_guard_majority(view);
    if (code == 0 && !is_given(run))
        code = admin_resize_measure(run);
    if (code == 0)
        code = make_plan(run, &wish);
    if (code != 0)
        return code;
    if (is_given(run))
        return join_order(run);
    return run->plan.is_needless ? do_nothing(run) : propose(run);
}

int admin_resize_give(struct admin_resize *run)
{
    const int code = admin_resize_find_machines(run);
    return code != 0 ? code : admin_resize_give_found(run);
}

/* ---- An order of one step ---- */

int admin_resize_plan_step(struct admin_resize *run)
{
    struct cluster_order wish;
    base_entropy_fill(&run->asked.wish.command, sizeof(run->asked.wish.command));
    if (try_order(run, &wish) != 0)
        return 1;
    if (run->asked.kind < CLUSTER_ORDER_REBALANCE)
        admin_resize_estimate(run);
    else if (admin_resize_measure(run) != 0 || try_order(run, &wish) != 0)
        return 1;
    const enum torc_status status = order_plan_preview(admin_resize_facts(run), &run->plan);
    if (status == TORC_INVALID)
        return admin_refuse("%s", admin_worded(run->plan.refusal).text);
    return status == TORC_OK ? 0 : admin_fail("%s", admin_worded(run->plan.refusal).text);
}

int admin_resize_give_step(struct admin_resize *run)
{
    struct cluster_order wish;
    if (admin_order_refresh(&run->command) != 0 || try_order(run, &wish) != 0 ||
        admin_resize_set_throttle(run) != 0)
        return 1;
    run->is_local |= !cluster_order_fits_level(&wish, &run->command.view.map);
    return admin_resize_send(run, &wish);
}
