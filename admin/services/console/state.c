#include "admin/services/console/state.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/decision.h"
#include "admin/cli/json.h"
#include "admin/cli/protocols.h"
#include "admin/cli/report.h"
#include "admin/client/clients.h"
#include "admin/client/machines.h"
#include "admin/client/pacing.h"
#include "admin/client/redundancy.h"
#include "admin/client/routers.h"
#include "admin/configure/config/survey.h"
#include "admin/inspect/status/order.h"
#include "admin/services/console/fields.h"
#include "admin/change/rebalance/moves.h"
#include "admin/inspect/status/balancer.h"
#include "admin/inspect/status/history.h"
#include "admin/inspect/status/progress.h"
#include "admin/inspect/status/verdict.h"
#include "lib/base/assert.h"

enum { MOVES_SHOWN_MAX = 64 };

json_t *admin_console_text(const char *text)
{
    json_t *json = json_string(text);
    if (json == NULL) {
        char *escaped = calloc(4 * strlen(text) + 1, 1), *end = escaped;
        TORC_ASSERT(escaped != NULL);
        for (const unsigned char *at = (unsigned char *)text; *at != '\0'; at++)
            end += snprintf(end, 5, *at < 128 ? "%c" : "\\x%02x", *at);
        json = json_string(escaped);
        free(escaped);
    }
    return json;
}

/* ---- Nodes ---- */

/* A node that takes part in nothing lacks the counters, which are null then. */
static json_t *counter_json(const struct admin_node_report *report, const char *name)
{
    for (size_t i = 0; i < report->counter_count; i++) {
        if (strcmp(report->counters[i].name, name) == 0)
            return admin_json_count(report->counters[i].value);
    }
    return json_null();
}

static void report_add(json_t *json, const struct admin_node_report *report)
{
    static const char *const counters[] = {"requests", "memory_resident", "memory_budget"};
    json_t *commits = json_array();
    for (size_t i = 0; i < report->commit_bucket_count; i++)
        json_array_append_new(commits, admin_json_count(report->commit_counts[i]));
    ADMIN_JSON_SET(json, "commit_counts", commits);
    for (size_t i = 0; i < sizeof(counters) / sizeof(counters[0]); i++)
        ADMIN_JSON_SET(json, counters[i], counter_json(report, counters[i]));
    ADMIN_JSON_SET(json, "version", admin_console_text(report->version), "commit_us",
                   report->commit_us, "incarnation", report->incarnation, "uptime_ms",
                   report->uptime_ms, "log_bytes", report->log_bytes, "log_syncs",
                   report->log_syncs, "disk_free_bytes", report->disk_free_bytes,
                   "disk_needed_bytes", report->disk_needed_bytes, "disk_ms", report->disk_ms,
                   "link_ms", report->link_ms);
}

/* Adds from when on the cluster replaces an unreachable node by itself. The leader of shard 0 decides that. */
static void deadline_add(json_t *json, const struct admin_status *status, uint32_t id,
                         uint64_t at_ms)
{
    enum { UNLISTED_MS = 3000 }; /* A node lists a peer as silent only after this time. */
    const struct admin_node_report *judge = admin_status_judge(status);
    if (judge == NULL)
        return;

    uint64_t silent_ms = admin_report_unheard_ms(judge, id);
    if (silent_ms == 0 && !admin_json_get_truth(json, "answers"))
        silent_ms = UNLISTED_MS;
    if (silent_ms == 0 || judge->replace_after_ms == 0)
        return;
    ADMIN_JSON_SET(json, "replace_after_ms", judge->replace_after_ms, "replace_at_ms",
                   at_ms - silent_ms + judge->replace_after_ms);
}

static json_t *node_json(const struct admin_status *status, const struct cluster_map_node *node,
                         uint64_t at_ms)
{
    const struct admin_node_report *report = admin_status_report(status, node->id);
    json_t *json =
        ADMIN_JSON("node", node->id, "address", admin_console_text(node->address), "state",
                   node->state == CLUSTER_NODE_ACTIVE     ? "active"
                   : node->state == CLUSTER_NODE_DRAINING ? "draining"
                                                          : "leaving",
                   "answers", json_boolean(report != NULL), "host", admin_json_label(node->host),
                   "zone", admin_json_label(node->zone));
    if (report != NULL)
        report_add(json, report);
    deadline_add(json, status, node->id, at_ms);
    return json;
}

/* ---- Shards ---- */

static json_t *shard_json(const struct admin_view *view, const struct cluster_map_group *group)
{
    const struct admin_shard shard = admin_view_shard(view, group->id);
    const struct admin_replica_report *leader = shard.leader;
    const struct admin_replica_report *size = leader != NULL && leader->knows_keys ? leader : NULL;
    json_t *replicas = json_array();
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        const struct admin_replica_report *said = admin_view_report_of(view, replica);
        bool is_reported = said != &admin_unreported;
        bool lags = is_reported && leader != NULL && leader->decided > said->applied;
        if (size == NULL && said->knows_keys)
            size = said;
        ADMIN_JSON_APPEND(replicas, "replica", replica->id, "node", replica->node, "votes",
                          json_boolean(group->order == 0 || replica->voter), "leaves",
                          json_boolean(replica->fate != CLUSTER_STAYS), "runs",
                          json_boolean(is_reported && !said->lost), "lag",
                          lags ? leader->decided - said->applied : 0);
    }
    json_t *json = ADMIN_JSON(
        "shard", group->id, "starts", admin_redundancy_group_starts(&view->status, group->id),
        "consensus", admin_consensus_name(group->consensus), "leader",
        admin_json_number(leader != NULL, shard.leader_node), "keys",
        size == NULL ? json_null() : admin_json_count(size->keys), "bytes",
        size == NULL ? json_null() : admin_json_number(size->knows_bytes, size->bytes), "replicas",
        replicas);
    admin_redundancy_json_add(json, &view->status, group->id);
    return json;
}

/* ---- The ring ---- */

/* Lists the moves that have begun, or that something holds up. */
static json_t *moves_json(const struct admin_status *status)
{
    json_t *list = json_array();
    struct admin_moves moves;
    if (status->map == NULL)
        return list;
    admin_moves_read(status, &moves);
    for (uint32_t v = 0; v < moves.count && json_array_size(list) < MOVES_SHOWN_MAX; v++) {
        const struct admin_move *move = &moves.items[v];
        if (move->step <= ADMIN_MOVE_WAITS && move->obstacle == NULL)
            continue;
        ADMIN_JSON_APPEND(list, "vnode", v, "from", move->from, "to", move->to, "step",
                          admin_move_step_text(move), "sent_bytes", move->sent_bytes, "obstacle",
                          admin_console_text(move->obstacle == NULL ? "" : move->obstacle));
    }
    admin_moves_free(&moves);
    return list;
}

/* Has null for a vnode that has moved by a decision that the map does not keep, and 0 for one that has never
 * moved. The zeroes at the end are left out. */
static json_t *decided_by_json(const struct cluster_map *map)
{
    json_t *list = json_array();
    uint32_t end = UINT32_C(1) << map->vnode_bits;
    while (end > 0 && map->orders[end - 1] == 0 && map->decided_by[end - 1] == 0)
        end--;
    for (uint32_t v = 0; v < end; v++)
        json_array_append_new(
            list,
            admin_json_number(map->decided_by[v] != 0 || map->orders[v] == 0, map->decided_by[v]));
    return list;
}

static json_t *ring_json(const struct admin_view *view)
{
    const struct cluster_map *map = &view->map;
    json_t *owners = json_array(), *targets = json_array();
    json_int_t left = 0;
    for (uint32_t v = 0; v < UINT32_C(1) << map->vnode_bits; v++) {
        json_array_append_new(owners, json_integer(map->owners[v]));
        json_array_append_new(targets, json_integer(map->targets[v]));
        left += map->owners[v] != map->targets[v];
    }
    return ADMIN_JSON("owners", owners, "targets", targets, "decided_by", decided_by_json(map),
                      "left", left, "paused", map->moves.paused, "moves",
                      moves_json(&view->status));
}

/* ---- The whole ---- */

static void balancing_add(json_t *state, const struct admin_view *view)
{
    const struct cluster_balancing *balancing = &view->map.balancing;
    json_t *decisions = json_array();
    for (uint32_t i = 0; i < balancing->decision_count; i++)
        json_array_append_new(decisions, admin_decision_json(&balancing->decisions[i]));
    ADMIN_JSON_SET(state, "decisions", decisions, "balanced_by",
                   cluster_measure_name(balancing->by));
    ADMIN_JSON_SET(state, "balancer", admin_balancer_json(&view->status));
}

static json_t *order_json(const struct admin_view *view)
{
    json_t *order = admin_status_order_json(&view->status);
    if (json_is_object(order)) {
        admin_status_progress_json_add(order, &view->status);
        ADMIN_JSON_SET(order, "is_under_way", cluster_order_is_under_way(&view->map.order));
        ADMIN_JSON_SET(order, "hint",
                       admin_console_text(admin_status_order_hint(&view->map.order).text));
    }
    return order;
}

/* Splits the text into what is wrong and what to do. A text without advice gets that of its code. */
static json_t *problem_json(const struct admin_problem *problem)
{
    const struct admin_code_row *row = admin_code_row(problem->code);
    const size_t size = problem->advice_at != 0 ? problem->finding_size : strlen(problem->text);
    struct admin_text finding = admin_text("%.*s", (int)size, problem->text);
    const struct admin_text advice = problem->advice_at != 0
                                         ? admin_text("%s", problem->text + problem->advice_at)
                                         : admin_code_advice(problem->code);
    return ADMIN_JSON("code", row->code, "node",
                      admin_json_number(problem->node != ADMIN_NO_NODE, problem->node), "shard",
                      admin_json_number(problem->group != ADMIN_NO_GROUP, problem->group), "health",
                      admin_health_name(problem->state), "text", admin_console_text(finding.text),
                      "advice", admin_console_text(advice.text), "manual", row->manual);
}

static void verdict_add(json_t *state, const struct admin_status *status)
{
    static struct admin_verdict verdict;
    const struct admin_health *health = &verdict.health;
    json_t *problems = json_array(), *notes = json_array(), *warnings = json_array();
    admin_verdict_init(&verdict, status);
    for (size_t i = 0; i < health->count; i++)
        json_array_append_new(problems, problem_json(&health->problems[i]));
    /* Pacing has a card of its own. */
    for (size_t i = 0; i < health->note_count - health->pacing_note_count; i++)
        json_array_append_new(notes, admin_console_text(health->notes[i].text));
    for (size_t i = 0; i < json_array_size(verdict.warnings); i++)
        json_array_append_new(
            warnings, admin_console_text(json_string_value(json_array_get(verdict.warnings, i))));
    ADMIN_JSON_SET(state, "health", admin_health_name(health->state), "problems", problems,
                   "causes", admin_causes_json(&verdict.causes), "notes", notes, "warnings",
                   warnings, "problems_left_out", health->left_out);
    admin_verdict_fini(&verdict);
}

static void routers_add(json_t *state, const struct admin_status *status)
{
    struct admin_routers routers;
    admin_routers_join(status, &routers);
    ADMIN_JSON_SET(state, "routers", admin_routers_json(&routers), "knows_all_routers",
                   routers.is_complete, "clients", admin_clients_json(status, &routers));
    admin_routers_free(&routers);
}

static void settings_add(json_t *state, const struct admin_status *status)
{
    static struct admin_config_notes notes;
    json_t *texts = json_array();
    admin_config_notes_find(status, &notes);
    for (size_t i = 0; i < notes.count; i++)
        json_array_append_new(texts, admin_console_text(notes.texts[i].text));
    ADMIN_JSON_SET(state, "settings", texts);
}

void admin_console_excuse_order(json_t *state)
{
    const json_t *problem;
    bool is_excused = admin_json_get_truth(json_object_get(state, "order"), "is_under_way");
    FIELD_EACH (problem, state, "problems")
        is_excused &= strcmp(field_text(problem, "code"), "node_copying") == 0 ||
                      strcmp(field_text(problem, "code"), "group_misplaced") == 0;
    if (!is_excused)
        return;
    FIELD_EACH (problem, state, "problems")
        json_array_append(json_object_get(state, "notes"), json_object_get(problem, "text"));
    ADMIN_JSON_SET(state, "health", "healthy", "problems", json_array(), "causes", json_array());
}

json_t *admin_console_state(const struct admin_view *view, uint64_t at_ms)
{
    const struct cluster_map *map = &view->map;
    json_t *nodes = json_array(), *shards = json_array();
    for (uint32_t i = 0; i < map->node_count; i++)
        json_array_append_new(nodes, node_json(&view->status, &map->nodes[i], at_ms));
    for (uint32_t i = 0; i < map->group_count; i++)
        json_array_append_new(shards, shard_json(view, &map->groups[i]));
    json_t *state =
        ADMIN_JSON("at_ms", at_ms, "id", admin_id_text(map->cluster.bytes, WIRE_ID_SIZE).text,
                   "nodes", nodes, "shards", shards, "ring", ring_json(view));
    TORC_ASSERT(state != NULL);
    ADMIN_JSON_SET(state, "preferred_zone", admin_json_label(map->preferred_zone));
    verdict_add(state, &view->status);
    routers_add(state, &view->status);
    ADMIN_JSON_SET(state, "machines", admin_machines_json(&view->status), "pacing",
                   admin_pacing_json(&view->status));
    settings_add(state, &view->status);
    balancing_add(state, view);
    ADMIN_JSON_SET(state, "order", order_json(view));
    admin_console_excuse_order(state);
    admin_history_json_add(state, &view->status, at_ms);
    return state;
}
