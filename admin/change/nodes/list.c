/* The command `node list`. */

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/cli/table.h"
#include "admin/client/view.h"
#include "admin/change/nodes/commands.h"

struct node_load {
    uint32_t replicas, leaders;
};

static void node_row(const struct admin_view *view, uint32_t at, struct node_load load,
                     struct admin_listing *listing)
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
    ADMIN_JSON_APPEND(listing->items, "node", node->id, "address", node->address, "host",
                      node->host, "zone", node->zone, "state", state, "health", health, "replicas",
                      load.replicas, "leaders", load.leaders, "disk_free_bytes",
                      report == NULL ? json_null() : admin_json_count(report->disk_free_bytes));
    admin_table_row(&listing->table, "%u\t%s\t%s\t%s\t%s\t%s\t%u\t%u\t", node->id, node->address,
                    node->host, node->zone, state, health, load.replicas, load.leaders);
    if (report != NULL)
        admin_table_add(&listing->table, "%s\t%u\t%u", admin_bytes(report->disk_free_bytes).text,
                        report->disk_ms, report->link_ms);
}

static int list_nodes(struct admin_view *view, char **, bool json)
{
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
    struct admin_listing listing =
        admin_listing(">node\taddress\t?host\t?zone\tstate\thealth\t>"
                      "replicas\t>leaders\t>disk free\t>sync ms\t>link ms");
    for (uint32_t at = 0; at < map->node_count; at++)
        node_row(view, at, loads[at], &listing);
    for (size_t i = 0; i < view->status.count; i++) {
        const struct admin_status_node *node = &view->status.nodes[i];
        if (node->report != NULL && node->report->node == 0)
            admin_table_row(&listing.table, "-\t%s\tis new, and waits for `grow` or `replace`",
                            node->address);
    }
    return admin_listing_print(&listing, json, "nodes");
}

int admin_node_list_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin node list [OPTIONS]",
        "Lists the nodes, with the time of a sync of their logs and of a round trip to their "
        "peers.\n" ADMIN_LIST_EXIT_HELP
        "Fields of --json, in nodes[]: node, address, replicas, leaders, disk_free_bytes, and\n"
        "  host, zone  where the node runs; empty if that is unknown\n"
        "  state       active, draining, drained or leaving\n"
        "  health      up, slow, full or silent\n",
        "  torc-admin node list --nodes tcp://10.0.0.1:7380\n", 0, 0};
    return admin_view_main(&usage, &(struct admin_view_command){admin_view_open, .run = list_nodes},
                           argc, argv);
}
