#include "admin/client/hot.h"

#include <stdlib.h>

#include "admin/cli/array.h"
#include "admin/cli/json.h"
#include "admin/client/messages.h"

struct row {                       /* A key or a shard. The rates are operations a second. */
    uint64_t id;                   /* The hash of the key, or the shard. */
    const Torc__Wire__HotKey *key; /* NULL: it is a shard. */
    double reads, writes;
};

struct merging {
    const struct admin_status *status;
    const Torc__Wire__Hot *const *answers;
    size_t answer_count;
};

static double rate_of(const Torc__Wire__Hot *answer, uint64_t count)
{
    /* Just after a node has started, one sample would make a huge rate. */
    return (double)count * 1000 / (double)(answer->span_ms > 1000 ? answer->span_ms : 1000);
}

static json_int_t rounded(double rate)
{
    static const double rate_max = 1e15; /* Sums of two still fit, also in JavaScript. */
    return (json_int_t)(rate < rate_max ? rate + 0.5 : rate_max);
}

static json_int_t operations_of(const struct row *row)
{
    return rounded(row->reads) + rounded(row->writes);
}

static int id_compare(const void *left, const void *right)
{
    const struct row *a = left, *b = right;
    return (a->id > b->id) - (a->id < b->id);
}

static int rate_compare(const void *left, const void *right)
{
    json_int_t a = operations_of(left), b = operations_of(right);
    return a != b ? (a < b) - (a > b) : id_compare(left, right);
}

/* Adds up the rows of each id, and puts the busiest first. Returns how many have operations. */
static size_t rows_merge(struct row *rows, size_t count)
{
    size_t kept = 0;
    qsort(rows, count, sizeof(*rows), id_compare);
    for (size_t i = 0; i < count; i++) {
        if (kept > 0 && rows[kept - 1].id == rows[i].id) {
            rows[kept - 1].reads += rows[i].reads;
            rows[kept - 1].writes += rows[i].writes;
        } else {
            rows[kept++] = rows[i];
        }
    }
    qsort(rows, kept, sizeof(*rows), rate_compare);
    while (kept > 0 && operations_of(&rows[kept - 1]) == 0)
        kept--;
    return kept;
}

/* Returns the most operations on the key that the node has sampled, and has not reported as reads or
 * writes. */
static uint64_t error_of(const Torc__Wire__Hot *answer, const Torc__Wire__HotKey *key)
{
    for (size_t i = 0; i < answer->n_keys; i++) {
        if (answer->keys[i]->hash == key->hash)
            return answer->keys[i]->error;
    }
    for (size_t i = 0; i < answer->n_groups; i++) {
        uint64_t count = answer->groups[i]->reads + answer->groups[i]->writes;
        if (answer->groups[i]->group == key->group)
            return count < answer->unlisted_max ? count : answer->unlisted_max;
    }
    return 0;
}

static json_t *key_json(const struct merging *merging, const Torc__Wire__HotKey *key)
{
    double error = 0;
    for (size_t i = 0; i < merging->answer_count; i++)
        error += rate_of(merging->answers[i], error_of(merging->answers[i], key));
    return ADMIN_JSON("key", admin_json_escaped(base_bytes_of(key->name.data, key->name.len)),
                      "cut", json_boolean(key->name_size > key->name.len), "size", key->name_size,
                      "database", key->database, "vnode", key->vnode, "error_per_second",
                      rounded(error));
}

static json_t *row_json(const struct merging *merging, const struct row *row)
{
    uint32_t shard = row->key != NULL ? row->key->group : (uint32_t)row->id;
    const uint32_t leader = admin_status_shard(merging->status, shard).leader_node;
    json_t *json = row->key != NULL ? key_json(merging, row->key) : json_object();
    ADMIN_JSON_SET(json, "shard", shard, "leader", admin_json_number(leader != 0, leader),
                   "operations_per_second", operations_of(row), "reads_per_second",
                   rounded(row->reads), "writes_per_second", rounded(row->writes));
    return json;
}

static json_t *rows_json(const struct merging *merging, const struct row *rows, size_t count,
                         size_t limit)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count && i < limit; i++)
        json_array_append_new(list, row_json(merging, &rows[i]));
    return list;
}

json_t *admin_hot_merge(const struct admin_status *status, const Torc__Wire__Hot *const *answers,
                        size_t answer_count, size_t limit)
{
    const struct merging merging = {status, answers, answer_count};
    size_t capacity = 1, key_count = 0, shard_count = 0;
    for (size_t i = 0; i < answer_count; i++)
        capacity += answers[i]->n_keys + answers[i]->n_groups;
    struct row *keys = admin_array(capacity, sizeof(*keys)),
               *shards = admin_array(capacity, sizeof(*shards));
    for (size_t i = 0; i < answer_count; i++) {
        const Torc__Wire__Hot *answer = answers[i];
        for (size_t j = 0; j < answer->n_keys; j++) {
            const Torc__Wire__HotKey *key = answer->keys[j];
            keys[key_count++] = (struct row){key->hash, key, rate_of(answer, key->reads),
                                             rate_of(answer, key->writes)};
        }
        for (size_t j = 0; j < answer->n_groups; j++) {
            const Torc__Wire__HotGroup *group = answer->groups[j];
            shards[shard_count++] = (struct row){group->group, NULL, rate_of(answer, group->reads),
                                                 rate_of(answer, group->writes)};
        }
    }
    key_count = rows_merge(keys, key_count);
    shard_count = rows_merge(shards, shard_count);
    double total = 0;
    for (size_t i = 0; i < shard_count; i++)
        total += (double)operations_of(&shards[i]);
    json_t *result =
        ADMIN_JSON("operations_per_second", rounded(total), "key_count", key_count, "shard_count",
                   shard_count, "keys", rows_json(&merging, keys, key_count, limit), "shards",
                   rows_json(&merging, shards, shard_count, limit));
    free(keys);
    free(shards);
    return result;
}

/* ---- Asking ---- */

json_t *admin_hot_gather(const struct admin_status *status, size_t limit)
{
    Torc__Wire__StatusReply *replies[ADMIN_TARGET_NODES_MAX];
    const char *reasons[ADMIN_TARGET_NODES_MAX];
    const Torc__Wire__Hot *answers[ADMIN_TARGET_NODES_MAX];
    size_t answer_count = 0;
    json_t *missing = json_array();
    admin_status_ask_more(status, &ADMIN_MESSAGE(StatusRequest, status_request, .hot = true),
                          ADMIN_STATUS_TIMEOUT_MS, replies, reasons);
    for (size_t i = 0; i < status->count; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (replies[i] != NULL && replies[i]->hot != NULL) {
            answers[answer_count++] = replies[i]->hot;
            continue;
        }
        const char *why = replies[i] == NULL               ? reasons[i]
                          : replies[i]->trouble[0] != '\0' ? "takes part in nothing"
                                                           : "sends no samples";
        ADMIN_JSON_APPEND(missing, "node", admin_status_node_id(node), "address",
                          admin_json_escaped(base_bytes_text(node->address)), "why", why);
    }
    json_t *result = admin_hot_merge(status, answers, answer_count, limit);
    ADMIN_JSON_SET(result, "missing", missing);
    for (size_t i = 0; i < status->count; i++)
        torc__wire__status_reply__free_unpacked(replies[i], NULL);
    return result;
}

struct base_bytes admin_hot_key(struct admin_caller *caller, const char *address, uint32_t vnode)
{
    const Torc__Wire__StatusRequest request =
        ADMIN_MESSAGE(StatusRequest, status_request, .hot = true);
    const struct admin_question question = {address, 0, WIRE_TYPE_STATUS_REQUEST, &request.base,
                                            .timeout_ms = ADMIN_STATUS_TIMEOUT_MS};
    const Torc__Wire__StatusReply *reply =
        admin_caller_ask(caller, &question, NULL) == TORC_OK ? admin_caller_body(caller) : NULL;
    const Torc__Wire__HotKey *best = NULL;
    for (size_t i = 0; reply != NULL && reply->hot != NULL && i < reply->hot->n_keys; i++) {
        const Torc__Wire__HotKey *key = reply->hot->keys[i];
        if (key->vnode == vnode && key->name.len > 0 &&
            (best == NULL || key->reads + key->writes > best->reads + best->writes))
            best = key;
    }
    return best == NULL ? base_bytes_of(NULL, 0) : base_bytes_of(best->name.data, best->name.len);
}
