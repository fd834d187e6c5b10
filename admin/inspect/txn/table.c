#include "admin/inspect/txn/table.h"

#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/cli/table.h"
#include "lib/base/assert.h"
#include "lib/base/bytes.h"
#include "lib/base/key.h"

enum { ITEMS_SHOWN_MAX = 8 };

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
    json_t **sorted = calloc(json_object_size(join.by_id) + 1, sizeof(json_t *));
    TORC_ASSERT(sorted != NULL);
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

/* ---- For people ---- */

/* Returns the first numbers or ids of an array. */
static struct admin_text items_text(const json_t *txn, const char *name)
{
    const json_t *array = json_object_get(txn, name);
    size_t count = json_array_size(array);
    struct admin_text text = admin_text(count == 0 ? "-" : "");
    for (size_t i = 0; i < count && i < ITEMS_SHOWN_MAX; i++) {
        const json_t *item = json_array_get(array, i);
        const char *comma = i == 0 ? "" : ",";
        if (json_is_string(item))
            admin_text_add(&text, "%s%s", comma, json_string_value(item));
        else
            admin_text_add(&text, "%s%lld", comma, json_integer_value(item));
    }
    if (count > ITEMS_SHOWN_MAX)
        admin_text_add(&text, " and %zu more", count - ITEMS_SHOWN_MAX);
    return text;
}

void admin_txn_print_list(const json_t *txns, FILE *out)
{
    struct admin_table table =
        admin_table("id\t>age\tstate\t>coordinator\t>locks\tparticipants\tawaited\twaits for");
    for (size_t i = 0; i < json_array_size(txns); i++) {
        const json_t *txn = json_array_get(txns, i);
        admin_table_row(
            &table, "%s\t%s\t%s\t%lld\t%lld\t%s\t%s\t%s", admin_json_get_text(txn, "id"),
            admin_duration((uint64_t)admin_json_get_number(txn, "age_ms")).text,
            admin_json_get_text(txn, "state"), admin_json_get_number(txn, "coordinator"),
            admin_json_get_number(txn, "locks_held"), items_text(txn, "participants").text,
            items_text(txn, "awaited").text, items_text(txn, "waits_for").text);
    }
    admin_table_print(&table, out);
}

static void lock_print(const json_t *lock, FILE *out)
{
    fprintf(out, "%s \"%s\"%s\n", admin_json_get_text(lock, "mode"),
            admin_json_get_text(lock, "key"), admin_json_get_truth(lock, "cut") ? "..." : "");
}

static void part_print(const json_t *part, FILE *out)
{
    const json_t *locks = json_object_get(part, "locks"),
                 *blocked = json_object_get(part, "blocked");
    long long count = admin_json_get_number(part, "lock_count"),
              shown = (long long)json_array_size(locks);
    const char *noun = count == 1 ? "lock" : "locks";
    fprintf(out, "\nshard %lld: %s, ", admin_json_get_number(part, "shard"),
            admin_json_get_text(part, "state"));
    if (admin_json_get_truth(part, "holds"))
        fprintf(out, "has held %lld %s for %s\n", count, noun,
                admin_duration((uint64_t)admin_json_get_number(part, "held_ms")).text);
    else
        fprintf(out, "wants %lld %s\n", count, noun);
    for (size_t i = 0; i < json_array_size(locks); i++) {
        fprintf(out, "  ");
        lock_print(json_array_get(locks, i), out);
    }
    if (count > shown)
        fprintf(out, "  and %lld more\n", count - shown);
    if (json_is_object(blocked)) {
        fprintf(out, "  waits for %s, to ", admin_json_get_text(blocked, "by"));
        lock_print(blocked, out);
    }
}

void admin_txn_print(const json_t *txn, FILE *out)
{

    const json_t *parts = json_object_get(txn, "parts");
    fprintf(out, "id            %s\n", admin_json_get_text(txn, "id"));
    fprintf(out, "age           %s\n",
            admin_duration((uint64_t)admin_json_get_number(txn, "age_ms")).text);
    fprintf(out, "state         %s\n", admin_json_get_text(txn, "state"));
    fprintf(out, "retries       %lld\n", admin_json_get_number(txn, "retries"));
    fprintf(out, "coordinator   %lld\n", admin_json_get_number(txn, "coordinator"));
    fprintf(out, "participants  %s\n", items_text(txn, "participants").text);
    fprintf(out, "awaited       %s\n", items_text(txn, "awaited").text);
    fprintf(out, "waits for     %s\n", items_text(txn, "waits_for").text);
    fprintf(out, "blocks        %s\n", items_text(txn, "blocks").text);
    for (size_t i = 0; i < json_array_size(parts); i++)
        part_print(json_array_get(parts, i), out);
}
