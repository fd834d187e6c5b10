#include "admin/inspect/status/health.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/lag.h"
#include "admin/client/level.h"
#include "admin/client/machines.h"
#include "admin/client/map.h"
#include "admin/client/mark.h"
#include "admin/client/members.h"
#include "admin/client/names.h"
#include "admin/client/redundancy.h"
#include "admin/client/target.h"
#include "admin/inspect/status/advice.h"
#include "admin/inspect/status/blocked.h"
#include "admin/inspect/status/notes.h"
#include "admin/inspect/status/order.h"
#include "admin/inspect/status/rebuilds.h"
#include "admin/inspect/status/history.h"
#include "admin/inspect/status/room.h"
#include "admin/inspect/status/routers.h"
#include "admin/inspect/status/settings.h"
#include "lib/base/advice.h"
#include "lib/net/address.h"
#include "lib/wire/op.h"
#include "lib/wire/troubles.h"
#include "ring/cluster/map.h"

enum {
    CLOCK_OFFSET_MS_MAX = 2000,
    /* A failover and a request's usual timeout are both shorter. problems.def names both limits. */
    LOCK_AGE_MS_MAX = 10000,
    LOST_NAMED_MAX = 16,
};

const char *admin_health_name(enum admin_health_state state)
{
    return state == ADMIN_HEALTHY    ? "healthy"
           : state == ADMIN_DEGRADED ? "degraded"
                                     : "unavailable";
}

static struct admin_about of_group(enum admin_code code, uint32_t group)
{
    return (struct admin_about){.code = code, .node = ADMIN_NO_NODE, .group = group};
}

static struct admin_about of_replica(enum admin_code code, uint32_t node, uint32_t group)
{
    return (struct admin_about){.code = code, .node = node, .group = group};
}

/* ---- The troubles that nodes report ---- */

static const struct trouble {
    enum admin_code code;
    bool has_advice;
} troubles[] = {
#define TROUBLE(name, problem, has_advice, ...) {ADMIN_##problem, has_advice},
#include "lib/wire/troubles.def"
#undef TROUBLE
};

/* Version 0.23 sends no code, and a later one may send one that is unknown here. The other fields then tell the problem. */
static bool is_known(uint32_t trouble_code)
{
    return trouble_code != WIRE_TROUBLE_NONE && trouble_code < WIRE_TROUBLE_COUNT;
}

static struct trouble node_trouble(const struct admin_node_report *report)
{
    if (is_known(report->trouble_code))
        return troubles[report->trouble_code];
    /* A node that has not opened its state reports no map. */
    return (struct trouble){report->map_version != 0 ? ADMIN_NODE_REMOVED : ADMIN_STATE_DAMAGED,
                            true};
}

static struct trouble replica_trouble(const struct admin_node_report *report,
                                      const struct admin_replica_report *replica)
{
    if (is_known(replica->trouble_code))
        return troubles[replica->trouble_code];
    if (replica->lost)
        return (struct trouble){replica->has_generation ? ADMIN_STATE_DAMAGED : ADMIN_REPLICA_LOST,
                                true};
    /* Only the troubles of the replica itself have a time. */
    if (replica->trouble_since_ms == 0)
        return troubles[replica->serving ? WIRE_TROUBLE_REFUSES_WRITES : WIRE_TROUBLE_BEING_BUILT];
    return (struct trouble){report->disk_full ? ADMIN_DISK_FULL : ADMIN_GROUP_DEGRADED,
                            report->hold != 0};
}

static void replica_trouble_judge(const struct admin_node_report *report,
                                  const struct admin_replica_report *replica, bool is_outage,
                                  struct admin_health *health)
{
    const struct trouble trouble = replica_trouble(report, replica);
    struct admin_about about = of_replica(trouble.code, report->node, replica->group);
    struct admin_text advice = {""};
    if (replica->lost && !trouble.has_advice)
        advice = admin_text("%s gives it a replacement now, or its node does within 15 seconds "
                            "unless replace_after is 0 (see docs/run/repair.md)",
                            ADMIN_COMMAND("replica replace %u %u", replica->group, report->node));
    about.is_outage = is_outage;
    about.has_advice = trouble.has_advice;
    ADMIN_HEALTH_ADVISE(
        health, about,
        admin_text("node %u, shard %u: %s", report->node, replica->group, replica->trouble), "; ",
        "%s", advice.text);
}

/* ---- Shards and nodes ---- */

/* Both sides report a contradiction. If the leader does, one problem is enough, and it names the side that does not serve. */
static void contradiction_judge(const struct admin_status *status, uint32_t node,
                                const struct admin_replica_report *replica,
                                struct admin_health *health)
{
    const struct admin_replica_report *leader = admin_status_shard(status, replica->group).leader;
    uint32_t other = replica->contradicted_by;
    if (leader == replica) {
        other = node;
        node = replica->contradicted_by;
    } else if (leader != NULL &&
               (leader->contradicted_by == node || leader->contradicted_by == other)) {
        return;
    }
    ADMIN_HEALTH_ADVISE(health, of_replica(ADMIN_LOG_CONTRADICTED, node, replica->group),
                        admin_text("node %u has decided other entries of shard %u than node %u, so "
                                   "acknowledged writes may be missing",
                                   node, replica->group, other),
                        ": ",
                        "copy its data directory before you replace anything (docs/run/repair.md)");
}

/* Reports vnodes of which a move has lost or changed keys, as the leader says. */
static void copies_judge(const struct admin_replica_report *leader, struct admin_health *health)
{
    for (size_t i = 0; i < leader->move_count; i++) {
        const struct admin_move_report *move = &leader->moves[i];
        if (!move->differs)
            continue;
        ADMIN_HEALTH_ADVISE(
            health, of_group(ADMIN_COPY_DIFFERS, leader->group),
            admin_text("vnode %u has moved from shard %u to %u, and what arrived there is not what "
                       "left. The old copy is kept, and moves are paused",
                       move->vnode, move->from, move->to),
            ". ",
            "Do not resume them before you have read \"A moved vnode that differs\" in "
            "docs/run/repair.md");
    }
}

/* Returns the advice for a cluster that has lost a majority, with the nodes that are missing. */
static struct admin_text no_majority_help(const struct admin_status *status)
{
    struct admin_text lost = {""};
    size_t count = 0;
    for (size_t i = 0; status->map != NULL && i < status->map->node_count; i++) {
        const struct cluster_map_node *node = &status->map->nodes[i];
        if (!node->lost && admin_status_with_data(status, node->id) == NULL &&
            count++ < LOST_NAMED_MAX)
            admin_text_add(&lost, "%s%u", count == 1 ? "" : ",", node->id);
    }
    return admin_text("No node can be replaced without a majority. If the data of the missing "
                      "nodes is gone, %s prints a plan",
                      ADMIN_COMMAND("recover --lost %.200s",
                                    count == 0 || count > LOST_NAMED_MAX ? "NODES" : lost.text));
}

/* Returns a node whose replica follows this member of the group, or 0. */
static uint32_t follower_of(const struct admin_status *status, uint32_t group, uint64_t member)
{
    for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);) {
        if (at.replica->group == group && at.replica->leader == member)
            return at.report->node;
    }
    return 0;
}

/* If no proxy is found, a broken link may hide a leader that serves all clients. The usual advice would then
 * point to `recover`. The problem stays an outage, since a leader that has just died looks the same. */
static bool hidden_leader_judge(const struct admin_status *status,
                                const struct cluster_map_group *group, struct admin_health *health)
{
    for (size_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *member = &group->replicas[i];
        uint32_t follower = follower_of(status, group->id, member->id);
        if (follower == 0 || admin_status_with_data(status, member->node) != NULL)
            continue;
        ADMIN_HEALTH_ADVISE(health, admin_about_outage(of_group(ADMIN_GROUP_LEADERLESS, group->id)),
                            admin_text("shard %u has no leader that answers this machine, but node "
                                       "%u still follows node %u",
                                       group->id, follower, member->node),
                            ": ",
                            "if that lasts, a link is broken, and clients may be served. Run %s on "
                            "the machine of node %u",
                            ADMIN_COMMAND("status"), follower);
        return true;
    }
    return false;
}

/* A group needs a leader without trouble, and for that a majority of its replicas in the map. */
static void group_judge(const struct admin_status *status, const struct admin_shard *shard,
                        struct admin_health *health)
{
    const uint32_t id = shard->id;
    const struct cluster_map_group *group = shard->group;
    const struct admin_replica_report *leader = shard->leader;
    if (leader != NULL) {
        if (leader->trouble[0] != '\0')
            replica_trouble_judge(shard->leader_report, leader, true /* is_outage */, health);
        copies_judge(leader, health);
        if (leader->clock_ahead_ms > 0)
            ADMIN_HEALTH_ADD(health, of_group(ADMIN_GROUP_CLOCK_WRONG, id),
                             "the clock of shard %u is %s ahead of the nodes' clocks, so its keys "
                             "expire late (docs/run/repair.md)",
                             id, admin_duration(leader->clock_ahead_ms).text);
        if (leader->lock_age_ms > LOCK_AGE_MS_MAX)
            ADMIN_HEALTH_ADVISE(
                health, of_group(ADMIN_TRANSACTION_OLD, id),
                admin_text(
                    "a transaction that shard %u coordinates has held locks in shard %u for %s",
                    leader->lock_coordinator, id, admin_duration(leader->lock_age_ms).text),
                ": ", "%s says what it waits for (docs/run/troubleshooting.md)",
                ADMIN_COMMAND("txn list"));
        return;
    }
    if (admin_redundancy_group_starts(status, id))
        return;
    struct consensus_tally tally = admin_members_tally(status, group);
    uint32_t voters = tally.voters, missing = voters - tally.present;
    if (group != NULL && tally.present > voters / 2 && hidden_leader_judge(status, group, health))
        return;
    struct admin_about about = admin_about_outage(of_group(ADMIN_GROUP_LEADERLESS, id));
    for (size_t i = 0; group != NULL && i < group->replica_count; i++)
        about.lacks_node |= admin_status_with_data(status, group->replicas[i].node) == NULL;
    if (missing == 0)
        ADMIN_HEALTH_ADD(health, about, "shard %u has no leader that serves", id);
    else
        ADMIN_HEALTH_ADD(health, about,
                         "shard %u has no leader that serves: %u of its %u replicas are missing, "
                         "and it needs %u",
                         id, missing, voters, voters / 2 + 1);
}

/* Says since when the other nodes have not heard the node, and when they replace its replicas. */
static struct admin_text silence_text(const struct admin_status *status, uint32_t id)
{
    const struct admin_node_report *judge = admin_status_judge(status);
    uint64_t unheard_ms = admin_report_unheard_ms(judge, id);
    if (unheard_ms != 0 && judge->replace_after_ms > 0)
        return admin_text(
            ". It has been unreachable for %s; after %s, other nodes take its replicas if "
            "there are enough of them",
            admin_duration(unheard_ms).text, admin_duration(judge->replace_after_ms).text);
    return admin_text("");
}

static uint32_t state_of(const struct cluster_map *map, uint32_t id)
{
    const struct cluster_map_node *node = admin_map_node(map, id);
    return node == NULL ? CLUSTER_NODE_ACTIVE : node->state;
}

/* Whether a recovery has left the node out. Its replicas in the map only keep places for their replacements. */
static bool is_lost(const struct cluster_map *map, uint32_t id)
{
    const struct cluster_map_node *node = admin_map_node(map, id);
    return node != NULL && node->lost;
}

/* Whether a node without a number answers at the address. */
static bool is_new_at(const struct admin_status *status, const char *address)
{
    for (size_t i = 0; i < status->count; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (node->report != NULL && node->report->node == 0 && strcmp(node->address, address) == 0)
            return true;
    }
    return false;
}

/* A node with an empty data directory has no access record, so it admits only the cluster key. It refuses a key
 * that the nodes with a map admit, such as the admin key of a profile. */
static bool seems_new(const struct admin_status *status, const struct admin_status_node *node)
{
    return node->report == NULL && status->map != NULL && node->failure == ADMIN_FAILURE_STRANGER;
}

/* Whether the node runs, has no map, and is not in the place of a node of the map. */
static bool is_newcomer(const struct admin_status *status, const struct admin_status_node *node)
{
    if (node->report != NULL ? node->report->initialised : !seems_new(status, node))
        return false;
    for (size_t i = 0; status->map != NULL && i < status->map->node_count; i++) {
        const struct cluster_map_node *known = &status->map->nodes[i];
        if (known->id == admin_status_node_id(node) || strcmp(known->address, node->address) == 0)
            return false;
    }
    return true;
}

static const char any_machine[] = "MACHINE";

/* Returns what follows `replace --with`: a new node that waits already, or else any_machine. */
static const char *replacement_of(const struct admin_status *status)
{
    for (size_t i = 0; i < status->count; i++) {
        if (is_newcomer(status, &status->nodes[i]))
            return status->nodes[i].address;
    }
    return any_machine;
}

/* `grow` refuses while a node is unreachable, and a new machine is then most likely meant to replace that node. */
static struct admin_text newcomer_help(const struct admin_status *status, const char *address)
{
    struct admin_text text = admin_text("%s takes it in", ADMIN_COMMAND("grow %s", address));
    for (size_t i = 0; i < status->map->node_count; i++) {
        const uint32_t id = status->map->nodes[i].id;
        if (admin_status_with_data(status, id) != NULL ||
            admin_map_replicas_on(status->map, id) == 0)
            continue;
        const struct admin_dead_name dead = admin_names_dead(status, id);
        admin_text_add(&text, ". If %s %s is gone for good, run %s instead",
                       dead.is_machine ? "machine" : "node", dead.text,
                       ADMIN_COMMAND("replace %s --with %s", dead.text, address));
        break;
    }
    return text;
}

/*
 * Reports a disk as "nearly full" when its free space is less than twice what the node needs, so
 * that the operator has time to act. One full disk stops no writes while the other nodes have room.
 * Leaders report when the writes of their groups stop.
 */
static void disk_judge(const struct admin_status *status, const struct admin_status_node *node,
                       struct admin_health *health)
{
    const struct admin_node_report *report = node->report;
    struct admin_text free = admin_bytes(report->disk_free_bytes);
    struct admin_text needed = admin_bytes(report->disk_needed_bytes);
    if (report->disk_full)
        ADMIN_HEALTH_ADVISE(
            health, admin_about_node(ADMIN_DISK_FULL, report->node),
            admin_text("the disk of node %u at %s is full: %s are free and it needs %s",
                       report->node, node->address, free.text, needed.text),
            "; ",
            "delete keys or free space before other disks are full too. %s moves the node to a "
            "larger one",
            ADMIN_COMMAND("replace %u --with %s", report->node, replacement_of(status)));
    else if (report->disk_free_bytes / 2 < report->disk_needed_bytes)
        ADMIN_HEALTH_ADVISE(
            health, admin_about_node(ADMIN_DISK_LOW, report->node),
            admin_text("the disk of node %u at %s is nearly full: %s are free, and with less than "
                       "%s it counts as full",
                       report->node, node->address, free.text, needed.text),
            "; ", "free space, or enlarge the disk. %s moves the node to a larger one",
            ADMIN_COMMAND("replace %u --with %s", report->node, replacement_of(status)));
}

/* Explains why a node has no map. `format` draws a new storage id. So a node whose id differs from the one in the
 * map was formatted again. */
static void mapless_judge(const struct admin_status *status, const struct admin_status_node *node,
                          struct admin_health *health)
{
    const uint32_t id = node->report->node;
    const struct admin_text mapless = admin_text("node %u at %s has no map", id, node->address);
    const struct admin_text unlisted =
        admin_text("%s, and the cluster's map does not have this node", mapless.text);
    const struct admin_about about = admin_about_node(ADMIN_NODE_MAPLESS, id);
    const struct cluster_map_node *known = admin_map_node(status->map, id);
    bool is_same =
        known != NULL && memcmp(&known->storage, &node->report->storage, WIRE_ID_SIZE) == 0;
    if (status->map == NULL)
        ADMIN_HEALTH_ADVISE(health, about, mapless, ". ", "%s", ADMIN_MAPLESS_HELP);
    else if (is_same && known->joined)
        ADMIN_HEALTH_ADVISE(health, about, admin_text("%s yet", mapless.text), ": ",
                            "the other nodes must reach its address");
    else if (is_same)
        ADMIN_HEALTH_ADVISE(health, about, admin_text("%s: `init` did not reach it", mapless.text),
                            "; ", "repeat the same `init`");
    else if (known != NULL)
        ADMIN_HEALTH_ADVISE(
            health, about,
            admin_text("%s: it was formatted again after its data was lost", mapless.text), ". ",
            "%s",
            admin_members_allow_repair(status, id) ? ADMIN_LOST_HELP
                                                   : no_majority_help(status).text);
    else if (!admin_members_allow_repair(status, id))
        ADMIN_HEALTH_ADVISE(health, about, unlisted, ". ",
                            "It can join when shard 0 has a majority again");
    else
        ADMIN_HEALTH_ADVISE(health, about, unlisted, ": ", "%s",
                            newcomer_help(status, node->address).text);
}

/* If the map has a node at this address, silent_judge reports that one. */
static void numberless_judge(const struct admin_status *status,
                             const struct admin_status_node *node, struct admin_health *health)
{
    char host[CLUSTER_HOST_SIZE];
    struct admin_about about = admin_about_node(ADMIN_NODE_MAPLESS, ADMIN_NO_NODE);
    about.machine = node->report != NULL && admin_names_is_plain(node->report->host)
                        ? node->report->host
                        : net_address_host(node->address, host);
    if (status->map == NULL)
        ADMIN_HEALTH_ADVISE(health, about,
                            admin_text("the node at %s is new, and waits for `init` of a new "
                                       "cluster, or for `grow` or `replace` of one that exists",
                                       node->address),
                            ". ", "For a new cluster, %s", admin_advice_init().text);
    else if (node->id == 0 || state_of(status->map, node->id) == CLUSTER_NODE_REMOVED)
        ADMIN_HEALTH_ADVISE(
            health, about,
            admin_text("the node at %s %s new", node->address,
                       node->report != NULL ? "is" : "does not admit this key, so it is probably"),
            ": ", "%s", newcomer_help(status, node->address).text);
}

/* Reports a node of the map at whose address a node with an empty data directory runs. */
static void wiped_judge(const struct admin_status *status, const struct admin_status_node *node,
                        struct admin_health *health)
{
    struct admin_text help = {""};
    const struct admin_dead_name dead = admin_names_dead(status, node->id);
    if (admin_members_allow_repair(status, node->id))
        admin_text_add(&help, "If the data is lost, run %s",
                       ADMIN_COMMAND("replace %s --with %s", dead.text, node->address));
    else
        help = no_majority_help(status);
    ADMIN_HEALTH_ADVISE(
        health, admin_about_node(ADMIN_NODE_SILENT, node->id),
        admin_text("node %u at %s %s", node->id, node->address,
                   seems_new(status, node)
                       ? "does not admit this key, though other nodes do, so its data directory "
                         "is probably empty"
                       : "does not answer, but a new node with an empty data directory does"),
        ". ", "If the disk is only not mounted, mount it and restart the node. %s", help.text);
}

static void down_judge(const struct admin_status *status, const struct admin_status_node *node,
                       struct admin_health *health)
{
    const struct admin_dead_name dead = admin_names_dead(status, node->id);
    const struct admin_about silent = admin_about_node(ADMIN_NODE_SILENT, node->id);
    const struct admin_text finding =
        admin_text("node %u at %s %s", node->id, node->address, node->reason);
    const char *with = replacement_of(status);
    if (!admin_members_allow_repair(status, node->id))
        ADMIN_HEALTH_ADVISE(
            health, silent, finding, ": ",
            "%s; if it exits, its log says why. If it has another address now, run %s. %s",
            admin_advice_start(node->address).text,
            ADMIN_COMMAND("node address %u ADDRESS", node->id), no_majority_help(status).text);
    else if (status->map != NULL && admin_map_replicas_on(status->map, node->id) == 0)
        ADMIN_HEALTH_ADVISE(
            health, silent, admin_text("%s, and has no replicas", finding.text), ": ",
            "%s, or run %s", admin_advice_start(node->address).text,
            ADMIN_COMMAND("%s %s --dead", dead.is_machine ? "shrink" : "node remove", dead.text));
    else if (with == any_machine && admin_advice_dev_process(node->address) != 0)
        ADMIN_HEALTH_ADVISE(
            health, silent, finding, ": ",
            "%s; if it exits, its log says why. If its data is lost, run %s%s",
            admin_advice_start(node->address).text,
            ADMIN_COMMAND("dev replace s%zu", admin_advice_dev_process(node->address)),
            silence_text(status, node->id).text);
    else
        ADMIN_HEALTH_ADVISE(
            health, silent, finding, ": ",
            "%s; if it exits, its log says why. If it runs, check its address and the firewall. If "
            "it is gone for good, %srun %s%s",
            admin_advice_start(node->address).text,
            with == any_machine ? "set up a new machine (docs/run/growing.md#adding-machines) and "
                                : "",
            ADMIN_COMMAND("replace %s --with %s", dead.text, with),
            silence_text(status, node->id).text);
}

static void silent_judge(const struct admin_status *status, const struct admin_status_node *node,
                         struct admin_health *health)
{
    if (state_of(status->map, node->id) == CLUSTER_NODE_REMOVED)
        return;
    const struct admin_about silent = admin_about_node(ADMIN_NODE_SILENT, node->id);
    const struct admin_text finding =
        admin_text("node %u at %s %s", node->id, node->address, node->reason);
    const struct admin_status_node *other = admin_status_with_data(status, node->id);
    if (admin_failure_is_of_key(node->failure) && !seems_new(status, node))
        ADMIN_HEALTH_ADD(health, silent, "%s", finding.text);
    else if (node->failure == ADMIN_FAILURE_NAME)
        ADMIN_HEALTH_ADVISE(health, silent, finding, ": ",
                            ADMIN_NAME_HELP ". If the node has another address now, run %s",
                            ADMIN_COMMAND("node address %u ADDRESS", node->id));
    else if (other != NULL)
        ADMIN_HEALTH_ADVISE(health, admin_about_node(ADMIN_NODE_ADDRESS_WRONG, node->id),
                            admin_text("node %u runs at %s, but the cluster looks for it at %s",
                                       node->id, other->address, node->address),
                            ": ", "if it has moved, run %s",
                            ADMIN_COMMAND("node address %u %s", node->id, other->address));
    else if (admin_status_has_unfinished_recovery(status))
        ADMIN_HEALTH_ADVISE(health, silent, finding, ". ",
                            "If the unfinished recovery has left it out, keep it off. Otherwise "
                            "start it again with its data");
    else if (is_new_at(status, node->address) || seems_new(status, node))
        wiped_judge(status, node, health);
    else
        down_judge(status, node, health);
}

/* Whether each replica of the node has another active node to go to. */
static bool can_be_drained(const struct cluster_map *map, uint32_t node)
{
    uint32_t others = 0;
    for (uint32_t i = 0; map != NULL && i < map->node_count; i++)
        others += map->nodes[i].id != node && map->nodes[i].state == CLUSTER_NODE_ACTIVE;
    for (uint32_t g = 0; map != NULL && g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (group->replicas[i].node == node && others < group->replica_count)
                return false;
        }
    }
    return true;
}

static void slowness_judge(const struct cluster_map *map, const struct admin_node_report *report,
                           struct admin_health *health)
{
    static const struct {
        const char *name, *work, *part;
    } causes[] = {
        {"sync", "a sync", "the disk of its log"},
        {"read", "a read", "the disk of its state"},
        {"apply", "a write to RocksDB", "the disk of its state"},
        {"link", "a message to its peers", "its link for loss, saturation or a wrong MTU"},
        {"cpu", "a wait for the CPU", "its CPU quota, swapping, and pauses of its machine"},
    };
    for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++) {
        if (strcmp(report->slow_cause, causes[i].name) != 0)
            continue;
        ADMIN_HEALTH_ADVISE(
            health, admin_about_node(ADMIN_NODE_SLOW, report->node),
            admin_text("node %u is slow, and lets others lead: %s takes %u ms", report->node,
                       causes[i].work, report->slow_wait_ms),
            "; ", "check %s, or %s (docs/run/repair.md#a-slow-disk-or-link)", causes[i].part,
            can_be_drained(map, report->node)
                ? admin_text("drain the node with %s", ADMIN_COMMAND("node drain %u", report->node))
                      .text
                : admin_text("put another machine in its place with %s",
                             ADMIN_COMMAND("replace %u --with MACHINE", report->node))
                      .text);
        return;
    }
    ADMIN_HEALTH_ADD(health, admin_about_node(ADMIN_NODE_SLOW, report->node),
                     "node %u is slow, and lets others lead: a sync takes %u ms, a round trip %u "
                     "ms (docs/run/repair.md#a-slow-disk-or-link)",
                     report->node, report->disk_ms, report->link_ms);
}

/* Reports links that carry heartbeats, and yet lose other messages. */
static void proxies_judge(const struct admin_status *status, const struct admin_node_report *report,
                          struct admin_health *health)
{
    for (size_t i = 0; i < report->proxied_count; i++) {
        const struct admin_node_report *peer =
            admin_status_report(status, report->proxied_nodes[i]);
        if (peer != NULL && peer->uptime_ms > ADMIN_STARTED_MS &&
            admin_report_silence(report, peer->node) == NULL &&
            admin_report_silence(peer, report->node) == NULL)
            ADMIN_HEALTH_ADVISE(health, admin_about_node(ADMIN_LINK_DOWN, peer->node),
                                admin_text("node %u reaches node %u only through other nodes",
                                           report->node, peer->node),
                                ": ", "check the network between them, and its MTU");
    }
}

/* Reports what the node has measured about itself and its peers. */
static void measures_judge(const struct admin_status *status,
                           const struct admin_node_report *report, struct admin_health *health)
{
    struct admin_rebuilds rebuilds = {0};
    admin_rebuilds_add(&rebuilds, report);
    if (rebuilds.count > 0 && rebuilds.missing_bytes > 0)
        ADMIN_HEALTH_ADVISE(
            health, admin_about_node(ADMIN_NODE_COPYING, report->node),
            admin_text("node %u is %s", report->node, admin_rebuilds_text(&rebuilds).text), ". ",
            "Free space there, or choose another node with %s",
            ADMIN_COMMAND("replica replace SHARD %u --to NODE", report->node));
    else if (rebuilds.count > 0)
        ADMIN_HEALTH_ADD(health, admin_about_node(ADMIN_NODE_COPYING, report->node),
                         "node %u is %s", report->node, admin_rebuilds_text(&rebuilds).text);
    for (size_t i = 0; i < report->replica_count; i++) {
        if (report->replicas[i].count_differs)
            ADMIN_HEALTH_ADVISE(
                health, of_replica(ADMIN_REPLICA_DIFFERS, report->node, report->replicas[i].group),
                admin_text("shard %u has other rows on node %u than on its leader, so one of the "
                           "two has lost keys",
                           report->replicas[i].group, report->node),
                ": ", "run %s (docs/run/upgrading.md#missing-keys-from-earlier-versions)",
                ADMIN_COMMAND("verify"));
    }
    if (report->refuses_requesters)
        ADMIN_HEALTH_ADVISE(
            health, admin_about_node(ADMIN_REQUESTERS_REFUSED, report->node),
            admin_text("node %u refuses further routers and libtorc programs: it serves %u",
                       report->node, report->requesters),
            "; ", "stop some, or let programs share a router (docs/use/limits.md#the-cluster)");
    if (report->state_calls_unseen != 0)
        ADMIN_HEALTH_ADVISE(
            health, admin_about_node(ADMIN_STATE_CALLS_UNSEEN, report->node),
            admin_text("node %u does not see the calls of its RocksDB, so it cannot pace writes",
                       report->node),
            ": ", "run it with a supported version of RocksDB");
    if (report->slow)
        slowness_judge(status->map, report, health);
    if (report->no_time[0] != '\0' && report->uptime_ms <= ADMIN_STARTED_MS)
        ADMIN_HEALTH_ADVISE(health, admin_about_node(ADMIN_TIME_UNKNOWN, report->node),
                            admin_text("node %u sets no expiry: %s", report->node, report->no_time),
                            ". ", "It has only just started, so look again in a few seconds");
    else if (report->no_time[0] != '\0')
        ADMIN_HEALTH_ADD(health, admin_about_node(ADMIN_TIME_UNKNOWN, report->node),
                         "node %u sets no expiry: %s (docs/run/repair.md)", report->node,
                         report->no_time);
    uint64_t offset_ms = report->clock_ahead_ms < 0 ? -(uint64_t)report->clock_ahead_ms
                                                    : (uint64_t)report->clock_ahead_ms;
    if (offset_ms > CLOCK_OFFSET_MS_MAX)
        ADMIN_HEALTH_ADD(health, admin_about_node(ADMIN_CLOCK_WRONG, report->node),
                         "the clock of node %u is %s %s the others (docs/run/repair.md)",
                         report->node, admin_duration(offset_ms).text,
                         report->clock_ahead_ms < 0 ? "behind" : "ahead of");
    for (size_t i = 0; i < report->silent_count; i++) {
        const struct admin_silence *silent = &report->silent_peers[i];
        const struct admin_node_report *peer = admin_status_up(status, silent->node);
        if (peer != NULL && peer->uptime_ms > ADMIN_STARTED_MS)
            ADMIN_HEALTH_ADVISE(
                health, admin_about_node(ADMIN_LINK_DOWN, peer->node),
                admin_text("node %u has not heard node %u for %s, though both run", report->node,
                           peer->node, admin_duration(silent->silent_ms).text),
                ": ",
                "check the network between them, and that node %u finds node %u at its address",
                peer->node, report->node);
    }
}

/* A replica that is rebuilt or has other trouble is reported for that reason. */
static void lag_judge(const struct admin_status *status, uint32_t node,
                      const struct admin_replica_report *replica, struct admin_health *health)
{
    if (replica->trouble[0] != '\0' || replica->rebuild != NULL)
        return;
    const struct admin_lag lag =
        admin_lag_of(admin_status_shard(status, replica->group).leader, replica->replica);
    if (lag.is_behind)
        ADMIN_HEALTH_ADVISE(health, of_replica(ADMIN_REPLICA_BEHIND, node, replica->group),
                            admin_text("node %u needs about %s to catch up with shard %u, and "
                                       "writes would wait that long if another node failed",
                                       node, admin_duration(lag.catch_up_ms).text, replica->group),
                            ": ",
                            "stop no other node. If the time does not fall, check the node's disk "
                            "and link (docs/run/repair.md#a-replica-that-is-behind)");
}

/* Reports what keeps a node from taking part. Returns whether it has a number and answers. */
static bool presence_judge(const struct admin_status *status, const struct admin_status_node *node,
                           struct admin_health *health)
{
    uint32_t id = admin_status_node_id(node);
    if (node->younger)
        return false; /* births_judge reports this node. */
    if (admin_machines_is_stray(status, node))
        return false; /* admin_notes_add reports this address. */
    if (id == 0 && (node->report != NULL || seems_new(status, node))) {
        numberless_judge(status, node, health);
        return false;
    }
    if (state_of(status->map, id) != CLUSTER_NODE_ACTIVE &&
        admin_map_replicas_on(status->map, id) > 0 && !is_lost(status->map, id))
        ADMIN_HEALTH_ADVISE(health, admin_about_node(ADMIN_GROUP_MISPLACED, id),
                            admin_text("node %u%s gives its replicas up, and still has %u", id,
                                       node->report == NULL ? ", which is unreachable," : "",
                                       admin_map_replicas_on(status->map, id)),
                            "; ", "%s follows that, and says what blocks it",
                            ADMIN_COMMAND("node drain %u", id));
    if (node->report == NULL && id != 0) {
        silent_judge(status, node, health);
        return false;
    }
    if (node->report == NULL) {
        ADMIN_HEALTH_ADD(health, admin_about_node(ADMIN_NODE_SILENT, ADMIN_NO_NODE),
                         "the node at %s %s", node->address, node->reason);
        return false;
    }
    if (!node->report->initialised)
        mapless_judge(status, node, health);
    const struct trouble trouble = node_trouble(node->report);
    struct admin_about about = admin_about_node(trouble.code, id);
    about.has_advice = trouble.has_advice;
    if (admin_report_is_in_trouble(node->report))
        ADMIN_HEALTH_ADD(health, about, "node %u at %s: %s", id, node->address,
                         node->report->trouble);
    disk_judge(status, node, health);
    return true;
}

/* Whether another problem covers the replica's trouble, or the trouble is only that the shard is new. */
static bool is_left_out(const struct admin_status *status, const struct admin_node_report *report,
                        const struct admin_replica_report *replica)
{
    if (replica->rebuild != NULL || admin_status_is_leader(status, replica))
        return true;
    return replica_trouble(report, replica).code == ADMIN_GROUP_DEGRADED &&
           (replica->contradicted_by != 0 ||
            admin_redundancy_group_starts(status, replica->group) ||
            (replica->decided == 0 && admin_redundancy_group_is_empty(status, replica->group)));
}

static void node_judge(const struct admin_status *status, const struct admin_status_node *node,
                       struct admin_health *health)
{
    const uint32_t id = admin_status_node_id(node);
    if (!presence_judge(status, node, health))
        return;
    measures_judge(status, node->report, health);
    proxies_judge(status, node->report, health);
    for (size_t i = 0; i < node->report->replica_count; i++) {
        const struct admin_replica_report *replica = &node->report->replicas[i];
        if (replica->contradicted_by != 0)
            contradiction_judge(status, id, replica, health);
        lag_judge(status, id, replica, health);
        if (replica->trouble[0] != '\0' && !is_left_out(status, node->report, replica))
            replica_trouble_judge(node->report, replica, false /* is_outage */, health);
    }
}

static void births_judge(const struct admin_status *status, struct admin_health *health)
{
    const struct admin_text text = admin_births_text(status);
    if (text.text[0] != '\0')
        ADMIN_HEALTH_ADD(health, admin_about_cluster(ADMIN_CLUSTER_ID_SHARED), "%s", text.text);
}

static void groups_judge(const struct admin_status *status, struct admin_health *health)
{
    for (struct admin_shard shard = {0}; admin_status_visit_shard(status, &shard);)
        group_judge(status, &shard, health);
}

/* Reports shards whose new replicas do not vote yet. Between two steps of a rebuild no node reports
 * anything, so only the map shows that such a shard would not survive a further loss. */
static void voters_judge(const struct cluster_map *map, struct admin_health *health)
{
    for (size_t g = 0; map != NULL && g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        size_t voters = 0, wanted = 0, places = 0;
        for (size_t i = 0; i < group->replica_count; i++) {
            /* A shard that has kept its majority still lists the voter of a lost node. */
            const bool is_gone = is_lost(map, group->replicas[i].node);
            voters += !is_gone && (group->order == 0 || group->replicas[i].voter);
            wanted += group->replicas[i].fate != CLUSTER_LEAVES;
            places += group->replicas[i].fate != CLUSTER_LEAVES && is_gone;
        }
        if (voters < wanted && places > 0)
            ADMIN_HEALTH_ADVISE(health, of_group(ADMIN_GROUP_DEGRADED, group->id),
                                admin_text("shard %u has %zu of its %zu voters since a recovery, "
                                           "and grows back on nodes that have no replica of it",
                                           group->id, voters, wanted),
                                ": ", "stop no node until it has");
        else if (voters < wanted)
            ADMIN_HEALTH_ADVISE(
                health, of_group(ADMIN_GROUP_DEGRADED, group->id),
                admin_text(
                    "shard %u has %zu of its %zu voters, because a new replica does not vote yet",
                    group->id, voters, wanted),
                ": ", "stop no node until it does");
    }
}

static void replacements_judge(const struct admin_status *status, struct admin_health *health)
{
    const struct admin_text add = admin_text("%s adds one", ADMIN_COMMAND("node add ADDRESS"));
    const struct {
        const char *finding, *advice;
    } reasons[] = {
        [CLUSTER_NO_MAJORITY] = {"has no majority", "start its nodes"},
        [CLUSTER_NO_NODE] = {"finds no node that answers, has room and has no replica of it yet",
                             add.text},
        [CLUSTER_NO_PLACE] = {"would have too many replicas on one host or in one zone",
                              "bring the missing nodes back, or add one (docs/run/sizing.md)"},
    };
    struct admin_blocked list[CLUSTER_MAP_NODES_MAX];
    size_t count = admin_blocked_find(status, list);
    for (const struct admin_blocked *blocked = list; blocked < list + count; blocked++)
        ADMIN_HEALTH_ADVISE(
            health, of_replica(ADMIN_REPLACEMENT_BLOCKED, blocked->node, blocked->group),
            admin_text("the cluster cannot move %u %s from node %u to other nodes: shard %u %s",
                       blocked->replicas, blocked->replicas == 1 ? "replica" : "replicas",
                       blocked->node, blocked->group, reasons[blocked->obstacle].finding),
            "; ", "%s", reasons[blocked->obstacle].advice);
}

struct admin_text admin_loading_text(const struct cluster_map *map)
{
    if (map == NULL || map->settings.loading[0] == '\0' || map->settings.mark == WIRE_MARK_PAUSED)
        return admin_text("");
    if (admin_map_is_standby(map))
        return admin_text("the cluster is a standby, which may be between two points, and clients "
                          "get LOADING. %s lets them read",
                          ADMIN_COMMAND("standby pause"));
    if (admin_map_follows_redis(map))
        return admin_text(
            "the cluster follows %s, and clients get LOADING. Once it has caught up, stop the "
            "source's writers, and run %s with the follower's --source- options",
            map->settings.loading, ADMIN_COMMAND("import --finish"));
    const struct admin_mark_words words = admin_mark_words(map->settings.loading);
    return admin_text(
        "the %s of %s has not ended, so keys may be missing, and clients get LOADING. If the %s no "
        "longer runs, repeat it with the same %s. %s opens the cluster as it is",
        words.command, map->settings.loading, words.command, words.input,
        ADMIN_COMMAND("loading end"));
}

static void loading_judge(const struct admin_status *status, struct admin_health *health)
{
    const struct admin_text text = admin_loading_text(status->map);
    struct admin_about about = admin_about_outage(admin_about_cluster(ADMIN_RESTORE_UNFINISHED));
    about.has_advice = true;
    if (!admin_map_is_standby(status->map) && text.text[0] != '\0')
        ADMIN_HEALTH_ADD(health, about, "%s", text.text);
}

static void users_judge(const struct admin_status *status, struct admin_health *health)
{
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (!at.report->has_unguarded_users || !at.report->refuses_users)
            continue;
        ADMIN_HEALTH_ADVISE(
            health, admin_about_cluster(ADMIN_USERS_UNGUARDED),
            admin_text("users are stored, but nodes listen without keys, so whoever reaches a "
                       "node's port needs no password"),
            ". ",
            "Turn keys on (docs/run/by-hand.md), or give every node the setting insecure: true");
        return;
    }
}

static void recovery_judge(const struct admin_status *status, struct admin_health *health)
{
    if (admin_status_has_unfinished_recovery(status))
        ADMIN_HEALTH_ADVISE(
            health, admin_about_outage(admin_about_cluster(ADMIN_RECOVERY_UNFINISHED)),
            admin_text("a recovery from a lost majority has not finished, so transactions over "
                       "several shards wait, and some shards may not serve"),
            ". ", "If the command no longer runs, %s prints the plan that finishes it",
            ADMIN_COMMAND("recover --lost NODES"));
}

static bool has_failure(const struct admin_status *status, enum admin_failure failure)
{
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].failure == failure)
            return true;
    }
    return false;
}

/* Reports that no node has given its status. A node that refuses the key runs, so it needs other advice. */
static void unknown_judge(const struct admin_status *status, struct admin_health *health)
{
    const struct admin_about about =
        admin_about_outage(admin_about_cluster(ADMIN_CLUSTER_UNREACHABLE));
    if (has_failure(status, ADMIN_FAILURE_STRANGER))
        ADMIN_HEALTH_ADVISE(health, about, admin_text("no node admits this key"), ". ",
                            "If the cluster is new, set up all its machines and %s. Otherwise the "
                            "key was revoked or never added, or the nodes' disks are empty: "
                            "--key-file with the cluster key shows which",
                            admin_advice_init().text);
    else if (has_failure(status, ADMIN_FAILURE_CLOSED))
        ADMIN_HEALTH_ADVISE(
            health, about,
            admin_text("no node completes the handshake, though the cluster may serve"), ": ",
            "check that the profile or cluster file is this cluster's, and not a copy from before "
            "a rotation of keys");
    else if (admin_advice_is_for_dev())
        ADMIN_HEALTH_ADVISE(health, about,
                            admin_text("no node of this development cluster answers"), ": ",
                            "start the cluster with %s", ADMIN_COMMAND("dev up --detach"));
    else
        ADMIN_HEALTH_ADVISE(health, about,
                            admin_text("no node answers at the addresses that were asked. The "
                                       "cluster may serve at others"),
                            ": ", "check the addresses, and whether the nodes run");
}

/* Whether nodes of earlier versions keep an old cluster serving. Those of this version do not, even as leaders. */
static bool is_served_by_old_nodes(const struct admin_status *status)
{
    for (size_t i = 0; i < status->map->group_count; i++) {
        const struct admin_node_report *leader =
            admin_status_shard(status, status->map->groups[i].id).leader_report;
        if (leader == NULL || leader->level_max > TORC_LEVEL_SERVED)
            return false;
    }
    return true;
}

/* Shards without leaders, and routers that do not serve, only follow from the old level. So this reports that one
 * cause, and the nodes that are in the way of `upgrade`. */
static void old_level_judge(const struct admin_status *status, struct admin_health *health)
{
    const struct admin_about about = admin_about_cluster(ADMIN_UPGRADE_NEEDED);
    ADMIN_HEALTH_ADVISE(
        health, is_served_by_old_nodes(status) ? about : admin_about_outage(about),
        admin_text(
            "the cluster has feature level %u, and this version serves only from level %d on",
            status->map->feature_level, TORC_LEVEL_SERVED),
        ". ", "%s", ADMIN_LEVEL_HELP);
    for (size_t i = 0; i < status->count; i++)
        (void)presence_judge(status, &status->nodes[i], health);
}

void admin_health_judge(const struct admin_status *status, struct admin_health *ret_health)
{
    admin_health_clear(ret_health);
    births_judge(status, ret_health);
    if (admin_level_is_old(status->map)) {
        old_level_judge(status, ret_health);
        return;
    }
    loading_judge(status, ret_health);
    recovery_judge(status, ret_health);
    if (admin_status_has_answer(status))
        groups_judge(status, ret_health);
    else
        unknown_judge(status, ret_health);
    for (size_t i = 0; i < status->count; i++)
        node_judge(status, &status->nodes[i], ret_health);
    voters_judge(status->map, ret_health);
    replacements_judge(status, ret_health);
    admin_status_order_judge(status, ret_health);
    admin_room_judge(status, ret_health);
    admin_routers_judge(status, ret_health);
    admin_history_judge(status, admin_unix_ms(), ret_health);
    users_judge(status, ret_health);
    admin_notes_add(status, ret_health);
    admin_settings_blame(status, ret_health);
}
