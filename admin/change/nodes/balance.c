/*
 * The command `replica balance`.
 */
#include "ring/plan/nodes/balance.h"

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/change/nodes/commands.h"
#include "admin/change/nodes/facts.h"
#include "admin/change/nodes/order.h"
#include "admin/change/nodes/rule.h"
#include "admin/inspect/status/order.h"
#include "ring/plan/nodes/disks.h"
#include "ring/plan/nodes/replica_plan.h"
#include "ring/order/tolerance.h"

enum { PRINTED_MOVES_MAX = 20, ORDER_TRIES_MAX = 10 };

/* ---- Planning ---- */

/* Fills in what the steps of ring/plan/nodes/balance.h mean. That planner knows no disks. */
static void describe_steps(const struct cluster_facts *facts, struct cluster_replica_plan *plan)
{
    const struct cluster_map *map = facts->map;
    struct cluster_plan_figures *figures = &plan->figures;
    struct cluster_spread spread;
    struct cluster_disks disks;
    uint64_t capacities[CLUSTER_MAP_NODES_MAX];
    cluster_spread_init(&spread, map);
    cluster_disks_init(&disks, facts, &spread);
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        uint64_t bytes = cluster_facts_shard(facts, g).bytes;
        for (uint32_t r = 0; r < group->replica_count; r++) {
            uint32_t from = cluster_spread_position(map, group->replicas[r].node), to = from, i = 0;
            while (i < figures->count && plan->steps[i].replica != group->replicas[r].id)
                i++;
            if (i < figures->count) {
                to = cluster_spread_position(map, plan->steps[i].node);
                plan->moves[i] = (struct cluster_replica_move){group->id, group->replicas[r].node,
                                                               plan->steps[i].node};
                plan->lacks_room |= !cluster_disks_have_room(&disks, to, bytes);
                cluster_disks_take(&disks, to, bytes);
                figures->bytes += bytes;
            }
            figures->nodes[from].before++;
            figures->nodes[to].after++;
        }
    }
    for (uint32_t at = 0; at < map->node_count; at++)
        capacities[at] = cluster_facts_has_share(facts, at);
    cluster_figures_sum_up(figures, map, capacities);
}

static void plan_make(const struct cluster_facts *facts, enum cluster_measure by,
                      struct cluster_replica_plan *plan)
{
    const struct cluster_plan_options options = order_tolerance_of_nodes(by);
    if (by != CLUSTER_BY_VNODES) {
        cluster_replica_plan(facts, &options, CLUSTER_DRAINED_STAY, plan);
        return;
    }
    plan->figures.count = (uint32_t)cluster_balance_plan(facts->map, facts->liveness, plan->steps);
    describe_steps(facts, plan);
}

/* ---- Showing ---- */

static void print_moves(FILE *out, const struct cluster_replica_plan *plan)
{
    uint32_t count = plan->figures.count;
    fprintf(out, "%u %s to move", count, count == 1 ? "replica is" : "replicas are");
    if (plan->figures.bytes > 0)
        fprintf(out, ", with %s", admin_bytes(plan->figures.bytes).text);
    fputs(":\n", out);
    for (uint32_t i = 0; i < count && i < PRINTED_MOVES_MAX; i++)
        fprintf(out, "  shard %u: from node %u to node %u\n", plan->moves[i].group,
                plan->moves[i].from, plan->moves[i].to);
    if (count > PRINTED_MOVES_MAX)
        fprintf(out, "  and %u more, which --json lists\n", count - PRINTED_MOVES_MAX);
}

/* Says why the plan does less than an operator may expect, or more than a disk bears. */
static void print_limits(FILE *out, enum cluster_measure by,
                         const struct cluster_replica_plan *plan)
{
    uint32_t most = plan->figures.most_after_per_mille;
    if (by == CLUSTER_BY_VNODES && plan->lacks_room)
        fprintf(out, "Warning: this plan may fill a disk. %s minds the disks.\n",
                ADMIN_COMMAND("replica balance --by size"));
    else if (plan->lacks_room)
        fputs("Further moves would help, but their disks have no room.\n", out);
    else if (plan->leaders_suffice)
        fprintf(out, "The table has the load after %s, which is enough.\n",
                ADMIN_COMMAND("leader balance --by load"));
    else if (plan->figures.by != CLUSTER_BY_VNODES && !plan->figures.is_cut &&
             most > 1000 + 10 * order_tolerance_of_nodes(by).tolerance_percent)
        fprintf(out,
                "A node keeps %u %% of its share. No further move helps: shards are too few or "
                "too unequal, or their replicas must stay apart or in place.\n",
                most / 10);
}

static void plan_print(FILE *out, const struct cluster_map *map, enum cluster_measure by,
                       const struct cluster_replica_plan *plan)
{
    uint32_t violations = admin_rule_violations(map);
    if (violations > 0)
        fprintf(out, "%u %s too many replicas on one host or in one zone.\n", violations,
                violations == 1 ? "shard has" : "shards have");
    if (plan->figures.count == 0)
        fputs("No replica is to move.\n", out);
    else
        print_moves(out, plan);
    if (plan->figures.count > 0 || by != CLUSTER_BY_VNODES)
        admin_facts_print(out, map, &plan->figures, by, "replicas");
    print_limits(out, by, plan);
}

/* `fields` has those of the figures. */
static void print_json(const struct admin_order *order, const struct cluster_replica_plan *plan,
                       json_t *fields, bool is_done)
{
    json_t *moves = json_array();
    for (const struct cluster_replica_move *move = plan->moves;
         move < plan->moves + plan->figures.count; move++)
        ADMIN_JSON_APPEND(moves, "group", move->group, "from", move->from, "to", move->to);
    json_t *json = ADMIN_JSON("done", is_done, "elapsed_ms", admin_now_ms() - order->began_ms,
                              "moves", moves, "violations", admin_rule_violations(&order->view.map),
                              "bytes", plan->figures.bytes, "lacks_room", plan->lacks_room);
    json_object_update(json, fields);
    admin_json_print(json);
}

/* ---- Carrying the plan out ---- */

/* Most new maps only have other owners of vnodes. But a weighed plan has counted on the room of disks, so it is
 * void once somebody else has ordered replicas. */
static int order_steps(struct admin_order *order, enum cluster_measure by,
                       const struct cluster_replica_plan *plan, const struct admin_goal *goal)
{
    struct cluster_decision decision =
        cluster_figures_decision(&plan->figures, CLUSTER_MOVES_REPLICAS, CLUSTER_CAUSE_OPERATOR);
    decision.time_ms = admin_unix_ms();
    uint64_t next_replica = order->view.map.next_replica;
    for (unsigned tries = 0; tries < ORDER_TRIES_MAX; tries++) {
        int code = admin_order_planned_steps(order, goal, &decision);
        if (code != ADMIN_ORDER_STALE)
            return code;
        if (by != CLUSTER_BY_VNODES && order->view.map.next_replica != next_replica)
            return admin_fail("other replicas were ordered after this plan was made, so nothing "
                              "was changed. Run the command again");
    }
    return admin_order_steps(order, goal);
}

/* Returns 1, after it has said why, if the cluster is not balanced although the plan is carried out. Bytes and
 * load keep changing, so a weighed plan is not made again. */
static int check_rest(const struct admin_view *view, enum cluster_measure by,
                      const struct cluster_replica_plan *plan)
{
    static struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    if (by == CLUSTER_BY_VNODES ? cluster_balance_plan(&view->map, view->liveness, steps) > 0
                                : plan->figures.is_cut)
        return admin_fail("more replicas are to move than one plan could hold, or the cluster has "
                          "changed meanwhile. Run the command again");
    uint32_t count = admin_rule_violations(&view->map);
    if (count > 0)
        return admin_fail("%u %s too many replicas on one host or in one zone, because nodes are "
                          "unreachable, full or being drained; %s shows which",
                          count, count == 1 ? "shard still has" : "shards still have",
                          ADMIN_COMMAND("node list"));
    if (by != CLUSTER_BY_VNODES && plan->lacks_room)
        return admin_fail("the nodes are not balanced, because disks lack room. Make room, or wait "
                          "until the moved replicas have freed theirs, and run the command again");
    return 0;
}

static int carry_out(struct admin_order *order, enum cluster_measure by,
                     const struct cluster_replica_plan *plan, json_t *fields)
{
    const struct admin_goal goal = {.steps = plan->steps, .step_count = plan->figures.count};
    bool orders = !admin_is_dry_run && goal.step_count > 0,
         waits = !admin_is_dry_run && !order->detach;
    if (goal.step_count > 0)
        admin_harm_of_moves();
    if (orders && (!admin_agree("Move them?") || order_steps(order, by, plan, &goal) != 0))
        return 1;
    int code = waits ? admin_order_wait(order, &goal) : 0;
    if (waits && code == 0)
        code = check_rest(&order->view, by, plan);
    if (admin_is_json)
        print_json(order, plan, fields, waits && code == 0);
    else if (code == 0 && orders)
        admin_order_report(
            order,
            plan->figures.by == CLUSTER_BY_LOAD
                ? admin_text("The replacements vote. %s gives them their share of the reads.",
                             ADMIN_COMMAND("leader balance --by load"))
                      .text
                : "The replacements vote.");
    return code;
}

static int balance(struct admin_order *order)
{
    static struct admin_facts facts;
    static struct cluster_replica_plan plan;
    const struct admin_view *view = &order->view;
    enum cluster_measure by;
    int code = admin_facts_read_by(order->text, &view->map, &by);
    if (code == 0)
        code = admin_status_order_refuse(view->status.map);
    /* A plan leaves out groups whose members change, such as those of an interrupted run. */
    if (code == 0 && !admin_is_dry_run && !order->detach)
        code = admin_order_wait(order, &(struct admin_goal){.all_groups = true});
    if (code == 0)
        code = admin_facts_gather(view, by, &facts);
    if (code != 0)
        return code;
    plan_make(&facts.facts, by, &plan);
    plan_print(admin_out(), &view->map, by, &plan);
    /* The figures have the order of this map's nodes, and the view is about to get newer maps. */
    json_t *fields = admin_facts_json(&view->map, &plan.figures);
    code = carry_out(order, by, &plan, fields);
    json_decref(fields);
    return code;
}

int admin_replica_balance_main(int argc, char **argv)
{
    static const struct admin_option by = ADMIN_FACTS_BY_OPTION(NULL);
    static const struct admin_usage usage = {
        "torc-admin replica balance [--by size|load|vnodes] [--dry-run] [OPTIONS]",
        "Moves replicas until no shard has too many on one host or in one zone, and each node is "
        "as\n"
        "near its share as that allows. By size, shares follow the disks. By vnodes, it counts\n"
        "replicas. It shows the plan, and asks. Shards that have a replica on an unreachable\n"
        "node stay as they are.\n" ADMIN_ORDER_HELP
        "  moves[]     group (the shard), and the nodes from and to\n"
        "  bytes       the size of these replicas\n"
        "  violations  shards that have too many replicas on one host or in one zone at the end\n"
        "  lacks_room  a disk has no room for a move; by vnodes, the plan makes it "
        "anyway\n" ADMIN_FACTS_FIELDS_HELP,
        "  torc-admin replica balance --dry-run --nodes tcp://10.0.0.1:7380\n"
        "  torc-admin replica balance --by size --yes --json\n",
        0, 0};
    return admin_order_main(&usage, &by, balance, argc, argv);
}
