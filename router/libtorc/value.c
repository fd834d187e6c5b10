#include "router/libtorc/value.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/wire/replies.h"
#include "router/libtorc/reply.h"
#include "router/resp/token.h"

enum {
    DEPTH_MAX = 32,
    VERBATIM_HEAD_SIZE = 4, /* "txt:" */
};

/* ---- Reading RESP3 ---- */

static_assert(TORC_VALUE_NULL == 0, "a type without a row has this kind");
static const enum torc_value_kind kinds[UINT8_MAX + 1] = {
    ['_'] = TORC_VALUE_NULL,   ['+'] = TORC_VALUE_STATUS,  ['-'] = TORC_VALUE_ERROR,
    [','] = TORC_VALUE_DOUBLE, [':'] = TORC_VALUE_INTEGER, ['$'] = TORC_VALUE_BYTES,
    ['='] = TORC_VALUE_BYTES,  ['*'] = TORC_VALUE_ARRAY,   ['~'] = TORC_VALUE_SET,
    ['%'] = TORC_VALUE_MAP,
};

/* Reads one value without its items, and borrows its bytes. */
static bool head_read(struct base_bytes *rest, struct torc_value *ret_value)
{
    struct router_token token;
    if (router_token_take(rest, SIZE_MAX, &token) != ROUTER_TOKEN_WHOLE)
        return false;
    *ret_value = (struct torc_value){.kind = kinds[token.type]};
    if (ret_value->kind == TORC_VALUE_NULL)
        return token.type == '_';
    size_t skipped = token.type == '=' ? VERBATIM_HEAD_SIZE : 0;
    if (token.type == ':')
        ret_value->integer = token.number;
    else if (token.number < (int64_t)skipped)
        return false;
    else if (token.text.data != NULL)
        ret_value->bytes =
            (struct torc_bytes){token.text.data + skipped, token.text.size - skipped};
    else
        ret_value->count = (size_t)token.number * (token.type == '%' ? 2 : 1);
    return true;
}

struct measure {
    size_t value_count;
    size_t bytes_size; /* With a NUL for each value that has bytes. */
};

/* Skips one value with its items. Parts of a reply come from nodes, so it may be malformed. */
static bool value_measure(struct base_bytes *rest, unsigned depth, struct measure *measure)
{
    struct torc_value value;
    if (depth > DEPTH_MAX || !head_read(rest, &value))
        return false;
    measure->value_count++;
    measure->bytes_size += value.bytes.data != NULL ? value.bytes.size + 1 : 0;
    for (size_t i = 0; i < value.count; i++) {
        if (!value_measure(rest, depth + 1, measure))
            return false;
    }
    return true;
}

struct room { /* The unused memory of a reply. */
    struct torc_value *values;
    char *bytes;
};

/* Copies a value that value_measure has accepted. */
static void value_copy(struct base_bytes *rest, struct room *room, struct torc_value *value)
{
    bool is_read = head_read(rest, value);
    TORC_ASSERT(is_read);
    if (value->bytes.data != NULL) {
        value->bytes.data = memcpy(room->bytes, value->bytes.data, value->bytes.size);
        room->bytes[value->bytes.size] = '\0';
        room->bytes += value->bytes.size + 1;
    }
    if (value->kind == TORC_VALUE_DOUBLE)
        value->real = strtod(value->bytes.data, NULL);
    if (value->count == 0)
        return;
    struct torc_value *items = room->values;
    room->values += value->count;
    value->items = items;
    for (size_t i = 0; i < value->count; i++)
        value_copy(rest, room, &items[i]);
}

/* ---- Outcomes ---- */

static const struct error_row {
    enum torc_status status;
    enum libtorc_limit limit;
} error_rows[WIRE_REPLY_COUNT] = {
    [WIRE_REPLY_OTHER] = {TORC_INVALID, LIBTORC_NO_LIMIT},
#define REPLY(name, status, limit, text)                                                           \
    [WIRE_REPLY_##name] = {TORC_##status, LIBTORC_##limit##_LIMIT},
#define REFUSAL REPLY
#include "lib/wire/replies.def"
};

static const struct error_row *row_of(const char *error)
{
    return &error_rows[wire_reply_decode(base_bytes_text(error))];
}

enum libtorc_limit libtorc_reply_limit(const struct torc_reply *reply)
{
    const struct error_row *row = row_of(reply->text);
    const bool is_refusal_of_size =
        reply->status == TORC_TOO_LARGE && row->status != TORC_TOO_LARGE;
    return is_refusal_of_size ? LIBTORC_VALUE_LIMIT : row->limit;
}

/* router/command/error.c begins an error with UNKNOWN whenever the command may have changed something. */
static enum torc_status status_of(const struct torc_value *error, enum torc_status refusal)
{
    const enum torc_status status = row_of(error->bytes.data)->status;
    return status == TORC_UNKNOWN || refusal == TORC_OK ? status : libtorc_refusal_status(refusal);
}

static void outcome_set(struct torc_reply *reply, const struct libtorc_replied *replied)
{
    const struct torc_value *root = libtorc_reply_values(reply), *error = root;
    for (size_t i = 0; replied->is_exec && i < root->count && error->kind != TORC_VALUE_ERROR; i++)
        error = &root->items[i];
    if (error->kind == TORC_VALUE_ERROR) {
        reply->text = error->bytes.data;
        reply->own_text = true;
    }
    reply->status = root->kind == TORC_VALUE_ERROR ? status_of(root, replied->refusal) : TORC_OK;
    reply->outcome = reply->status == TORC_OK        ? TORC_HAPPENED
                     : reply->status == TORC_UNKNOWN ? TORC_OUTCOME_UNKNOWN
                                                     : TORC_DID_NOT_HAPPEN;
}

/* Skips the replies to MULTI and to the queued commands. An error among them says more than EXECABORT. */
static struct base_bytes exec_find(struct base_bytes resp)
{
    struct torc_value value;
    for (struct base_bytes rest = resp;
         head_read(&rest, &value) && value.kind == TORC_VALUE_STATUS;)
        resp = rest;
    return resp;
}

struct torc_reply *libtorc_reply_of_resp(const struct libtorc_replied *replied)
{
    struct base_bytes resp = replied->is_exec ? exec_find(replied->resp) : replied->resp,
                      rest = resp;
    struct base_bytes watches = replied->is_watch ? replied->watches : base_bytes_of(NULL, 0);
    struct measure measure = {0};
    if (!value_measure(&rest, 0 /* depth */, &measure))
        return libtorc_reply_failed(replied->writes ? TORC_OUTCOME_UNKNOWN : TORC_DID_NOT_HAPPEN,
                                    TORC_MALFORMED,
                                    "ERR the library does not understand the reply");
    if (replied->is_exec && resp.data[0] == '_')
        return libtorc_reply_failed(TORC_DID_NOT_HAPPEN, TORC_CONDITION,
                                    "a watched key has changed");
    size_t size =
        measure.value_count * sizeof(struct torc_value) + measure.bytes_size + watches.size;
    if (size > replied->size_max && !replied->writes)
        return libtorc_reply_failed(
            TORC_DID_NOT_HAPPEN, TORC_TOO_LARGE,
            "ERR the reply is larger than inflight_size_max: read it in parts");
    struct torc_reply *reply = libtorc_reply_new(0 /* results */, size);
    struct torc_value *values = libtorc_reply_values(reply);
    struct room room = {values + 1, (char *)(values + measure.value_count)};
    reply->value_count = measure.value_count;
    value_copy(&resp, &room, values);
    outcome_set(reply, replied);
    reply->is_watch = replied->is_watch && reply->status == TORC_OK;
    if (watches.size > 0)
        reply->watches =
            base_bytes_of(memcpy(room.bytes, watches.data, watches.size), watches.size);
    return reply;
}
