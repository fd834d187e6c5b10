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

static struct admin_about of_group(uint32_t group)
{
    return (struct admin_about){.node = ADMIN_NO_NODE, .group = group};
}

static struct admin_about of_replica(uint32_t node, uint32_t group)
{
    return (struct admin_about){.node = node, .group = group};
}

/* ---- The troubles that nodes report ---- */

static const struct trouble {
    enum admin_code code;
    bool has_advice;
} troubles[] = {
#define TROUBLE(name, problem, has_advice, ...) {ADMIN_##problem, has_advice},
#include "lib/wire/troubles.def"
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
    const uint32_t node = report->node, group = replica->group;
    const struct admin_about about = {.node = node, .group = group, .is_outage = is_outage};
    const bool needs_advice = replica->lost && !trouble.has_advice;
    if (needs_advice && trouble.code == ADMIN_REPLICA_LOST)
        ADMIN_HEALTH_ADD(health, about, REPLICA_LOST, node, group, replica->trouble, group, node);
    else if (needs_advice && trouble.code == ADMIN_STATE_DAMAGED)
        ADMIN_HEALTH_ADD(health, about, REPLICA_DAMAGED, node, group, replica->trouble, group,
                         node);
    else
        admin_health_add(
            health, about,
            admin_problem_quoted(
                trouble.code, trouble.has_advice,
                admin_text("node %u, shard %u: %s", node, group, replica->trouble).text));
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
    ADMIN_HEALTH_ADD(health, of_replica(node, replica->group), LOG_CONTRADICTED, node,
                     replica->group, other);
}

/* Reports vnodes of which a move has lost or changed keys, as the leader says. */
static void copies_judge(const struct admin_replica_report *leader, struct admin_health *health)
{
    for (size_t i = 0; i < leader->move_count; i++) {
        const struct admin_move_report *move = &leader->moves[i];
        if (!move->differs)
            continue;
        ADMIN_HEALTH_ADD(health, of_group(leader->group), COPY_DIFFERS, move->vnode, move->from,
                         move->to);
    }
}

/* Returns the nodes that are missing, for `recover --lost`. */
static struct admin_text lost_nodes(const struct admin_status *status)
{
    struct admin_text lost = {""};
    size_t count = 0;
    for (size_t i = 0; status->map != NULL && i < status->map->node_count; i++) {
        const struct cluster_map_node *node = &status->map->nodes[i];
        if (!node->lost && admin_status_with_data(status, node->id) == NULL &&
            count++ < LOST_NAMED_MAX)
            admin_text_add(&lost, "%s%u", count == 1 ? "" : ",", node->id);
    }
    return count == 0 || count > LOST_NAMED_MAX ? admin_text("NODES") : lost;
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
        ADMIN_HEALTH_ADD(health, admin_about_outage(of_group(group->id)), LEADER_HIDDEN, group->id,
                         follower, member->node, follower);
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
            ADMIN_HEALTH_ADD(health, of_group(id), GROUP_CLOCK_WRONG, id,
                             admin_duration(leader->clock_ahead_ms).text);
        if (leader->lock_age_ms > LOCK_AGE_MS_MAX)
            ADMIN_HEALTH_ADD(health, of_group(id), TRANSACTION_OLD, leader->lock_coordinator, id,
                             admin_duration(leader->lock_age_ms).text);
        return;
    }
    if (admin_redundancy_group_starts(status, id))
        return;
    struct consensus_tally tally = admin_members_tally(status, group);
    uint32_t voters = tally.voters, missing = voters - tally.present;
    if (group != NULL && tally.present > voters / 2 && hidden_leader_judge(status, group, health))
        return;
    struct admin_about about = admin_about_outage(of_group(id));
    for (size_t i = 0; group != NULL && i < group->replica_count; i++)
        about.lacks_node |= admin_status_with_data(status, group->replicas[i].node) == NULL;
    if (missing == 0)
        ADMIN_HEALTH_ADD(health, about, NO_LEADER, id);
    else
        ADMIN_HEALTH_ADD(health, about, REPLICAS_MISSING, id, missing, voters, voters / 2 + 1);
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

/* `grow` refuses while a node is unreachable, and a new machine is then most likely meant to replace that node.
 * Returns whether there is one. */
static bool dead_find(const struct admin_status *status, struct admin_dead_name *ret_dead)
{
    for (size_t i = 0; i < status->map->node_count; i++) {
        const uint32_t id = status->map->nodes[i].id;
        if (admin_status_with_data(status, id) == NULL &&
            admin_map_replicas_on(status->map, id) > 0) {
            *ret_dead = admin_names_dead(status, id);
            return true;
        }
    }
    return false;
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
        ADMIN_HEALTH_ADD(health, admin_about_node(report->node), DISK_FULL, report->node,
                         node->address, free.text, needed.text, report->node,
                         replacement_of(status));
    else if (report->disk_free_bytes / 2 < report->disk_needed_bytes)
        ADMIN_HEALTH_ADD(health, admin_about_node(report->node), DISK_LOW, report->node,
                         node->address, free.text, needed.text, report->node,
                         replacement_of(status));
}

/* Explains why a node has no map. `format` draws a new storage id. So a node whose id differs from the one in the
 * map was formatted again. */
static struct admin_problem mapless_problem(const struct admin_status *status,
                                            const struct admin_status_node *node)
{
    const uint32_t id = node->report->node;
    const char *address = node->address;
    const struct cluster_map_node *known = admin_map_node(status->map, id);
    struct admin_dead_name dead;
    if (status->map == NULL)
        return ADMIN_PROBLEM(MAPLESS, id, address);
    if (known != NULL && memcmp(&known->storage, &node->report->storage, WIRE_ID_SIZE) == 0)
        return known->joined ? ADMIN_PROBLEM(MAPLESS_JOINER, id, address)
                             : ADMIN_PROBLEM(MAPLESS_AFTER_INIT, id, address);
    if (!admin_members_allow_repair(status, id))
        return known != NULL
                   ? ADMIN_PROBLEM(FORMATTED_NO_MAJORITY, id, address, lost_nodes(status).text)
                   : ADMIN_PROBLEM(UNLISTED_NO_MAJORITY, id, address);
    if (known != NULL)
        return ADMIN_PROBLEM(FORMATTED, id, address);
    if (!dead_find(status, &dead))
        return ADMIN_PROBLEM(UNLISTED, id, address, address);
    return ADMIN_PROBLEM(UNLISTED_FOR_DEAD, id, address, address,
                         dead.is_machine ? "machine" : "node", dead.text, dead.text, address);
}

/* If the map has a node at this address, silent_judge reports that one. */
static void numberless_judge(const struct admin_status *status,
                             const struct admin_status_node *node, struct admin_health *health)
{
    char host[CLUSTER_HOST_SIZE];
    const char *address = node->address;
    const char *verb = node->report != NULL ? "is" : "does not admit this key, so it is probably";
    struct admin_dead_name dead;
    struct admin_about about = admin_about_node(ADMIN_NO_NODE);
    about.machine = node->report != NULL && admin_names_is_plain(node->report->host)
                        ? node->report->host
                        : net_address_host(address, host);
    if (status->map == NULL)
        ADMIN_HEALTH_ADD(health, about, NEW_WITHOUT_CLUSTER, address, admin_advice_init().text);
    else if (node->id != 0 && state_of(status->map, node->id) != CLUSTER_NODE_REMOVED)
        return;
    else if (dead_find(status, &dead))
        ADMIN_HEALTH_ADD(health, about, NEW_FOR_DEAD, address, verb, address,
                         dead.is_machine ? "machine" : "node", dead.text, dead.text, address);
    else
        ADMIN_HEALTH_ADD(health, about, NEW, address, verb, address);
}

/* For a node of the map at whose address a node with an empty data directory runs. */
static struct admin_problem wiped_problem(const struct admin_status *status,
                                          const struct admin_status_node *node)
{
    const char *sign = seems_new(status, node)
                           ? "does not admit this key, though other nodes do, so its data "
                             "directory is probably empty"
                           : "does not answer, but a new node with an empty data directory does";
    if (!admin_members_allow_repair(status, node->id))
        return ADMIN_PROBLEM(WIPED_NO_MAJORITY, node->id, node->address, sign,
                             lost_nodes(status).text);
    return ADMIN_PROBLEM(WIPED, node->id, node->address, sign,
                         admin_names_dead(status, node->id).text, node->address);
}

static struct admin_problem down_problem(const struct admin_status *status,
                                         const struct admin_status_node *node)
{
#define DOWN_AS(name, ...)                                                                         \
    ADMIN_PROBLEM(name, node->id, node->address, node->reason,                                     \
                  admin_advice_start(node->address).text, __VA_ARGS__)
    const struct admin_dead_name dead = admin_names_dead(status, node->id);
    const char *with = replacement_of(status);
    const size_t process = admin_advice_dev_process(node->address);
    if (!admin_members_allow_repair(status, node->id))
        return DOWN_AS(DOWN_NO_MAJORITY, node->id, lost_nodes(status).text);
    if (status->map != NULL && admin_map_replicas_on(status->map, node->id) == 0)
        return DOWN_AS(DOWN_NO_REPLICAS, dead.is_machine ? "shrink" : "node remove", dead.text);
    const struct admin_text silence = silence_text(status, node->id);
    if (with != any_machine)
        return DOWN_AS(DOWN_WITH_NEWCOMER, dead.text, with, silence.text);
    return process != 0 ? DOWN_AS(DOWN_IN_DEV, process, silence.text)
                        : DOWN_AS(DOWN, dead.text, silence.text);
}

static void silent_judge(const struct admin_status *status, const struct admin_status_node *node,
                         struct admin_health *health)
{
    if (state_of(status->map, node->id) == CLUSTER_NODE_REMOVED)
        return;
    const struct admin_about silent = admin_about_node(node->id);
    const struct admin_status_node *other = admin_status_with_data(status, node->id);
    if (admin_failure_is_of_key(node->failure) && !seems_new(status, node))
        ADMIN_HEALTH_ADD(health, silent, REFUSES_KEY, node->id, node->address, node->reason);
    else if (node->failure == ADMIN_FAILURE_NAME)
        ADMIN_HEALTH_ADD(health, silent, NAME_UNRESOLVED, node->id, node->address, node->reason,
                         node->id);
    else if (other != NULL)
        ADMIN_HEALTH_ADD(health, silent, NODE_ADDRESS_WRONG, node->id, other->address,
                         node->address, node->id, other->address);
    else if (admin_status_has_unfinished_recovery(status))
        ADMIN_HEALTH_ADD(health, silent, SILENT_IN_RECOVERY, node->id, node->address, node->reason);
    else if (is_new_at(status, node->address) || seems_new(status, node))
        admin_health_add(health, silent, wiped_problem(status, node));
    else
        admin_health_add(health, silent, down_problem(status, node));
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
    } causes[] = {SAY_SLOW_CAUSES};
    const uint32_t id = report->node;
    for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++) {
        if (strcmp(report->slow_cause, causes[i].name) != 0)
            continue;
        if (can_be_drained(map, id))
            ADMIN_HEALTH_ADD(health, admin_about_node(id), SLOW_TO_DRAIN, id, causes[i].work,
                             report->slow_wait_ms, causes[i].part, id);
        else
            ADMIN_HEALTH_ADD(health, admin_about_node(id), SLOW_TO_REPLACE, id, causes[i].work,
                             report->slow_wait_ms, causes[i].part, id);
        return;
    }
    ADMIN_HEALTH_ADD(health, admin_about_node(id), SLOW, id, report->disk_ms, report->link_ms);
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
            ADMIN_HEALTH_ADD(health, admin_about_node(peer->node), LINK_LOSSY, report->node,
                             peer->node);
    }
}

/* Reports what the node has measured about itself and its peers. */
static void measures_judge(const struct admin_status *status,
                           const struct admin_node_report *report, struct admin_health *health)
{
    const uint32_t id = report->node;
    const struct admin_about about = admin_about_node(id);
    struct admin_rebuilds rebuilds = {0};
    admin_rebuilds_add(&rebuilds, report);
    if (rebuilds.count > 0 && rebuilds.missing_bytes > 0)
        ADMIN_HEALTH_ADD(health, about, COPY_LACKS_ROOM, id, admin_rebuilds_text(&rebuilds).text,
                         id);
    else if (rebuilds.count > 0)
        ADMIN_HEALTH_ADD(health, about, NODE_COPYING, id, admin_rebuilds_text(&rebuilds).text);
    for (size_t i = 0; i < report->replica_count; i++) {
        if (report->replicas[i].count_differs)
            ADMIN_HEALTH_ADD(health, of_replica(id, report->replicas[i].group), REPLICA_DIFFERS,
                             report->replicas[i].group, id);
    }
    if (report->refuses_requesters)
        ADMIN_HEALTH_ADD(health, about, REQUESTERS_REFUSED, id, report->requesters);
    if (report->state_calls_unseen != 0)
        ADMIN_HEALTH_ADD(health, about, STATE_CALLS_UNSEEN, id);
    if (report->slow)
        slowness_judge(status->map, report, health);
    if (report->no_time[0] != '\0' && report->uptime_ms <= ADMIN_STARTED_MS)
        ADMIN_HEALTH_ADD(health, about, TIME_UNKNOWN_YET, id, report->no_time);
    else if (report->no_time[0] != '\0')
        ADMIN_HEALTH_ADD(health, about, TIME_UNKNOWN, id, report->no_time);
    uint64_t offset_ms = report->clock_ahead_ms < 0 ? -(uint64_t)report->clock_ahead_ms
                                                    : (uint64_t)report->clock_ahead_ms;
    if (offset_ms > CLOCK_OFFSET_MS_MAX)
        ADMIN_HEALTH_ADD(health, about, CLOCK_WRONG, id, admin_duration(offset_ms).text,
                         report->clock_ahead_ms < 0 ? "behind" : "ahead of");
    for (size_t i = 0; i < report->silent_count; i++) {
        const struct admin_silence *silent = &report->silent_peers[i];
        const struct admin_node_report *peer = admin_status_up(status, silent->node);
        if (peer != NULL && peer->uptime_ms > ADMIN_STARTED_MS)
            ADMIN_HEALTH_ADD(health, admin_about_node(peer->node), LINK_DOWN, id, peer->node,
                             admin_duration(silent->silent_ms).text, peer->node, id);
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
        ADMIN_HEALTH_ADD(health, of_replica(node, replica->group), REPLICA_BEHIND, node,
                         admin_duration(lag.catch_up_ms).text, replica->group);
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
        ADMIN_HEALTH_ADD(health, admin_about_node(id), GROUP_MISPLACED, id,
                         node->report == NULL ? ", which is unreachable," : "",
                         admin_map_replicas_on(status->map, id), id);
    if (node->report == NULL && id != 0) {
        silent_judge(status, node, health);
        return false;
    }
    if (node->report == NULL) {
        ADMIN_HEALTH_ADD(health, admin_about_node(ADMIN_NO_NODE), SILENT_ADDRESS, node->address,
                         node->reason);
        return false;
    }
    if (!node->report->initialised)
        admin_health_add(health, admin_about_node(node->report->node),
                         mapless_problem(status, node));
    const struct trouble trouble = node_trouble(node->report);
    if (admin_report_is_in_trouble(node->report))
        admin_health_add(
            health, admin_about_node(id),
            admin_problem_quoted(
                trouble.code, trouble.has_advice,
                admin_text("node %u at %s: %s", id, node->address, node->report->trouble).text));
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
    for (size_t i = 0; i < status->count; i++) {
        if (!status->nodes[i].younger)
            continue;
        ADMIN_HEALTH_ADD(health, admin_about_cluster(), CLUSTER_ID_SHARED,
                         admin_births_text(status, &status->birth).text,
                         admin_births_text(status, &status->nodes[i].birth).text);
        return;
    }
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
            ADMIN_HEALTH_ADD(health, of_group(group->id), VOTERS_LOST, group->id, voters, wanted);
        else if (voters < wanted)
            ADMIN_HEALTH_ADD(health, of_group(group->id), VOTER_NEW, group->id, voters, wanted);
    }
}

static void replacements_judge(const struct admin_status *status, struct admin_health *health)
{
#define BLOCKED(name)                                                                              \
    ADMIN_PROBLEM(name, at->replicas, at->replicas == 1 ? "replica" : "replicas", at->node,        \
                  at->group)
    struct admin_blocked list[CLUSTER_MAP_NODES_MAX];
    size_t count = admin_blocked_find(status, list);
    for (const struct admin_blocked *at = list; at < list + count; at++)
        admin_health_add(health, of_replica(at->node, at->group),
                         at->obstacle == CLUSTER_NO_MAJORITY ? BLOCKED(BLOCKED_BY_MAJORITY)
                         : at->obstacle == CLUSTER_NO_NODE   ? BLOCKED(BLOCKED_BY_NODES)
                                                             : BLOCKED(BLOCKED_BY_PLACES));
}

static bool is_closed(const struct cluster_map *map)
{
    return map != NULL && map->settings.loading[0] != '\0' &&
           map->settings.mark != WIRE_MARK_PAUSED;
}

static struct admin_problem loading_problem(const struct cluster_map *map)
{
    const char *source = map->settings.loading;
    const struct admin_mark mark = admin_mark_decode(source);
    return admin_map_follows_redis(map)
               ? ADMIN_PROBLEM(FOLLOWS_REDIS, source)
               : ADMIN_PROBLEM(RESTORE_UNFINISHED, mark.command, source, mark.command, mark.input);
}

struct admin_text admin_loading_text(const struct cluster_map *map)
{
    if (!is_closed(map))
        return admin_text("");
    if (admin_map_is_standby(map))
        return ADMIN_ROW_TEXT(STANDBY_CLOSED);
    return admin_text("%s", loading_problem(map).text);
}

static void loading_judge(const struct admin_status *status, struct admin_health *health)
{
    if (is_closed(status->map) && !admin_map_is_standby(status->map))
        admin_health_add(health, admin_about_outage(admin_about_cluster()),
                         loading_problem(status->map));
}

static void users_judge(const struct admin_status *status, struct admin_health *health)
{
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (!at.report->has_unguarded_users || !at.report->refuses_users)
            continue;
        ADMIN_HEALTH_ADD(health, admin_about_cluster(), USERS_UNGUARDED);
        return;
    }
}

static void recovery_judge(const struct admin_status *status, struct admin_health *health)
{
    if (admin_status_has_unfinished_recovery(status))
        ADMIN_HEALTH_ADD(health, admin_about_outage(admin_about_cluster()), RECOVERY_UNFINISHED);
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
    const struct admin_about about = admin_about_outage(admin_about_cluster());
    if (has_failure(status, ADMIN_FAILURE_STRANGER))
        ADMIN_HEALTH_ADD(health, about, KEY_UNKNOWN, admin_advice_init().text);
    else if (has_failure(status, ADMIN_FAILURE_CLOSED))
        ADMIN_HEALTH_ADD(health, about, NO_HANDSHAKE);
    else if (admin_advice_is_for_dev())
        ADMIN_HEALTH_ADD(health, about, DEV_CLUSTER_DOWN);
    else
        ADMIN_HEALTH_ADD(health, about, NO_NODE_ANSWERS);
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
    const struct admin_about about = admin_about_cluster();
    ADMIN_HEALTH_ADD(health, is_served_by_old_nodes(status) ? about : admin_about_outage(about),
                     UPGRADE_NEEDED, status->map->feature_level, TORC_LEVEL_SERVED,
                     TORC_LEVEL_SERVED);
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
