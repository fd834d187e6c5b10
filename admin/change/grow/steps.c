/*
 * The steps of `grow` and `shrink`. Each orders its part of a new plan, for the version of the map that the plan
 * was made for. If another command or the cluster has changed the map meanwhile, the step plans again, and finds
 * that less is left. So a step never relies on an earlier one of the same run.
 */
#include <stdarg.h>

#include "admin/cli/report.h"
#include "admin/change/grow/run.h"
#include "admin/change/nodes/leaders.h"
#include "admin/change/nodes/rule.h"
#include "admin/change/rebalance/moves.h"
#include "admin/change/rebalance/order.h"
#include "admin/change/shards/shard.h"
#include "ring/cluster/balancing_codec.h"

enum {
    TRIES_MAX = 100,
    TRIES_BESIDE_MOVES = 5,
    TRIES_BESIDE_AUTOMATIC_MOVES = 20,
    SHARD_GOES_MS = 600000
};

__attribute__((format(printf, 2, 3))) static void say(const struct admin_resize *run,
                                                      const char *format, ...)
{
    FILE *out = admin_order_out(&run->order);
    va_list arguments;
    va_start(arguments, format);
    vfprintf(out, format, arguments);
    va_end(arguments);
    fflush(out);
}

int admin_resize_plan(struct admin_resize *run)
{
    int code = admin_resize_plan_make(&run->request, &run->plan);
    if (code == 0)
        return 0;
    return code == 2 ? admin_refuse("%s", run->plan.refusal) : admin_fail("%s", run->plan.refusal);
}

/* Sets the throttle, if one was given. */
static int set_throttle(struct admin_resize *run)
{
    struct admin_view *view = &run->order.view;
    if (run->throttle == NULL || run->bytes_max == view->map.moves.bytes_max)
        return 0;
    admin_view_refresh(view); /* The change also says whether moves are paused. */
    int code = admin_resize_wait_for_nodes(run);
    if (code == 0)
        code = admin_order_settings(view->status.map, view->map.moves.paused, run->bytes_max);
    admin_view_refresh(view);
    return code;
}

/* Automatic moves may wait for their daily window. No step needs them to have ended. */
static bool has_ordered_moves(const struct cluster_map *map)
{
    for (size_t vnode = 0; vnode < (size_t)1 << map->vnode_bits; vnode++) {
        const struct cluster_decision *decision =
            cluster_balancing_find(&map->balancing, map->decided_by[vnode]);
        if (map->targets[vnode] != map->owners[vnode] &&
            (decision == NULL || decision->cause != CLUSTER_CAUSE_AUTOMATIC))
            return true;
    }
    return false;
}

/* Automatic moves could take days under their own throttle and window, and an operator must not wait for that. */
static int outlast_moves(struct admin_resize *run)
{
    const struct admin_status *status = &run->order.view.status;
    if (status->map != NULL && admin_moves_are_restrained(status)) {
        say(run,
            "Automatic moves keep changing the map, so they now end without their throttle and "
            "window.\n");
        if (admin_order_take_over(status->map, &run->usage) != 0)
            return 1;
    }
    return admin_resize_wait_for_vnodes(run, 0 /* any map */);
}

/* Plans and tries until `attempt` returns something else than ADMIN_ORDER_STALE. */
static int take_step(struct admin_resize *run, int (*attempt)(struct admin_resize *run))
{
    for (unsigned tries = 1; tries <= TRIES_MAX; tries++) {
        /* Moving vnodes may change the map faster than a plan is made. */
        unsigned patience = has_ordered_moves(&run->order.view.map) ? TRIES_BESIDE_MOVES
                                                                    : TRIES_BESIDE_AUTOMATIC_MOVES;
        int code = tries % patience == 0 ? outlast_moves(run) : 0;
        if (code == 0)
            code = admin_resize_wait_for_rest(run);
        if (code == 0)
            code = admin_resize_plan(run);
        if (code == 0)
            code = attempt(run);
        if (code != ADMIN_ORDER_STALE)
            return code;
    }
    return admin_fail("the cluster map has changed %d times while a step was planned; run the same "
                      "command again",
                      TRIES_MAX);
}

/* ---- Nodes ---- */

static int join(struct admin_resize *run)
{
    const struct admin_discovery *discovery = &run->joiners.discovery;
    int code = admin_joiners_take_in(&run->joiners, &run->order);
    /* A node that the others cannot reach must get no replicas. */
    for (size_t i = 0; i < discovery->count && code == 0; i++) {
        const struct cluster_map_node *node = &discovery->found[i].node;
        if (admin_view_node(&run->order.view, node->id) == NULL)
            code = admin_order_wait(&run->order, &(struct admin_goal){.joiner = node->id});
        if (code == 0)
            say(run, "Node %u at %s is in the cluster.\n", node->id, node->address);
    }
    return code;
}

/* The nodes are drained only now. The cluster would otherwise copy the replicas of the shards that go, too. */
static int leave(struct admin_resize *run)
{
    int code = 0;
    for (size_t i = 0; i < run->request.leaver_count && code == 0; i++) {
        code = admin_order_node_state(&run->order, run->leavers[i], CLUSTER_NODE_REMOVED);
        if (code == 0)
            code = admin_order_wait(&run->order, &(struct admin_goal){.leaver = run->leavers[i]});
        if (code == 0)
            say(run, "Node %u has left the cluster.\n", run->leavers[i]);
    }
    return code;
}

/* ---- Shards ---- */

/* The map takes a shard only with the next id. So of two commands that plan the same shard, one adds it, and the
 * other goes on to the next id of its plan: together they add no more than the larger plan has. */
static int add_shards(struct admin_resize *run)
{
    struct admin_view *view = &run->order.view;
    const struct cluster_map *later = &run->plan.later.map;
    char text[ADMIN_PLACE_TEXT_SIZE];
    for (uint32_t g = later->group_count - run->plan.added_count; g < later->group_count; g++) {
        const struct cluster_map_group *group = &later->groups[g];
        struct admin_shard_addition addition = {
            .id = group->id, .replica_count = group->replica_count, .consensus = group->consensus};
        for (uint32_t i = 0; i < group->replica_count; i++)
            addition.nodes[i] = group->replicas[i].node;
        bool repeated;
        enum torc_status status = admin_shard_add(view->status.map, addition, text, &repeated);
        if (status != TORC_OK && status != TORC_EXISTS)
            return admin_fail("shard %u was not added: %s", group->id, text);
        say(run, "Shard %u is added.\n", group->id);
    }
    admin_view_refresh(view);
    return ADMIN_ORDER_STALE; /* The rest of the plan was for the map without them. */
}

static int remove_shards(struct admin_resize *run)
{
    struct admin_shard_removal removal = {
        .where = run->where, .timeout_ms = SHARD_GOES_MS, .agreed = true, .detach = true};
    int code = 0;
    for (uint32_t i = 0; i < run->plan.removed_count && code == 0; i++) {
        removal.shard = run->plan.removed[i];
        code = admin_shard_remove(&removal);
    }
    removal.detach = false;
    for (uint32_t i = 0; i < run->plan.removed_count && code == 0; i++) {
        removal.shard = run->plan.removed[i];
        code = admin_shard_remove(&removal);
        if (code == 0)
            say(run, "Shard %u is removed.\n", removal.shard);
    }
    admin_view_refresh(&run->order.view);
    return code;
}

/* ---- Replicas ---- */

static struct cluster_decision decide(const struct admin_resize *run,
                                      const struct admin_resize_copies *copies)
{
    const struct admin_resize_plan *plan = &run->plan;
    struct cluster_decision decision =
        cluster_figures_decision(&plan->replicas.figures, CLUSTER_MOVES_REPLICAS, plan->cause);
    decision.time_ms = admin_unix_ms();
    decision.bytes = copies->bytes;
    for (uint32_t i = 0; i < copies->count; i++) {
        uint32_t from = copies->moves[i].from;
        if (cluster_map_find_node(&plan->later.map, from)->state != CLUSTER_NODE_ACTIVE) {
            decision.subject = from;
            decision.before_per_mille = UINT32_MAX; /* The node is to be emptied. */
        }
    }
    return decision;
}

static int copy(struct admin_resize *run, const struct admin_resize_copies *copies)
{
    char bytes[ADMIN_NUMBER_SIZE];
    if (copies->count == 0)
        return 0;
    const struct cluster_decision decision = decide(run, copies);
    const struct admin_goal goal = {.steps = copies->steps, .step_count = copies->count};
    Torc__Wire__Decision message = cluster_decision_message(&decision);
    int code = admin_order_planned_steps(&run->order, &goal, &message);
    if (code != 0)
        return code;
    say(run, "Moving %u %s (%s).\n", copies->count, copies->count == 1 ? "replica" : "replicas",
        admin_bytes(copies->bytes, bytes));
    code = admin_order_wait(&run->order, &goal);
    return code == 0 && run->plan.replicas.figures.is_cut ? ADMIN_ORDER_STALE : code;
}

static int move_early_replicas(struct admin_resize *run)
{
    return run->plan.added_count > 0 ? add_shards(run) : copy(run, &run->plan.early);
}

static int move_late_replicas(struct admin_resize *run)
{
    return copy(run, &run->plan.late);
}

/* ---- Vnodes ---- */

static int move_vnodes(struct admin_resize *run)
{
    char text[ADMIN_PLACE_TEXT_SIZE], count[ADMIN_NUMBER_SIZE];
    const struct admin_resize_plan *plan = &run->plan;
    struct admin_view *view = &run->order.view;
    uint64_t map_version = view->map.version;
    if (plan->added_count > 0) /* Another command has added nodes meanwhile. */
        return add_shards(run);
    if (admin_resize_orders_vnodes(plan)) {
        enum torc_status status =
            admin_order_send(view->status.map, &plan->vnodes, plan->cause, text);
        if (status == TORC_STALE) {
            admin_view_refresh(view);
            return ADMIN_ORDER_STALE;
        }
        if (status != TORC_OK)
            return admin_fail("%s", text);
        if (plan->vnodes.moves > 0)
            say(run, "Moving %s vnodes.\n", admin_count(plan->vnodes.moves, count));
        map_version += plan->vnodes.changes > 0;
    }
    return plan->vnodes.changes > 0 || has_ordered_moves(&view->map)
               ? admin_resize_wait_for_vnodes(run, map_version)
               : 0;
}

/* ---- Leaders ---- */

static const struct cluster_decision *last_decision(const struct cluster_map *map)
{
    static const struct cluster_decision none;
    const struct cluster_balancing *balancing = &map->balancing;
    return balancing->decision_count == 0 ? &none
                                          : &balancing->decisions[balancing->decision_count - 1];
}

static int even_leaders(struct admin_resize *run)
{
    static struct admin_facts facts;
    static struct cluster_leader_plan plan;
    struct admin_view *view = &run->order.view;
    const struct cluster_decision *last = last_decision(&view->map);
    if (last->number > run->decided_before && last->moves == CLUSTER_MOVES_LEADERS &&
        last->cause == run->plan.cause)
        return 0; /* A command beside this one has done it. */
    const struct cluster_plan_options options = admin_facts_options(run->plan.by);
    admin_facts_of(view, &run->usage, &facts);
    cluster_leader_plan(&facts.facts, &options, CLUSTER_FROM_PRESENT, &plan);
    int code = admin_leaders_balance(view, &facts.facts, &plan, run->plan.cause);
    if (code == ADMIN_ORDER_STALE)
        admin_view_refresh(view);
    if (code == 0 && plan.figures.count > 0)
        say(run, "%u %s another leader.\n", plan.figures.count,
            plan.figures.count == 1 ? "shard has" : "shards have");
    return code;
}

/* ---- All steps ---- */

int admin_resize_carry_out(struct admin_resize *run)
{
    bool grows = run->plan.cause == CLUSTER_CAUSE_GROW;
    run->decided_before = last_decision(&run->order.view.map)->number;
    int code = set_throttle(run);
    if (code == 0 && grows)
        code = join(run);
    if (code == 0)
        code = take_step(run, move_early_replicas);
    if (code == 0)
        code = take_step(run, move_vnodes);
    if (code == 0 && !grows)
        code = take_step(run, remove_shards);
    run->request.only_replicas = true;
    if (code == 0)
        code = grows ? take_step(run, move_late_replicas) : leave(run);
    if (code == 0)
        code = take_step(run, even_leaders);
    if (code == 0)
        admin_rule_advise(admin_order_out(&run->order), &run->order.view.map);
    return code;
}
