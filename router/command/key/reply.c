#include "router/command/key/reply.h"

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

uint64_t router_key_value_size(const struct wire_result *result)
{
    bool found = result->kind == WIRE_RESULT_STAT && result->bytes.size == 8;
    return found ? base_get_le64(result->bytes.data) : 0;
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

void router_key_error(const struct router_command *command, enum wire_error error,
                      struct base_builder *out)
{
    switch (error) {
    case WIRE_ERROR_NOT_INTEGER:
        base_builder_text(out, "ERR value is not an integer or out of range");
        return;
    case WIRE_ERROR_OVERFLOW:
        base_builder_text(out, "ERR increment or decrement would overflow");
        return;
    case WIRE_ERROR_TOO_LARGE:
        base_builder_text(out, "ERR value would be larger than the limit value_size_max");
        return;
    case WIRE_ERROR_NOT_DECIMAL:
        base_builder_text(out, "ERR value is not a valid float");
        return;
    case WIRE_ERROR_INFINITE:
        base_builder_text(out, "ERR increment would produce NaN or Infinity");
        return;
    case WIRE_ERROR_INVALID_EXPIRY:
        base_builder_format(out, "ERR invalid expire time in '%s' command", command->name);
        return;
    }
    base_builder_format(
        out, "ERR a node reports error %u, which this router does not know: update the router",
        (unsigned)error);
}

void router_key_reply_write(router_key_reply *reply, const struct router_key_result *result,
                            struct base_builder *out)
{
    if (result->result->kind != WIRE_RESULT_ERROR) {
        reply(result, out);
        return;
    }
    base_builder_text(out, "-");
    router_key_error(result->command, result->result->error, out);
    base_builder_text(out, "\r\n");
}
