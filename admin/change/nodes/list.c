/*
 * The commands `node list` and `replica list`. Each function for a row adds it to a JSON array, or else to a table.
 */
#include <inttypes.h>

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/cli/table.h"
#include "admin/client/members.h"
#include "admin/client/view.h"
#include "admin/change/nodes/commands.h"

struct node_load {
    uint32_t replicas, leaders;
};

static void node_row(const struct admin_view *view, uint32_t at, struct node_load load,
                     struct admin_table *table, json_t *rows)
{
    const struct cluster_map_node *node = &view->map.nodes[at];
    const struct admin_node_report *report = view->reports[at];
    const char *state = node->state == CLUSTER_NODE_ACTIVE    ? "active"
                        : node->lost                          ? "lost"
                        : node->state == CLUSTER_NODE_REMOVED ? "leaving"
                        : load.replicas > 0                   ? "draining"
                                                              : "drained";
    const char *health = report == NULL      ? "silent"
                         : report->disk_full ? "full"
                         : report->slow      ? "slow"
                                             : "up";
    if (rows != NULL) {
        ADMIN_JSON_APPEND(rows, "node", node->id, "address", node->address, "host", node->host,
                          "zone", node->zone, "state", state, "health", health, "replicas",
                          load.replicas, "leaders", load.leaders, "disk_free_bytes",
                          report == NULL ? json_null()
                                         : json_integer((json_int_t)report->disk_free_bytes));
        return;
    }
    admin_table_row(table, "%u\t%s\t%s\t%s\t%s\t%s\t%u\t%u\t", node->id, node->address, node->host,
                    node->zone, state, health, load.replicas, load.leaders);
    if (report != NULL)
        admin_table_add(table, "%s\t%u\t%u", admin_bytes(report->disk_free_bytes).text,
                        report->disk_ms, report->link_ms);
}

static int print(struct admin_table *table, const char *field, json_t *rows)
{
    admin_table_print(table, stdout);
    if (rows != NULL)
        admin_json_print(ADMIN_JSON(field, rows));
    return 0;
}

static int list_nodes(struct admin_view *view, char **, bool json)
{
    json_t *rows = json ? json_array() : NULL;
    const struct cluster_map *map = &view->map;
    struct node_load loads[CLUSTER_MAP_NODES_MAX] = {{0}};
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        const uint32_t leader = admin_view_shard(view, group->id).leader_node;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            struct node_load *load =
                &loads[cluster_map_find_node(map, group->replicas[i].node) - map->nodes];
            load->replicas++;
            load->leaders += leader == group->replicas[i].node;
        }
    }
    struct admin_table table = admin_table(">node\taddress\t?host\t?zone\tstate\thealth\t>"
                                           "replicas\t>leaders\t>disk free\t>sync ms\t>link ms");
    for (uint32_t at = 0; at < map->node_count; at++)
        node_row(view, at, loads[at], &table, rows);
    for (size_t i = 0; rows == NULL && i < view->status.count; i++) {
        const struct admin_status_node *node = &view->status.nodes[i];
        if (node->report != NULL && node->report->node == 0)
            admin_table_row(&table, "-\t%s\tis new, and waits for `grow` or `replace`",
                            node->address);
    }
    return print(&table, "nodes", rows);
}

static const char *replica_state(const struct admin_view *view,
                                 const struct cluster_map_replica *replica)
{
    const struct admin_replica_report *status = admin_view_report_of(view, replica);
    if (admin_view_node(view, replica->node) == NULL)
        return "silent";
    if (status->lost)
        return "lost";
    if (status->role == 0)
        return "starting";
    if (status->rebuild != NULL)
        return status->rebuild->from_node == 0 ? "queued" : "copying";
    return "up";
}

static void replica_row(const struct admin_view *view, const struct cluster_map_group *group,
                        const struct cluster_map_replica *replica, struct admin_table *table,
                        json_t *rows)
{
    const struct admin_replica_report *status = admin_view_report_of(view, replica);
    const char *role = admin_view_shard(view, group->id).leader == status ? "leader"
                       : replica->voter                                   ? "voter"
                                                                          : "learner";
    const char *state = replica_state(view, replica);
    const char *note = status->trouble[0] != '\0' ? status->trouble : status->change_obstacle;
    /* The map has no swaps, and a swap begins only in a group that the map has changed. */
    if (note[0] == '\0' && cluster_repair_is_under_way(&view->map, group))
        note = admin_members_swap_note(&view->status, group->id, replica->id);
    bool leaves = replica->fate != CLUSTER_STAYS, copies = status->rebuild != NULL;
    if (rows != NULL) {
        ADMIN_JSON_APPEND(rows, "group", group->id, "node", replica->node, "replica", replica->id,
                          "role", role, "state", state, "leaves", leaves, "copied_percent",
                          copies ? json_integer(status->rebuild->per_mille / 10) : json_null(),
                          "note", note);
        return;
    }
    admin_table_row(table, "%u\t%u\t%" PRIu64 "\t%s\t%s", group->id, replica->node, replica->id,
                    role, state);
    if (copies)
        admin_table_add(table, ", %u%%%s", status->rebuild->per_mille / 10,
                        status->rebuild->catches_up ? ", catches up" : "");
    admin_table_add(table, "%s%s%s", leaves ? ", leaves" : "", note[0] == '\0' ? "" : ": ", note);
}

static int list_replicas(struct admin_view *view, char **, bool json)
{
    json_t *rows = json ? json_array() : NULL;
    struct admin_table table = admin_table(">shard\t>node\t>replica\trole\tstate");
    table.has_messages = true;
    for (uint32_t g = 0; g < view->map.group_count; g++) {
        for (uint32_t i = 0; i < view->map.groups[g].replica_count; i++)
            replica_row(view, &view->map.groups[g], &view->map.groups[g].replicas[i], &table, rows);
    }
    return print(&table, "replicas", rows);
}

#define LIST_EXIT_HELP                                                                             \
    "Exit status: 0, it was listed; 1, no node answers; 2, the command line is wrong.\n"

int admin_node_list_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin node list [OPTIONS]",
        "Lists the nodes, with the time of a sync of their logs and of a round trip to their "
        "peers.\n" LIST_EXIT_HELP "\n"
        "Fields of --json, in nodes[]: node, address, replicas, leaders, disk_free_bytes, and\n"
        "  host, zone  where the node runs; empty if that is unknown\n"
        "  state       active, draining, drained or leaving\n"
        "  health      up, slow, full or silent\n",
        "  torc-admin node list --nodes tcp://10.0.0.1:7380\n", 0, 0};
    return admin_view_main(&usage, &(struct admin_view_command){admin_view_open, .run = list_nodes},
                           argc, argv);
}

int admin_replica_list_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin replica list [OPTIONS]",
        "Lists the replicas of all shards. Shard 0 has no keys: it keeps the cluster "
        "map.\n" LIST_EXIT_HELP "\n"
        "Fields of --json, in replicas[]: group (the shard), node, replica (its id), and\n"
        "  role    leader, voter or learner\n"
        "  state   up, starting, queued (for a copy), copying (with copied_percent), lost or "
        "silent\n"
        "  leaves  it gets a replacement\n"
        "  note    what is wrong with it, or what a leader's change of members waits for\n",
        "  torc-admin replica list --nodes tcp://10.0.0.1:7380\n", 0, 0};
    return admin_view_main(
        &usage, &(struct admin_view_command){admin_view_open, .run = list_replicas}, argc, argv);
}
