/*
 * router/command/error -- the errors for commands that nodes did not answer or refused. They say
 * whether the command may have changed something.
 */
#include "router/command/command_int.h"

#include "lib/wire/replies.h"
#include "router/courier/health.h"
#include "router/resp/reply.h"

enum router_begun router_fail(struct router *router, struct router_connection *connection)
{
    router_error_count(router, base_builder_bytes(&router->scratch));
    router_reply_error_bytes(router_reply_begin(router, connection),
                             base_builder_bytes(&router->scratch));
    return ROUTER_BEGUN_REPLIED;
}

enum router_begun router_fail_text(struct router *router, struct router_connection *connection,
                                   const char *text)
{
    router_error_count(router, base_bytes_text(text));
    router_reply_error(router_reply_begin(router, connection), text);
    return ROUTER_BEGUN_REPLIED;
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
        base_builder_text(out, command->collection == COLLECTION_NO_COMMAND
                                   ? WIRE_REPLY(LARGE_RESULT)
                                   : WIRE_REPLY(LARGE_CALL));
        return;
    case WIRE_ERROR_DAMAGED:
        base_builder_text(out, ROUTER_COLLECTION_DAMAGED);
        return;
    case WIRE_ERROR_WRONG_TYPE:
        base_builder_text(out, "WRONGTYPE Operation against a key holding the wrong kind of value");
        return;
    case WIRE_ERROR_LONG_STRING:
        base_builder_text(out, WIRE_REPLY(LONG_STRING));
        return;
    case WIRE_ERROR_STRING_LIMIT:
        base_builder_text(out, WIRE_REPLY(LARGE_STRING));
        return;
    case WIRE_ERROR_NOT_HLL:
        base_builder_text(out, "WRONGTYPE Key is not a valid HyperLogLog string value.");
        return;
    case WIRE_ERROR_HLL_DAMAGED:
        base_builder_text(out, "INVALIDOBJ Corrupted HLL object detected");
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

/* " (group 3) within 5000 ms" */
static void append_where(struct router *router, const struct router_outcome *outcome,
                         struct base_builder *text)
{
    if (outcome->group != 0)
        base_builder_format(text, " (group %u)", (unsigned)outcome->group);
    base_builder_format(text, " within %u ms",
                        (unsigned)(outcome->timeout_ms != 0
                                       ? outcome->timeout_ms
                                       : router->config.courier.request_timeout_ms));
}

/* A shard gives one status for all kinds of the loading mark. It refuses a read only if it is no longer paused. */
static bool is_read_only(const struct router_map *map, const struct router_call *call)
{
    return map != NULL && map->mark == WIRE_MARK_PAUSED &&
           (call->command->flags & ROUTER_FLAG_READONLY) == 0;
}

static const char *refusal_text(const struct router_map *map, const struct router_outcome *outcome)
{
    if (outcome->status == TORC_LOADING && router_map_standby_text(map) != NULL)
        return router_map_standby_text(map);
    return outcome->reason != NULL ? outcome->reason : torc_status_text(outcome->status);
}

static bool may_write(const struct router_call *call)
{
    return (call->command->flags & (ROUTER_FLAG_WRITE | ROUTER_FLAG_MAY_WRITE)) != 0;
}

void router_command_note_late(struct router *router, const struct router_call *call, uint32_t group)
{
    router_health_note_late(router->courier, group, may_write(call));
}

/* Only the router's own refusal has a reason with this status. The router may have got the raised map since. */
static bool asks_for_upgrade(const struct router_outcome *outcome)
{
    return outcome->status == TORC_UNSUPPORTED && outcome->reason != NULL;
}

BASE_COUNTER(router_stats, errors_timeout, NULL, TOTAL, "replies",
             "Errors that begin with TIMEOUT.");
BASE_COUNTER(router_stats, errors_unknown, NULL, TOTAL, "replies",
             "Errors that begin with UNKNOWN.");
BASE_COUNTER(router_stats, errors_misconf, NULL, TOTAL, "replies",
             "Errors that begin with MISCONF.");

/* Appends the beginning of the error, and counts it. Returns whether the command may have changed something. */
static bool append_outcome(struct router *router, const struct router_map *map,
                           const struct router_call *call, struct base_builder *text)
{
    const struct router_tally *tally = &call->tally;
    bool writes = may_write(call);
    bool walks = call->command->walk != NULL;
    bool unknown = tally->unknown > 0 || (writes && walks && tally->answered > 0);
    if (unknown) {
        base_builder_format(text, "%soutcome unknown: ", WIRE_REPLY(UNKNOWN));
        router->stats.errors_unknown++;
    } else if (tally->refused > 0 && tally->worst.status == TORC_FULL) {
        base_builder_text(text, "MISCONF "); /* As Redis says when its disk is full. */
        router->stats.errors_misconf++;
    } else if (tally->refused > 0 &&
               (tally->worst.status == TORC_LOADING || asks_for_upgrade(&tally->worst))) {
        base_builder_text(text, is_read_only(map, call) ? "READONLY " : WIRE_REPLY(LOADING));
    } else if (tally->refused > 0) {
        base_builder_text(text, WIRE_REFUSAL_TEXT);
    } else if (tally->nothing_done > 0) {
        base_builder_format(text, "%s%s: ", WIRE_REPLY(TIMEOUT),
                            writes ? "nothing was done" : "no answer");
        router->stats.errors_timeout++;
    }
    return unknown;
}

void router_command_error(struct router *router, struct router_call *call, struct base_builder *out)
{
    const struct router_outcome *worst = &call->tally.worst;
    struct base_builder *text = &router->scratch;
    text->size = 0;
    const struct router_map *map = router_courier_map(router->courier);
    bool unknown = append_outcome(router, map, call, text);
    if (worst->type == ROUTER_REFUSED) {
        base_builder_text(text, refusal_text(map, worst));
        if (worst->status == TORC_FULL)
            base_builder_text(text, "; delete keys, or free space on that disk");
    } else if (worst->type != 0) {
        router_health_note(router->courier, worst, may_write(call));
        base_builder_text(text, worst->reason);
        append_where(router, worst, text);
        base_builder_text(text, unknown ? "; read what is there before you write it again"
                                        : WIRE_ENDING_TRY_AGAIN);
    } else {
        router_key_error(call->command, call->tally.error, text);
    }
    router_error_count(router, base_builder_bytes(text));
    call->has_failed = true;
    router_reply_error_bytes(out, base_builder_bytes(text));
}
