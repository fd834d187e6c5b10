#include "admin/change/shards/shard.h"

#include <stdio.h>

#include "admin/cli/json.h"
#include "admin/cli/protocols.h"
#include "admin/cli/report.h"
#include "admin/client/look.h"
#include "admin/client/size.h"
#include "admin/client/usage.h"

/* Returns the id of the node that leads the shard and serves, or 0 if there is none. */
static uint32_t leader_of(const struct admin_status *status, uint32_t shard)
{
    size_t at;
    return admin_status_leader(status, shard, &at) == NULL
               ? 0
               : admin_status_node_id(&status->nodes[at]);
}

/* Takes the leaders' counts. Only without them a sample has to do: hash tags and large
 * collections can make that far off. */
static struct admin_size size_of(const struct admin_status *status,
                                 const struct admin_ring_usage *used, uint32_t shard)
{
    const Torc__Wire__Ring *ring = status->map->ring;
    bool is_counted = leader_of(status, shard) != 0;
    for (uint32_t v = 0; v < used->vnode_count; v++)
        is_counted &= ring->owners[v] != shard || used->vnodes[v].knows_bytes;
    if (!is_counted)
        return admin_size_ask(status, shard);
    const struct ring_usage sum = admin_usage_of_shard(used, ring, shard);
    return (struct admin_size){.known = true, .keys = sum.keys, .bytes = sum.bytes};
}

static void shard_print(const struct admin_status *status, const struct admin_ring_usage *used,
                        const Torc__Wire__Group *group)
{
    char lack[ADMIN_SHARD_TEXT_SIZE], keys[ADMIN_NUMBER_SIZE], bytes[ADMIN_NUMBER_SIZE];
    struct admin_shard_vnodes vnodes = admin_shard_vnodes_of(status->map, group->id);
    struct admin_size size = size_of(status, used, group->id);
    uint32_t leader = leader_of(status, group->id);
    printf("%5u  %6u  %6u  %12s  %10s  ", group->id, vnodes.owned, vnodes.wanted,
           size.known ? admin_count(size.keys, keys) : "?",
           size.known ? admin_bytes(size.bytes, bytes) : "?");
    if (leader == 0)
        printf("%6s ", "none");
    else
        printf("%6u ", leader);
    printf(" %-9s ", admin_consensus_name(group->consensus));
    for (size_t i = 0; i < group->n_replicas; i++)
        printf(" %u", group->replicas[i]->node);
    if (admin_shard_lack(status, group->id, lack, sizeof(lack)) != NULL)
        printf("  (%s)", lack);
    putchar('\n');
}

static json_t *shard_json(const struct admin_status *status, const struct admin_ring_usage *used,
                          const Torc__Wire__Group *group)
{
    char lack[ADMIN_SHARD_TEXT_SIZE];
    struct admin_shard_vnodes vnodes = admin_shard_vnodes_of(status->map, group->id);
    struct admin_size size = size_of(status, used, group->id);
    uint32_t leader = leader_of(status, group->id);
    json_t *replicas = json_array();
    for (size_t i = 0; i < group->n_replicas; i++)
        json_array_append_new(replicas,
                              json_pack("{s:I, s:I}", "replica", (json_int_t)group->replicas[i]->id,
                                        "node", (json_int_t)group->replicas[i]->node));
    const char *problem = admin_shard_lack(status, group->id, lack, sizeof(lack));
    return json_pack("{s:I, s:I, s:I, s:o, s:o, s:o, s:o, s:o, s:s}", "shard",
                     (json_int_t)group->id, "vnodes", (json_int_t)vnodes.owned, "vnodes_wanted",
                     (json_int_t)vnodes.wanted, "keys",
                     size.known ? json_integer((json_int_t)size.keys) : json_null(), "bytes",
                     size.known ? json_integer((json_int_t)size.bytes) : json_null(), "leader",
                     leader == 0 ? json_null() : json_integer(leader), "replicas", replicas,
                     "problem", problem == NULL ? json_null() : json_string(problem), "consensus",
                     admin_consensus_name(group->consensus));
}

static void list_print(const struct admin_status *status, const struct admin_ring_usage *used)
{
    printf(
        "shard  vnodes  wanted   about: keys        data  leader  consensus  replicas on nodes\n");
    for (size_t i = 0; i < status->map->n_groups; i++) {
        if (status->map->groups[i]->id != 0)
            shard_print(status, used, status->map->groups[i]);
    }
}

static void list_print_json(const struct admin_status *status, const struct admin_ring_usage *used)
{
    json_t *shards = json_array();
    for (size_t i = 0; i < status->map->n_groups; i++) {
        if (status->map->groups[i]->id != 0)
            json_array_append_new(shards, shard_json(status, used, status->map->groups[i]));
    }
    json_t *json =
        json_pack("{s:I, s:o}", "map_version", (json_int_t)status->map->version, "shards", shards);
    admin_json_write(json, JSON_INDENT(2), stdout);
}

/* Returns 1 if a shard has no leader that serves, and 0 otherwise. */
static int served_code(const struct admin_status *status)
{
    int code = 0;
    for (size_t i = 0; i < status->map->n_groups; i++) {
        if (leader_of(status, status->map->groups[i]->id) == 0)
            code = 1;
    }
    return code;
}

int admin_shard_list_main(int argc, char **argv)
{
    static struct admin_target target;
    static struct admin_status status;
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
    struct admin_command_line line;
    int code = admin_command_line_read(&usage, NULL /* json_help */, argc, argv, &line);
    if (code >= 0)
        return code;
    code = admin_look(&line.where, &target, &status);
    if (code != 0)
        return code;
    struct admin_ring_usage used;
    admin_usage_ask(&status, &used);
    if (line.json)
        list_print_json(&status, &used);
    else
        list_print(&status, &used);
    admin_usage_free(&used);
    code = served_code(&status);
    admin_status_free(&status);
    return code;
}
