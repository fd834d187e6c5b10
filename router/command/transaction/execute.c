/*
 * router/command/transaction/execute -- runs one command on the workspace of a batch. A command first
 * wants all its rows, and changes nothing until they are there.
 */
#include "router/command/transaction/transaction_int.h"

#include "router/command/computed/computation.h"
#include "router/resp/reply.h"

struct router_row *router_execute_row(struct router_batch *batch, uint8_t database,
                                      struct base_bytes name, enum router_depth depth)
{
    if (name.size > router_key_size_max(&batch->limits))
        return NULL;
    struct router_row *row =
        router_workspace_row(&batch->space, router_key_in(batch->router, database, name));
    router_workspace_want(&batch->space, row,
                          row->written && depth == ROUTER_DEPTH_VALUE ? ROUTER_DEPTH_NONE : depth);
    return row;
}

const struct wire_result *router_execute_op(struct router_batch *batch,
                                            const struct router_row *row, struct wire_op op)
{
    static const struct wire_result absent = {.kind = WIRE_RESULT_NIL};
    if (row == NULL)
        return &absent;
    op.key = row->key;
    return router_workspace_run(&batch->space, &op, batch->limits.value_size_max);
}

/* ---- Commands with an operation for each key ---- */

/* An expiry needs the clock of the key's group. One of the last rows may have it, which saves a read. */
static void clock_borrow(struct router_batch *batch, struct base_bytes key)
{
    enum { ROWS_MAX = 64 };
    const struct router_courier *courier = batch->router->courier;
    struct router_row *row = router_workspace_row(&batch->space, key);
    for (size_t i = 1;
         i <= ROWS_MAX && i <= row->index && row->clock == 0 && router_courier_map(courier) != NULL;
         i++) {
        const struct router_row *other = batch->space.rows[row->index - i];
        if (other->clock != 0 &&
            router_courier_key_group(courier, other->key) == router_courier_key_group(courier, key))
            row->clock = other->clock;
    }
}

static void plan_want(struct router_batch *batch, const struct router_statement *statement,
                      const struct router_plan *plan)
{
    const struct router_computation *computation = statement->command->computation;
    struct wire_result miss;
    for (size_t i = computation != NULL && computation->only_writes_first;
         i < plan->op_count && !router_batch_overflows(batch); i++) {
        struct wire_op op = router_plan_op(plan, statement->args, i);
        if (router_plan_misses(plan, &op, &miss))
            continue;
        op.key = router_key_in(batch->router, statement->database, op.key);
        op.condition = plan->if_all_absent ? WIRE_IF_ABSENT : op.condition;
        if (op.expiry_mode >= WIRE_EXPIRY_RELATIVE)
            clock_borrow(batch, op.key);
        router_workspace_want_for(&batch->space, &op);
    }
}

static struct router_row *plan_row(const struct router_execution *execution,
                                   const struct router_plan *plan, size_t i)
{
    const struct router_statement *statement = execution->statement;
    return router_execute_row(execution->batch, statement->database,
                              router_plan_op(plan, statement->args, i).key, ROUTER_DEPTH_NONE);
}

static void plan_run(const struct router_execution *execution, const struct router_plan *plan)
{
    struct router_batch *batch = execution->batch;
    struct router_plan_reply reply = {.command = execution->statement->command,
                                      .plan = plan,
                                      .protocol = execution->protocol,
                                      .out = execution->out};
    for (size_t i = 0; i < plan->op_count && plan->if_all_absent; i++) {
        if (router_execute_op(batch, plan_row(execution, plan, i),
                              (struct wire_op){.type = WIRE_OP_STAT})
                ->kind != WIRE_RESULT_NIL) {
            router_reply_integer(execution->out, 0);
            return;
        }
    }
    for (size_t i = 0; i < plan->op_count && !router_batch_overflows(batch); i++) {
        struct wire_op op = router_plan_op(plan, execution->statement->args, i);
        const struct router_row *row = plan_row(execution, plan, i);
        struct wire_result miss;
        if (router_plan_misses(plan, &op, &miss))
            router_plan_reply_add(&reply, &miss, 0 /* clock */);
        else
            router_plan_reply_add(&reply, router_execute_op(batch, row, op), row->clock);
    }
}

/* ---- Commands that compute something of whole values ---- */

static void computation_run(const struct router_execution *execution,
                            const struct router_plan *plan)
{
    const struct router_statement *statement = execution->statement;
    const struct router_computation *computation = statement->command->computation;
    struct router_batch *batch = execution->batch;
    struct base_builder empty = base_builder_empty(batch->router->allocator);
    struct router_computing computing = {.args = statement->args,
                                         .arg_count = statement->arg_count,
                                         .protocol = execution->protocol,
                                         .value_size_max = batch->limits.value_size_max,
                                         .value = empty,
                                         .second = empty,
                                         .reply = empty};
    bool in_place = computation->take == NULL;
    struct router_row *lender = in_place ? plan_row(execution, plan, 0) : NULL;
    if (lender != NULL)
        computing.value = router_workspace_lend(&batch->space, lender);
    for (size_t i = computation->only_writes_first; i < plan->op_count && !in_place; i++) {
        const struct wire_result *source = router_execute_op(batch, plan_row(execution, plan, i),
                                                             (struct wire_op){.type = WIRE_OP_GET});
        batch->overflows |= batch->space.copied > batch->router->config.transaction_size_max;
        if (batch->overflows) /* A source counts each time that it is named. */
            break;
        computation->take(&computing, i - computation->only_writes_first, source->bytes);
        computing.any_taken = true;
    }
    enum router_computed computed = computation->compute(&computing);
    if (lender != NULL) {
        router_workspace_take_back(&batch->space, lender, computing.value,
                                   computed == ROUTER_COMPUTED_WRITE);
        computing.value = empty;
    } else if (computed == ROUTER_COMPUTED_WRITE && computing.value.size == 0) {
        router_workspace_erase(plan_row(execution, plan, 0));
    } else if (computed == ROUTER_COMPUTED_WRITE) {
        (void)router_execute_op(
            batch, plan_row(execution, plan, 0),
            (struct wire_op){.type = WIRE_OP_PUT, .value = base_builder_bytes(&computing.value)});
    }
    if (computed == ROUTER_COMPUTED_TOO_LARGE)
        router_reply_error(execution->out,
                           "ERR value would be larger than the limit value_size_max");
    else
        base_builder_append(execution->out, base_builder_bytes(&computing.reply));
    batch->space.copied += computing.value.size * computing.second.size; /* The work of LCS. */
    base_builder_fini(&computing.value);
    base_builder_fini(&computing.second);
    base_builder_fini(&computing.reply);
}

/* ---- All commands ---- */

void router_execute_want(struct router_batch *batch, const struct router_statement *statement)
{
    struct router_plan plan;
    if (statement->command->script != ROUTER_NO_SCRIPT) {
        struct router_key_words keys =
            router_command_keys(statement->command, statement->args, statement->arg_count);
        for (size_t i = 0; i < keys.count && !router_batch_overflows(batch); i++)
            (void)router_execute_row(batch, statement->database, statement->args[keys.first + i],
                                     ROUTER_DEPTH_VALUE);
    } else if (router_plan_function_of(statement->command) != NULL &&
               router_statement_plan(batch->router, statement, &batch->limits, &plan)) {
        plan_want(batch, statement, &plan);
    }
}

enum router_progress router_execute(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    struct router_plan plan;
    if (statement->command->walk != NULL)
        return router_listing_run(execution);
    if (statement->command->atomic != NULL) {
        statement->command->atomic(execution);
        return batch->space.wanted == NULL ? ROUTER_DONE : ROUTER_WAITS;
    }
    if (!router_statement_plan(batch->router, statement, &batch->limits, &plan)) {
        router_reply_error_bytes(execution->out, base_builder_bytes(&batch->router->scratch));
        return ROUTER_DONE;
    }
    plan_want(batch, statement, &plan);
    if (batch->space.wanted != NULL || batch->overflows)
        return ROUTER_WAITS;
    if (statement->command->computation != NULL)
        computation_run(execution, &plan);
    else
        plan_run(execution, &plan);
    batch->work += plan.op_count - 1;
    return batch->overflows ? ROUTER_WAITS : ROUTER_DONE;
}
