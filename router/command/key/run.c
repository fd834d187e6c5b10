/*
 * router/command/key/run -- begins commands on keys. A command on several keys becomes a
 * transaction. Any other one, and one that is too large for that, sends an operation for each key.
 */
#include "router/command/command_int.h"

#include "base/mutant.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"

/* ---- Answers ---- */

/* Keeps one value until the values of all keys are there. */
static void value_keep(struct router *router, struct router_call *call, uint32_t part,
                       const struct wire_result *result)
{
    struct router_value *value = &call->values[part];
    value->present = result->kind == WIRE_RESULT_BYTES && !router_is_closed(call->connection);
    value->at = call->out.size;
    value->size = value->present ? result->bytes.size : 0;
    if (value->present)
        base_builder_append(&call->out, result->bytes);
    router_call_held(call);
    router_connection_touch(router, call->connection);
}

/* Replies the values in the order of the keys. They are in call->out in the order of their arrival.
 * If the reply has to go there too, because earlier calls have not ended, it needs a new buffer. */
static void values_reply(struct router_call *call, struct base_builder *out)
{
    struct base_builder values = call->out;
    if (out == &call->out)
        call->out = base_builder_empty(values.allocator);
    router_reply_array(out, call->part_count);
    for (uint32_t i = 0; i < call->part_count; i++) {
        const struct router_value *value = &call->values[i];
        if (value->present)
            router_reply_bulk(out, base_bytes_of(values.data + value->at, value->size));
        else
            router_reply_null(out, call->protocol);
    }
    if (out == &call->out)
        base_builder_fini(&values);
    else
        base_builder_clear(&call->out);
}

/* Ends a call on several keys, when all its parts have ended. */
static void several_end(struct router *router, struct router_call *call)
{
    struct base_builder *out = router_call_out(call);
    if (call->tally.answered < call->part_count) {
        base_builder_clear(&call->out); /* Drops the values that have arrived. */
        router_command_error(router, call, out);
    } else if (call->lists_values) {
        values_reply(call, out);
    } else if (call->adds_up) {
        router_reply_integer(out, call->sum);
    } else {
        router_reply_simple(out, "OK");
    }
    router_call_finish(router, call);
}

static void single_end(struct router *router, struct router_call *call,
                       const struct router_outcome *outcome)
{
    struct router_key_result result = {
        .command = call->command,
        .result = outcome->result,
        .clock = outcome->clock,
        .protocol = call->protocol,
        .key_size = call->key_size,
        .error = call->error,
    };
    router_key_reply_write(call->reply, &result, router_call_out(call));
    router_call_finish(router, call);
}

static void key_done(struct router *router, struct router_call *call, uint32_t part,
                     const struct router_outcome *outcome)
{
    struct router_outcome absent = {.type = ROUTER_ANSWERED, .result = call->absent};
    if (call->absent != NULL && router_is_too_large(outcome))
        outcome = &absent;
    router_call_tally(call, outcome);
    if (outcome->type == ROUTER_ANSWERED) {
        struct router_connection *connection = call->connection;
        size_t size = outcome->result->bytes.size;
        connection->reply_size_mean = connection->reply_size_mean / 2 + size / 2;
        if (call->part_count == 1) {
            single_end(router, call, outcome);
            return;
        }
        if (call->lists_values)
            value_keep(router, call, part, outcome->result);
        else
            call->sum += router_key_number(outcome->result);
    }
    if (call->pending == 0)
        several_end(router, call);
}

static const struct router_call_type key_call = {.done = key_done};

/* ---- Beginning ---- */

const struct wire_limits *router_limits(const struct router *router)
{
    static const struct wire_limits guess = {4096, 8 << 20, 0};
    const struct router_map *map = router_courier_map(router->courier);
    return map == NULL ? &guess : &map->limits;
}

/* Bytes of the keys and values that are sent to nodes. */
static size_t plan_size(const struct router_plan *plan, const struct base_bytes *args)
{
    size_t size = 0;
    struct wire_result miss;
    for (size_t i = 0; i < plan->op_count; i++) {
        struct wire_op op = router_plan_op(plan, args, i);
        if (!router_plan_misses(plan, &op, &miss))
            size += op.key.size + op.value.size;
    }
    return size;
}

static void operation_send(struct router *router, struct router_call *call, struct wire_op op,
                           uint32_t part)
{
    op.key = router_key_in(router, call->connection->database, op.key);
    router_courier_add(router->courier, call->connection->id, &op, call, part);
}

/* Sends the operations. The call may have ended when this returns. */
static void operations_begin(struct router *router, struct router_connection *connection,
                             const struct router_command *command, const struct router_plan *plan)
{
    const struct base_bytes *args = connection->resp.args;
    struct router_call *call = router_command_call(router, connection, command, &key_call);
    call->absent = router_courier_map(router->courier) == NULL ? router_plan_absent(plan) : NULL;
    call->reply = plan->reply;
    call->error = plan->error;
    call->lists_values = plan->lists_values;
    call->adds_up = plan->adds_up;
    call->key_size = plan->op.key.size;
    call->part_count = (uint32_t)plan->op_count;
    call->pending = call->part_count;
    if (plan->lists_values)
        call->values = base_array_reserve(router->allocator, call->values, &call->value_capacity,
                                          plan->op_count, sizeof(*call->values));
    router_courier_set_arrival(router->courier, connection->heard_us);
    for (size_t i = 0; i < plan->op_count; i++) {
        struct wire_op op = router_plan_op(plan, args, i);
        struct wire_result miss;
        if (router_plan_misses(plan, &op, &miss))
            router_call_done(router, call, (uint32_t)i,
                             &(struct router_outcome){.type = ROUTER_ANSWERED, .result = &miss});
        else
            operation_send(router, call, op, (uint32_t)i);
    }
}

/* Whether the command runs as a transaction. */
static bool is_atomic(const struct router *router, const struct router_command *command,
                      const struct router_plan *plan, size_t size)
{
    const struct router_map *map = router_courier_map(router->courier);
    if (command->computation != NULL || plan->if_all_absent)
        return true;
    if (plan->op_count == 1 || plan->op_count > router->config.atomic_keys_max ||
        TORC_MUTANT(SEVERAL_KEYS_ONE_BY_ONE))
        return false;
    size_t count_max = map != NULL && map->feature_level >= CLUSTER_LEVEL_DATABASES
                           ? WIRE_OPS_MAX
                           : WIRE_OPS_BASIC_MAX;
    if (map != NULL && map->group_count > WIRE_GROUPS_MAX)
        count_max = WIRE_GROUPS_MAX;
    size += WIRE_REQUEST_HEADER_SIZE + plan->op_count * (WIRE_OP_HEADER_SIZE + BASE_KEY_HEAD_SIZE);
    return plan->op_count < count_max &&
           size <=
               (map != NULL ? map->limits.request_size_max : router_limits(router)->value_size_max);
}

/* Whether the operations could be sent if nothing else were under way. If not, they never can, and
 * the error is in router->scratch. */
static bool could_fit(struct router *router, size_t op_count, size_t size)
{
    if (!router_courier_could_fit(router->courier, op_count, size)) {
        router->scratch.size = 0;
        base_builder_format(
            &router->scratch,
            "ERR command is too large: %zu operations and %zu bytes, the limits are %u "
            "(inflight_max) and %zu (inflight_size_max); send it in parts",
            op_count, size, (unsigned)router->config.courier.inflight_max,
            router->config.courier.inflight_size_max);
        return false;
    }
    return true;
}

enum router_begun router_key_begin(struct router *router, struct router_connection *connection,
                                   const struct router_command *command)
{
    const struct base_bytes *args = connection->resp.args;
    struct router_plan plan;
    base_builder_clear(&router->scratch);
    if (!router_plan_make(command, router_plan_function_of(command), args,
                          connection->resp.arg_count, router_limits(router), &plan,
                          &router->scratch))
        return router_fail(router, connection);
    size_t size = plan_size(&plan, args);
    bool atomic = is_atomic(router, command, &plan, size);
    if (!could_fit(router, plan.op_count, size))
        return router_fail(router, connection);
    if (!router_order_admit(connection, command, atomic) ||
        !router_admit(router, connection, plan.op_count, size))
        return ROUTER_BEGUN_LATER;
    if (atomic)
        return router_transaction_of_command(router, connection, command);
    operations_begin(router, connection, command, &plan);
    return ROUTER_BEGUN_CALL;
}
