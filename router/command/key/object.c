/*
 * router/command/key/object -- OBJECT and MEMORY USAGE: encoding, use and size of a key.
 */
#include "lib/base/number.h"
#include "lib/base/type.h"
#include "lib/base/word.h"
#include "lib/collection/head.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"

enum {
    EMBEDDED_SIZE_MAX = 44, /* Redis keeps longer strings apart from their object. */
    /* Bytes that a replica stores beside key and value: 13 before the key and 16 before the value.
     * For a key that expires there are also 21 and 8 in an index. */
    ROW_SIZE = 13 + 16,
    INDEX_ROW_SIZE = 21 + 8,
};

/* Replies null for an absent key. */
static bool is_absent(const struct router_key_result *result, struct base_builder *out)
{
    bool absent = result->result->kind == WIRE_RESULT_NIL;
    if (absent)
        router_reply_null(out, result->protocol);
    return absent;
}

/* The names of Redis 7.0, whose compact encodings have the bounds of the flat form. */
static const char *collection_encoding(uint64_t summary)
{
    bool is_flat = base_summary_is_flat(summary);
    enum base_type type = base_summary_type(summary);
    if (type == BASE_TYPE_LIST || type == BASE_TYPE_STREAM)
        return type == BASE_TYPE_LIST ? "quicklist" : "stream";
    if (is_flat && (summary & COLLECTION_SUMMARY_TIMED) != 0)
        return "listpackex";
    if (is_flat)
        return type == BASE_TYPE_SET ? "intset" : "listpack";
    return type == BASE_TYPE_ZSET ? "skiplist" : "hashtable";
}

/* Nodes return at most 45 bytes of the value. That is all of it, or more than Redis would embed. */
static void reply_encoding(const struct router_key_result *result, struct base_builder *out)
{
    struct base_bytes start = result->result->bytes;
    int64_t number;
    if (is_absent(result, out))
        return;
    if (result->result->kind == WIRE_RESULT_ERROR)
        router_reply_bulk_text(out, collection_encoding(router_key_summary(result->result)));
    else if (base_number_read(start, &number))
        router_reply_bulk_text(out, "int");
    else
        router_reply_bulk_text(out, start.size <= EMBEDDED_SIZE_MAX ? "embstr" : "raw");
}

bool router_plan_object_encoding(struct router_planning *planning)
{
    planning->plan->op.b = EMBEDDED_SIZE_MAX;
    return router_planning_simple(planning, WIRE_OP_GET_RANGE, reply_encoding);
}

void router_key_reply_freq(const struct router_key_result *result, struct base_builder *out)
{
    if (!is_absent(result, out))
        router_reply_error(out, "ERR An LFU maxmemory policy is not selected, access frequency not "
                                "tracked. Please note that when switching between policies at "
                                "runtime LRU and LFU data will take some time to adjust.");
}

void router_key_reply_idletime(const struct router_key_result *result, struct base_builder *out)
{
    if (!is_absent(result, out))
        router_reply_error(out,
                           "ERR idle time not tracked: torc does not record when a key was used");
}

void router_key_reply_refcount(const struct router_key_result *result, struct base_builder *out)
{
    if (!is_absent(result, out))
        router_reply_integer(out, 1);
}

/* ---- MEMORY USAGE ---- */

static void reply_usage(const struct router_key_result *result, struct base_builder *out)
{
    if (is_absent(result, out))
        return;
    uint64_t size =
        ROW_SIZE + result->key_size + base_summary_size(router_key_summary(result->result));
    if (result->result->number != 0) /* The key expires. */
        size += INDEX_ROW_SIZE + result->key_size;
    router_reply_integer(out, (int64_t)size);
}

/* Checks [SAMPLES count], which may be repeated and has no effect. */
static bool read_samples(struct router_planning *planning)
{
    for (size_t i = 3; i < planning->arg_count; i += 2) {
        int64_t samples = -1;
        bool pair = i + 1 < planning->arg_count && base_word_is(planning->args[i], "SAMPLES");
        if (pair && !router_planning_integer(planning, planning->args[i + 1], &samples))
            return false;
        if (samples < 0)
            return router_planning_fail(planning, "ERR syntax error");
    }
    return true;
}

bool router_plan_memory_usage(struct router_planning *planning)
{
    return read_samples(planning) && router_planning_simple(planning, WIRE_OP_STAT, reply_usage);
}
