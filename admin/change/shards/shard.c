#include "admin/change/shards/shard.h"

#include <stdio.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/protocols.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/call.h"
#include "admin/client/look.h"
#include "admin/client/map.h"
#include "admin/client/name_wait.h"
#include "admin/inspect/status/order.h"
#include "lib/base/entropy.h"
#include "ring/cluster/map.h"
#include "ring/cluster/recovery.h"

enum {
    SAFE_REPLICAS = 3, /* With three replicas, the shard still has a majority after one is lost. */
    ADD_COUNT_MAX = 64,
    WATCH_MS = 200,
    TIMEOUT_MS_DEFAULT = 60000,
};

/* ---- What is there ---- */

struct admin_shard_vnodes admin_shard_vnodes_of(const struct cluster_map *map, uint32_t shard)
{
    struct admin_shard_vnodes vnodes = {0, 0};
    for (size_t i = 0; i < admin_map_vnode_count(map); i++) {
        vnodes.owned += map->owners[i] == shard;
        vnodes.wanted += map->targets[i] == shard;
    }
    return vnodes;
}

static bool replica_runs(const struct admin_status *status,
                         const struct cluster_map_replica *replica)
{
    for (size_t i = 0; i < status->count; i++) {
        const Torc__Wire__StatusReply *reply = status->nodes[i].reply;
        for (size_t j = 0; reply != NULL && j < reply->n_replicas; j++) {
            const Torc__Wire__ReplicaStatus *found = reply->replicas[j];
            if (found->replica == replica->id)
                return found->role != 0 && (found->serving || found->trouble[0] == '\0');
        }
    }
    return false;
}

struct admin_text admin_shard_lack(const struct admin_status *status, uint32_t shard)
{
    const struct cluster_map_group *group = admin_map_group(status->map, shard);
    size_t running = 0;
    if (group == NULL)
        return admin_text("no node that answers knows it yet");
    if (group->closing)
        return admin_text("it is being removed");
    for (size_t i = 0; i < group->replica_count; i++)
        running += replica_runs(status, &group->replicas[i]);
    bool leads = admin_status_is_led(status, shard);
    if (leads && running == group->replica_count)
        return admin_text("");
    return admin_text("%zu of %u replicas run, %s", running, group->replica_count,
                      leads ? "one leads" : "none leads yet");
}

/* ---- Adding ---- */

struct admin_shard_addition {
    uint32_t id, nodes[ADMIN_SHARD_REPLICAS_MAX];
    uint32_t replica_count;
    uint32_t consensus; /* enum cluster_consensus. */
    uint64_t command;   /* See added_by in ring/cluster/map.h. */
};

struct additions {
    struct admin_shard_addition items[ADD_COUNT_MAX];
    uint32_t count, replica_count;
    uint32_t consensus; /* enum cluster_consensus. 0 until it is chosen, unless it was given. */
    uint64_t command;   /* Random, and not 0. Tells this command's shards from those of others. */
    uint32_t roomless;  /* As in struct admin_shard_nodes. */
    bool may_crowd, is_crowded; /* --force was given; it was needed. */
};

/* Raises the limits of the rule by the least step, first for zones. False: they forbid nothing any more. */
static bool loosen(struct cluster_spread *rule, uint32_t size)
{
    struct cluster_spread_limit *limit = &rule->limits[size];
    if (limit->zone < size)
        limit->zone++;
    else if (limit->host < size)
        limit->host++;
    else
        return false;
    return true;
}

static int refuse_for_nodes(const struct admin_shard_nodes *nodes, uint32_t replica_count,
                            bool force_helps)
{
    if (force_helps)
        admin_fail("the nodes that can take a replica are on too few hosts or in too few zones. "
                   "Start or repair the nodes below, or add --force");
    else
        admin_fail("%u replicas need %u nodes, and fewer can take one. Start or repair the nodes "
                   "below, or give a lower number with --replicas",
                   replica_count, replica_count);
    for (size_t j = 0; j < nodes->count; j++) {
        if (nodes->items[j].obstacle != NULL)
            fprintf(stderr, "  node %u takes no replica: it %s\n", nodes->items[j].id,
                    nodes->items[j].obstacle);
    }
    return 1;
}

static int additions_place(const struct admin_status *status, struct additions *additions)
{
    static struct admin_shard_nodes nodes;
    admin_shard_nodes_read(status, &nodes);
    admin_shard_nodes_mind_room(status, additions->count, &nodes);
    for (uint32_t i = 0; i < additions->count; i++) {
        struct admin_shard_addition *addition = &additions->items[i];
        *addition = (struct admin_shard_addition){.id = status->map->next_group + i,
                                                  .replica_count = additions->replica_count,
                                                  .consensus = additions->consensus,
                                                  .command = additions->command};
        while (!admin_shard_nodes_choose(&nodes, additions->replica_count, addition->nodes)) {
            if (!loosen(&nodes.rule, additions->replica_count))
                return refuse_for_nodes(&nodes, additions->replica_count, false /* force_helps */);
            additions->is_crowded = true;
        }
    }
    additions->roomless = nodes.roomless;
    return additions->is_crowded && !additions->may_crowd
               ? refuse_for_nodes(&nodes, additions->replica_count, true /* force_helps */)
               : 0;
}

/* Chooses nodes for all new shards. Returns 0, or 1 after it has printed what is wrong. */
static int additions_plan(const struct admin_status *status, struct additions *additions)
{
    const struct cluster_map *map = status->map;
    if (additions->replica_count == 0) { /* As many replicas as the newest shard keeps. */
        const struct cluster_map_group *newest = &map->groups[map->group_count - 1];
        for (size_t i = 0; i < newest->replica_count; i++)
            additions->replica_count += newest->replicas[i].fate != CLUSTER_LEAVES;
    }
    if (additions->replica_count > ADMIN_SHARD_REPLICAS_MAX)
        additions->replica_count = ADMIN_SHARD_REPLICAS_MAX;
    return additions_place(status, additions);
}

void admin_shard_explain_number(uint32_t id, FILE *out)
{
    if (id % cluster_recovery_group_base(1) == 0)
        fprintf(out,
                "Shard numbers continue at %u after the recovery, since lost nodes may have used "
                "lower ones.\n",
                id);
}

static void additions_print(const struct additions *additions, FILE *out)
{
    fprintf(out, "To be added, %u %s:\n", additions->count,
            additions->count == 1 ? "shard" : "shards");
    for (uint32_t i = 0; i < additions->count; i++) {
        fprintf(out, "  shard %u, with replicas on nodes", additions->items[i].id);
        for (uint32_t j = 0; j < additions->replica_count; j++)
            fprintf(out, " %u", additions->items[i].nodes[j]);
        fprintf(out, " (%s)\n", admin_consensus_name(additions->consensus));
    }
    admin_shard_explain_number(additions->items[0].id, out);
    if (additions->is_crowded)
        admin_harm(ADMIN_IS_DOUBTFUL,
                   "That is too many replicas on one host or in one zone. `torc-admin replica "
                   "balance` moves them once all nodes are back.");
    if (additions->roomless != 0)
        admin_harm(ADMIN_IS_DOUBTFUL,
                   "Node %u has too little room on its disk for a new shard's share of the "
                   "data.",
                   additions->roomless);
    if (additions->replica_count < SAFE_REPLICAS)
        admin_harm(ADMIN_IS_DOUBTFUL,
                   "With %u %s a shard stops serving when one node stops, and the loss of a "
                   "disk can lose its data; with %d or more it continues.",
                   additions->replica_count, additions->replica_count == 1 ? "replica" : "replicas",
                   SAFE_REPLICAS);
}

/* Returns true if an earlier try of this command has added the shard, and only the answer was lost. */
static bool is_made(const struct admin_target_options *where,
                    const struct admin_shard_addition *addition)
{
    static struct admin_target target;
    static struct admin_status status;
    if (admin_look(where, &target, &status) != 0)
        return false;
    const struct cluster_map_group *group = admin_map_group(status.map, addition->id);
    bool own = group != NULL && group->added_by == addition->command;
    admin_status_free(&status);
    return own;
}

/* TORC_EXISTS: another command has taken the id, or this one in an earlier try. */
static enum torc_status addition_send(const struct cluster_map *map,
                                      struct admin_shard_addition addition,
                                      char ret_text[ADMIN_PLACE_TEXT_SIZE], bool *ret_repeated)
{
    Torc__Wire__AddGroup change = TORC__WIRE__ADD_GROUP__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.id = addition.id;
    place.change_case = TORC__WIRE__PLACE__CHANGE_ADD_GROUP;
    place.add_group = &change;
    change.id = addition.id;
    change.consensus = addition.consensus;
    change.nodes = addition.nodes;
    change.n_nodes = addition.replica_count;
    change.command = addition.command;
    return admin_place_repeated(map, &place, ADMIN_PLACE_TIMEOUT_MS, ret_text, ret_repeated);
}

static int additions_make(const struct admin_target_options *where, const struct cluster_map *map,
                          const struct additions *additions)
{
    struct admin_text text;
    for (uint32_t i = 0; i < additions->count; i++) {
        const struct admin_shard_addition *addition = &additions->items[i];
        bool repeated;
        enum torc_status status = addition_send(map, *addition, text.text, &repeated);
        if (status == TORC_OK || (status == TORC_EXISTS && repeated && is_made(where, addition)))
            continue;
        if (status == TORC_EXISTS || status == TORC_STALE)
            text = admin_text("another command changed the shards meanwhile");
        return admin_fail("shard %u was not added, %u others were: %s. `torc-admin shard list` "
                          "shows what is there",
                          addition->id, i, text.text);
    }
    return 0;
}

static int wait_until_serving(const struct admin_target_options *where, uint32_t shard,
                              uint64_t deadline_ms)
{
    static struct admin_target target;
    static struct admin_status status;
    struct admin_wait wait = admin_wait_until(deadline_ms, WATCH_MS);
    for (;;) {
        int code = admin_look(where, &target, &status);
        if (code != 0)
            return code;
        struct admin_text lack = admin_shard_lack(&status, shard);
        bool ready = lack.text[0] == '\0';
        admin_status_free(&status);
        struct admin_text line = admin_text("shard %u: %s", shard, ready ? "serves" : lack.text);
        admin_wait_say(&wait, "%s", line.text);
        if (ready)
            return 0;
        if (!admin_wait_next(&wait))
            return admin_fail("%s. The shard is added, and will serve by itself when nothing "
                              "prevents it; `torc-admin status` says what is wrong",
                              line.text);
    }
}

static json_t *additions_json(const struct additions *additions)
{
    json_t *shards = json_array();
    for (uint32_t i = 0; i < additions->count; i++) {
        json_t *nodes = json_array();
        for (uint32_t j = 0; j < additions->replica_count; j++)
            json_array_append_new(nodes, json_integer(additions->items[i].nodes[j]));
        ADMIN_JSON_APPEND(shards, "shard", additions->items[i].id, "nodes", nodes, "consensus",
                          admin_consensus_name(additions->consensus));
    }
    return shards;
}

struct add_options {
    struct admin_target_options where;
    uint64_t timeout_ms;
    bool detach;
};

static int add(const struct add_options *options, struct additions *additions)
{
    static struct admin_target target;
    static struct admin_status status;
    admin_name_wait_allow(options->timeout_ms);
    int code = admin_look(&options->where, &target, &status);
    if (code != 0)
        return code;
    if (additions->consensus == 0)
        additions->consensus = status.map->groups[0].consensus;
    code = admin_status_order_refuse(status.map);
    if (code == 0)
        code = additions_plan(&status, additions);
    if (code == 0) {
        additions_print(additions, admin_out());
        admin_json_plan(
            ADMIN_JSON("added", additions_json(additions), "crowded", additions->is_crowded));
        code = admin_agree("Add them?") ? 0 : 1;
    }
    if (code == 0)
        code = additions_make(&options->where, status.map, additions);
    admin_status_free(&status);
    uint64_t deadline_ms = admin_now_ms() + options->timeout_ms;
    for (uint32_t i = 0; i < additions->count && code == 0 && !options->detach; i++)
        code = wait_until_serving(&options->where, additions->items[i].id, deadline_ms);
    if (code != 0)
        return code;
    if (admin_is_json)
        admin_json_print(ADMIN_JSON("added", additions_json(additions), "serving",
                                    json_boolean(!options->detach)));
    else
        admin_print(
            stdout,
            "Added. The new shards own no keys yet: `torc-admin rebalance` gives them their "
            "share.\n");
    return 0;
}

int admin_shard_add_main(int argc, char **argv)
{
    static struct additions additions;
    struct add_options add_options = {.timeout_ms = TIMEOUT_MS_DEFAULT};
    uint64_t count = 1, replicas = 0;
    const char *consensus = NULL;
    bool force = false;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(add_options.where),
        {"--count", ADMIN_OPTION_NUMBER, "N", "how many shards (1)", &count, 1, ADD_COUNT_MAX},
        {"--replicas", ADMIN_OPTION_NUMBER, "R", "replicas of each (as the newest shard has)",
         &replicas, 1, ADMIN_SHARD_REPLICAS_MAX},
        ADMIN_TEXT_OPTION("--consensus", "NAME", "paxos or raft, for ever (as `init` chose)",
                          &consensus),
        ADMIN_FLAG_OPTION("--force", "even if too few hosts or zones are up to keep replicas apart",
                          &force),
        ADMIN_FLAG_OPTION("--detach", "do not wait until they serve", &add_options.detach),
        {"--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",
         "how long to wait for that (60s)", &add_options.timeout_ms, 1, BASE_HOUR_MS},
    };
    static const struct admin_usage usage = {
        "torc-admin shard add [--count N] [--replicas R] [--consensus NAME] [OPTIONS]",
        "Adds shards to a running cluster, on the nodes that have the fewest replicas. It shows\n"
        "what it will do, and then waits until the new shards serve. Clients notice nothing.\n"
        "A new shard owns no keys: `torc-admin rebalance` gives it its share. Called again, it\n"
        "adds more. Of two commands that plan the same shard at once, one adds it and the other\n"
        "fails. Once it has asked, Ctrl-C stops only the waiting.\n"
        "\n"
        "Exit status:\n"
        "  0  they were added, and serve (with --detach: were added)\n"
        "  1  something did not work, or the answer was not yes; it says what was done\n"
        "  2  the command line or a file is wrong, and nothing was done\n"
        "\n"
        "Fields of --json:\n"
        "  added[]  shard (its id), nodes (with its replicas) and consensus\n"
        "  serving  true: they were seen to serve; false with --detach\n"
        "  plan     only with --dry-run: added[], and crowded (whether --force is needed)\n",
        "  torc-admin shard add\n"
        "  torc-admin shard add --count 3 --yes --json\n"
        "  torc-admin shard add --consensus raft\n"
        "  torc-admin shard add --nodes tcp://10.0.0.1:7380 --replicas 5 --detach\n",
        0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    additions = (struct additions){
        .count = (uint32_t)count, .replica_count = (uint32_t)replicas, .may_crowd = force};
    base_entropy_fill(&additions.command, sizeof(additions.command));
    additions.command |= 1;
    code = admin_consensus_option(consensus, &additions.consensus);
    return code != 0 ? code : add(&add_options, &additions);
}
