#include "router/libtorc/events.h"

#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "router/libtorc/reply.h"

static_assert(3 * WIRE_OPS_BASIC_MAX <= WIRE_OPS_MAX, "each operation may get two probes");

static struct wire_request ops_of(const struct libtorc_call *call)
{
    return (struct wire_request){.op_count = call->op_count,
                                 .ops = base_bytes_of(call->ops, call->ops_size)};
}

static bool sets_expiry(const struct wire_op *op)
{
    return op->expiry_mode == WIRE_EXPIRY_RELATIVE || op->expiry_mode == WIRE_EXPIRY_ABSOLUTE;
}

/* ---- Probes ---- */

static bool has_probe_after(unsigned probes, const struct wire_op *op)
{
    return (probes & LIBTORC_PROBES_EXPIRY) != 0 && sets_expiry(op);
}

static bool has_probe_before(unsigned probes, const struct wire_op *op)
{
    return has_probe_after(probes, op) ||
           ((probes & LIBTORC_PROBES_NEW) != 0 && wire_op_info(op->type)->effect == WIRE_ADDS);
}

static size_t probe_count(unsigned probes, const struct wire_op *op)
{
    return (size_t)has_probe_before(probes, op) + has_probe_after(probes, op);
}

void libtorc_events_probe(const struct router_map *map, struct libtorc_call *call,
                          struct base_builder *ops, struct router_courier_request *request)
{
    const struct wire_request own = ops_of(call);
    unsigned probes =
        LIBTORC_PROBES_EXPIRY |
        (router_notifications_are_on(map, WIRE_KEYSPACE_NEW) ? LIBTORC_PROBES_NEW : 0U);
    size_t count = 0, size = WIRE_REQUEST_HEADER_SIZE + call->ops_size;
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(&own, &cursor, &op);) {
        count += probe_count(probes, &op);
        size += probe_count(probes, &op) * (WIRE_OP_HEADER_SIZE + op.key.size);
    }
    if (count == 0 || size > map->limits.request_size_max)
        return;
    for (size_t cursor = 0; wire_op_next(&own, &cursor, &op);) {
        const struct wire_op probe = {.type = WIRE_OP_STAT, .key = op.key};
        if (has_probe_before(probes, &op))
            router_ops_append(ops, &probe);
        router_ops_append(ops, &op);
        if (has_probe_after(probes, &op))
            router_ops_append(ops, &probe);
    }
    call->probes = (uint8_t)probes;
    request->ops = base_builder_bytes(ops);
    request->op_count = (uint16_t)(call->op_count + count);
}

/* Returns the encoded result at the cursor, and moves the cursor behind it. */
static struct base_bytes result_take(const struct wire_answer *answer, size_t *cursor,
                                     bool *ret_lives)
{
    struct wire_result result;
    size_t at = *cursor;
    bool more = wire_result_next(answer, cursor, &result);
    TORC_ASSERT(more); /* The courier checks that there is a result for each operation. */
    *ret_lives = result.kind != WIRE_RESULT_NIL;
    return base_bytes_of(answer->results.data + at, *cursor - at);
}

struct step { /* One of the program's operations. */
    struct base_bytes result;
    bool lived, lives; /* Without a probe, the key counts as present. */
};

static struct step step_take(unsigned probes, const struct wire_op *op,
                             const struct wire_answer *answer, size_t *cursor)
{
    struct step step = {.lived = true, .lives = op->type != WIRE_OP_DELETE};
    if (has_probe_before(probes, op))
        (void)result_take(answer, cursor, &step.lived);
    step.result = result_take(answer, cursor, &(bool){false});
    if (has_probe_after(probes, op))
        (void)result_take(answer, cursor, &step.lives);
    return step;
}

/* The answer that the request would have got without its probes. Keeps its results in `results`. */
static struct wire_answer answer_strip(const struct libtorc_call *call,
                                       const struct wire_answer *answer,
                                       struct base_builder *results)
{
    const struct wire_request ops = ops_of(call);
    struct wire_answer own = *answer;
    struct wire_op op;
    for (size_t cursor = 0, at = 0, index = 0, sent = 0; wire_op_next(&ops, &cursor, &op);
         index++) {
        if (answer->status != WIRE_CHECK_FAILED)
            base_builder_append(results, step_take(call->probes, &op, answer, &at).result);
        else if (sent <= (uint32_t)answer->detail)
            own.detail = index;
        sent += 1 + probe_count(call->probes, &op);
    }
    own.results = base_builder_bytes(results);
    own.result_count = answer->status != WIRE_CHECK_FAILED ? call->op_count : 0;
    return own;
}

/* ---- Events ---- */

struct publisher {
    const struct router_map *map;
    struct base_builder *messages;
    struct base_key key;
};

static void publish(const struct publisher *to, enum wire_keyspace_class class, const char *name)
{
    wire_keyspace_append(to->messages, to->map->keyspace_events,
                         (struct wire_keyspace_event){class, name, to->key.database, to->key.name});
}

/* The event of the command that does the same to a string. NULL: the operation writes no value. */
static const char *name_of(const struct wire_op *op)
{
    switch (op->type) {
    case WIRE_OP_PUT:
        return "set";
    case WIRE_OP_ADD:
        return "incrby";
    case WIRE_OP_ADD_DECIMAL:
        return "incrbyfloat";
    case WIRE_OP_APPEND:
        return "append";
    case WIRE_OP_SET_RANGE:
        return "setrange";
    case WIRE_OP_SET_BIT:
        return "setbit";
    default:
        return NULL;
    }
}

/* In the order of router/transaction/state/events.c. */
static void step_publish(const struct publisher *to, const struct wire_op *op, struct step step)
{
    if (op->type == WIRE_OP_SET_RANGE && op->value.size == 0)
        return;
    if (!step.lives) {
        if (step.lived)
            publish(to, WIRE_KEYSPACE_GENERIC, "del");
        return;
    }
    if (!step.lived)
        publish(to, WIRE_KEYSPACE_NEW, "new");
    if (name_of(op) != NULL)
        publish(to, WIRE_KEYSPACE_STRING, name_of(op));
    if (sets_expiry(op))
        publish(to, WIRE_KEYSPACE_GENERIC, "expire");
    if (op->type == WIRE_OP_PERSIST)
        publish(to, WIRE_KEYSPACE_GENERIC, "persist");
}

uint64_t libtorc_events_ask(const struct base_allocator *allocator, const struct libtorc_call *call,
                            struct wire_publisher *publisher)
{
    const struct wire_request ops = ops_of(call);
    struct base_builder keys = base_builder_empty(allocator);
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op);)
        wire_ticket_add_key(&keys, op.key);
    return wire_publisher_ask(publisher, &keys);
}

struct torc_reply *libtorc_events_reply(const struct base_allocator *allocator,
                                        const struct router_map *map,
                                        const struct libtorc_call *call,
                                        const struct router_outcome *outcome,
                                        struct base_builder *messages)
{
    const struct wire_request ops = ops_of(call);
    struct base_builder scratch = base_builder_empty(allocator);
    const struct wire_answer answer = answer_strip(call, outcome->answer, &scratch);
    struct router_outcome own = *outcome;
    struct wire_op op;
    own.answer = &answer;
    struct torc_reply *reply = libtorc_reply_of(ops.ops, call->op_count, &own, false /* closing */);
    for (size_t cursor = 0, at = 0, i = 0; i < reply->count && wire_op_next(&ops, &cursor, &op);
         i++) {
        const struct step step = step_take(call->probes, &op, outcome->answer, &at);
        const struct publisher to = {map, messages, base_key_read(op.key)};
        if (wire_op_writes(op.type) && reply->results[i].status == TORC_OK)
            step_publish(&to, &op, step);
    }
    base_builder_fini(&scratch);
    return reply;
}
