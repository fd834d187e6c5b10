/*
 * Shows the plan of an order for nodes, for people and for programs.
 */

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/change/grow/run.h"
#include "admin/cli/protocols.h"
#include "admin/cli/table.h"
#include "admin/client/map.h"
#include "ring/cluster/decision.h"
#include "ring/cluster/recovery.h"

static bool joins(const struct admin_resize *run, const struct cluster_map_node *node)
{
    return cluster_map_find_node(&run->command.view.map, node->id) == NULL;
}

static bool leaves(const struct admin_resize *run, const struct cluster_map_node *node)
{
    return cluster_order_removes(&run->order, node->id);
}

/* Returns the time at the rate that even busy nodes allow. The snapshots of a leader share its rate, and a node
 * receives only a few at once. */
static uint64_t copies_ms(const struct admin_resize *run, const struct order_copies *copies)
{
    const struct admin_view *view = &run->command.view;
    uint64_t sent_ms[CLUSTER_MAP_NODES_MAX] = {0}, received_ms[CLUSTER_MAP_NODES_MAX] = {0},
             most_ms = 0;
    for (uint32_t i = 0; i < copies->count; i++) {
        const struct cluster_replica_move *move = &copies->moves[i];
        /* The shard and the node may be new. */
        const uint32_t leader = admin_view_shard(view, move->group).leader_node;
        const uint32_t sender_id = leader != 0 ? leader : move->from;
        const uint32_t sender = cluster_spread_position(&run->plan.later, sender_id);
        const uint32_t receiver = cluster_spread_position(&run->plan.later, move->to);
        const struct admin_node_report *report = admin_status_report(&view->status, sender_id);
        const uint64_t rate =
            report == NULL ? cluster_repair_rate(0, 0)
                           : cluster_repair_rate(report->rebuild_rate_max, report->processors);
        const uint64_t ms = copies->sizes[i] * 1000 / rate;
        sent_ms[sender] += ms;
        received_ms[receiver] += ms / CLUSTER_REPAIR_RECEIVERS_MAX;
        most_ms = sent_ms[sender] > most_ms ? sent_ms[sender] : most_ms;
        most_ms = received_ms[receiver] > most_ms ? received_ms[receiver] : most_ms;
    }
    return most_ms;
}

/* Returns the time beside the copies. It is mostly waiting: for a node's restart, an election, a change of members,
 * or a shard's last deletes. */
static uint64_t steps_ms(const struct admin_resize *run)
{
    enum { JOIN_MS = 900, ADD_MS = 1100, MEMBERS_MS = 1000, REMOVE_MS = 2000, LEADERS_MS = 500 };
    const struct order_plan *plan = &run->plan;
    uint64_t ms = LEADERS_MS;
    for (uint32_t at = 0; at < plan->later.node_count; at++)
        ms += joins(run, &plan->later.nodes[at]) ? JOIN_MS : 0;
    ms += plan->added_count > 0 ? ADD_MS : 0;
    ms += plan->early.count > 0 ? MEMBERS_MS : 0;
    ms += plan->late.count > 0 ? MEMBERS_MS : 0;
    return ms + (plan->removed_count > 0 ? REMOVE_MS : 0);
}

/* Counts the vnodes that were ordered to move before this plan, and still will. */
static uint32_t vnodes_on_their_way(const struct admin_resize *run)
{
    uint32_t count = admin_map_moves_left(run->command.view.status.map);
    return count > run->plan.kept_vnodes ? count - run->plan.kept_vnodes : 0;
}

/* The forecast of the vnodes, with the replicas and the other steps added. */
static struct admin_plan_forecast total_of(const struct admin_resize *run)
{
    struct admin_plan_forecast total = run->forecast;
    /* The forecast leaves out the vnodes that are on their way already, which may take hours. */
    if (run->vnodes.moves == 0 && vnodes_on_their_way(run) > 0)
        total.size_known = total.time_known = false;
    total.bytes += run->plan.early.bytes + run->plan.late.bytes;
    total.ms += copies_ms(run, &run->plan.early) + copies_ms(run, &run->plan.late) + steps_ms(run);
    return total;
}

/* ---- For people ---- */

static struct admin_text about(uint64_t ms)
{
    return admin_duration(ms < 100 ? 100 : ms);
}

static void print_nodes(const struct admin_resize *run, FILE *out)
{
    const struct order_plan *plan = &run->plan;
    const struct cluster_map *map = &plan->later;
    struct admin_table table = admin_table(">node\taddress\t>replicas\t>then\t>data now\t>then\t");
    for (uint32_t at = 0; at < map->node_count; at++) {
        const struct cluster_map_node *node = &map->nodes[at];
        admin_table_row(&table, "%u\t%s\t%u\t%u\t%s\t%s\t", node->id, node->address,
                        plan->now[at].replicas, plan->then[at].replicas,
                        admin_bytes(plan->now[at].bytes).text,
                        admin_bytes(plan->then[at].bytes).text);
        if (joins(run, node))
            admin_table_add(&table, "joins%s%s  ", node->zone[0] == '\0' ? "" : " in zone ",
                            node->zone);
        if (cluster_order_role(&run->order, node->id) == CLUSTER_ROLE_DEAD)
            admin_table_add(&table, "is dead, and leaves for good");
        else if (leaves(run, node))
            admin_table_add(&table, run->with.count > 0 ? "STILL RUNS, and leaves" : "leaves");
    }
    admin_table_print(&table, out);
}

static void print_shards(const struct admin_resize *run, FILE *out)
{
    const struct order_plan *plan = &run->plan;
    if (plan->shards_then == plan->shards_now)
        fprintf(out, "The cluster keeps its %u %s.\n", plan->shards_now,
                plan->shards_now == 1 ? "shard" : "shards");
    else
        fprintf(out, "The cluster goes from %u to %u shards%s.\n", plan->shards_now,
                plan->shards_then,
                run->cancel || run->with.count > 0 ? "" : "; --shards chooses another number");
}

static void print_measure(const struct admin_resize *run, FILE *out)
{
    const struct cluster_map *map = &run->command.view.map;
    const char *by = cluster_measure_name(run->order.by);
    if (run->chose_measure)
        fprintf(out, "It is balanced by %s from now on%s; --by chooses another measure.\n", by,
                run->order.by == CLUSTER_BY_LOAD ? ", in which its shards differ most" : "");
    else if (run->plan.vnodes.changes_choice && run->by != NULL)
        fprintf(out, "It is balanced by %s from now on.\n", by);
    else
        fprintf(out, "It is balanced by %s%s.\n", by,
                map->balancing.is_chosen ? ", as before" : "");
}

static void print_copies(const struct admin_resize *run, const struct order_copies *copies,
                         const char *when, FILE *out)
{
    if (copies->count > 0)
        fprintf(out, "%u %s%s: about %s, in about %s at the rate of busy nodes.\n", copies->count,
                copies->count == 1 ? "replica moves" : "replicas move", when,
                admin_bytes(copies->bytes).text, about(copies_ms(run, copies)).text);
}

static void print_total(const struct admin_resize *run, FILE *out)
{
    const struct admin_plan_forecast total = total_of(run);
    fputs("The leaders even out at the end.", out);
    if (total.size_known)
        fprintf(out, " In all, about %s move%s%s.", admin_bytes(total.bytes).text,
                total.time_known ? " in about " : "", total.time_known ? about(total.ms).text : "");
    fputs("\nClients continue reading and writing, and no request fails.\n", out);
}

void admin_resize_explain_number(uint32_t shard)
{
    if (shard % cluster_recovery_group_base(1) == 0)
        fprintf(admin_out(),
                "Shard numbers continue at %u after the recovery, since lost nodes may have used "
                "lower ones.\n",
                shard);
}

void admin_resize_remark_throttle(const struct admin_resize *run)
{
    const uint64_t bytes_max = run->command.view.map.moves.bytes_max;
    if (run->throttle == NULL && bytes_max != MOVE_PACE_AUTO)
        fprintf(admin_out(),
                "An earlier --throttle still holds: %s.\n"
                "%s ends that.\n",
                admin_rate_text(bytes_max).text,
                ADMIN_COMMAND("rebalance --watch --throttle auto"));
}

static void print_plan(const struct admin_resize *run, FILE *out)
{
    const struct order_plan *plan = &run->plan;
    const struct cluster_map *map = run->command.view.status.map;
    bool has_vnodes = run->vnodes.moves > 0;
    print_nodes(run, out);
    fputc('\n', out);
    print_shards(run, out);
    if (plan->shards_then > plan->shards_now)
        admin_resize_explain_number(map->next_group);
    print_measure(run, out);
    fputc('\n', out);
    if (plan->kept_vnodes > 0)
        fprintf(out, "The cluster gives up the moves of %s.\n",
                admin_counted(plan->kept_vnodes, "vnode").text);
    if (has_vnodes)
        admin_plan_print(&run->vnodes, &run->forecast, out);
    else if (vnodes_on_their_way(run) > 0)
        fprintf(out, "%s vnodes are on their way already.\n",
                admin_count(vnodes_on_their_way(run)).text);
    print_copies(run, &plan->early, has_vnodes ? " before the vnodes" : "", out);
    print_copies(run, &plan->late, has_vnodes ? " after the vnodes" : "", out);
    if (plan->replicas.lacks_room)
        fputs("WARNING: a disk has too little room, so the nodes end less even than they could.\n",
              out);
    print_total(run, out);
    if (has_vnodes)
        admin_resize_remark_throttle(run);
}

/* ---- For programs ---- */

static json_t *nodes_json(const struct admin_resize *run)
{
    const struct order_plan *plan = &run->plan;
    json_t *nodes = json_array();
    for (uint32_t at = 0; at < plan->later.node_count; at++) {
        const struct cluster_map_node *node = &plan->later.nodes[at];
        ADMIN_JSON_APPEND(nodes, "node", node->id, "address", node->address, "joins",
                          joins(run, node), "leaves", leaves(run, node), "replicas",
                          plan->now[at].replicas, "replicas_then", plan->then[at].replicas, "bytes",
                          plan->now[at].bytes, "bytes_then", plan->then[at].bytes);
    }
    return nodes;
}

json_t *admin_resize_shards_json(const struct cluster_map *map, uint32_t first, uint32_t count)
{
    json_t *shards = json_array();
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        if (group->id < first || group->id - first >= count)
            continue;
        json_t *nodes = json_array();
        for (uint32_t i = 0; i < group->replica_count; i++)
            json_array_append_new(nodes, json_integer(group->replicas[i].node));
        ADMIN_JSON_APPEND(shards, "shard", group->id, "nodes", nodes, "consensus",
                          admin_consensus_name(group->consensus));
    }
    return shards;
}

static void append_copies(json_t *list, const struct order_copies *copies, bool is_early)
{
    for (const struct cluster_replica_move *move = copies->moves;
         move < copies->moves + copies->count; move++)
        ADMIN_JSON_APPEND(list, "group", move->group, "from", move->from, "to", move->to,
                          "before_vnodes", is_early);
}

static json_t *plan_json(const struct admin_resize *run)
{
    const struct order_plan *plan = &run->plan;
    const struct admin_plan_forecast total = total_of(run);
    json_t *added =
        admin_resize_shards_json(&plan->later, run->command.view.map.next_group, plan->added_count);
    json_t *removed = admin_json_ids(plan->removed, plan->removed_count), *replicas = json_array();
    append_copies(replicas, &plan->early, true /* is_early */);
    append_copies(replicas, &plan->late, false /* is_early */);
    json_t *vnodes =
        plan->vnodes.is_due ? admin_plan_json(&run->vnodes, &run->forecast) : json_null();
    return ADMIN_JSON("by", cluster_measure_name(run->order.by), "nodes", nodes_json(run), "shards",
                      plan->shards_now, "shards_then", plan->shards_then, "added", added, "removed",
                      removed, "vnodes", vnodes, "replicas", replicas, "bytes",
                      admin_json_number(total.size_known, total.bytes), "ms",
                      admin_json_number(total.time_known, total.ms));
}

void admin_resize_show(struct admin_resize *run)
{
    admin_resize_forecast(run);
    print_plan(run, admin_out());
    run->plan_json = plan_json(run);
}
