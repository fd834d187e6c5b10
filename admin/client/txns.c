#include "admin/client/txns.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/array.h"
#include "admin/cli/json.h"
#include "admin/client/messages.h"
#include "lib/base/key.h"

const char *admin_txn_ask(struct admin_caller *caller, const struct admin_status *status,
                          uint64_t locks_of, struct admin_txn_answer *answer)
{
    Torc__Wire__TxnsRequest txns =
        ADMIN_MESSAGE(TxnsRequest, txns_request, .group = answer->shard, .locks_of = locks_of);
    const Torc__Wire__StatusRequest request =
        ADMIN_MESSAGE(StatusRequest, status_request, .id = answer->shard, .txns = &txns);
    Torc__Wire__StatusReply *reply = NULL;
    const char *address = admin_status_shard(status, answer->shard).leader_address;
    if (address == NULL)
        return "it has no leader";
    bool answered = admin_caller_ask_status(caller, address, 0 /* node */, &request,
                                            ADMIN_STATUS_TIMEOUT_MS, NULL, &reply) == TORC_OK &&
                    reply->id == request.id;
    if (answered) {
        answer->txns = reply->txns;
        reply->txns = NULL;
    }
    torc__wire__status_reply__free_unpacked(reply, NULL);
    if (!answered)
        return "its leader does not answer";
    if (answer->txns == NULL)
        return "its leader has just changed";
    answer->splits = answer->txns->splits;
    return answer->txns->more ? "it has more than one answer holds" : NULL;
}

void admin_txn_answers_free(struct admin_txn_answer *answers, size_t count)
{
    for (size_t i = 0; i < count; i++)
        torc__wire__txns__free_unpacked(answers[i].txns, NULL);
}

/* ---- Joining ---- */

static struct admin_text id_text(uint64_t id)
{
    return admin_text("%016llx", (unsigned long long)id);
}

static json_t *lock_json(const Torc__Wire__TxnLock *lock)
{
    struct base_bytes key = base_bytes_of(lock->key.data, lock->key.len);
    const char *mode = lock->exclusive ? "write" : "read";
    if (base_key_is_pattern(key)) {
        key = base_key_pattern(key).glob;
        mode = "list";
    }
    return ADMIN_JSON("key", admin_json_escaped(key), "cut",
                      json_boolean(lock->key_size > lock->key.len), "mode", mode);
}

/* Takes the reference of `item`. */
static void append_once(json_t *array, json_t *item)
{
    size_t i = 0;
    while (i < json_array_size(array) && !json_equal(json_array_get(array, i), item))
        i++;
    if (i == json_array_size(array))
        json_array_append(array, item);
    json_decref(item);
}

struct join {
    json_t *by_id;
    json_t *ids; /* The id of each attempt that has a part. */
};

/* Finds or adds the transaction, and raises its age to that of the status. */
static json_t *txn_of(const struct join *join, const char *id, const Torc__Wire__TxnStatus *status)
{
    json_t *txn = json_object_get(join->by_id, id);
    if (txn == NULL) {
        txn = ADMIN_JSON("id", id, "age_ms", json_integer(0), "state",
                         status->coordinator == 0 ? "long" : "unknown", "coordinator",
                         status->coordinator, "retries", json_integer(0), "participants",
                         json_array(), "awaited", json_array(), "locks_held", json_integer(0),
                         "waits_for", json_array(), "blocks", json_array(), "parts", json_array());
        ADMIN_JSON_SET(join->by_id, id, txn);
    }
    if ((json_int_t)status->age_ms > admin_json_get_number(txn, "age_ms"))
        ADMIN_JSON_SET(txn, "age_ms", status->age_ms);
    return txn;
}

static void add_part(const struct join *join, uint32_t shard, const Torc__Wire__TxnStatus *status)
{
    json_t *txn = txn_of(join, id_text(status->id).text, status);
    json_t *locks = json_array(), *blocked = json_null();
    json_object_set(join->ids, id_text(status->attempt).text, json_object_get(txn, "id"));
    if (strcmp(status->state, "round") == 0)
        ADMIN_JSON_SET(txn, "state", "round");
    for (size_t i = 0; i < status->n_locks; i++)
        json_array_append_new(locks, lock_json(status->locks[i]));
    if (status->blocked != NULL) {
        blocked = lock_json(status->blocked);
        ADMIN_JSON_SET(blocked, "by", id_text(status->blocker).text);
        append_once(json_object_get(txn, "waits_for"), json_string(id_text(status->blocker).text));
    }
    uint64_t held = (uint64_t)admin_json_get_number(txn, "locks_held") +
                    (status->holds ? status->lock_count : 0);
    ADMIN_JSON_SET(txn, "locks_held", held);
    append_once(json_object_get(txn, "participants"), json_integer(shard));
    json_t *part =
        ADMIN_JSON("shard", shard, "state", admin_json_escaped(base_bytes_text(status->state)),
                   "holds", json_boolean(status->holds), "held_ms", status->age_ms, "lock_count",
                   status->lock_count, "locks", locks, "blocked", blocked);
    json_array_append_new(json_object_get(txn, "parts"), part);
}

/* A leader that took a commit over knows only the attempt. A part of that attempt has the id, and
 * without one the attempt serves as the id. */
static void add_coordinated(const struct join *join, const Torc__Wire__TxnStatus *status)
{
    struct admin_text id = id_text(status->id != 0 ? status->id : status->attempt);
    const char *known = status->id != 0 ? NULL : admin_json_get_text(join->ids, id.text);
    json_t *txn = txn_of(join, known != NULL ? known : id.text, status);
    ADMIN_JSON_SET(txn, "state", admin_json_escaped(base_bytes_text(status->state)), "coordinator",
                   status->coordinator, "retries", status->retries, "participants",
                   admin_json_ids(status->groups, status->n_groups), "awaited",
                   admin_json_ids(status->awaited, status->n_awaited));
}

static void tell_blockers(const struct join *join, const json_t *txn)
{
    const json_t *ids = json_object_get(txn, "waits_for");
    for (size_t i = 0; i < json_array_size(ids); i++) {
        json_t *blocker = json_object_get(join->by_id, json_string_value(json_array_get(ids, i)));
        if (blocker != NULL)
            json_array_append(json_object_get(blocker, "blocks"), json_object_get(txn, "id"));
    }
}

static int oldest_first(const void *a, const void *b)
{
    const json_t *x = *(json_t *const *)a, *y = *(json_t *const *)b;
    long long x_ms = admin_json_get_number(x, "age_ms"), y_ms = admin_json_get_number(y, "age_ms");
    return x_ms != y_ms ? (x_ms > y_ms ? -1 : 1)
                        : strcmp(admin_json_get_text(x, "id"), admin_json_get_text(y, "id"));
}

json_t *admin_txn_join(const struct admin_txn_answer *answers, size_t count)
{
    const struct join join = {json_object(), json_object()};
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < answers[i].txns->n_parts; k++)
            add_part(&join, answers[i].shard, answers[i].txns->parts[k]);
    }
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < answers[i].txns->n_coordinated; k++)
            add_coordinated(&join, answers[i].txns->coordinated[k]);
    }
    size_t txn_count = 0;
    json_t **sorted = admin_array(json_object_size(join.by_id) + 1, sizeof(json_t *));
    for (void *at = json_object_iter(join.by_id); at != NULL;
         at = json_object_iter_next(join.by_id, at))
        sorted[txn_count++] = json_object_iter_value(at);
    qsort(sorted, txn_count, sizeof(json_t *), oldest_first);
    json_t *txns = json_array();
    for (size_t i = 0; i < txn_count; i++) {
        tell_blockers(&join, sorted[i]);
        json_array_append(txns, sorted[i]);
    }
    free(sorted);
    json_decref(join.by_id);
    json_decref(join.ids);
    return txns;
}
