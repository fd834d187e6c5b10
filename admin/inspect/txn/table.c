#include "admin/inspect/txn/table.h"

#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/bytes.h"
#include "lib/base/key.h"

enum { ITEMS_SHOWN_MAX = 8 };

static long long number_of(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

static const char *text_of(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

/* ---- Joining ---- */

static const char *id_text(uint64_t id, char text[ADMIN_TXN_ID_DIGITS + 1])
{
    snprintf(text, ADMIN_TXN_ID_DIGITS + 1, "%016llx", (unsigned long long)id);
    return text;
}

static json_t *lock_json(const Torc__Wire__TxnLock *lock)
{
    struct base_bytes key = base_bytes_of(lock->key.data, lock->key.len);
    const char *mode = lock->exclusive ? "write" : "read";
    if (base_key_is_pattern(key)) {
        key = base_key_pattern(key).glob;
        mode = "list";
    }
    return json_pack("{s:o, s:b, s:s}", "key", admin_json_escaped(key), "cut",
                     lock->key_size > lock->key.len, "mode", mode);
}

static json_t *numbers_json(const uint32_t *numbers, size_t count)
{
    json_t *array = json_array();
    for (size_t i = 0; i < count; i++)
        json_array_append_new(array, json_integer(numbers[i]));
    return array;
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
        txn = json_pack("{s:s, s:i, s:s, s:I, s:i, s:[], s:[], s:i, s:[], s:[], s:[]}", "id", id,
                        "age_ms", 0, "state", status->coordinator == 0 ? "long" : "unknown",
                        "coordinator", (json_int_t)status->coordinator, "retries", 0,
                        "participants", "awaited", "locks_held", 0, "waits_for", "blocks", "parts");
        json_object_set_new(join->by_id, id, txn);
    }
    if ((json_int_t)status->age_ms > number_of(txn, "age_ms"))
        json_object_set_new(txn, "age_ms", json_integer((json_int_t)status->age_ms));
    return txn;
}

static void add_part(const struct join *join, uint32_t shard, const Torc__Wire__TxnStatus *status)
{
    char id[ADMIN_TXN_ID_DIGITS + 1];
    json_t *txn = txn_of(join, id_text(status->id, id), status);
    json_t *locks = json_array(), *blocked = json_null();
    json_object_set(join->ids, id_text(status->attempt, id), json_object_get(txn, "id"));
    for (size_t i = 0; i < status->n_locks; i++)
        json_array_append_new(locks, lock_json(status->locks[i]));
    if (status->blocked != NULL) {
        blocked = lock_json(status->blocked);
        json_object_set_new(blocked, "by", json_string(id_text(status->blocker, id)));
        append_once(json_object_get(txn, "waits_for"), json_string(id));
    }
    uint64_t held =
        (uint64_t)number_of(txn, "locks_held") + (status->holds ? status->lock_count : 0);
    json_object_set_new(txn, "locks_held", json_integer((json_int_t)held));
    append_once(json_object_get(txn, "participants"), json_integer(shard));
    json_t *part = json_pack("{s:I, s:o, s:b, s:I, s:I, s:o, s:o}", "shard", (json_int_t)shard,
                             "state", admin_json_escaped(base_bytes_text(status->state)), "holds",
                             status->holds, "held_ms", (json_int_t)status->age_ms, "lock_count",
                             (json_int_t)status->lock_count, "locks", locks, "blocked", blocked);
    json_array_append_new(json_object_get(txn, "parts"), part);
}

/* A leader that took a commit over knows only the attempt. A part of that attempt has the id, and
 * without one the attempt serves as the id. */
static void add_coordinated(const struct join *join, const Torc__Wire__TxnStatus *status)
{
    char id[ADMIN_TXN_ID_DIGITS + 1];
    id_text(status->id != 0 ? status->id : status->attempt, id);
    const char *known = status->id != 0 ? NULL : text_of(join->ids, id);
    json_t *txn = txn_of(join, known != NULL ? known : id, status);
    json_object_set_new(txn, "state", admin_json_escaped(base_bytes_text(status->state)));
    json_object_set_new(txn, "coordinator", json_integer(status->coordinator));
    json_object_set_new(txn, "retries", json_integer(status->retries));
    json_object_set_new(txn, "participants", numbers_json(status->groups, status->n_groups));
    json_object_set_new(txn, "awaited", numbers_json(status->awaited, status->n_awaited));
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
    long long x_ms = number_of(x, "age_ms"), y_ms = number_of(y, "age_ms");
    return x_ms != y_ms ? (x_ms > y_ms ? -1 : 1) : strcmp(text_of(x, "id"), text_of(y, "id"));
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

/* Prints the first numbers or ids of an array, and pads them to the width. */
static void items_print(const json_t *txn, const char *name, int width, FILE *out)
{
    const json_t *array = json_object_get(txn, name);
    size_t count = json_array_size(array);
    if (count == 0)
        width -= fprintf(out, "-");
    for (size_t i = 0; i < count && i < ITEMS_SHOWN_MAX; i++) {
        const json_t *item = json_array_get(array, i);
        const char *comma = i == 0 ? "" : ",";
        if (json_is_string(item))
            width -= fprintf(out, "%s%s", comma, json_string_value(item));
        else
            width -= fprintf(out, "%s%lld", comma, json_integer_value(item));
    }
    if (count > ITEMS_SHOWN_MAX)
        width -= fprintf(out, " and %zu more", count - ITEMS_SHOWN_MAX);
    fprintf(out, "%*s", width > 0 ? width : 0, "");
}

void admin_txn_print_list(const json_t *txns, FILE *out)
{
    char age[ADMIN_NUMBER_SIZE];
    fprintf(out, "%-16s  %10s  %-10s  coordinator  locks  participants  awaited  waits for\n", "id",
            "age", "state");
    for (size_t i = 0; i < json_array_size(txns); i++) {
        const json_t *txn = json_array_get(txns, i);
        fprintf(out, "%s  %10s  %-10s  %11lld  %5lld  ", text_of(txn, "id"),
                admin_duration((uint64_t)number_of(txn, "age_ms"), age), text_of(txn, "state"),
                number_of(txn, "coordinator"), number_of(txn, "locks_held"));
        items_print(txn, "participants", 12, out);
        fprintf(out, "  ");
        items_print(txn, "awaited", 7, out);
        fprintf(out, "  ");
        items_print(txn, "waits_for", 0, out);
        fprintf(out, "\n");
    }
}

static void lock_print(const json_t *lock, FILE *out)
{
    fprintf(out, "%s \"%s\"%s\n", text_of(lock, "mode"), text_of(lock, "key"),
            json_is_true(json_object_get(lock, "cut")) ? "..." : "");
}

static void part_print(const json_t *part, FILE *out)
{
    char age[ADMIN_NUMBER_SIZE];
    const json_t *locks = json_object_get(part, "locks"),
                 *blocked = json_object_get(part, "blocked");
    long long count = number_of(part, "lock_count"), shown = (long long)json_array_size(locks);
    const char *noun = count == 1 ? "lock" : "locks";
    fprintf(out, "\nshard %lld: %s, ", number_of(part, "shard"), text_of(part, "state"));
    if (json_is_true(json_object_get(part, "holds")))
        fprintf(out, "has held %lld %s for %s\n", count, noun,
                admin_duration((uint64_t)number_of(part, "held_ms"), age));
    else
        fprintf(out, "wants %lld %s\n", count, noun);
    for (size_t i = 0; i < json_array_size(locks); i++) {
        fprintf(out, "  ");
        lock_print(json_array_get(locks, i), out);
    }
    if (count > shown)
        fprintf(out, "  and %lld more\n", count - shown);
    if (json_is_object(blocked)) {
        fprintf(out, "  waits for %s, to ", text_of(blocked, "by"));
        lock_print(blocked, out);
    }
}

void admin_txn_print(const json_t *txn, FILE *out)
{
    static const struct {
        const char *label, *name;
    } lists[] = {{"participants", "participants"},
                 {"awaited", "awaited"},
                 {"waits for", "waits_for"},
                 {"blocks", "blocks"}};
    char age[ADMIN_NUMBER_SIZE];
    const json_t *parts = json_object_get(txn, "parts");
    fprintf(out, "id            %s\n", text_of(txn, "id"));
    fprintf(out, "age           %s\n", admin_duration((uint64_t)number_of(txn, "age_ms"), age));
    fprintf(out, "state         %s\n", text_of(txn, "state"));
    fprintf(out, "retries       %lld\n", number_of(txn, "retries"));
    fprintf(out, "coordinator   %lld\n", number_of(txn, "coordinator"));
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        fprintf(out, "%-14s", lists[i].label);
        items_print(txn, lists[i].name, 0, out);
        fprintf(out, "\n");
    }
    for (size_t i = 0; i < json_array_size(parts); i++)
        part_print(json_array_get(parts, i), out);
}
