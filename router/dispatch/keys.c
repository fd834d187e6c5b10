/*
 * router/dispatch/keys -- admits a command on keys, and begins it in the way that way.c has chosen.
 */
#include "router/dispatch/dispatch_int.h"

#include "lib/base/mutant.h"
#include "lib/wire/replies.h"
#include "router/cache/cache.h"
#include "router/command/key/call.h"
#include "router/command/key/executor.h"
#include "router/connection/throttle.h"
#include "router/transaction/scheduler.h"

enum { CACHED_WORDS_SIZE_MAX = 4096 };

/* It is in call->state. */
struct key_call {
    struct router_results results;
    const struct wire_result *absent; /* The result of a key that nodes refuse as too long. */
};

static struct key_call *state_of(const struct router_call *call)
{
    return (struct key_call *)(void *)call->state.data;
}

/* ---- Answers ---- */

static void key_done(struct router *router, struct router_call *call, uint32_t part,
                     const struct router_outcome *outcome)
{
    struct key_call *state = state_of(call);
    struct router_connection *connection = call->connection;
    struct base_builder *out = router_call_out(call);
    const struct router_outcome absent = {.type = ROUTER_ANSWERED, .result = state->absent};
    size_t at = out->size;
    (void)part;
    TORC_ASSERT(call->pending == 0);
    if (state->absent != NULL && router_is_too_large(outcome))
        outcome = &absent;
    if (outcome->type == ROUTER_ANSWERED) {
        connection->reply_size_mean =
            connection->reply_size_mean / 2 + outcome->result->bytes.size / 2;
        router_results_add(&state->results, outcome->result, outcome->clock, out);
        call->has_failed = router_error_count_at(router, out, at);
        router->stats.hits += state->results.lookups.hits;
        router->stats.misses += state->results.lookups.misses;
    } else {
        router_call_tally(call, outcome);
        router_command_error(router, call, out);
    }
    router_call_finish(router, call);
}

static bool key_is_unwanted(const struct router *router, const struct router_call *call,
                            bool may_have_run)
{
    (void)may_have_run;
    return router_command_takes(call->command) && router_call_is_abandoned(router, call);
}

static bool key_needs_outcome(const struct router *router, const struct router_call *call)
{
    return router_command_takes(call->command) && router_call_is_awaited(router, call);
}

/* ---- Beginning ---- */

/* Whether the operation's result may come from the cache. */
static bool is_cached(const struct router *router, const struct router_call *call,
                      const struct router_plan *plan, const struct wire_op *op, uint64_t sequence)
{
    return call->connection->staleness_ms != 0 && !plan->writes &&
           op->value.size <= CACHED_WORDS_SIZE_MAX && router_courier_map(router->courier) != NULL &&
           (!router_courier_has_sequence(router->courier, call->connection->id, sequence) ||
            TORC_MUTANT(HIT_PASSES_WRITE));
}

/* Sends the one operation. The call may have ended when this returns. */
static void operation_begin(struct router *router, struct router_connection *connection,
                            const struct router_command *command, const struct router_plan *plan)
{
    static const struct router_call_type type = {
        .done = key_done, .is_unwanted = key_is_unwanted, .needs_outcome = key_needs_outcome};
    struct router_call *call = router_command_call(router, connection, command, &type);
    (void)base_builder_resize(&call->state, sizeof(struct key_call));
    struct key_call *state = state_of(call);
    router_results_init(&state->results, router, command, plan, call->protocol);
    state->absent = router_courier_map(router->courier) == NULL ? router_steps_absent(plan) : NULL;
    TORC_ASSERT(state->results.step_count == 1);
    call->pending = call->part_count = 1;
    if (call->tracks)
        router_track_keys(router, call, command, connection->resp.args, connection->resp.arg_count);
    router_courier_set_arrival(router->courier, connection->heard_us);
    bool is_light = call->booking.is_light;
    if (is_light)
        router_lanes_set_light(router->courier, true);
    else if (call->booking.lane != NULL) /* The courier counts the operations from here on. */
        router_booking_end(&call->booking);
    struct router_steps steps = {router, plan, connection->resp.args, connection->database, 0};
    struct router_step step;
    (void)router_steps_next(&steps, &step);
    if (step.known != NULL) {
        router_call_done(router, call, 0 /* part */,
                         &(struct router_outcome){.type = ROUTER_ANSWERED, .result = step.known});
    } else {
        uint64_t sequence = router_order_sequence(connection, step.op.key);
        if (is_cached(router, call, plan, &step.op, sequence))
            router_cache_read(router, &step.op, call);
        else
            router_courier_add_to_sequence(router->courier, connection->id, sequence, &step.op,
                                           call, 0 /* part */);
    }
    if (is_light)
        router_lanes_set_light(router->courier, false);
}

static enum router_begun fail_too_large(struct router *router, struct router_connection *connection,
                                        size_t size)
{
    base_builder_clear(&router->scratch);
    base_builder_format(&router->scratch, WIRE_REPLY(LARGE_COMMAND), size,
                        router->config.courier.inflight_size_max);
    return router_fail(router, connection);
}

static bool exec_runs(const struct router_connection *connection)
{
    return connection->multi.open && !connection->multi.failed && !connection->watch_failed;
}

enum router_begun router_key_begin(struct router *router, struct router_connection *connection,
                                   const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    bool has_plan = router_way_has_plan(router, connection, command),
         is_exec = router_command_is_exec(command);
    struct router_plan plan;
    enum router_begun begun;
    base_builder_clear(&router->scratch);
    if (has_plan &&
        !router_plan_make(command, router_plan_function_of(command), resp->args, resp->arg_count,
                          router_limits(router), &plan, &router->scratch))
        return router_fail(router, connection);
    if (router->is_leaving && router_command_blocks(command, resp->args, resp->arg_count)) {
        connection->wait = ROUTER_WAIT_ROSTER;
        return ROUTER_BEGUN_LATER;
    }
    enum router_way way = router_way_of(router, connection, command, has_plan ? &plan : NULL);
    /* Several keys go in one request, or in the small parts of a long transaction. Those need no room for the whole. */
    bool fits = has_plan && router_courier_could_fit(router->courier, 1 /* operation */, plan.size);
    if (has_plan && !fits && plan.op_count == 1)
        return fail_too_large(router, connection, plan.size);
    if (!router_order_admit(router, connection, command, way != ROUTER_WAY_OPERATION))
        return ROUTER_BEGUN_LATER;
    if (way == ROUTER_WAY_OPERATION
            ? router_throttle_is_on(router) &&
                  router_lanes_intercept_plan(router, connection, command, &plan, &begun)
            : (!is_exec || exec_runs(connection)) &&
                  router_lanes_intercept_transaction(router, connection, command, &begun))
        return begun;
    if (is_exec)
        return router_exec_begin(router, connection, command);
    if (!router_admit(router, connection, 1 /* operation */, fits ? plan.size : 0))
        return ROUTER_BEGUN_LATER;
    if (way == ROUTER_WAY_PIPELINED)
        return router_transaction_of_pipeline(router, connection, command);
    if (way == ROUTER_WAY_UNBLOCKED)
        return router_transaction_without_wait(router, connection, command);
    if (way == ROUTER_WAY_TRANSACTION)
        return router_transaction_of_command(router, connection, command);
    operation_begin(router, connection, command, &plan);
    return ROUTER_BEGUN_CALL;
}
