/*
 * The commands `replica balance` and `leader balance`, which give orders of one step, and `leader prefer`, which first
 * changes a setting.
 */
#include <string.h>

#include "admin/change/grow/commands.h"
#include "admin/change/grow/run.h"
#include "admin/change/nodes/facts.h"
#include "admin/change/nodes/rule.h"
#include "admin/cli/frame.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "ring/order/tolerance.h"
#include "ring/plan/nodes/leaders.h"

enum { PRINTED_MOVES_MAX = 20 };

static void add_fields(const struct admin_resize *run, int, json_t *result)
{
    if (run->plan_json != NULL)
        json_object_update(result, run->plan_json);
    if (run->asked.kind == CLUSTER_ORDER_REPLICAS)
        ADMIN_JSON_SET(result, "violations", admin_rule_violations(&run->command.view.map));
}

/* ---- replica balance ---- */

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

static json_t *plan_json(const struct cluster_map *map, const struct cluster_replica_plan *plan)
{
    json_t *json = admin_facts_json(map, &plan->figures), *moves = json_array();
    for (const struct cluster_replica_move *move = plan->moves;
         move < plan->moves + plan->figures.count; move++)
        ADMIN_JSON_APPEND(moves, "group", move->group, "from", move->from, "to", move->to);
    ADMIN_JSON_SET(json, "moves", moves, "bytes", plan->figures.bytes, "lacks_room",
                   plan->lacks_room);
    return json;
}

/* Bytes and load keep changing, so a weighed plan may find new moves at any time. Only those of the first plan count. */
static bool has_moves_left(const struct admin_resize *run)
{
    const struct cluster_replica_plan *plan = &run->plan.replicas,
                                      *again = &admin_resize_plan_again(run)->replicas;
    bool is_left =
        again->figures.count > 0 && (run->order.by == CLUSTER_BY_VNODES || plan->figures.is_cut);
    for (uint32_t i = 0; i < again->figures.count; i++) {
        for (uint32_t j = 0; j < plan->figures.count; j++)
            is_left |= again->steps[i].replica == plan->steps[j].replica;
    }
    return is_left;
}

/* Returns 1, after it has said why, if the cluster is not balanced although the order has ended. */
static int check_replicas(const struct admin_resize *run)
{
    if (has_moves_left(run))
        return admin_fail("more replicas are to move than one order could move, or the cluster has "
                          "changed or called a move off. If %s shows a broken link, repair it. "
                          "Run the command again",
                          ADMIN_COMMAND("status"));
    uint32_t count = admin_rule_violations(&run->command.view.map);
    if (count > 0)
        return admin_fail("%u %s too many replicas on one host or in one zone, because nodes are "
                          "unreachable, full or being drained; %s shows which",
                          count, count == 1 ? "shard still has" : "shards still have",
                          ADMIN_COMMAND("node list"));
    if (run->order.by != CLUSTER_BY_VNODES && run->plan.replicas.lacks_room)
        return admin_fail("the nodes are not balanced, because disks lack room. Make room, or wait "
                          "until the moved replicas have freed theirs, and run the command again");
    return 0;
}

/* A plan leaves out the shards whose members change, such as those of an earlier balance. Beside an exclusive
 * order, the plan is refused anyway. */
static int await_rest(struct admin_resize *run)
{
    if (cluster_order_is_exclusive(&run->command.view.map.order) || !admin_resize_has_moves(run))
        return 0;
    admin_resize_adopt_moves(run);
    const int code = admin_resize_await(run, false /* until_step */);
    admin_interrupt_release();
    run->is_local = false;
    return code;
}

static int balance_replicas(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    const struct cluster_replica_plan *plan = &run->plan.replicas;
    const bool waits = !admin_is_dry_run && !run->command.detach;
    int code = waits ? await_rest(run) : 0;
    if (code == 0)
        code = admin_resize_plan_step(run);
    if (code != 0)
        return code;
    plan_print(admin_out(), map, run->order.by, plan);
    run->plan_json = plan_json(map, plan);
    if (plan->figures.count > 0)
        admin_harm_of_moves();
    if (plan->figures.count > 0 && !admin_is_dry_run) {
        code = admin_agree("Move them?") ? admin_resize_give_step(run) : 1;
        if (code == 0)
            code = admin_resize_follow(run);
    }
    if (code == 0 && waits)
        code = check_replicas(run);
    run->is_done = code == 0 && waits;
    if (run->is_done && plan->figures.count > 0 && plan->figures.by == CLUSTER_BY_LOAD)
        fprintf(admin_out(), "%s gives the new replicas their share of the reads.\n",
                ADMIN_COMMAND("leader balance --by load"));
    return code;
}

static int watch(struct admin_resize *run)
{
    admin_resize_adopt_moves(run);
    return admin_resize_follow(run);
}

int admin_replica_balance_main(int argc, char **argv)
{
    static struct admin_resize run;
    const struct admin_option options[] = {
        ADMIN_FACTS_BY_OPTION(&run.by),
        ADMIN_FLAG_OPTION("--watch", "show the copies that are under way", &run.watch),
        ADMIN_FLAG_OPTION("--cancel", "give up the copies whose old replica can stay", &run.cancel),
    };
    static const struct admin_resize_way way = {
        .name = "replica balance",
        .kind = CLUSTER_ORDER_REPLICAS,
        .give = balance_replicas,
        .watch = watch,
        .add_fields = add_fields,
        .usage = {
            "torc-admin replica balance [--by size|load|vnodes] [--dry-run] [OPTIONS]",
            "`torc-admin grow`, `shrink` and `replace` place the replicas by themselves. Use this "
            "command\n"
            "after a repair, a drain, or a change of hosts, zones or disks.\n"
            "It moves replicas until no shard has too many on one host or in one zone, and each "
            "node is\n"
            "as near its share as that allows. By size, shares follow the disks. By vnodes, it "
            "counts\n"
            "replicas. Shards that have a replica on an unreachable node stay as they "
            "are.\n" ADMIN_RESIZE_HELP "  violations           shards with too many replicas on "
            "one host or in one zone at the end\n"
            "  plan                 null if nothing was planned. The result has its fields too:\n"
            "  moves[]     group (the shard), and the nodes from and to\n"
            "  bytes       the size of these replicas\n"
            "  lacks_room  a disk has no room for a move; by vnodes, the plan makes it "
            "anyway\n" ADMIN_FACTS_FIELDS_HELP,
            "  torc-admin replica balance --dry-run --nodes tcp://10.0.0.1:7380\n"
            "  torc-admin replica balance --by size --yes --json\n",
            0, 0}};
    return admin_resize_main(&run, &way, ADMIN_OPTIONS(options), argc, argv);
}

/* ---- leader balance ---- */

#define LEADERS_HELP                                                                               \
    "Requests of a shard wait for a moment while its leader changes, and none fails.\n"            \
    "The cluster stores the order, and continues without the command. Beside another order, or\n"  \
    "while a replica cannot lead, the command takes the order's steps itself.\n"                   \
    "\n"                                                                                           \
    "Exit status: 0, the wanted nodes lead (with --detach: it is ordered); 1, some do not;\n"      \
    "2, the command line is wrong; 3, --watch or --cancel is blocked or was interrupted.\n"        \
    "Fields of --json, beside those of all orders (`torc-admin help grow`):\n"                     \
    "  moved       the number of shards that got another leader\n" ADMIN_FACTS_FIELDS_HELP

static void warn_of_unfit(const struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    if (run->plan.leaders.figures.by != CLUSTER_BY_VNODES)
        fprintf(stderr,
                "Some replicas cannot lead now, so the nodes will not keep to these leaders. Run "
                "%s again when all can.\n",
                ADMIN_COMMAND("leader balance"));
    for (uint32_t g = 1; g < view->map.group_count; g++) {
        const struct cluster_map_group *group = &view->map.groups[g];
        const uint32_t leader = run->plan.shards[g].leader;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (!admin_facts_is_link_down(view, leader, group->replicas[i].node))
                continue;
            fprintf(stderr,
                    "Node %u cannot reach node %u, so the leaders may stay uneven. %s lists the "
                    "broken links.\n",
                    leader, group->replicas[i].node, ADMIN_COMMAND("status"));
            return;
        }
    }
}

static uint32_t count_moved(const struct admin_resize *run)
{
    uint32_t count = 0;
    for (uint32_t g = 1; g < run->plan.later.group_count; g++)
        count += run->plan.shards[g].leader !=
                 admin_view_shard(&run->command.view, run->plan.later.groups[g].id).leader_node;
    return count;
}

/* The order ends after some tries, so that a replica that lags does not hold up all other orders. */
static int check_leaders(const struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    const uint32_t count = admin_view_count_leaderless(view);
    if (count > 0)
        return admin_fail(
            "%u %s no leader, so the command balanced only the other shards; %s says what is wrong",
            count, count == 1 ? "shard has" : "shards have", ADMIN_COMMAND("status"));
    const struct order_plan *again = admin_resize_plan_again(run);
    /* The cluster has weighed the shards with other figures than this command has. */
    const bool is_alike = run->is_local || again->leaders.figures.by == CLUSTER_BY_VNODES;
    for (uint32_t g = 1; g < view->map.group_count; g++) {
        const uint32_t wanted = is_alike ? again->leaders.leaders[g]
                                         : cluster_leaders_wanted(&view->map, &view->map.groups[g]);
        if (wanted != 0 && wanted != again->shards[g].leader)
            return admin_fail(
                "node %u has not taken shard %u over; %s shows whether it lags or is cut off",
                wanted, view->map.groups[g].id, ADMIN_COMMAND("status"));
    }
    return 0;
}

static int balance_leaders(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    const struct cluster_plan_figures *figures = &run->plan.leaders.figures;
    /* Leaders must be able to move during any other order, and during any fault. */
    run->is_local = cluster_order_is_under_way(&map->order) ||
                    !admin_view_is_led(&run->command.view, CLUSTER_PLACEMENT_GROUP);
    int code = admin_resize_plan_step(run);
    if (code != 0)
        return code;
    admin_facts_print(admin_out(), map, figures, run->order.by, "leaders");
    run->plan_json = admin_facts_json(map, figures);
    ADMIN_JSON_SET(run->plan_json, "moved", figures->count);
    if (admin_is_dry_run) {
        fprintf(admin_out(), "%s would get another leader.\n",
                admin_counted(figures->count, "shard").text);
        return 0;
    }
    if (!run->plan.all_can_lead)
        warn_of_unfit(run);
    /* The leader of shard 0 does not see which replicas lag or are cut off. */
    run->is_local |= !run->plan.all_can_lead || figures->count == 0;
    code = admin_resize_give_step(run);
    run->command.detach &= !run->is_local;
    if (code != 0 || admin_resize_follow(run) != 0)
        return 1;
    if (run->command.detach)
        return 0;
    const uint32_t moved = count_moved(run);
    ADMIN_JSON_SET(run->plan_json, "moved", moved);
    fprintf(admin_out(), "%u %s another leader.\n", moved,
            moved == 1 ? "shard has" : "shards have");
    code = check_leaders(run);
    run->is_done = code == 0;
    return code;
}

int admin_leader_balance_main(int argc, char **argv)
{
    static struct admin_resize run;
    const struct admin_option options[] = {ADMIN_FACTS_BY_OPTION(&run.by)};
    static const struct admin_resize_way way = {
        .name = "leader balance",
        .kind = CLUSTER_ORDER_LEADERS,
        .give = balance_leaders,
        .add_fields = add_fields,
        .usage = {"torc-admin leader balance [--by size|load|vnodes] [--dry-run] [OPTIONS]",
                  "The nodes even out the numbers of their leaders by themselves. Use this command "
                  "to do it\n"
                  "at once, while a node is down, or by size or load. No data moves.\n"
                  "By size or load it weighs the shards, and the nodes keep to the result until "
                  "the next balance.\n"
                  "If a zone is preferred, its nodes lead all shards that they can.\n" LEADERS_HELP,
                  "  torc-admin leader balance --nodes tcp://10.0.0.1:7380\n"
                  "  torc-admin leader balance --by load --dry-run\n",
                  0, 0}};
    return admin_resize_main(&run, &way, ADMIN_OPTIONS(options), argc, argv);
}

/* ---- leader prefer ---- */

static bool prefers_none;

static const char *zone_of(const struct admin_resize *run)
{
    return run->command.argument_count == 1 ? run->command.arguments[0] : "";
}

static int check_prefer(struct admin_resize *run)
{
    if (!run->watch && !run->cancel && prefers_none == (zone_of(run)[0] != '\0'))
        return admin_refuse("give either the name of a zone, or --none");
    return 0;
}

static int prefer(struct admin_resize *run)
{
    const char *zone = zone_of(run);
    if (admin_order_place(&run->command, admin_change_prefer_zone(zone)) != 0)
        return 1;
    if (zone[0] == '\0')
        fputs("No zone is preferred.\n", admin_out());
    else
        fprintf(admin_out(), "Zone %s is preferred.\n", zone);
    if (strcmp(run->command.view.map.preferred_zone, zone) == 0)
        return balance_leaders(run);
    return admin_fail("the nodes that answer do not have that in their maps, so no leader has "
                      "moved. %s moves them",
                      ADMIN_COMMAND("leader balance"));
}

int admin_leader_prefer_main(int argc, char **argv)
{
    static struct admin_resize run;
    const struct admin_option options[] = {
        ADMIN_FLAG_OPTION("--none", "prefer no zone any more", &prefers_none),
        ADMIN_FLAG_OPTION("--json", "for programs", &admin_is_json),
    };
    static const struct admin_resize_way way = {
        .name = "leader balance",
        .kind = CLUSTER_ORDER_LEADERS,
        .check = check_prefer,
        .give = prefer,
        .add_fields = add_fields,
        .usage = {"torc-admin leader prefer ZONE|--none [OPTIONS]",
                  "Lets the nodes of ZONE lead all shards that have a replica there, such as the "
                  "zone of the\n"
                  "clients. The leaders move at once, and return by themselves after a failure. "
                  "While the zone\n"
                  "is down, other nodes lead. `leader transfer` still overrides it for a shard. "
                  "The command\n"
                  "stores the zone, and then does what `leader balance` does. A cancel keeps the "
                  "zone.\n" LEADERS_HELP,
                  "  torc-admin leader prefer rack-a --nodes tcp://10.0.0.1:7380\n"
                  "  torc-admin leader prefer --none\n",
                  0, 1}};
    return admin_resize_main(&run, &way, ADMIN_OPTIONS(options), argc, argv);
}
