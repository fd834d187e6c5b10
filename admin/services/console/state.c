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
    char *shown = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&shown, &size);
    TORC_ASSERT(out != NULL);
    admin_print(out, "%s", text);
    fclose(out);
    json_t *json = json_string(shown);
    if (json == NULL) {
        char *escaped = calloc(4 * size + 1, 1), *end = escaped;
        TORC_ASSERT(escaped != NULL);
        for (const unsigned char *at = (unsigned char *)shown; *at != '\0'; at++)
            end += snprintf(end, 5, *at < 128 ? "%c" : "\\x%02x", *at);
        json = json_string(escaped);
        free(escaped);
    }
    free(shown);
    return json;
}

static void number_set(json_t *object, const char *name, uint64_t number)
{
    json_object_set_new(object, name, json_integer((json_int_t)number));
}

/* ---- Nodes ---- */

/* A node that takes part in nothing lacks the counters, which are null then. */
static json_t *counter_json(const Torc__Wire__StatusReply *reply, const char *name)
{
    for (size_t i = 0; i < reply->n_counters; i++) {
        if (strcmp(reply->counters[i]->name, name) == 0)
            return json_integer((json_int_t)reply->counters[i]->value);
    }
    return json_null();
}

static void reply_add(json_t *json, const Torc__Wire__StatusReply *reply)
{
    static const char *const counters[] = {"requests", "memory_resident", "memory_budget"};
    char version[ADMIN_VERSION_SIZE];
    json_t *commits = json_array();
    for (size_t i = 0; i < reply->n_commit_counts; i++)
        json_array_append_new(commits, json_integer((json_int_t)reply->commit_counts[i]));
    json_object_set_new(json, "commit_counts", commits);
    for (size_t i = 0; i < sizeof(counters) / sizeof(counters[0]); i++)
        json_object_set_new(json, counters[i], counter_json(reply, counters[i]));
    json_object_set_new(json, "version", admin_console_text(admin_status_version(reply, version)));
    number_set(json, "commit_us", reply->commit_us);
    number_set(json, "incarnation", reply->incarnation);
    number_set(json, "uptime_ms", reply->uptime_ms);
    number_set(json, "log_bytes", reply->log_bytes);
    number_set(json, "log_syncs", reply->log_syncs);
    number_set(json, "disk_free_bytes", reply->disk_free_bytes);
    number_set(json, "disk_needed_bytes", reply->disk_needed_bytes);
    number_set(json, "disk_ms", reply->disk_ms);
    number_set(json, "link_ms", reply->link_ms);
}

/* Adds from when on the cluster replaces an unreachable node by itself. The leader of shard 0 decides that. */
static void deadline_add(json_t *json, const struct admin_status *status, uint32_t id,
                         uint64_t at_ms)
{
    enum { UNLISTED_MS = 3000 }; /* A node lists a peer as silent only after this time. */
    size_t at;
    if (admin_status_leader(status, CLUSTER_PLACEMENT_GROUP, &at) == NULL)
        return;
    const Torc__Wire__StatusReply *judge = status->nodes[at].reply;
    uint64_t silent_ms = admin_status_unheard_ms(judge, id);
    if (silent_ms == 0 && !json_is_true(json_object_get(json, "answers")))
        silent_ms = UNLISTED_MS;
    if (silent_ms == 0 || judge->replace_after_ms == 0)
        return;
    number_set(json, "replace_after_ms", judge->replace_after_ms);
    number_set(json, "replace_at_ms", at_ms - silent_ms + judge->replace_after_ms);
}

static json_t *node_json(const struct admin_status *status, const struct cluster_map_node *node,
                         uint64_t at_ms)
{
    const Torc__Wire__StatusReply *reply = NULL;
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].reply != NULL && status->nodes[i].reply->node == node->id)
            reply = status->nodes[i].reply;
    }
    json_t *json = json_pack("{s:I, s:o, s:s, s:b}", "node", (json_int_t)node->id, "address",
                             admin_console_text(node->address), "state",
                             node->state == CLUSTER_NODE_ACTIVE     ? "active"
                             : node->state == CLUSTER_NODE_DRAINING ? "draining"
                                                                    : "leaving",
                             "answers", reply != NULL);
    json_object_set_new(json, "host", admin_json_label(node->host));
    json_object_set_new(json, "zone", admin_json_label(node->zone));
    if (reply != NULL)
        reply_add(json, reply);
    deadline_add(json, status, node->id, at_ms);
    return json;
}

/* ---- Shards ---- */

static json_t *shard_json(const struct admin_view *view, const struct cluster_map_group *group)
{
    size_t at = 0;
    const Torc__Wire__ReplicaStatus *leader = admin_status_leader(&view->status, group->id, &at);
    const Torc__Wire__ReplicaStatus *size = leader != NULL && leader->knows_keys ? leader : NULL;
    json_t *replicas = json_array();
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        const Torc__Wire__ReplicaStatus *said = admin_view_replica(view, replica);
        bool lags = said != NULL && leader != NULL && leader->decided > said->applied;
        if (size == NULL && said != NULL && said->knows_keys)
            size = said;
        json_array_append_new(
            replicas,
            json_pack("{s:I, s:I, s:b, s:b, s:b, s:I}", "replica", (json_int_t)replica->id, "node",
                      (json_int_t)replica->node, "votes", group->order == 0 || replica->voter,
                      "leaves", replica->fate != CLUSTER_STAYS, "runs", said != NULL && !said->lost,
                      "lag", (json_int_t)(lags ? leader->decided - said->applied : 0)));
    }
    json_t *json = json_pack(
        "{s:I, s:b, s:s, s:o, s:o, s:o, s:o}", "shard", (json_int_t)group->id, "starts",
        admin_redundancy_group_starts(&view->status, group->id), "consensus",
        admin_consensus_name(group->consensus), "leader",
        leader == NULL ? json_null() : json_integer(view->status.nodes[at].reply->node), "keys",
        size == NULL ? json_null() : json_integer((json_int_t)size->keys), "bytes",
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
        json_array_append_new(
            list, json_pack("{s:I, s:I, s:I, s:s, s:I, s:o}", "vnode", (json_int_t)v, "from",
                            (json_int_t)move->from, "to", (json_int_t)move->to, "step",
                            admin_move_step_text(move), "sent_bytes", (json_int_t)move->sent_bytes,
                            "obstacle",
                            admin_console_text(move->obstacle == NULL ? "" : move->obstacle)));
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
    return json_pack("{s:o, s:o, s:o, s:I, s:b, s:o}", "owners", owners, "targets", targets,
                     "decided_by", decided_by_json(map), "left", left, "paused", map->moves.paused,
                     "moves", moves_json(&view->status));
}

/* ---- The whole ---- */

static void balancing_add(json_t *state, const struct admin_view *view)
{
    const struct cluster_balancing *balancing = &view->map.balancing;
    json_t *decisions = json_array();
    for (uint32_t i = 0; i < balancing->decision_count; i++)
        json_array_append_new(decisions, admin_decision_json(&balancing->decisions[i]));
    json_object_set_new(state, "decisions", decisions);
    json_object_set_new(state, "balanced_by", json_string(cluster_measure_name(balancing->by)));
    json_t *balancer = admin_balancer_json(&view->status);
    if (json_is_object(balancer))
        json_object_set_new(balancer, "text", admin_console_text(field_text(balancer, "text")));
    json_object_set_new(state, "balancer", balancer);
}

static json_t *order_json(const struct admin_view *view)
{
    char hint[ADMIN_ORDER_TITLE_SIZE];
    json_t *order = admin_status_order_json(&view->status);
    if (json_is_object(order)) {
        admin_status_progress_json_add(order, &view->status);
        json_object_set_new(order, "is_under_way",
                            json_boolean(cluster_order_is_under_way(&view->map.order)));
        json_object_set_new(order, "text", admin_console_text(field_text(order, "text")));
        json_object_set_new(order, "hint",
                            admin_console_text(admin_status_order_hint(&view->map.order, hint)));
    }
    return order;
}

/* Splits the text into what is wrong and what to do. A text without advice gets that of its code. */
static json_t *problem_json(const struct admin_problem *problem)
{
    char finding[ADMIN_PROBLEM_SIZE];
    const struct admin_code_row *row = admin_code_row(problem->code);
    size_t size = problem->advice_at != 0 ? problem->advice_at : strlen(problem->text);
    while (size > 0 && strchr(" .:;", problem->text[size - 1]) != NULL)
        size--;
    (void)snprintf(finding, sizeof(finding), "%.*s", (int)size, problem->text);
    const char *advice = problem->advice_at != 0             ? problem->text + problem->advice_at
                         : admin_problem_has_advice(problem) ? ""
                                                             : row->advice;
    return json_pack("{s:s, s:o, s:o, s:s, s:o, s:o, s:s}", "code", row->code, "node",
                     admin_json_number(problem->node != ADMIN_NO_NODE, problem->node), "shard",
                     admin_json_number(problem->group != ADMIN_NO_GROUP, problem->group), "health",
                     admin_health_name(problem->state), "text", admin_console_text(finding),
                     "advice", admin_console_text(advice), "manual", row->manual);
}

static void verdict_add(json_t *state, const struct admin_status *status)
{
    static struct admin_verdict verdict;
    const struct admin_health *health = &verdict.health;
    json_t *problems = json_array(), *notes = json_array(), *warnings = json_array();
    admin_verdict_init(&verdict, status);
    for (size_t i = 0; i < health->count; i++)
        json_array_append_new(problems, problem_json(&health->problems[i]));
    for (size_t i = 0; i < health->note_count; i++)
        json_array_append_new(notes, admin_console_text(health->notes[i]));
    for (size_t i = 0; i < json_array_size(verdict.warnings); i++)
        json_array_append_new(
            warnings, admin_console_text(json_string_value(json_array_get(verdict.warnings, i))));
    json_object_set_new(state, "health", json_string(admin_health_name(health->state)));
    json_object_set_new(state, "problems", problems);
    json_object_set_new(state, "causes", admin_causes_json(&verdict.causes));
    json_object_set_new(state, "notes", notes);
    json_object_set_new(state, "warnings", warnings);
    number_set(state, "problems_left_out", health->left_out);
    admin_verdict_fini(&verdict);
}

static void routers_add(json_t *state, const struct admin_status *status)
{
    struct admin_routers routers;
    admin_routers_join(status, &routers);
    json_object_set_new(state, "routers", admin_routers_json(&routers));
    json_object_set_new(state, "knows_all_routers", json_boolean(routers.is_complete));
    json_object_set_new(state, "clients", admin_clients_json(status, &routers));
    admin_routers_free(&routers);
}

static json_t *pacing_json(const struct admin_status *status)
{
    json_t *list = admin_pacing_json(status);
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *item = json_array_get(list, i);
        json_object_set_new(item, "text", admin_console_text(field_text(item, "text")));
    }
    return list;
}

static void settings_add(json_t *state, const struct admin_status *status)
{
    static struct admin_config_notes notes;
    json_t *texts = json_array();
    admin_config_notes_find(status, &notes);
    for (size_t i = 0; i < notes.count; i++)
        json_array_append_new(texts, admin_console_text(notes.texts[i]));
    json_object_set_new(state, "settings", texts);
}

json_t *admin_console_state(const struct admin_view *view, uint64_t at_ms)
{
    const struct cluster_map *map = &view->map;
    char id[2 * WIRE_ID_SIZE + 1];
    json_t *nodes = json_array(), *shards = json_array();
    for (uint32_t i = 0; i < map->node_count; i++)
        json_array_append_new(nodes, node_json(&view->status, &map->nodes[i], at_ms));
    for (uint32_t i = 0; i < map->group_count; i++)
        json_array_append_new(shards, shard_json(view, &map->groups[i]));
    json_t *state = json_pack("{s:I, s:s, s:o, s:o, s:o}", "at_ms", (json_int_t)at_ms, "id",
                              admin_id_text(map->cluster.bytes, WIRE_ID_SIZE, id), "nodes", nodes,
                              "shards", shards, "ring", ring_json(view));
    TORC_ASSERT(state != NULL);
    json_object_set_new(state, "preferred_zone", admin_json_label(map->preferred_zone));
    verdict_add(state, &view->status);
    routers_add(state, &view->status);
    json_object_set_new(state, "machines", admin_machines_json(&view->status));
    json_object_set_new(state, "pacing", pacing_json(&view->status));
    settings_add(state, &view->status);
    balancing_add(state, view);
    json_object_set_new(state, "order", order_json(view));
    admin_history_json_add(state, &view->status, at_ms);
    return state;
}
