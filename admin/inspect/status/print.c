#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/protocols.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/client/clients.h"
#include "admin/client/lag.h"
#include "admin/client/map.h"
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
#include "paxos/consensus.h"
#include "ring/cluster/map.h"
#include "lib/wire/status_counters.h"

/* ---- Printing ---- */

static const char *role_name(uint32_t role)
{
    return role == CONSENSUS_LEADER      ? "leader"
           : role == CONSENSUS_CANDIDATE ? "candidate"
           : role == CONSENSUS_FOLLOWER  ? "follower"
                                         : "none";
}

static void node_row(const struct admin_status_node *node, struct admin_table *table)
{
    const struct admin_node_report *report = node->report;
    if (report == NULL) {
        admin_table_row(table, "%s\t%s\t%s", node->id == 0 ? "?" : admin_text("%u", node->id).text,
                        node->address, node->reason);
        return;
    }
    if (report->node == 0) {
        admin_table_row(table, "-\t%s\tis new, and has no number yet", node->address);
        return;
    }
    /* A node that takes part in nothing may not report its disk. */
    bool disk_known = report->disk_needed_bytes > 0;
    admin_table_row(
        table, "%u\t%s\t%s\t%s\t%u\t%" PRIu64 "\t%s\t%s\t%s\t%s", report->node, node->address,
        admin_duration(report->uptime_ms).text, admin_bytes(report->log_bytes).text,
        report->incarnation, report->map_version,
        admin_id_text(report->storage.bytes, report->has_storage ? WIRE_ID_SIZE : 0).text,
        disk_known ? admin_bytes(report->disk_free_bytes).text : "-",
        disk_known ? admin_bytes(report->disk_needed_bytes).text : "-",
        report->initialised ? "" : "no map yet");
}

static void memory_print(const struct admin_node_report *report, FILE *out)
{
    if (report == NULL || report->node == 0 || report->memory_budget == 0)
        return;
    fprintf(out, "memory of node %u: %s resident, of a budget of %s\n", report->node,
            report->memory_resident == 0 ? "?" : admin_bytes(report->memory_resident).text,
            admin_bytes(report->memory_budget).text);
}

/* Prints how far the background read of the node's files has come. */
static void scrub_print(const struct admin_node_report *report, FILE *out)
{
    if (report == NULL || report->node == 0 || report->scrub_interval_ms == 0)
        return;
    fprintf(out, "files of node %u last read in full: %s", report->node,
            admin_date(report->scrubbed_ms, "not yet").text);
    if (report->scrub_left_bytes > 0)
        fprintf(out, "; %s left to read now", admin_bytes(report->scrub_left_bytes).text);
    fputc('\n', out);
}

static void replica_row(const struct admin_node_report *report,
                        const struct admin_replica_report *replica,
                        const struct admin_replica_report *leader, struct admin_table *table)
{
    struct admin_text generation = {"-"};
    if (replica->has_generation)
        generation = admin_text("%" PRIu64 ".%u.%u", replica->generation.round,
                                replica->generation.node, replica->generation.incarnation);
    uint64_t top = leader == NULL ? replica->decided : leader->decided;
    uint64_t lag = top > replica->applied ? top - replica->applied : 0;
    uint64_t catch_up_ms = admin_lag_of(leader, replica->replica).catch_up_ms;
    admin_table_row(table, "%u\t%u\t%s\t%s\t%" PRIu64 "\t%" PRIu64 "\t%" PRIu64 "\t",
                    replica->group, report->node, role_name(replica->role), generation.text,
                    replica->decided, replica->applied, lag);
    if (catch_up_ms >= 1000)
        admin_table_add(table, "catches up in %s  ", admin_duration(catch_up_ms).text);
    admin_table_add(table, "%s", replica->trouble);
    const struct admin_text since = admin_date(replica->trouble_since_ms, "");
    if (replica->trouble[0] != '\0' && since.text[0] != '\0')
        admin_table_add(table, " (since %s)", since.text);
}

/* Adds the replicas that are in the map but that no node reports. */
static void missing_rows(const struct admin_status *status, uint32_t id, struct admin_table *table)
{
    const struct cluster_map_group *group = admin_map_group(status->map, id);
    for (size_t i = 0; group != NULL && i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        const char *reason = admin_status_missing(status, id, replica->node);
        if (reason != NULL)
            admin_table_row(table, "%u\t%u\t-\t-\t-\t-\t-\tits node %s", id, replica->node, reason);
    }
}

/* Prints nothing if no shard has a known size. */
static void sizes_print(const struct admin_status *status, FILE *out)
{
    struct admin_shard shard = {0};
    do {
        if (!admin_status_visit_shard(status, &shard))
            return;
    } while (shard.id == 0 || !shard.size->knows_keys);
    struct admin_table table = admin_table(">shard\t>keys\t>data (estimate)");
    for (shard = admin_status_shard(status, 0); admin_status_visit_shard(status, &shard);)
        admin_table_row(&table, "%u\t%s\t%s", shard.id,
                        shard.size->knows_keys ? admin_count(shard.size->keys).text : "?",
                        shard.size->knows_bytes ? admin_bytes(shard.size->bytes).text : "?");
    fputc('\n', out);
    admin_table_print(&table, out);
}

/* Prints the protocol of the placement group, and the groups that have another one. */
static void protocols_print(const struct cluster_map *map, FILE *out)
{
    uint32_t usual = map->groups[0].consensus, last = usual;
    fprintf(out, "\nconsensus: %s", admin_consensus_name(usual));
    for (size_t i = 1; i < map->group_count; i++) {
        const struct cluster_map_group *group = &map->groups[i];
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
    return node->report != NULL && node->report->node != 0 &&
           strcmp(node->report->version, version) == 0;
}

/* Prints one line for each version that the nodes run. The lines name their nodes unless all nodes that answer
 * run the same version. */
static void versions_print(const struct admin_status *status, FILE *out)
{
    size_t answering = 0;
    for (size_t i = 0; i < status->count; i++)
        answering += status->nodes[i].report != NULL && status->nodes[i].report->node != 0;
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].report == NULL)
            continue;
        const char *version = status->nodes[i].report->version;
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
                    fprintf(out, "%s %u", j == first ? "" : ",", status->nodes[j].report->node);
            }
        }
        fputc('\n', out);
    }
}

static void moves_print(const struct cluster_map *map, FILE *out)
{
    uint32_t count = admin_map_moves_left(map);
    if (count > 0)
        fprintf(out, "%s %s to move; %s shows the progress\n", admin_count(count).text,
                count == 1 ? "vnode is" : "vnodes are", ADMIN_COMMAND("move list"));
}

static void settings_print(const struct admin_status *status, FILE *out)
{
    static struct admin_config_notes notes;
    admin_config_notes_find(status, &notes);
    for (size_t i = 0; i < notes.count; i++)
        fprintf(out, "settings: %s\n", notes.texts[i].text);
}

void admin_status_print(const struct admin_status *status, FILE *out)
{
    const struct admin_text cluster = admin_cluster_text(status);
    static struct admin_verdict verdict;
    admin_verdict_init(&verdict, status);
    struct admin_screen screen = {.out = out, .columns = ADMIN_SCREEN_COLUMNS};
    fprintf(out, "cluster %s\n\n", cluster.text[0] == '\0' ? "?" : cluster.text);
    struct admin_table table = admin_table(
        ">node\taddress\tup\t>log\t>incarnation\t>epoch\tstorage\t>disk free\t>needed\t");
    for (size_t i = 0; i < status->count; i++)
        node_row(&status->nodes[i], &table);
    admin_table_print(&table, out);
    for (size_t i = 0; i < status->count; i++)
        memory_print(status->nodes[i].report, out);
    for (size_t i = 0; i < status->count; i++)
        scrub_print(status->nodes[i].report, out);
    versions_print(status, out);
    admin_places_print(verdict.places, out);
    admin_routers_table_print(&verdict.machines.routers, SIZE_MAX,
                              &(struct admin_screen){.out = out, .columns = SIZE_MAX});
    table = admin_table(">shard\t>node\trole\tballot\t>chosen\t>applied\t>lag\t");
    for (struct admin_shard shard = {0}; admin_status_visit_shard(status, &shard);) {
        for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);) {
            if (at.replica->group == shard.id)
                replica_row(at.report, at.replica, shard.leader, &table);
        }
        missing_rows(status, shard.id, &table);
        if (shard.leader == NULL && admin_status_has_answer(status))
            admin_table_row(&table, "%u\tno leader serves it", shard.id);
    }
    fputc('\n', out);
    admin_table_print(&table, out);
    sizes_print(status, out);
    if (status->map != NULL) {
        protocols_print(status->map, out);
        fprintf(out, "feature level: %u\n", status->map->feature_level);
        struct admin_text redundancy = admin_redundancy_text(status);
        if (redundancy.text[0] != '\0')
            fprintf(out, "replicas: %s\n", redundancy.text);
        admin_status_order_show(status, &screen);
        admin_status_progress_show(status, &screen);
        moves_print(status->map, out);
        admin_balancer_print(status, out);
        admin_history_show(status, admin_unix_ms(), &screen);
        admin_indexes_show(status, &screen);
    }
    settings_print(status, out);
    admin_verdict_print_all(&verdict, out);
    admin_verdict_fini(&verdict);
}

/* ---- For programs ---- */

/* For a list of counters: sets each in `json` to its field of `from`. */
#define COUNTER_SET(field, name, ...) ADMIN_JSON_SET(json, (name), from->field);

static void replica_counters_add(json_t *json, const struct admin_replica_report *from)
{
    WIRE_REPLICA_COUNTERS(COUNTER_SET)
}

static void rebuilds_add(json_t *json, const struct admin_rebuilds *from)
{
    ADMIN_REBUILDS_COUNTERS(COUNTER_SET)
}

static json_t *replica_json(const struct admin_node_report *report,
                            const struct admin_replica_report *replica,
                            const struct admin_replica_report *leader)
{
    json_t *generation =
        !replica->has_generation
            ? json_null()
            : ADMIN_JSON("round", replica->generation.round, "node", replica->generation.node,
                         "incarnation", replica->generation.incarnation);
    json_t *json =
        ADMIN_JSON("group", replica->group, "node", report->node, "replica", replica->replica,
                   "role", role_name(replica->role), "serving", json_boolean(replica->serving),
                   "leader", replica->leader, "ballot", generation, "clock", replica->clock,
                   "state_hash", json_sprintf("%016" PRIx64, replica->state_hash), "trouble",
                   replica->trouble, "trouble_since_ms", replica->trouble_since_ms);
    const struct admin_lag lag = admin_lag_of(leader, replica->replica);
    ADMIN_JSON_SET(json, "catch_up_ms", admin_json_number(lag.is_known, lag.catch_up_ms));
    replica_counters_add(json, replica);
    return json;
}

/* Adds the counters that have fields, and then those that the node sends only by name. A newer node may
 * have some that this program does not know. jansson refuses a name that is not UTF-8. */
static void node_counters_add(json_t *json, const struct admin_node_report *from)
{
    struct admin_rebuilds rebuilds = {0};
    admin_rebuilds_add(&rebuilds, from);
    WIRE_NODE_COUNTERS(COUNTER_SET)
    rebuilds_add(json, &rebuilds);
    for (size_t i = 0; i < from->counter_count; i++) {
        const struct admin_counter *counter = &from->counters[i];
        if (json_object_get(json, counter->name) == NULL)
            ADMIN_JSON_SET(json, counter->name, counter->value);
    }
}

static json_t *node_json(const struct admin_status_node *node)
{
    const struct admin_node_report *report = node->report;
    if (report == NULL)
        return ADMIN_JSON("address", node->address, "answers", json_false(), "reason", node->reason,
                          "node", admin_json_number(node->id != 0, node->id));
    json_t *json = ADMIN_JSON(
        "address", node->address, "answers", json_true(), "node", report->node, "storage",
        admin_id_text(report->storage.bytes, report->has_storage ? WIRE_ID_SIZE : 0).text,
        "incarnation", report->incarnation, "epoch", report->map_version, "map_version",
        report->map_version, "version", report->version, "initialised",
        json_boolean(report->initialised), "disk_full", json_boolean(report->disk_full), "trouble",
        report->trouble, "scrub_interval_ms", report->scrub_interval_ms, "scrubbed_ms",
        report->scrubbed_ms, "slow", json_boolean(report->slow));
    if (report->node == 0)
        ADMIN_JSON_SET(json, "node", json_null());
    node_counters_add(json, report);
    if (report->memory_resident == 0)
        ADMIN_JSON_SET(json, "memory_resident", json_null());
    if (report->memory_budget == 0)
        ADMIN_JSON_SET(json, "memory_budget", json_null());
    return json;
}

/* Adds the host and zone that the map has for node number `at` of the status. Returns `json`. */
static json_t *labels_add(json_t *json, const struct admin_status *status, size_t at)
{
    const struct cluster_map_node *node =
        admin_map_node(status->map, admin_status_node_id(&status->nodes[at]));
    const char *host = node == NULL ? "" : node->host, *zone = node == NULL ? "" : node->zone;
    ADMIN_JSON_SET(json, "host", admin_json_label(host), "zone", admin_json_label(zone));
    return json;
}

/* Lists the replicas that no node reports. The field "replicas" does not have them. */
static json_t *missing_json(const struct admin_status *status, uint32_t id)
{
    const struct cluster_map_group *group = admin_map_group(status->map, id);
    json_t *list = json_array();
    for (size_t i = 0; group != NULL && i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        const char *reason = admin_status_missing(status, id, replica->node);
        if (reason != NULL)
            ADMIN_JSON_APPEND(list, "node", replica->node, "replica", replica->id, "reason",
                              reason);
    }
    return list;
}

static json_t *problems_json(const struct admin_health *health)
{
    json_t *list = json_array();
    for (size_t i = 0; i < health->count; i++)
        json_array_append_new(list, admin_json_text(health->problems[i].text));
    return list;
}

static json_t *problem_details_json(const struct admin_causes *causes)
{
    const struct admin_health *health = causes->health;
    json_t *list = json_array();
    for (size_t i = 0; i < health->count; i++) {
        const struct admin_problem *problem = &health->problems[i];
        const struct admin_code_row *row = admin_code_row(problem->code);
        ADMIN_JSON_APPEND(list, "code", row->code, "node",
                          admin_json_number(problem->node != ADMIN_NO_NODE, problem->node), "group",
                          admin_json_number(problem->group != ADMIN_NO_GROUP, problem->group),
                          "health", admin_health_name(problem->state), "text", problem->text,
                          "advice", admin_text("%s.", admin_code_advice(problem->code).text).text,
                          "manual", row->manual, "cause",
                          admin_code_row(admin_causes_of(causes, problem))->code, "machine",
                          admin_json_label(admin_causes_machine(causes, problem)));
    }
    return list;
}

static json_t *notes_json(const struct admin_health *health)
{
    json_t *list = json_array();
    for (size_t i = 0; i < health->note_count; i++)
        json_array_append_new(list, admin_json_text(health->notes[i].text));
    return list;
}

static json_t *group_json(const struct admin_status *status, const struct admin_shard *shard)
{
    json_t *replicas = json_array();
    for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);) {
        if (at.replica->group == shard->id)
            json_array_append_new(replicas, replica_json(at.report, at.replica, shard->leader));
    }
    json_t *json =
        ADMIN_JSON("group", shard->id, "consensus",
                   shard->group == NULL ? NULL : admin_consensus_name(shard->group->consensus),
                   "leader", admin_json_number(shard->leader != NULL, shard->leader_node), "keys",
                   admin_json_number(shard->size->knows_keys, shard->size->keys), "estimated_bytes",
                   admin_json_number(shard->size->knows_bytes, shard->size->bytes), "replicas",
                   replicas, "missing", missing_json(status, shard->id));
    admin_redundancy_json_add(json, status, shard->id);
    return json;
}

void admin_status_print_json(const struct admin_status *status, FILE *out)
{
    static struct admin_verdict verdict;
    const struct admin_health *health = &verdict.health;

    json_t *nodes = json_array(), *groups = json_array();
    for (size_t i = 0; i < status->count; i++)
        json_array_append_new(nodes, labels_add(node_json(&status->nodes[i]), status, i));
    for (struct admin_shard shard = {0}; admin_status_visit_shard(status, &shard);)
        json_array_append_new(groups, group_json(status, &shard));
    admin_verdict_init(&verdict, status);
    json_t *json = ADMIN_JSON(
        "cluster", admin_json_label(admin_cluster_text(status).text), "nodes", nodes, "groups",
        groups, "health", admin_health_name(health->state), "problems", problems_json(health),
        "notes", notes_json(health), "warnings", json_incref(verdict.warnings), "commit",
        status->map == NULL ? NULL : admin_commit_name(status->map->commit), "problem_details",
        problem_details_json(&verdict.causes), "causes", admin_causes_json(&verdict.causes),
        "machines", admin_machines_json(status), "problems_left_out", health->left_out,
        "feature_level",
        status->map == NULL ? json_null() : json_integer(status->map->feature_level), "pacing",
        admin_pacing_json(status), "order", admin_status_order_json(status));
    admin_status_progress_json_add(json_object_get(json, "order"), status);
    ADMIN_JSON_SET(json, "balancer", admin_balancer_json(status));
    admin_history_json_add(json, status, admin_unix_ms());
    admin_indexes_status_json_add(json, status);
    json_object_update(json, verdict.places);
    ADMIN_JSON_SET(json, "routers", admin_routers_json(&verdict.machines.routers), "clients",
                   admin_clients_json(status, &verdict.machines.routers), "config",
                   admin_config_json(status));
    admin_verdict_fini(&verdict);
    admin_json_write(json, JSON_INDENT(2), out);
}
