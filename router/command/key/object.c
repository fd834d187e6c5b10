/*
 * router/command/key/object -- OBJECT and MEMORY USAGE: encoding, use and size of a key.
 */
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/number.h"
#include "router/resp/reply.h"
#include "router/resp/word.h"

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

/* Nodes return at most 45 bytes of the value. That is all of it, or more than Redis would embed. */
static void reply_encoding(const struct router_key_result *result, struct base_builder *out)
{
    struct base_bytes start = result->result->bytes;
    int64_t number;
    if (is_absent(result, out))
        return;
    if (router_number_read(start, &number))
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
        router_reply_integer(out, 0);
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
    uint64_t size = ROW_SIZE + result->key_size + router_key_value_size(result->result);
    if (result->result->number != 0) /* The key expires. */
        size += INDEX_ROW_SIZE + result->key_size;
    router_reply_integer(out, (int64_t)size);
}

/* Checks [SAMPLES count], which may be repeated and has no effect. */
static bool read_samples(struct router_planning *planning)
{
    for (size_t i = 3; i < planning->arg_count; i += 2) {
        int64_t samples = -1;
        bool pair = i + 1 < planning->arg_count && router_word_is(planning->args[i], "SAMPLES");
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
