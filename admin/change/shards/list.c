#include "admin/change/shards/shard.h"

#include <stdio.h>

#include "admin/cli/json.h"
#include "admin/cli/protocols.h"
#include "admin/cli/text.h"
#include "admin/cli/table.h"
#include "admin/client/size.h"
#include "admin/client/usage.h"
#include "admin/client/view.h"

/* Takes the leaders' counts. Only without them a sample has to do: hash tags and large
 * collections can make that far off. */
static struct admin_size size_of(const struct admin_status *status,
                                 const struct admin_ring_usage *used, uint32_t shard)
{
    const struct cluster_map *map = status->map;
    bool is_counted = admin_status_shard(status, shard).leader_node != 0;
    for (uint32_t v = 0; v < used->vnode_count; v++)
        is_counted &= map->owners[v] != shard || used->vnodes[v].knows_bytes;
    if (!is_counted)
        return admin_size_ask(status, shard);
    const struct ring_usage sum = admin_usage_of_shard(used, map, shard);
    return (struct admin_size){.known = true, .keys = sum.keys, .bytes = sum.bytes};
}

static void shard_add(const struct admin_status *status, const struct admin_ring_usage *used,
                      const struct cluster_map_group *group, struct admin_listing *listing)
{
    struct admin_table *table = &listing->table;
    struct admin_shard_vnodes vnodes = admin_shard_vnodes_of(status->map, group->id);
    struct admin_size size = size_of(status, used, group->id);
    uint32_t leader = admin_status_shard(status, group->id).leader_node;
    admin_table_row(table, "%u\t%u\t%u\t%s\t%s\t%s\t%s\t", group->id, vnodes.owned, vnodes.wanted,
                    size.known ? admin_count(size.keys).text : "?",
                    size.known ? admin_bytes(size.bytes).text : "?",
                    leader == 0 ? "none" : admin_text("%u", leader).text,
                    admin_consensus_name(group->consensus));
    for (size_t i = 0; i < group->replica_count; i++)
        admin_table_add(table, "%s%u", i == 0 ? "" : " ", group->replicas[i].node);
    const struct admin_text lack = admin_shard_lack(status, group->id);
    if (lack.text[0] != '\0')
        admin_table_add(table, "  (%s)", lack.text);
    json_t *replicas = json_array();
    for (size_t i = 0; i < group->replica_count; i++)
        ADMIN_JSON_APPEND(replicas, "replica", group->replicas[i].id, "node",
                          group->replicas[i].node);

    ADMIN_JSON_APPEND(listing->items, "shard", group->id, "vnodes", vnodes.owned, "vnodes_wanted",
                      vnodes.wanted, "keys", admin_json_number(size.known, size.keys), "bytes",
                      admin_json_number(size.known, size.bytes), "leader",
                      admin_json_number(leader != 0, leader), "replicas", replicas, "problem",
                      admin_json_label(lack.text), "consensus",
                      admin_consensus_name(group->consensus));
}

static int list(struct admin_view *view, char **, bool json)
{
    const struct admin_status *status = &view->status;
    struct admin_ring_usage used;
    admin_usage_ask(status, &used);
    struct admin_listing listing = admin_listing(
        ">shard\t>vnodes\t>wanted\t>about: keys\t>data\t>leader\tconsensus\treplicas on nodes");
    for (size_t i = 0; i < status->map->group_count; i++) {
        if (status->map->groups[i].id != 0)
            shard_add(status, &used, &status->map->groups[i], &listing);
    }
    if (json)
        admin_json_write(
            ADMIN_JSON("map_version", status->map->version, "shards", json_incref(listing.items)),
            JSON_INDENT(2), stdout);
    else
        admin_table_print(&listing.table, stdout);
    admin_listing_free(&listing);
    admin_usage_free(&used);
    return admin_status_leaderless(status) != NULL;
}

int admin_shard_list_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin shard list [--nodes ADDRESSES | --dir DIR] [--json]",
        "Shows the shards: how many vnodes each owns, and how many it should own by the cluster\n"
        "map (vnodes move until both are the same); the node that leads it, its consensus\n"
        "protocol, and the nodes with its replicas.\n"
        "\n"
        "Exit status:\n"
        "  0  every shard has a leader that serves\n"
        "  1  some shard has none, or no node answers\n"
        "  2  the command line or a file is wrong, and nothing was asked\n"
        "\n"
        "Fields of --json:\n"
        "  map_version            version of the cluster map\n"
        "  shards[]               of each shard:\n"
        "    shard                its id\n"
        "    vnodes               how many it owns\n"
        "    vnodes_wanted        how many it should own\n"
        "    keys, bytes          about what it has; null: not known\n"
        "    leader               the node that leads it, or null\n"
        "    consensus            paxos or raft\n"
        "    replicas[]           replica (its id) and node\n"
        "    problem              what it lacks, or null\n",
        "  torc-admin shard list\n"
        "  torc-admin shard list --json | jq '.shards[] | select(.vnodes == 0)'\n",
        0, 0};
    return admin_view_main(
        &usage, &(struct admin_view_command){admin_view_open_to_read, .run = list}, argc, argv);
}
