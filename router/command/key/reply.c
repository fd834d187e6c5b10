#include "router/command/key/reply.h"

#include "lib/base/type.h"
#include "router/command/command_int.h"
#include "router/resp/reply.h"

int64_t router_key_number(const struct wire_result *result)
{
    switch (result->kind) {
    case WIRE_RESULT_INTEGER:
        return (int64_t)result->number;
    case WIRE_RESULT_STAT:
        return 1;
    default:
        return 0;
    }
}

uint64_t router_key_summary(const struct wire_result *result)
{
    if (result->error == WIRE_ERROR_WRONG_TYPE)
        return result->number;
    bool found = result->kind == WIRE_RESULT_STAT && result->bytes.size == 8;
    return found ? base_get_le64(result->bytes.data) : 0;
}

static void error_write(const struct router_command *command, enum wire_error error,
                        struct base_builder *out)
{
    base_builder_text(out, "-");
    router_key_error(command, error, out);
    base_builder_text(out, "\r\n");
}

void router_key_reply_ok(const struct router_key_result *result, struct base_builder *out)
{
    if (result->result->kind == WIRE_RESULT_NIL)
        router_reply_null(out, result->protocol);
    else
        router_reply_simple(out, "OK");
}

void router_key_reply_value(const struct router_key_result *result, struct base_builder *out)
{
    if (result->result->kind == WIRE_RESULT_BYTES)
        router_reply_bulk(out, result->result->bytes);
    else
        router_reply_null(out, result->protocol);
}

void router_key_reply_integer(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_integer(out, router_key_number(result->result));
}

void router_key_reply_values(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_array(out, 1);
    router_key_reply_value(result, out);
}

void router_key_reply_range(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_bulk(out, result->result->bytes); /* Empty for an absent key. */
}

void router_key_reply_size(const struct router_key_result *result, struct base_builder *out)
{
    uint64_t summary = router_key_summary(result->result);
    if (base_summary_type(summary) == BASE_TYPE_STRING)
        router_reply_integer(out, (int64_t)summary);
    else
        error_write(result->command, WIRE_ERROR_WRONG_TYPE, out);
}

void router_key_reply_done(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_integer(out, result->result->kind == WIRE_RESULT_OK);
}

void router_key_reply_type(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_simple(out,
                        result->result->kind == WIRE_RESULT_STAT
                            ? base_type_name(base_summary_type(router_key_summary(result->result)))
                            : "none");
}

void router_key_reply_write(router_key_reply *reply, const struct router_key_result *result,
                            struct base_builder *out)
{
    if (router_key_fails(result->command, result->result))
        error_write(result->command, result->result->error, out);
    else
        reply(result, out);
}
