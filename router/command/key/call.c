#include "router/command/key/call.h"

#include <stdio.h>

#include "lib/collection/commands/call.h"
#include "lib/collection/reply.h"
#include "lib/collection/words.h"
#include "lib/wire/replies.h"
#include "router/command/command_int.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/command/key/reply.h"
#include "router/command/local/local.h"
#include "router/resp/double.h"
#include "router/resp/reply.h"

/* A shard's answer has at most request_size_max bytes. A command that may reply more elements than
 * this runs on the router, where only transaction_size_max limits its reply. */
enum { ELEMENTS_MAX = 128 };

/* Bytes for each word. The score that stands for a position may be longer than the position. */
enum { STAND_IN_GROWTH_MAX = 4 };

bool router_command_has(const struct router_command *command, unsigned traits)
{
    return command->collection != COLLECTION_NO_COMMAND &&
           collection_command_is(collection_command(command->collection), traits);
}

bool router_command_blocks(const struct router_command *command, const struct base_bytes *args,
                           size_t arg_count)
{
    if (command->keys_of == router_keys_of_streams)
        return router_stream_option(args, arg_count, "BLOCK") != 0;
    return router_command_has(command, COLLECTION_BLOCKS);
}

bool router_command_takes(const struct router_command *command)
{
    switch (command->collection) {
    case COLLECTION_NO_COMMAND: /* GETDEL. */
        return command->op.type == WIRE_OP_DELETE && (command->op.flags & WIRE_OP_RETURN_OLD) != 0;
    case COLLECTION_HGETDEL:
    case COLLECTION_LMOVE:
    case COLLECTION_RPOPLPUSH:
    case COLLECTION_LMPOP:
    case COLLECTION_ZMPOP:
        return true;
    default: /* The pops with a count, and all blocking commands but XREAD. */
        return (command->flags & ROUTER_FLAG_WRITE) != 0 &&
               (router_command_has(command, COLLECTION_COUNTED) ||
                router_command_has(command, COLLECTION_BLOCKS));
    }
}

/* Whether the words of a command on collections keep it from its shard. False for all other commands. */
static bool words_need_router(const struct router_command *command, const struct base_bytes *args,
                              size_t arg_count, const struct wire_limits *limits)
{
    const struct collection_command *of = collection_command(command->collection);
    size_t size = 0;
    if (of == NULL || command->plan == NULL)
        return of != NULL;
    if ((command->collection == COLLECTION_XADD || command->collection == COLLECTION_XTRIM) &&
        collection_stream_call(command->collection, args, arg_count) == COLLECTION_NO_COMMAND)
        return true;
    if (collection_command_is(of, COLLECTION_SETS_EXPIRY) &&
        collection_call_has_far_expiry(command->collection, args, arg_count))
        return true;
    if (collection_command_is(of, COLLECTION_HAS_STAND_IN))
        size = arg_count * STAND_IN_GROWTH_MAX;
    for (size_t i = 2; i < arg_count; i++)
        size += COLLECTION_WORD_HEAD_SIZE + args[i].size;
    return size > limits->value_size_max || args[1].size > limits->key_size_max ||
           collection_command_weight(of, args, arg_count) >
               (collection_command_is(of, COLLECTION_ELEMENTS) ? ELEMENTS_MAX
                                                               : WIRE_CALL_WEIGHT_MAX);
}

bool router_command_is_atomic(const struct router_command *command, const struct base_bytes *args)
{
    return command->needs_atomic != NULL ? command->needs_atomic(args) : command->atomic != NULL;
}

bool router_command_needs_router(const struct router *router, const struct router_command *command,
                                 const struct base_bytes *args, size_t arg_count)
{
    if (router_command_has(command, COLLECTION_RANGE)) {
        const struct router_map *map = router_courier_map(router->courier);
        if (map == NULL || map->feature_level < CLUSTER_LEVEL_SAFE)
            return true;
    }
    return router_command_is_atomic(command, args) ||
           words_need_router(command, args, arg_count, router_limits(router));
}

/* ---- Replies ---- */

/* Redis 7.0 prints 17 decimals of a coordinate, and Redis 8 prints it as a score. */
static struct base_bytes number_text(struct collection_part part, bool is_early,
                                     char text[ROUTER_DOUBLE_SIZE])
{
    const size_t capacity = ROUTER_DOUBLE_SIZE;
    bool is_degrees = part.kind == COLLECTION_DEGREES;
    if (part.kind != COLLECTION_DISTANCE && !(is_degrees && is_early))
        return router_double_text(part.score, is_early, text);
    size_t size = (size_t)snprintf(text, capacity, "%.*f", is_degrees ? 17 : 4, part.score);
    size = size < capacity ? size : capacity - 1; /* Only a damaged answer has such a number. */
    while (is_degrees && text[size - 1] == '0')
        size--;
    return base_bytes_of(text, size - (text[size - 1] == '.'));
}

static void line_write(struct base_builder *out, const char *start, struct base_bytes text)
{
    base_builder_text(out, start);
    base_builder_append(out, text);
    base_builder_text(out, "\r\n");
}

static void part_write(struct collection_part part, unsigned protocol, bool is_early,
                       struct base_builder *out)
{
    bool is_three = protocol == ROUTER_PROTOCOL_3;
    size_t count = (size_t)part.number;
    char text[ROUTER_DOUBLE_SIZE];
    switch (part.kind) {
    case COLLECTION_INTEGER:
        router_reply_integer(out, part.number);
        break;
    case COLLECTION_SCORE:
    case COLLECTION_SCORE_TEXT:
    case COLLECTION_DEGREES:
    case COLLECTION_DISTANCE:
        if (is_three && (part.kind == COLLECTION_SCORE || part.kind == COLLECTION_DEGREES))
            line_write(out, ",", number_text(part, is_early, text));
        else
            router_reply_bulk(out, number_text(part, is_early, text));
        break;
    case COLLECTION_BULK:
        router_reply_bulk(out, part.text);
        break;
    case COLLECTION_STATUS:
        line_write(out, "+", part.text);
        break;
    case COLLECTION_ERROR:
        router_reply_error_bytes(out, part.text);
        break;
    case COLLECTION_ARRAY:
    case COLLECTION_PAIRS:
        router_reply_array(out, part.kind == COLLECTION_PAIRS && !is_three ? 2 * count : count);
        break;
    case COLLECTION_SET:
        router_reply_set(out, protocol, count);
        break;
    case COLLECTION_MAP:
    case COLLECTION_STREAMS:
        if (part.kind == COLLECTION_MAP || is_three)
            router_reply_map(out, protocol, count);
        else
            router_reply_array(out, count);
        break;
    case COLLECTION_NULL:
        router_reply_null(out, protocol);
        break;
    case COLLECTION_NULL_ARRAY:
        router_reply_null_array(out, protocol);
        break;
    case COLLECTION_PAIR:
    case COLLECTION_STREAM:
        if (is_three == (part.kind == COLLECTION_PAIR))
            router_reply_array(out, 2);
        break;
    }
}

void router_collection_reply(struct base_bytes reply, unsigned protocol, bool is_early,
                             struct base_builder *out)
{
    router_collection_reply_paced(NULL, reply, protocol, is_early, out);
}

void router_collection_reply_paced(struct collection_pace *pace, struct base_bytes reply,
                                   unsigned protocol, bool is_early, struct base_builder *out)
{
    struct collection_part part;
    size_t at = 0, before = out->size;
    collection_pace_reserve(pace, out, reply.size + reply.size / 4); /* That is usually enough. */
    while (collection_part_next(reply, &at, &part)) {
        bool is_score = part.kind == COLLECTION_SCORE || part.kind == COLLECTION_SCORE_TEXT ||
                        part.kind == COLLECTION_DEGREES || part.kind == COLLECTION_DISTANCE;
        if (!collection_pace_spend(pace, is_score ? COLLECTION_WORK_NUMBER
                                                  : COLLECTION_WORK_ITEM + part.text.size))
            return;
        collection_pace_reserve(pace, out, part.text.size);
        part_write(part, protocol, is_early, out);
    }
    if (at == reply.size && out->size > before)
        return;
    out->size = before;
    router_reply_error(out, "UNKNOWN outcome unknown: the node's answer does not decode");
}

static void reply_called(const struct router_key_result *result, struct base_builder *out)
{
    router_collection_reply(result->result->bytes, result->protocol,
                            router_replies_are_early(result->router), out);
}

/* ---- The plan ---- */

/* The words of the operation are in planning->error, as the value of a RESTORE is. */
bool router_plan_call(struct router_planning *planning)
{
    static const enum wire_op_type types[] = {[COLLECTION_READS] = WIRE_OP_CALL_READ,
                                              [COLLECTION_WRITES] = WIRE_OP_CALL_WRITE,
                                              [COLLECTION_ADDS] = WIRE_OP_CALL_ADD};
    const struct collection_command *command = collection_command(planning->command->collection);
    struct wire_op *op = &planning->plan->op;
    if (words_need_router(planning->command, planning->args, planning->arg_count, planning->limits))
        return router_planning_fail(planning, WIRE_REPLY(LIMITS_CHANGED));
    op->a = collection_call_write(planning->command->collection, planning->args,
                                  planning->arg_count, planning->error);
    if (op->a == COLLECTION_NO_COMMAND)
        return false;
    op->value = base_builder_bytes(planning->error);
    op->b = collection_command_weight(command, planning->args, planning->arg_count);
    op->flags = collection_command_is(command, COLLECTION_ELEMENTS) ? WIRE_OP_RETURN_OLD : 0;
    if (collection_command_is(command, COLLECTION_RANGE))
        op->flags |= WIRE_OP_RANGE;
    if (op->a == COLLECTION_XADD_IDMP || collection_command_is(command, COLLECTION_LEVEL_18))
        op->flags |=
            WIRE_OP_FIELDS |
            (collection_command_is(command, COLLECTION_SETS_EXPIRY) ? WIRE_OP_SETS_EXPIRY : 0);
    return router_planning_simple(planning, types[command->effect], reply_called);
}
