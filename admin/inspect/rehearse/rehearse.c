/*
 * The command `rehearse`: reads the names of the lost nodes, and prints the forecast.
 */
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/client/names.h"
#include "admin/inspect/rehearse/commands.h"
#include "admin/inspect/rehearse/forecast.h"

/* The values are exit statuses. */
enum outcome { HEALS = 0, STAYS_DEGRADED = 3, STOPS = 4 };

static const struct {
    const char *code, *text;
} waits[ADMIN_WAIT_COUNT] = {
    [ADMIN_WAIT_MAJORITY] = {"no_majority", "the shard has no majority to copy from"},
    [ADMIN_WAIT_PLACEMENT] = {"map_frozen", "shard 0 has no majority, so the map cannot change"},
    [ADMIN_WAIT_OPERATOR] = {"replace_after", "replace_after is 0, so an operator must order it"},
    [ADMIN_WAIT_NODE] = {"no_node", "no node is left that has room and no replica of the shard"},
    [ADMIN_WAIT_SPREAD] = {"spread_rule", "each free node would put too many of the shard's "
                                          "replicas on one host or in one zone"},
    [ADMIN_WAIT_MEMBERS] = {"members_change",
                            "the shard must first finish building other replicas"},
    [ADMIN_WAIT_ROOM] = {"no_room", "the disks of the free nodes have too little room"},
};

struct rehearsal {
    struct admin_view view;
    bool lost[CLUSTER_MAP_NODES_MAX], down[CLUSTER_MAP_NODES_MAX];
    struct admin_forecast forecast;
};

static enum outcome outcome_of(const struct admin_forecast *forecast)
{
    return forecast->stop_count > 0                          ? STOPS
           : forecast->wait_count + forecast->full_count > 0 ? STAYS_DEGRADED
                                                             : HEALS;
}

/* ---- For people ---- */

/* Prints nothing if no node is marked. */
static void print_nodes(const struct cluster_map *map, const char *title, const bool *marked)
{
    size_t count = 0;
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (marked[at])
            printf("%s %u", count++ == 0 ? title : ",", map->nodes[at].id);
    }
    if (count > 0)
        printf("\n");
}

static void print_stops(const struct cluster_map *map, const struct admin_forecast *forecast)
{
    if (forecast->stop_count == 0) {
        printf("\nNo shard would stop.\n");
        return;
    }
    for (uint32_t g = 0, count = 0; g < map->group_count; g++) {
        if (forecast->stops[g])
            printf("%s %u", count++ == 0 ? "\nShards that would stop:" : ",", map->groups[g].id);
    }
    printf("\n");
    if (forecast->stops[0])
        printf("Shard 0 has no keys, but without it the cluster map cannot change.\n");
}

static void print_rebuilds(const struct admin_forecast *forecast)
{
    bool knows_all = true;
    struct admin_table table = admin_table(">shard\t>from node\t>on node\t>data (estimate)");
    for (size_t i = 0; i < forecast->replica_count; i++) {
        const struct admin_forecast_replica *replica = &forecast->replicas[i];
        struct admin_text from = {"under way"};
        if (replica->to == 0)
            continue;
        if (replica->from != 0)
            from = admin_text("%u", replica->from);
        admin_table_row(&table, "%u\t%s\t%u\t%s", replica->group, from.text, replica->to,
                        replica->knows_bytes ? admin_bytes(replica->bytes).text : "?");
        knows_all &= replica->knows_bytes;
    }
    puts("\nReplicas that would be rebuilt:");
    admin_table_print(&table, stdout);
    printf("The copies would begin %s after the loss. At the rate of busy nodes, they would take "
           "about %s.\n",
           admin_duration(forecast->begins_ms).text,
           admin_duration(forecast->ends_ms - forecast->begins_ms).text);
    if (!knows_all)
        printf("The time and the disks leave out the shards whose size is not known yet.\n");
}

static void print_disks(const struct admin_view *view, const struct admin_forecast *forecast)
{
    struct admin_table table = admin_table(">node\t>would get\t>disk free\t>needed\t");
    for (uint32_t at = 0; at < view->map.node_count; at++) {
        const struct admin_forecast_node *node = &forecast->nodes[at];
        if (node->rebuilds > 0 || node->missing > 0)
            admin_table_row(&table, "%u\t%s\t%s\t%s\t%s%s", view->map.nodes[at].id,
                            admin_bytes(node->bytes).text,
                            admin_bytes(view->reports[at]->disk_free_bytes).text,
                            admin_bytes(view->reports[at]->disk_needed_bytes).text,
                            node->missing > 0 ? "lacks " : "fits",
                            node->missing > 0 ? admin_bytes(node->missing).text : "");
    }
    putchar('\n');
    admin_table_print(&table, stdout);
}

static void print_waits(const struct admin_forecast *forecast)
{
    struct admin_table table = admin_table(">shard\t>node\twhy");
    for (size_t i = 0; i < forecast->replica_count; i++) {
        const struct admin_forecast_replica *replica = &forecast->replicas[i];
        if (replica->to == 0)
            admin_table_row(&table, "%u\t%u\t%s", replica->group, replica->from,
                            waits[replica->wait].text);
    }
    puts("\nReplicas that would not be rebuilt:");
    admin_table_print(&table, stdout);
}

static void print_text(const struct rehearsal *rehearsal)
{
    const struct admin_forecast *forecast = &rehearsal->forecast;
    print_nodes(&rehearsal->view.map, "Nodes lost in this rehearsal:", rehearsal->lost);
    print_nodes(&rehearsal->view.map, "Nodes that are down already:", rehearsal->down);
    print_stops(&rehearsal->view.map, forecast);
    if (forecast->rebuild_count > 0)
        print_rebuilds(forecast);
    if (forecast->rebuild_count + forecast->full_count > 0)
        print_disks(&rehearsal->view, forecast);
    if (forecast->wait_count > 0)
        print_waits(forecast);
    if (forecast->stop_count > 0)
        printf("\nThe cluster would not survive this loss. If the nodes stayed away, only "
               "torc-admin recover or a\nbackup would help, and writes could be lost "
               "(docs/run/repair.md#a-lost-majority).\n");
    else if (forecast->full_count > 0)
        printf("\nThe cluster would serve, but the disks would not hold the new replicas.\n");
    else if (forecast->wait_count > 0)
        printf("\nThe cluster would serve, with fewer replicas until the nodes return or are "
               "replaced.\n");
    else if (forecast->rebuild_count > 0)
        printf("\nThe cluster would serve, and have all its replicas again after about %s.\n",
               admin_duration(forecast->ends_ms).text);
    else
        printf("\nThe cluster would serve, and have nothing to rebuild.\n");
}

/* ---- For programs ---- */

static json_t *nodes_json(const struct cluster_map *map, const bool *marked)
{
    json_t *list = json_array();
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (marked[at])
            json_array_append_new(list, json_integer(map->nodes[at].id));
    }
    return list;
}

static json_t *stops_json(const struct cluster_map *map, const struct admin_forecast *forecast)
{
    json_t *list = json_array();
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (forecast->stops[g])
            json_array_append_new(list, json_integer(map->groups[g].id));
    }
    return list;
}

static json_t *disks_json(const struct admin_view *view, const struct admin_forecast *forecast)
{
    json_t *list = json_array();
    for (uint32_t at = 0; at < view->map.node_count; at++) {
        const struct admin_forecast_node *node = &forecast->nodes[at];
        if (node->rebuilds > 0 || node->missing > 0)
            ADMIN_JSON_APPEND(list, "node", view->map.nodes[at].id, "estimated_bytes", node->bytes,
                              "disk_free_bytes", view->reports[at]->disk_free_bytes,
                              "disk_needed_bytes", view->reports[at]->disk_needed_bytes, "fits",
                              json_boolean(node->missing == 0), "missing_bytes", node->missing);
    }
    return list;
}

static void print_json(const struct rehearsal *rehearsal)
{
    const struct admin_forecast *forecast = &rehearsal->forecast;
    const struct cluster_map *map = &rehearsal->view.map;
    json_t *rebuilds = json_array(), *waiting = json_array();
    for (size_t i = 0; i < forecast->replica_count; i++) {
        const struct admin_forecast_replica *replica = &forecast->replicas[i];
        if (replica->to == 0)
            ADMIN_JSON_APPEND(waiting, "group", replica->group, "node", replica->from, "reason",
                              waits[replica->wait].code, "text", waits[replica->wait].text);
        else
            ADMIN_JSON_APPEND(rebuilds, "group", replica->group, "from",
                              admin_json_number(replica->from != 0, replica->from), "to",
                              replica->to, "estimated_bytes",
                              admin_json_number(replica->knows_bytes, replica->bytes));
    }
    enum outcome outcome = outcome_of(forecast);
    const char *name = outcome == HEALS ? "heals" : outcome == STOPS ? "stops" : "degraded";
    bool copies = forecast->rebuild_count > 0;
    admin_json_print(ADMIN_JSON("outcome", name, "lost", nodes_json(map, rehearsal->lost), "down",
                                nodes_json(map, rehearsal->down), "stopped",
                                stops_json(map, forecast), "rebuilds", rebuilds, "waiting", waiting,
                                "disks", disks_json(&rehearsal->view, forecast), "begins_ms",
                                admin_json_number(copies, forecast->begins_ms), "ends_ms",
                                admin_json_number(copies, forecast->ends_ms)));
}

/* ---- The command ---- */

static const struct admin_usage usage = {
    "torc-admin rehearse --lose NODE|HOST|ZONE ... [--nodes ADDRESSES | --dir DIR] [--json]",
    "Says what would happen if these nodes, hosts or zones failed now and never came back:\n"
    "which shards would stop, which replicas would be rebuilt where, how long that would take,\n"
    "and whether the disks would hold them. Nodes that are down already count as lost too.\n"
    "It changes nothing. If a name has two meanings, write node:NAME, host:NAME or zone:NAME.\n"
    "\n"
    "Exit status:\n"
    "  0  all shards would serve, and get all their replicas back without an operator\n"
    "  1  no node answers\n"
    "  2  the command line is wrong, or the cluster has nothing of such a name\n"
    "  3  all shards would serve, but a replica would not be rebuilt, or a disk would lack room\n"
    "  4  a shard would stop; that may be shard 0, which keeps the cluster map\n"
    "\n"
    "Fields of --json:\n"
    "  outcome     heals, degraded or stops: the exit statuses 0, 3 and 4\n"
    "  lost[]      the nodes that were named; down[] has those that are down already\n"
    "  stopped[]   the shards that would have no majority\n"
    "  rebuilds[]  group, from and to (nodes; from is null if the copy is under way already),\n"
    "              estimated_bytes (null: not known)\n"
    "  waiting[]   replicas that would not be rebuilt: group, node, text and reason: no_majority,\n"
    "              map_frozen, replace_after, no_node, no_room, spread_rule or members_change\n"
    "  disks[]     nodes that would get replicas: node, estimated_bytes, disk_free_bytes,\n"
    "              disk_needed_bytes, fits, missing_bytes\n"
    "  begins_ms, ends_ms   from the loss until the first copy begins and the last one ends;\n"
    "              null without rebuilds\n",
    "  torc-admin rehearse --lose 3\n"
    "  torc-admin rehearse --lose eu-1a --nodes tcp://10.0.0.1:7380\n"
    "  torc-admin rehearse --lose host:db4 host:db5 --json\n",
    0, CLUSTER_MAP_NODES_MAX};

int admin_rehearse_main(int argc, char **argv)
{
    static struct rehearsal rehearsal;
    struct admin_target_options where = {NULL, NULL};
    struct admin_texts names = {.count = 0};
    bool json = false;
    const struct admin_option options[] = {
        ADMIN_TEXTS_OPTION("--lose", "NAME", "a node's number, a host or a zone; more may follow",
                           &names),
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_FLAG_OPTION("--json", "for programs", &json),
    };
    size_t further;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &further);
    if (code >= 0)
        return code;
    if (names.count == 0)
        return admin_refuse("say what fails, with --lose and a node's number, a host or a zone");
    struct admin_view *view = &rehearsal.view;
    code = admin_view_open(view, &where);
    for (size_t i = 0; i < names.count + further && code == 0; i++)
        code = admin_names_mark_with_zones(
            &view->map, i < names.count ? names.items[i] : argv[1 + i - names.count],
            rehearsal.lost);
    if (code == 0) {
        for (uint32_t at = 0; at < view->map.node_count; at++)
            rehearsal.down[at] = view->reports[at] == NULL;
        admin_forecast_make(view, rehearsal.lost, &rehearsal.forecast);
        if (json)
            print_json(&rehearsal);
        else
            print_text(&rehearsal);
        code = (int)outcome_of(&rehearsal.forecast);
    }
    admin_view_close(view);
    return code;
}
