#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/protocols.h"
#include "admin/cli/report.h"
#include "admin/client/clients.h"
#include "admin/client/lag.h"
#include "admin/client/lookup.h"
#include "admin/client/pacing.h"
#include "admin/client/redundancy.h"
#include "admin/configure/config/survey.h"
#include "admin/inspect/status/balancer.h"
#include "admin/inspect/status/history.h"
#include "admin/inspect/status/indexes.h"
#include "admin/inspect/status/order.h"
#include "admin/inspect/status/places.h"
#include "admin/inspect/status/progress.h"
#include "admin/inspect/status/rebuilds.h"
#include "admin/inspect/status/show.h"
#include "admin/inspect/status/tables.h"
#include "admin/inspect/status/verdict.h"
#include "lib/base/version.h"
#include "ring/cluster/map.h"
#include "lib/wire/status_counters.h"

enum { ROLE_FOLLOWER = 1, ROLE_CANDIDATE, ROLE_LEADER };

/* ---- Printing ---- */

static const char *role_name(uint32_t role)
{
    return role == ROLE_LEADER      ? "leader"
           : role == ROLE_CANDIDATE ? "candidate"
           : role == ROLE_FOLLOWER  ? "follower"
                                    : "none";
}

/* Returns by how much the columns of versions and ballots are wider. A recovery raises these numbers by billions. */
static int widening(const struct admin_status *status)
{
    return status->map != NULL && status->map->recovery != NULL ? 7 : 0;
}

static void node_print(const struct admin_status_node *node, int wider, FILE *out)
{
    char storage[33], log[ADMIN_NUMBER_SIZE], uptime[ADMIN_NUMBER_SIZE], free[ADMIN_NUMBER_SIZE],
        needed[ADMIN_NUMBER_SIZE];
    const Torc__Wire__StatusReply *reply = node->reply;
    if (reply == NULL) {
        char id[12] = "?";
        if (node->id != 0)
            snprintf(id, sizeof(id), "%u", node->id);
        fprintf(out, "%5s  %-24s %s\n", id, node->address, node->reason);
        return;
    }
    if (reply->node == 0) {
        fprintf(out, "%5s  %-24s is new, and has no number yet\n", "-", node->address);
        return;
    }
    /* A node that takes part in nothing may not report its disk. */
    bool disk_known = reply->disk_needed_bytes > 0;
    fprintf(out, "%5u  %-24s %-14s %10s  %11u  %*" PRIu64 "  %s  %10s  %10s%s\n", reply->node,
            node->address, admin_duration(reply->uptime_ms, uptime),
            admin_bytes(reply->log_bytes, log), reply->incarnation, 6 + wider, reply->map_version,
            admin_id_text(reply->storage.data, reply->storage.len, storage),
            disk_known ? admin_bytes(reply->disk_free_bytes, free) : "-",
            disk_known ? admin_bytes(reply->disk_needed_bytes, needed) : "-",
            reply->initialised ? "" : "  no map yet");
}

static void memory_print(const Torc__Wire__StatusReply *reply, FILE *out)
{
    char resident[ADMIN_NUMBER_SIZE], budget[ADMIN_NUMBER_SIZE];
    if (reply == NULL || reply->node == 0 || admin_status_counter(reply, "memory_budget") == 0)
        return;
    uint64_t resident_bytes = admin_status_counter(reply, "memory_resident");
    fprintf(out, "memory of node %u: %s resident, of a budget of %s\n", reply->node,
            resident_bytes == 0 ? "?" : admin_bytes(resident_bytes, resident),
            admin_bytes(admin_status_counter(reply, "memory_budget"), budget));
}

/* Prints how far the background read of the node's files has come. */
static void scrub_print(const Torc__Wire__StatusReply *reply, FILE *out)
{
    char ended[ADMIN_NUMBER_SIZE], left[ADMIN_NUMBER_SIZE];
    if (reply == NULL || reply->node == 0 || reply->scrub_interval_ms == 0)
        return;
    fprintf(out, "files of node %u last read in full: %s", reply->node,
            admin_date(reply->scrubbed_ms, "not yet", ended));
    if (reply->scrub_left_bytes > 0)
        fprintf(out, "; %s left to read now", admin_bytes(reply->scrub_left_bytes, left));
    fputc('\n', out);
}

/* Returns " (since 2026-01-02T03:04:05Z)", or "" if the time is unknown. */
static const char *since_text(uint64_t since_ms, char *buffer, size_t buffer_size)
{
    char date[ADMIN_NUMBER_SIZE];
    buffer[0] = '\0';
    if (admin_date(since_ms, NULL, date) != NULL)
        snprintf(buffer, buffer_size, " (since %s)", date);
    return buffer;
}

static void replica_print(const Torc__Wire__StatusReply *reply,
                          const Torc__Wire__ReplicaStatus *replica,
                          const Torc__Wire__ReplicaStatus *leader, int wider, FILE *out)
{
    char generation[48] = "-", since[48];
    if (replica->generation != NULL)
        snprintf(generation, sizeof(generation), "%" PRIu64 ".%u.%u", replica->generation->round,
                 replica->generation->node, replica->generation->incarnation);
    uint64_t top = leader == NULL ? replica->decided : leader->decided;
    uint64_t lag = top > replica->applied ? top - replica->applied : 0;
    char behind[64] = "", time[ADMIN_NUMBER_SIZE];
    uint64_t catch_up_ms = admin_lag_of(leader, replica->replica).catch_up_ms;
    if (catch_up_ms >= 1000)
        snprintf(behind, sizeof(behind), "  catches up in %s", admin_duration(catch_up_ms, time));
    admin_print(out, "%5u  %4u  %-9s  %-*s  %*" PRIu64 "  %*" PRIu64 "  %8" PRIu64 "%s%s%s%s\n",
                replica->group, reply->node, role_name(replica->role), 10 + wider, generation,
                10 + wider, replica->decided, 10 + wider, replica->applied, lag, behind,
                replica->trouble[0] == '\0' ? "" : "  ", replica->trouble,
                replica->trouble[0] == '\0'
                    ? ""
                    : since_text(replica->trouble_since_ms, since, sizeof(since)));
}

/* Prints the replicas that are in the map but that no node reports. */
static void missing_print(const struct admin_status *status, uint32_t id, FILE *out)
{
    const Torc__Wire__Group *group = admin_status_map_group(status, id);
    int width = 10 + widening(status);
    for (size_t i = 0; group != NULL && i < group->n_replicas; i++) {
        const Torc__Wire__Replica *replica = group->replicas[i];
        const char *reason = admin_status_missing(status, id, replica);
        if (reason != NULL)
            fprintf(out, "%5u  %4u  %-9s  %-*s  %*s  %*s  %8s  its node %s\n", id, replica->node,
                    "-", width, "-", width, "-", width, "-", "-", reason);
    }
}

/* Prints nothing if no shard has a known size. */
static void sizes_print(const struct admin_status *status, FILE *out)
{
    char keys[ADMIN_NUMBER_SIZE], bytes[ADMIN_NUMBER_SIZE];
    uint32_t group_max = admin_status_group_max(status), known = 1;
    while (known <= group_max && admin_status_size(status, known) == NULL)
        known = admin_status_group_after(status, known);
    if (known > group_max)
        return;
    fprintf(out, "\nshard  %14s  %16s\n", "keys", "data (estimate)");
    for (uint32_t group = admin_status_group_after(status, 0); group <= group_max;
         group = admin_status_group_after(status, group)) {
        const Torc__Wire__ReplicaStatus *size = admin_status_size(status, group);
        fprintf(out, "%5u  %14s  %16s\n", group, size == NULL ? "?" : admin_count(size->keys, keys),
                size == NULL || !size->knows_bytes ? "?" : admin_bytes(size->bytes, bytes));
    }
}

/* Prints the protocol of the placement group, and the groups that have another one. */
static void protocols_print(const Torc__Wire__Map *map, FILE *out)
{
    uint32_t usual = map->groups[0]->consensus, last = usual;
    fprintf(out, "\nconsensus: %s", admin_consensus_name(usual));
    for (size_t i = 1; i < map->n_groups; i++) {
        const Torc__Wire__Group *group = map->groups[i];
        if (group->consensus == usual)
            continue;
        if (group->consensus != last)
            fprintf(out, ", but %s in shard", admin_consensus_name(group->consensus));
        fprintf(out, "%s %u", group->consensus == last ? "," : "", group->id);
        last = group->consensus;
    }
    fprintf(out, "; commit: %s\n", admin_commit_name(map->commit));
}

static bool runs_version(const struct admin_status_node *node, const char *version)
{
    char own[ADMIN_VERSION_SIZE];
    return node->reply != NULL && node->reply->node != 0 &&
           strcmp(admin_status_version(node->reply, own), version) == 0;
}

/* Prints one line for each version that the nodes run. The lines name their nodes unless all nodes that answer
 * run the same version. */
static void versions_print(const struct admin_status *status, FILE *out)
{
    size_t answering = 0;
    for (size_t i = 0; i < status->count; i++)
        answering += status->nodes[i].reply != NULL && status->nodes[i].reply->node != 0;
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].reply == NULL)
            continue;
        char version[ADMIN_VERSION_SIZE];
        admin_status_version(status->nodes[i].reply, version);
        size_t first = status->count, count = 0;
        for (size_t j = 0; j < status->count; j++) {
            if (runs_version(&status->nodes[j], version) && count++ == 0)
                first = j;
        }
        if (first != i)
            continue;
        fprintf(out, "version: %s", version);
        if (count < answering) {
            fprintf(out, " on node%s", count == 1 ? "" : "s");
            for (size_t j = first; j < status->count; j++) {
                if (runs_version(&status->nodes[j], version))
                    fprintf(out, "%s %u", j == first ? "" : ",", status->nodes[j].reply->node);
            }
        }
        fputc('\n', out);
    }
}

static void moves_print(const Torc__Wire__Map *map, FILE *out)
{
    char text[ADMIN_NUMBER_SIZE];
    uint32_t count = admin_ring_moves_left(map->ring);
    if (count > 0)
        admin_print(out, "%s %s to move; `torc-admin move list` shows the progress\n",
                    admin_count(count, text), count == 1 ? "vnode is" : "vnodes are");
}

static void settings_print(const struct admin_status *status, FILE *out)
{
    static struct admin_config_notes notes;
    admin_config_notes_find(status, &notes);
    for (size_t i = 0; i < notes.count; i++)
        admin_print(out, "settings: %s\n", notes.texts[i]);
}

void admin_status_print(const struct admin_status *status, FILE *out)
{
    char buffer[ADMIN_CLUSTER_TEXT_SIZE], redundancy[ADMIN_REDUNDANCY_TEXT_SIZE];
    const char *cluster = admin_cluster_text(status, buffer);
    static struct admin_verdict verdict;
    admin_verdict_init(&verdict, status);
    int wider = widening(status);
    fprintf(out, "cluster %s\n\n", cluster == NULL ? "?" : cluster);
    fprintf(out, " node  %-24s %-14s %10s  %11s  %*s  %-32s  %10s  %10s\n", "address", "up", "log",
            "incarnation", 6 + wider, "epoch", "storage", "disk free", "needed");
    for (size_t i = 0; i < status->count; i++)
        node_print(&status->nodes[i], wider, out);
    for (size_t i = 0; i < status->count; i++)
        memory_print(status->nodes[i].reply, out);
    for (size_t i = 0; i < status->count; i++)
        scrub_print(status->nodes[i].reply, out);
    versions_print(status, out);
    admin_places_print(verdict.places, out);
    admin_routers_table_print(&verdict.machines.routers, SIZE_MAX,
                              &(struct admin_screen){.out = out, .columns = SIZE_MAX});
    fprintf(out, "\nshard  node  %-9s  %-*s  %*s  %*s  %8s\n", "role", 10 + wider, "ballot",
            10 + wider, "chosen", 10 + wider, "applied", "lag");
    uint32_t group_max = admin_status_group_max(status);
    for (uint32_t group = 0; group <= group_max; group = admin_status_group_after(status, group)) {
        size_t leader_node;
        const Torc__Wire__ReplicaStatus *leader = admin_status_leader(status, group, &leader_node);
        for (size_t i = 0; i < status->count; i++) {
            const Torc__Wire__StatusReply *reply = status->nodes[i].reply;
            for (size_t j = 0; reply != NULL && j < reply->n_replicas; j++) {
                if (reply->replicas[j]->group == group)
                    replica_print(reply, reply->replicas[j], leader, wider, out);
            }
        }
        missing_print(status, group, out);
        if (leader == NULL && admin_health_is_known(status))
            fprintf(out, "%5u  no leader serves it\n", group);
    }
    sizes_print(status, out);
    if (status->map != NULL) {
        protocols_print(status->map, out);
        fprintf(out, "feature level: %u\n", status->map->feature_level);
        if (admin_redundancy_text(status, redundancy) != NULL)
            fprintf(out, "replicas: %s\n", redundancy);
        admin_status_order_show(
            status, &(struct admin_screen){.out = out, .columns = ADMIN_SCREEN_COLUMNS});
        admin_status_progress_show(
            status, &(struct admin_screen){.out = out, .columns = ADMIN_SCREEN_COLUMNS});
        moves_print(status->map, out);
        admin_balancer_print(status, out);
        admin_history_show(status, admin_unix_ms(),
                           &(struct admin_screen){.out = out, .columns = ADMIN_SCREEN_COLUMNS});
        admin_indexes_show(status,
                           &(struct admin_screen){.out = out, .columns = ADMIN_SCREEN_COLUMNS});
    }
    settings_print(status, out);
    admin_verdict_print_all(&verdict, out);
    admin_verdict_fini(&verdict);
}

/* ---- For programs ---- */

/* For a list of counters: sets each in `json` to its field of `from`. */
#define COUNTER_SET(field, name, ...)                                                              \
    json_object_set_new(json, (name), json_integer((json_int_t)from->field));

static void replica_counters_add(json_t *json, const Torc__Wire__ReplicaStatus *from)
{
    WIRE_REPLICA_COUNTERS(COUNTER_SET)
}

static void rebuilds_add(json_t *json, const struct admin_rebuilds *from)
{
    ADMIN_REBUILDS_COUNTERS(COUNTER_SET)
}

static json_t *replica_json(const Torc__Wire__StatusReply *reply,
                            const Torc__Wire__ReplicaStatus *replica,
                            const Torc__Wire__ReplicaStatus *leader)
{
    json_t *generation =
        replica->generation == NULL
            ? json_null()
            : json_pack("{s:I, s:I, s:I}", "round", (json_int_t)replica->generation->round, "node",
                        (json_int_t)replica->generation->node, "incarnation",
                        (json_int_t)replica->generation->incarnation);
    json_t *json = json_pack(
        "{s:I, s:I, s:I, s:s, s:b, s:I, s:o, s:I, s:o, s:s, s:I}", "group",
        (json_int_t)replica->group, "node", (json_int_t)reply->node, "replica",
        (json_int_t)replica->replica, "role", role_name(replica->role), "serving",
        (int)replica->serving, "leader", (json_int_t)replica->leader, "ballot", generation, "clock",
        (json_int_t)replica->clock, "state_hash", json_sprintf("%016" PRIx64, replica->state_hash),
        "trouble", replica->trouble, "trouble_since_ms", (json_int_t)replica->trouble_since_ms);
    const struct admin_lag lag = admin_lag_of(leader, replica->replica);
    json_object_set_new(json, "catch_up_ms", admin_json_number(lag.is_known, lag.catch_up_ms));
    replica_counters_add(json, replica);
    return json;
}

/* The text may contain a path with any bytes, but JSON allows only UTF-8. */
static json_t *text_json(const char *text)
{
    json_t *json = json_string(text);
    return json != NULL ? json : json_string("(not UTF-8)");
}

/* Adds the counters that have fields, and then those that the node sends only by name. A newer node may
 * have some that this program does not know. jansson refuses a name that is not UTF-8. */
static void node_counters_add(json_t *json, const Torc__Wire__StatusReply *from)
{
    struct admin_rebuilds rebuilds = {0};
    admin_rebuilds_add(&rebuilds, from);
    WIRE_NODE_COUNTERS(COUNTER_SET)
    rebuilds_add(json, &rebuilds);
    for (size_t i = 0; i < from->n_counters; i++) {
        const Torc__Wire__Counter *counter = from->counters[i];
        if (json_object_get(json, counter->name) == NULL)
            json_object_set_new(json, counter->name, json_integer((json_int_t)counter->value));
    }
}

static json_t *node_json(const struct admin_status_node *node)
{
    char storage[33], version[ADMIN_VERSION_SIZE];
    const Torc__Wire__StatusReply *reply = node->reply;
    if (reply == NULL)
        return json_pack("{s:s, s:b, s:s, s:o}", "address", node->address, "answers", 0, "reason",
                         node->reason, "node",
                         node->id == 0 ? json_null() : json_integer((json_int_t)node->id));
    json_t *json = json_pack(
        "{s:s, s:b, s:I, s:s, s:I, s:I, s:I, s:s, s:b, s:b, s:o, s:I, s:I, s:b}", "address",
        node->address, "answers", 1, "node", (json_int_t)reply->node, "storage",
        admin_id_text(reply->storage.data, reply->storage.len, storage), "incarnation",
        (json_int_t)reply->incarnation, "epoch", (json_int_t)reply->map_version, "map_version",
        (json_int_t)reply->map_version, "version", admin_status_version(reply, version),
        "initialised", (int)reply->initialised, "disk_full", (int)reply->disk_full, "trouble",
        text_json(reply->trouble), "scrub_interval_ms", (json_int_t)reply->scrub_interval_ms,
        "scrubbed_ms", (json_int_t)reply->scrubbed_ms, "slow", (int)reply->slow);
    if (reply->node == 0)
        json_object_set_new(json, "node", json_null());
    node_counters_add(json, reply);
    static const char *const memory[] = {"memory_resident", "memory_budget"};
    for (size_t i = 0; i < sizeof(memory) / sizeof(memory[0]); i++) {
        if (admin_status_counter(reply, memory[i]) == 0)
            json_object_set_new(json, memory[i], json_null());
    }
    return json;
}

/* Adds the host and zone that the map has for node number `at` of the status. Returns `json`. */
static json_t *labels_add(json_t *json, const struct admin_status *status, size_t at)
{
    const Torc__Wire__Node *node =
        admin_lookup_node(status->map, admin_status_node_id(&status->nodes[at]));
    const char *host = node == NULL ? "" : node->host, *zone = node == NULL ? "" : node->zone;
    json_object_set_new(json, "host", admin_json_label(host));
    json_object_set_new(json, "zone", admin_json_label(zone));
    return json;
}

/* Lists the replicas that no node reports. The field "replicas" does not have them. */
static json_t *missing_json(const struct admin_status *status, uint32_t id)
{
    const Torc__Wire__Group *group = admin_status_map_group(status, id);
    json_t *list = json_array();
    for (size_t i = 0; group != NULL && i < group->n_replicas; i++) {
        const Torc__Wire__Replica *replica = group->replicas[i];
        const char *reason = admin_status_missing(status, id, replica);
        if (reason != NULL)
            json_array_append_new(list,
                                  json_pack("{s:I, s:I, s:s}", "node", (json_int_t)replica->node,
                                            "replica", (json_int_t)replica->id, "reason", reason));
    }
    return list;
}

static json_t *problems_json(const struct admin_health *health)
{
    json_t *list = json_array();
    for (size_t i = 0; i < health->count; i++)
        json_array_append_new(list, text_json(health->problems[i].text));
    return list;
}

static json_t *problem_details_json(const struct admin_causes *causes)
{
    const struct admin_health *health = causes->health;
    json_t *list = json_array();
    for (size_t i = 0; i < health->count; i++) {
        const struct admin_problem *problem = &health->problems[i];
        const struct admin_code_row *row = admin_code_row(problem->code);
        json_array_append_new(
            list,
            json_pack("{s:s, s:o, s:o, s:s, s:o, s:s, s:s, s:s, s:o}", "code", row->code, "node",
                      admin_json_number(problem->node != ADMIN_NO_NODE, problem->node), "group",
                      admin_json_number(problem->group != ADMIN_NO_GROUP, problem->group), "health",
                      admin_health_name(problem->state), "text", text_json(problem->text), "advice",
                      row->advice, "manual", row->manual, "cause",
                      admin_code_row(admin_causes_of(causes, problem))->code, "machine",
                      admin_json_label(admin_causes_machine(causes, problem))));
    }
    return list;
}

static json_t *notes_json(const struct admin_health *health)
{
    json_t *list = json_array();
    for (size_t i = 0; i < health->note_count; i++)
        json_array_append_new(list, text_json(health->notes[i]));
    return list;
}

static json_t *group_json(const struct admin_status *status, uint32_t group)
{
    size_t leader_node = 0;
    const Torc__Wire__ReplicaStatus *leader = admin_status_leader(status, group, &leader_node);
    json_t *replicas = json_array();
    for (size_t i = 0; i < status->count; i++) {
        const Torc__Wire__StatusReply *reply = status->nodes[i].reply;
        for (size_t j = 0; reply != NULL && j < reply->n_replicas; j++) {
            if (reply->replicas[j]->group == group)
                json_array_append_new(replicas, replica_json(reply, reply->replicas[j], leader));
        }
    }
    const Torc__Wire__Group *mapped = admin_status_map_group(status, group);
    const Torc__Wire__ReplicaStatus *size = admin_status_size(status, group);
    json_t *json =
        json_pack("{s:I, s:s?, s:o, s:o, s:o, s:o, s:o}", "group", (json_int_t)group, "consensus",
                  mapped == NULL ? NULL : admin_consensus_name(mapped->consensus), "leader",
                  leader == NULL ? json_null()
                                 : json_integer((json_int_t)status->nodes[leader_node].reply->node),
                  "keys", size == NULL ? json_null() : json_integer((json_int_t)size->keys),
                  "estimated_bytes",
                  size == NULL ? json_null() : admin_json_number(size->knows_bytes, size->bytes),
                  "replicas", replicas, "missing", missing_json(status, group));
    admin_redundancy_json_add(json, status, group);
    return json;
}

void admin_status_print_json(const struct admin_status *status, FILE *out)
{
    static struct admin_verdict verdict;
    const struct admin_health *health = &verdict.health;
    char buffer[ADMIN_CLUSTER_TEXT_SIZE];
    const char *cluster = admin_cluster_text(status, buffer);
    json_t *nodes = json_array(), *groups = json_array();
    for (size_t i = 0; i < status->count; i++)
        json_array_append_new(nodes, labels_add(node_json(&status->nodes[i]), status, i));
    uint32_t group_max = admin_status_group_max(status);
    for (uint32_t group = 0; group <= group_max; group = admin_status_group_after(status, group))
        json_array_append_new(groups, group_json(status, group));
    admin_verdict_init(&verdict, status);
    json_t *json = json_pack("{s:o, s:o, s:o, s:s, s:o, s:o, s:o, s:s?}", "cluster",
                             cluster == NULL ? json_null() : json_string(cluster), "nodes", nodes,
                             "groups", groups, "health", admin_health_name(health->state),
                             "problems", problems_json(health), "notes", notes_json(health),
                             "warnings", json_incref(verdict.warnings), "commit",
                             status->map == NULL ? NULL : admin_commit_name(status->map->commit));
    json_object_set_new(json, "problem_details", problem_details_json(&verdict.causes));
    json_object_set_new(json, "causes", admin_causes_json(&verdict.causes));
    json_object_set_new(json, "machines", admin_machines_json(status));
    json_object_set_new(json, "problems_left_out", json_integer((json_int_t)health->left_out));
    json_object_set_new(json, "feature_level",
                        status->map == NULL ? json_null()
                                            : json_integer(status->map->feature_level));
    json_object_set_new(json, "pacing", admin_pacing_json(status));
    json_object_set_new(json, "order", admin_status_order_json(status));
    admin_status_progress_json_add(json_object_get(json, "order"), status);
    json_object_set_new(json, "balancer", admin_balancer_json(status));
    admin_history_json_add(json, status, admin_unix_ms());
    admin_indexes_status_json_add(json, status);
    json_object_update(json, verdict.places);
    json_object_set_new(json, "routers", admin_routers_json(&verdict.machines.routers));
    json_object_set_new(json, "clients", admin_clients_json(status, &verdict.machines.routers));
    json_object_set_new(json, "config", admin_config_json(status));
    admin_verdict_fini(&verdict);
    admin_json_write(json, JSON_INDENT(2), out);
}
