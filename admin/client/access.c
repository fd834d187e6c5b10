#include "admin/client/access.h"

#include <stdlib.h>

#include "admin/cli/array.h"
#include "admin/cli/wait.h"
#include "admin/client/messages.h"
#include "lib/access/codec.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"

enum { ASK_MS = 1000, PAUSE_MS = 50, PATIENCE_MS = 5000 };

static bool ask(struct admin_caller *caller, const struct admin_access_node *node,
                const Torc__Wire__AccessRequest *request, struct wire_envelope *ret_answer)
{
    const struct admin_question question = {.address = node->address,
                                            .node = node->id,
                                            .type = WIRE_TYPE_ACCESS_REQUEST,
                                            .body = &request->base,
                                            .timeout_ms = ASK_MS,
                                            .needs_users = true};
    return admin_caller_ask(caller, &question, ret_answer) == TORC_OK;
}

/* ---- All nodes ---- */

struct survey_job {
    struct admin_access_survey *survey;
    Torc__Wire__AccessRequest request;
};

static void survey_node(struct admin_caller *caller, size_t index, void *context)
{
    const struct survey_job *job = context;
    struct admin_access_node *node = &job->survey->nodes[index];
    struct wire_envelope answer;
    if (ask(caller, node, &job->request, &answer))
        node->reply = torc__wire__access_reply__unpack(NULL, answer.body.size, answer.body.data);
    const Torc__Wire__AccessReply *reply = node->reply;
    if (reply == NULL)
        return;
    *node = (struct admin_access_node){node->id,
                                       node->address,
                                       true,
                                       reply->version,
                                       reply->stored_version,
                                       reply->has_key,
                                       reply->checks_keys,
                                       admin_array(reply->n_keyless + 1, sizeof(*node->keyless)),
                                       reply->n_keyless,
                                       node->reply};
    TORC_ASSERT(node->keyless != NULL);
    for (size_t i = 0; i < reply->n_keyless; i++) {
        const Torc__Wire__KeylessCaller *from = reply->keyless[i];
        node->keyless[i] = (struct admin_keyless){
            from->address, from->key.len == NET_KEY_SIZE ? from->key.data : NULL, from->silent_ms};
    }
}

static void survey_with(const struct cluster_map *map, const Torc__Wire__AccessRequest *request,
                        struct admin_access_survey *ret_survey)
{
    struct survey_job job = {.survey = ret_survey, .request = *request};
    job.request.known_version = UINT64_MAX;
    ret_survey->count = 0;
    for (size_t i = 0; i < map->node_count; i++) {
        const struct cluster_map_node *node = &map->nodes[i];
        if (cluster_node_has_address(node))
            ret_survey->nodes[ret_survey->count++] =
                (struct admin_access_node){.id = node->id, .address = node->address};
    }
    admin_ask_each(&map->cluster, ret_survey->count, survey_node, &job);
}

void admin_access_survey(const struct cluster_map *map, bool wants_callers,
                         struct admin_access_survey *ret_survey)
{
    Torc__Wire__AccessRequest request = TORC__WIRE__ACCESS_REQUEST__INIT;
    request.wants_keys = true;
    request.wants_callers = wants_callers;
    survey_with(map, &request, ret_survey);
}

void admin_access_survey_fini(struct admin_access_survey *survey)
{
    for (size_t i = 0; i < survey->count; i++) {
        torc__wire__access_reply__free_unpacked(survey->nodes[i].reply, NULL);
        free(survey->nodes[i].keyless);
    }
    survey->count = 0;
}

bool admin_access_has_confirmed(const struct admin_access_node *node, uint64_t version)
{
    return node->answers && node->stored_version >= version;
}

const char *admin_access_obstacle(const struct admin_access_node *node, uint64_t version)
{
    if (!node->answers)
        return "does not answer";
    return node->version < version ? "has not got the change from its peers"
                                   : "obeys the change, but has not stored it (see its log)";
}

bool admin_access_await(const struct cluster_map *map, uint64_t version,
                        struct admin_access_survey *ret_survey)
{
    struct admin_wait wait = admin_wait_for(PATIENCE_MS, PAUSE_MS);
    while (true) {
        size_t confirmed = 0, silent = 0;
        admin_access_survey(map, false, ret_survey);
        for (size_t i = 0; i < ret_survey->count; i++) {
            confirmed += admin_access_has_confirmed(&ret_survey->nodes[i], version);
            silent += !ret_survey->nodes[i].answers;
        }
        if (confirmed + silent == ret_survey->count || !admin_wait_next(&wait))
            return confirmed == ret_survey->count;
        admin_access_survey_fini(ret_survey);
    }
}

/* ---- The record ---- */

/* Fetches the record of the node with the newest one, if that is newer than `record`. */
static void fetch_newest(const struct cluster_map *map, bool wants_keys,
                         struct access_record *record)
{
    struct admin_access_survey survey;
    const struct admin_access_node *newest = NULL;
    Torc__Wire__AccessRequest request = TORC__WIRE__ACCESS_REQUEST__INIT;
    request.known_version = record->version;
    request.wants_keys = wants_keys;
    survey_with(map, &request, &survey);
    for (size_t i = 0; i < survey.count; i++) {
        if (survey.nodes[i].version > (newest == NULL ? record->version : newest->version))
            newest = &survey.nodes[i];
    }
    struct admin_caller *caller = admin_caller_new(&map->cluster);
    struct wire_envelope answer;
    if (newest != NULL && ask(caller, newest, &request, &answer) && answer.payload.size > 0) {
        enum torc_status status = access_record_decode(answer.payload, record);
        (void)status; /* The record then keeps its version, which the callers look at. */
    }
    admin_caller_free(caller);
    admin_access_survey_fini(&survey);
}

static bool record_read(const struct cluster_map *map, bool wants_keys,
                        struct access_record *record)
{
    struct admin_wait wait = admin_wait_for(PATIENCE_MS, PAUSE_MS);
    do
        fetch_newest(map, wants_keys, record);
    while (record->version < map->access_version && admin_wait_next(&wait));
    return record->version >= map->access_version;
}

bool admin_access_read(const struct cluster_map *map, struct access_record *record)
{
    return record_read(map, true /* wants_keys */, record);
}

int admin_access_read_or_fail(const struct cluster_map *map, struct access_record *record)
{
    return admin_access_read(map, record) ? 0 : admin_fail("%s", ADMIN_ACCESS_UNREAD);
}

bool admin_access_read_users(const struct cluster_map *map, struct access_record *record)
{
    return record_read(map, false /* wants_keys */, record);
}

enum torc_status admin_access_ask_users(struct admin_caller *caller, const char *address,
                                        struct access_record *record)
{
    const Torc__Wire__AccessRequest request = TORC__WIRE__ACCESS_REQUEST__INIT;
    const struct admin_question question = {address, 0, WIRE_TYPE_ACCESS_REQUEST, &request.base,
                                            .timeout_ms = ASK_MS};
    struct wire_envelope answer;
    const enum torc_status status = admin_caller_ask(caller, &question, &answer);
    if (status != TORC_OK)
        return status;
    return answer.payload.size == 0 ? TORC_NOT_FOUND : access_record_decode(answer.payload, record);
}

struct admin_outcome admin_access_send(const struct cluster_map *map, struct admin_access_edit edit,
                                       uint64_t *ret_version)
{
    const uint64_t deadline_ms = admin_now_ms() + ADMIN_PLACE_TIMEOUT_MS;
    struct admin_outcome outcome;
    struct access_record record;
    const char *text;
    access_record_init(&record, base_allocator_system());
    do {
        if (!admin_access_read(map, &record)) {
            outcome = (struct admin_outcome){TORC_TIMEOUT,
                                             .why = admin_error_of(WIRE_REASON(ACCESS_UNREAD))};
            break;
        }
        edit.version = record.version;
        outcome = admin_change_send(map, admin_change_access(&edit));
    } while (outcome.status == TORC_STALE && admin_now_ms() < deadline_ms);
    if (outcome.status == TORC_OK) {
        /* The edit is made in the tool's copy too. That gives a lower bound of the new version even if the leader dies
         * before any node has told the tool of it. Only the leader's outcome counts. */
        (void)admin_change_access_copy(&record, &edit, &text);
        fetch_newest(map, true /* wants_keys */, &record);
        *ret_version = record.version;
    }
    access_record_fini(&record);
    return outcome;
}
