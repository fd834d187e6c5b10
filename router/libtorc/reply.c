#include "router/libtorc/reply.h"

#include <string.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/type.h"

struct torc_reply *libtorc_reply_new(size_t count, size_t bytes_size)
{
    size_t size = sizeof(struct torc_reply) + count * sizeof(struct torc_result) + bytes_size;
    struct torc_reply *reply = base_alloc_zero(base_allocator_system(), size);
    reply->size = size;
    reply->count = count;
    reply->failed_check = SIZE_MAX;
    reply->text = "";
    return reply;
}

void torc_reply_free(struct torc_reply *reply)
{
    if (reply != NULL)
        base_free(base_allocator_system(), reply, reply->size);
}

/* The place in the copy that corresponds to `at` in the reply. */
static const void *moved(const void *at, const struct torc_reply *reply,
                         const struct torc_reply *copy)
{
    return at == NULL ? NULL
                      : (const uint8_t *)copy + ((const uint8_t *)at - (const uint8_t *)reply);
}

struct torc_reply *torc_reply_copy(const struct torc_reply *reply)
{
    struct torc_reply *copy = base_alloc(base_allocator_system(), reply->size);
    struct torc_value *values = libtorc_reply_values(copy);
    memcpy(copy, reply, reply->size);
    for (size_t i = 0; i < copy->count; i++)
        copy->results[i].bytes.data = moved(reply->results[i].bytes.data, reply, copy);
    for (size_t i = 0; i < copy->value_count; i++) {
        values[i].bytes.data = moved(values[i].bytes.data, reply, copy);
        values[i].items = moved(values[i].items, reply, copy);
    }
    copy->watches.data = moved(reply->watches.data, reply, copy);
    if (reply->own_text)
        copy->text = moved(reply->text, reply, copy);
    return copy;
}

/* ---- One result ---- */

static const char *error_text(enum wire_error error)
{
    switch (error) {
    case WIRE_ERROR_NOT_INTEGER:
        return "the value is not an integer, or out of range";
    case WIRE_ERROR_OVERFLOW:
        return "the sum would leave 64 bits";
    case WIRE_ERROR_TOO_LARGE:
        return "the value would pass the limit, or the answer has no room for it";
    case WIRE_ERROR_INVALID_EXPIRY:
        return "the expiry is out of range";
    case WIRE_ERROR_NOT_DECIMAL:
        return "the value or the addend is no decimal fraction";
    case WIRE_ERROR_INFINITE:
        return "the sum has too many digits";
    case WIRE_ERROR_DAMAGED:
    case WIRE_ERROR_WRONG_TYPE:
        return "the key is a hash, list, set, sorted set or stream, and not a string";
    case WIRE_ERROR_LONG_STRING:
        return "the string has grown beyond value_size_max, so it can be read only in ranges";
    case WIRE_ERROR_STRING_LIMIT:
        return "the string would pass the limit string_size_max";
    case WIRE_ERROR_NOT_HLL:
    case WIRE_ERROR_HLL_DAMAGED:
        return "the value is no valid HyperLogLog";
    }
    return "";
}

/* Whether a PUT or DELETE with TORC_RETURN_OLD has run. Its result is the old value, so this checks
 * the condition against that. */
static bool old_value_fits(const struct wire_op *op, const struct wire_result *result)
{
    bool present = result->kind == WIRE_RESULT_BYTES;
    size_t expected_size = op->type == WIRE_OP_PUT ? (size_t)op->a : op->value.size;
    switch (op->condition) {
    case WIRE_IF_ABSENT:
        return !present;
    case WIRE_IF_PRESENT:
        return present;
    case WIRE_IF_VALUE:
        return present &&
               base_bytes_equal(result->bytes, base_bytes_of(op->value.data, expected_size));
    default:
        return true;
    }
}

static enum torc_status status_old(const struct wire_op *op, const struct wire_result *result)
{
    bool present = result->kind == WIRE_RESULT_BYTES;
    if (op->type == WIRE_OP_EXPIRE)
        return present ? TORC_OK : TORC_NOT_FOUND;
    if (op->type == WIRE_OP_PERSIST)
        return present && result->number != 0 ? TORC_OK : TORC_NOT_FOUND;
    if (!old_value_fits(op, result))
        return TORC_CONDITION;
    return op->type == WIRE_OP_DELETE && !present ? TORC_NOT_FOUND : TORC_OK;
}

static enum torc_status status_of(const struct wire_op *op, const struct wire_result *result)
{
    bool nothing = result->kind == WIRE_RESULT_INTEGER && result->number == 0;
    if (result->kind == WIRE_RESULT_ERROR)
        return result->error == WIRE_ERROR_TOO_LARGE || result->error == WIRE_ERROR_LONG_STRING ||
                       result->error == WIRE_ERROR_STRING_LIMIT
                   ? TORC_TOO_LARGE
                   : TORC_INVALID;
    if ((op->flags & WIRE_OP_RETURN_OLD) != 0)
        return status_old(op, result);
    enum wire_answers answers = wire_op_info(op->type)->answers;
    if (result->kind != WIRE_RESULT_NIL)
        return answers == WIRE_ANSWERS_CHANGED && nothing ? TORC_NOT_FOUND : TORC_OK;
    return answers == WIRE_ANSWERS_OK || answers == WIRE_ANSWERS_CHANGED ? TORC_CONDITION
                                                                         : TORC_NOT_FOUND;
}

/* Whether the program gets the number. For other types it only says whether the operation changed
 * something. */
static bool has_number(enum wire_op_type type)
{
    return wire_op_info(type)->answers != WIRE_ANSWERS_CHANGED;
}

/* Makes a result. Copies its bytes to *at, and moves *at behind them. */
static struct torc_result result_of(const struct wire_op *op, const struct wire_result *from,
                                    uint8_t **at)
{
    struct torc_result result = {.status = status_of(op, from), .version = from->version};
    if (from->kind == WIRE_RESULT_INTEGER && has_number(op->type)) {
        result.kind = TORC_RESULT_NUMBER;
        result.number = (int64_t)from->number;
    } else if (from->kind == WIRE_RESULT_STAT) {
        result.kind = TORC_RESULT_NUMBER;
        result.number = (int64_t)base_summary_size(base_get_le64(from->bytes.data));
        result.expiry_ms = from->number;
    } else if (from->kind == WIRE_RESULT_BYTES || from->kind == WIRE_RESULT_COLLECTION) {
        result.kind = TORC_RESULT_BYTES;
        result.number = from->kind == WIRE_RESULT_COLLECTION ? WIRE_RESULT_COLLECTION : 0;
        result.expiry_ms = from->number;
        result.bytes.data = *at;
        result.bytes.size = from->bytes.size;
        if (from->bytes.size > 0)
            memcpy(*at, from->bytes.data, from->bytes.size);
        *at += from->bytes.size;
    }
    return result;
}

/* ---- Whole replies ---- */

struct torc_reply *libtorc_reply_failed(enum torc_outcome outcome, enum torc_status status,
                                        const char *text)
{
    /* Copied, since the text may belong to the courier, and the reply may live longer. */
    size_t text_size = strlen(text) + 1;
    struct torc_reply *reply = libtorc_reply_new(0, sizeof(struct torc_value) + text_size);
    struct torc_value *value = libtorc_reply_values(reply);
    reply->outcome = outcome;
    reply->status = status;
    reply->text = memcpy(value + 1, text, text_size);
    reply->own_text = true;
    reply->value_count = status != TORC_OK;
    *value = (struct torc_value){.kind = TORC_VALUE_ERROR, .bytes = {reply->text, text_size - 1}};
    return reply;
}

static struct torc_reply *reply_of_check(const struct wire_answer *answer)
{
    struct torc_reply *reply = libtorc_reply_failed(TORC_DID_NOT_HAPPEN, TORC_CONDITION,
                                                    "a check of the request did not hold");
    reply->failed_check = (size_t)answer->detail;
    return reply;
}

/* A request of one operation has the status of that operation. */
static void take_single_status(struct torc_reply *reply, enum wire_op_type type)
{
    enum torc_status status = reply->results[0].status;
    bool read = !wire_op_writes(type) && status == TORC_NOT_FOUND;
    reply->status = status;
    if (status != TORC_OK && !read)
        reply->outcome = TORC_DID_NOT_HAPPEN;
    if (status == TORC_CONDITION)
        reply->failed_check = 0;
}

static struct torc_reply *reply_of_answer(struct base_bytes ops, uint16_t op_count,
                                          const struct wire_answer *answer)
{
    struct wire_request request = {.op_count = op_count, .ops = ops};
    struct wire_op op;
    struct wire_result result;
    size_t at_op = 0, at_result = 0;
    struct torc_reply *reply = libtorc_reply_new(op_count, answer->results.size);
    uint8_t *at = (uint8_t *)&reply->results[op_count];
    reply->outcome = TORC_HAPPENED;
    reply->swaps = answer->detail;
    for (uint16_t i = 0; i < op_count; i++) {
        bool more = wire_op_next(&request, &at_op, &op);
        more &= wire_result_next(answer, &at_result, &result);
        TORC_ASSERT(more); /* The courier checks that there is a result for each operation. */
        reply->results[i] = result_of(&op, &result, &at);
        if (result.kind == WIRE_RESULT_ERROR && reply->text[0] == '\0')
            reply->text = error_text(result.error);
    }
    if (op_count == 1)
        take_single_status(reply, op.type);
    return reply;
}

enum torc_status libtorc_refusal_status(enum torc_status status)
{
    return (unsigned)status == TORC_OK || (unsigned)status > TORC_DENIED ? TORC_MALFORMED : status;
}

struct torc_reply *libtorc_reply_of(struct base_bytes ops, uint16_t op_count,
                                    const struct router_outcome *outcome, bool closing)
{
    const char *text = outcome->reason == NULL ? "" : outcome->reason;
    switch (outcome->type) {
    case ROUTER_ANSWERED:
        return outcome->answer->status == WIRE_CHECK_FAILED
                   ? reply_of_check(outcome->answer)
                   : reply_of_answer(ops, op_count, outcome->answer);
    case ROUTER_NOTHING_DONE:
        return libtorc_reply_failed(TORC_DID_NOT_HAPPEN, closing ? TORC_CLOSED : TORC_TIMEOUT,
                                    text);
    case ROUTER_UNKNOWN:
        return libtorc_reply_failed(TORC_OUTCOME_UNKNOWN, closing ? TORC_CLOSED : TORC_UNKNOWN,
                                    text);
    case ROUTER_REFUSED:
        return libtorc_reply_failed(TORC_DID_NOT_HAPPEN, libtorc_refusal_status(outcome->status),
                                    text);
    }
    TORC_ASSERT(!"an outcome");
    return NULL;
}

/* ---- What programs read ---- */

enum torc_outcome torc_reply_outcome(const struct torc_reply *reply)
{
    return reply->outcome;
}

enum torc_status torc_reply_status(const struct torc_reply *reply)
{
    return reply->status;
}

const char *torc_reply_text(const struct torc_reply *reply)
{
    return reply->text;
}

size_t torc_reply_count(const struct torc_reply *reply)
{
    return reply->count;
}

const struct torc_result *torc_reply_result(const struct torc_reply *reply, size_t index)
{
    return index < reply->count ? &reply->results[index] : NULL;
}

size_t torc_reply_failed_check(const struct torc_reply *reply)
{
    return reply->failed_check;
}

const struct torc_value *torc_reply_value(const struct torc_reply *reply)
{
    static const struct torc_value null = {.kind = TORC_VALUE_NULL};
    return reply->value_count > 0 ? (const struct torc_value *)(const void *)reply->results : &null;
}
