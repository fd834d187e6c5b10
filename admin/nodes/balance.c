/*
 * The command `replica balance`.
 */
#include "cluster/balance.h"

#include "admin/cli/agree.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/nodes/commands.h"
#include "admin/nodes/order.h"
#include "admin/nodes/rule.h"

enum { PRINTED_MOVES_MAX = 20 };

struct move {
    uint32_t group, from, to;
};

struct plan {
    struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    struct move moves[CLUSTER_GROUPS_MAX]; /* The same steps, as people name them. */
    size_t count;
};

static void plan_make(const struct admin_view *view, struct plan *plan)
{
    plan->count = cluster_balance_plan(&view->map, view->liveness, plan->steps);
    for (const struct cluster_map_group *group = view->map.groups;
         group < view->map.groups + view->map.group_count; group++) {
        for (uint32_t r = 0; r < group->replica_count; r++) {
            for (size_t i = 0; i < plan->count; i++) {
                if (plan->steps[i].replica == group->replicas[r].id)
                    plan->moves[i] =
                        (struct move){group->id, group->replicas[r].node, plan->steps[i].node};
            }
        }
    }
}

static void print_loads(FILE *out, const struct cluster_map *map, const struct plan *plan)
{
    fputs("node  replicas  afterwards\n", out);
    for (const struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count;
         node++) {
        int now = 0, gain = 0;
        for (uint32_t g = 0; g < map->group_count; g++)
            now += cluster_map_replica_on(&map->groups[g], node->id) != NULL;
        for (size_t i = 0; i < plan->count; i++)
            gain += (plan->moves[i].to == node->id) - (plan->moves[i].from == node->id);
        fprintf(out, "%4u  %8d  %10d\n", node->id, now, now + gain);
    }
}

static void plan_print(FILE *out, const struct cluster_map *map, const struct plan *plan)
{
    uint32_t violations = admin_rule_violations(map);
    if (violations > 0)
        fprintf(out, "%u %s too many replicas on one host or in one zone.\n", violations,
                violations == 1 ? "shard has" : "shards have");
    if (plan->count == 0) {
        fputs("No replica is to move.\n", out);
        return;
    }
    fprintf(out, "%zu %s to move:\n", plan->count,
            plan->count == 1 ? "replica is" : "replicas are");
    for (size_t i = 0; i < plan->count && i < PRINTED_MOVES_MAX; i++)
        fprintf(out, "  shard %u: from node %u to node %u\n", plan->moves[i].group,
                plan->moves[i].from, plan->moves[i].to);
    if (plan->count > PRINTED_MOVES_MAX)
        fprintf(out, "  and %zu more, which --json lists\n", plan->count - PRINTED_MOVES_MAX);
    print_loads(out, map, plan);
}

static void print_json(const struct admin_order *order, const struct plan *plan, bool is_done)
{
    json_t *moves = json_array();
    for (const struct move *move = plan->moves; move < plan->moves + plan->count; move++)
        json_array_append_new(moves,
                              json_pack("{s:I, s:I, s:I}", "group", (json_int_t)move->group, "from",
                                        (json_int_t)move->from, "to", (json_int_t)move->to));
    admin_json_print(json_pack("{s:b, s:I, s:o, s:I}", "done", is_done, "elapsed_ms",
                               (json_int_t)(admin_now_ms() - order->began_ms), "moves", moves,
                               "violations", (json_int_t)admin_rule_violations(&order->view.map)));
}

/* Returns 1, after it has said why, if the cluster is not balanced although the plan is carried out. */
static int check_rest(const struct admin_view *view)
{
    static struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    if (cluster_balance_plan(&view->map, view->liveness, steps) > 0)
        return admin_fail("more replicas are to move than one plan could hold, or the cluster has "
                          "changed meanwhile. Run `torc-admin replica balance` again");
    uint32_t count = admin_rule_violations(&view->map);
    if (count == 0)
        return 0;
    return admin_fail("%u %s too many replicas on one host or in one zone, because nodes are "
                      "silent, full or being drained; `torc-admin node list` shows which",
                      count, count == 1 ? "shard still has" : "shards still have");
}

static int balance(struct admin_order *order)
{
    static struct plan plan;
    const struct admin_view *view = &order->view;
    bool waits = !order->flag && !order->detach;
    /* A plan leaves out groups whose members change, such as those of an interrupted run. */
    int code = waits ? admin_order_wait(order, &(struct admin_goal){.all_groups = true}) : 0;
    if (code != 0)
        return code;
    plan_make(view, &plan);
    plan_print(admin_order_out(order), &view->map, &plan);
    const struct admin_goal goal = {.steps = plan.steps, .step_count = plan.count};
    if (!order->flag && plan.count > 0 &&
        (!admin_agree(order->agreed, "Move them?") || admin_order_steps(order, &goal) != 0))
        return 1;
    if (waits)
        code = admin_order_wait(order, &goal);
    if (waits && code == 0)
        code = check_rest(view);
    if (order->json)
        print_json(order, &plan, waits && code == 0);
    else if (code == 0 && !order->flag && plan.count > 0)
        admin_order_report(order, "The successors vote.");
    return code;
}

int admin_replica_balance_main(int argc, char **argv)
{
    static const struct admin_option dry_run = {
        "--dry-run", ADMIN_OPTION_FLAG, NULL, "only show the plan", NULL, 0, 0};
    static const struct admin_usage usage = {
        "torc-admin replica balance [--dry-run] [OPTIONS]",
        "Moves replicas until no shard has too many on one host or in one zone, and the nodes "
        "have\n"
        "about as many each as that allows. It shows the plan, and asks. Shards that have a "
        "replica\n"
        "on a silent node stay as they are.\n" ADMIN_ORDER_HELP
        "  moves[]     group (the shard), and the nodes from and to\n"
        "  violations  shards that have too many replicas on one host or in one zone at the end\n",
        "  torc-admin replica balance --dry-run --nodes tcp://10.0.0.1:7380\n"
        "  torc-admin replica balance --yes --json\n",
        0, 0};
    return admin_order_main(&usage, &dry_run, balance, argc, argv);
}
