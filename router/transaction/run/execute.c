#include "router/transaction/run/execute.h"

#include "lib/base/assert.h"
#include "lib/wire/replies.h"
#include "router/cache/tracking.h"
#include "router/command/computation.h"
#include "router/command/key/call.h"
#include "router/command/keyspace.h"
#include "router/resp/reply.h"
#include "router/transaction/run/collections.h"
#include "router/transaction/run/listing.h"
#include "router/transaction/run/long_strings.h"
#include "router/transaction/run/predictor.h"
#include "router/transaction/state/events.h"
#include "router/transaction/run/slices.h"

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
        if (other->clock != 0 && router_courier_key_group(courier, other->key) ==
                                     router_courier_key_group(courier, key)) {
            row->clock = other->clock;
            router_row_set_ahead(row, router_row_extra(other)->fields.ahead_ms);
        }
    }
}

static struct router_steps steps_of(const struct router_batch *batch,
                                    const struct router_statement *statement,
                                    const struct router_plan *plan)
{
    return (struct router_steps){batch->router, plan, statement->args, statement->database, 0};
}

/* Whether the step is about a key that a COMPUTED command writes without reading it. */
static bool is_only_written(const struct router_statement *statement,
                            const struct router_step *step)
{
    const struct router_computation *computation = statement->command->computation;
    return step->key_index == 0 && computation != NULL && computation->only_writes_first;
}

/* For a command that computes with ranges of one string. Each range may be written, and take a block of its own. */
static void ranges_want(struct router_batch *batch, const struct router_statement *statement,
                        struct base_bytes key)
{
    enum { WRITTEN_SIZE = 128 };
    struct router_row *row = router_workspace_row(&batch->space, key);
    struct wire_positions positions = {
        1, 0}; /* Even without a range the command needs the key's type. */
    size_t cursor = 0, written_size = 0;
    do {
        router_workspace_want_range(&batch->space, row, positions, written_size);
        written_size += row->now.value.size <= (uint64_t)positions.last ? WRITTEN_SIZE : 0;
    } while (row->wanted < ROUTER_DEPTH_VALUE && !router_row_is_replaced(row) &&
             statement->command->computation->next_range(statement->args, statement->arg_count,
                                                         &cursor, &positions));
}

static bool has_ranges(const struct router_command *command)
{
    return command->computation != NULL && command->computation->next_range != NULL;
}

static void plan_want(struct router_batch *batch, const struct router_statement *statement,
                      const struct router_plan *plan)
{
    struct router_steps steps = steps_of(batch, statement, plan);
    struct router_step step;
    bool needs_old_key = router_events_need_old_key(batch->router, statement->command);
    while (router_steps_next(&steps, &step) && !router_batch_overflows(batch)) {
        if (step.known == NULL && needs_old_key) {
            struct router_row *row = router_workspace_row(&batch->space, step.op.key);
            router_workspace_want(&batch->space, row,
                                  row->written ? ROUTER_DEPTH_NONE : ROUTER_DEPTH_STAT);
            row->observed |= !row->written;
        }
        if (step.known != NULL || is_only_written(statement, &step))
            continue;
        if (step.op.expiry_mode >= WIRE_EXPIRY_RELATIVE)
            clock_borrow(batch, step.op.key);
        if (plan->comparison != ROUTER_NO_COMPARISON)
            router_workspace_want_for(&batch->space,
                                      &(struct wire_op){.type = WIRE_OP_GET, .key = step.op.key});
        if (has_ranges(statement->command))
            ranges_want(batch, statement, step.op.key);
        else
            router_workspace_want_for(&batch->space, &step.op);
    }
}

/* plan_want has got the rows of all steps, so that a command never stops with half of its changes. */
static const struct wire_result *step_run(struct router_batch *batch,
                                          const struct router_step *step)
{
    if (step->known != NULL)
        return step->known;
    const struct wire_result *result =
        router_workspace_run(&batch->space, &step->op, batch->limits.value_size_max);
    TORC_ASSERT(result != NULL);
    return result;
}

/* False: the step must not run, and the reply was written. */
static bool comparison_holds(const struct router_execution *execution,
                             const struct router_plan *plan, struct router_step step)
{
    step.op = (struct wire_op){.type = WIRE_OP_GET, .key = step.op.key};
    const struct router_key_result found = {.command = execution->statement->command,
                                            .protocol = execution->protocol,
                                            .result = step_run(execution->batch, &step)};
    execution->batch->space.copied += found.result->bytes.size;
    return router_comparison_holds(plan, execution->statement->args, &found, execution->out);
}

static void plan_run(const struct router_execution *execution, const struct router_plan *plan)
{
    struct router_batch *batch = execution->batch;
    struct router_steps steps = steps_of(batch, execution->statement, plan);
    struct router_results results;
    struct router_step step;
    router_results_init(&results, batch->router, execution->statement->command, plan,
                        execution->protocol);
    while (router_steps_next(&steps, &step) && !router_batch_overflows(batch)) {
        if (step.known == NULL && step.op.type == WIRE_OP_CHECK &&
            !router_workspace_holds(&batch->space, &step.op)) {
            router_results_decline(execution->out);
            return;
        }
        if (plan->comparison != ROUTER_NO_COMPARISON && !comparison_holds(execution, plan, step))
            return;
        const struct wire_result *result = step_run(batch, &step);
        router_results_add(&results, result, step.known != NULL ? 0 : batch->space.run.clock,
                           execution->out);
    }
    batch->has_set_expiry = plan->op.expiry_mode >= WIRE_EXPIRY_RELATIVE;
    router_lookups_add(&batch->current->lookups, results.lookups);
}

/* ---- Commands that compute something of values ---- */

static struct router_row *first_row(const struct router_execution *execution,
                                    const struct router_plan *plan)
{
    const struct router_statement *statement = execution->statement;
    return router_batch_row(execution->batch, statement->database,
                            router_plan_op(plan, statement->args, 0).key, ROUTER_DEPTH_NONE);
}

/* False: a key is a collection, and the error was written. */
static bool sources_are_strings(const struct router_execution *execution,
                                const struct router_plan *plan)
{
    struct router_steps steps = steps_of(execution->batch, execution->statement, plan);
    for (struct router_step step; router_steps_next(&steps, &step);) {
        struct router_row *row = step.known != NULL || is_only_written(execution->statement, &step)
                                     ? NULL
                                     : router_workspace_find(&execution->batch->space, step.op.key);
        if (row == NULL || row->now.summary == 0)
            continue;
        row->observed |= !row->written;
        const char *error = execution->statement->command->computation->type_error;
        if (base_summary_is_long_string(row->now.summary))
            error = WIRE_REPLY(LONG_STRING);
        router_reply_error(
            execution->out,
            error != NULL ? error
                          : "WRONGTYPE Operation against a key holding the wrong kind of value");
        return false;
    }
    return true;
}

static void partial_read(void *context, uint64_t offset, size_t count, uint8_t *at)
{
    const struct router_row *row = context;
    bool is_read = router_ranges_read(row->extra->ranges, (struct value_range){offset, count}, at);
    TORC_ASSERT(is_read);
}

static void partial_write(void *context, uint64_t offset, struct base_bytes bytes)
{
    struct router_row *row = context;
    router_workspace_write_range(row->space, row, offset, bytes);
}

/* Runs the command on a large string, of which plan_want has got the ranges. False: its key is no such string. */
static bool partial_run(const struct router_execution *execution, const struct router_plan *plan)
{
    const struct router_statement *statement = execution->statement;
    struct router_row *row = has_ranges(statement->command) ? first_row(execution, plan) : NULL;
    if (row == NULL || !router_row_is_partial(row))
        return false;
    const struct router_string string = {row, row->now.value.size, partial_read, partial_write};
    row->observed = true;
    if (!statement->command->computation->compute_ranges(
            statement->args, statement->arg_count, execution->protocol,
            execution->batch->limits.value_size_max, &string, execution->out))
        router_reply_error(execution->out, WIRE_REPLY(LARGE_RESULT));
    execution->batch->work += statement->arg_count / 4;
    return true;
}

static void computation_run(const struct router_execution *execution,
                            const struct router_plan *plan)
{
    const struct router_statement *statement = execution->statement;
    const struct router_computation *computation = statement->command->computation;
    struct router_batch *batch = execution->batch;
    struct base_builder empty = base_builder_empty(batch->router->allocator);
    struct router_computing computing = {.command = statement->command,
                                         .args = statement->args,
                                         .arg_count = statement->arg_count,
                                         .protocol = execution->protocol,
                                         .value_size_max = batch->limits.value_size_max,
                                         .value = empty,
                                         .second = empty,
                                         .reply = empty};
    bool in_place = computation->take == NULL;
    struct router_row *lender = in_place ? first_row(execution, plan) : NULL;
    if (lender != NULL)
        computing.value = router_workspace_lend(&batch->space, lender);
    struct router_steps steps = steps_of(batch, statement, plan);
    for (struct router_step step; !in_place && router_steps_next(&steps, &step);) {
        if (is_only_written(statement, &step))
            continue;
        const struct wire_result *source = step_run(batch, &step);
        batch->overflows |= batch->space.copied > batch->router->config.transaction_size_max;
        if (batch->overflows) /* A source counts each time that it is named. */
            break;
        computing.source = source;
        computation->take(&computing, step.key_index - computation->only_writes_first,
                          source->bytes);
        computing.any_taken = true;
    }
    enum router_computed computed = computation->compute(&computing);
    if (lender != NULL) {
        router_workspace_take_back(&batch->space, lender, computing.value,
                                   computed == ROUTER_COMPUTED_WRITE);
        computing.value = empty;
    } else if (computed == ROUTER_COMPUTED_WRITE && computing.value.size == 0) {
        router_workspace_erase(first_row(execution, plan));
    } else if (computed == ROUTER_COMPUTED_WRITE) {
        (void)router_batch_run(batch, first_row(execution, plan),
                               (struct wire_op){.type = WIRE_OP_PUT,
                                                .expiry_mode = computation->keeps_expiry
                                                                   ? WIRE_EXPIRY_KEEP
                                                                   : WIRE_EXPIRY_NONE,
                                                .value = base_builder_bytes(&computing.value)});
    }
    if (computed == ROUTER_COMPUTED_TOO_LARGE)
        router_reply_error(execution->out, WIRE_REPLY(LARGE_RESULT));
    else
        base_builder_append(execution->out, base_builder_bytes(&computing.reply));
    batch->space.copied += computing.work;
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
        bool ahead = (batch->traits & ROUTER_FETCHES_ON_DEMAND) == 0;
        batch->has_fetched_ahead |= ahead && keys.count > 0;
        for (size_t i = 0; i < keys.count && !router_batch_overflows(batch); i++)
            (void)router_batch_row(batch, statement->database, statement->args[keys.first + i],
                                   ahead ? ROUTER_DEPTH_RANGES : ROUTER_DEPTH_STAT);
        if (ahead && keys.count > 0)
            router_predictor_want(batch, statement);
    } else if (statement->command->collection != COLLECTION_NO_COMMAND ||
               (statement->command->plan != NULL &&
                router_command_is_atomic(statement->command, statement->args))) {
        router_collections_want(batch, statement);
    } else if (router_plan_function_of(statement->command) != NULL &&
               router_statement_plan(batch->router, statement, &batch->limits, &plan)) {
        plan_want(batch, statement, &plan);
    }
}

/* Whether a command that writes may make the data larger. */
static bool may_add(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    const struct router_command *command = statement->command;
    struct router_plan plan;
    if (command->collection != COLLECTION_NO_COMMAND)
        return collection_command(command->collection)->effect == COLLECTION_ADDS;
    if (command->plan == NULL || command->atomic != NULL)
        return command->walk == NULL;
    return !router_statement_plan(execution->batch->router, statement, &execution->batch->limits,
                                  &plan) ||
           wire_op_info(plan.op.type)->effect == WIRE_ADDS;
}

static enum router_progress command_run(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    struct router_plan plan;
    if (batch->slices != NULL)
        return router_slices_resume(batch);
    router_workspace_forget_writes(&batch->space);
    batch->has_trimmed = batch->has_made_consumer = batch->is_quiet = false;
    batch->has_set_expiry = batch->has_removed_expiry = false;
    batch->field_events = 0;
    if ((statement->command->flags & ROUTER_FLAG_WRITE) != 0 && !batch->fills &&
        !batch->eval.has_removed)
        router_batch_note_write(batch, may_add(execution));
    if (statement->command->walk != NULL)
        return router_listing_run(execution);
    if (statement->command->collection != COLLECTION_NO_COMMAND)
        return router_slices_begin(execution, router_collections_run);
    if (router_command_is_atomic(statement->command, statement->args))
        return router_slices_begin(execution, statement->command->atomic);
    if (!router_statement_plan(batch->router, statement, &batch->limits, &plan)) {
        router_reply_error_bytes(execution->out, base_builder_bytes(&batch->router->scratch));
        return ROUTER_DONE;
    }
    plan_want(batch, statement, &plan);
    if (batch->space.wanted != NULL || batch->overflows)
        return ROUTER_WAITS;
    if (router_long_strings_take(execution, &plan))
        return router_slices_begin(execution, router_long_strings_run);
    if (statement->command->computation == NULL)
        plan_run(execution, &plan);
    else if (!partial_run(execution, &plan) &&
             (statement->command->computation->takes_collections ||
              sources_are_strings(execution, &plan)))
        computation_run(execution, &plan);
    batch->work += plan.op_count - 1;
    return batch->overflows ? ROUTER_WAITS : ROUTER_DONE;
}

static void keys_track(struct router_batch *batch, const struct router_statement *statement)
{
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    for (size_t i = 0; i < keys.count; i++)
        router_tracking_has_read(batch->router, batch->current->call,
                                 statement->args[router_key_word(keys, i)], batch->began_us);
}

/* A script that reads tracks that key. The first time it also tracks its declared keys, as in Redis 7.0. */
static void script_track(struct router_batch *batch, const struct router_statement *statement)
{
    if (!batch->eval.has_tracked)
        keys_track(batch, &batch->current->statements.list[batch->statement]);
    batch->eval.has_tracked = true;
    keys_track(batch, statement);
}

/* Whether the command reads keys without plan_run, which counts hits and misses itself. */
static bool reads_rows(const struct router_statement *statement)
{
    const struct router_command *command = statement->command;
    return (command->flags & ROUTER_FLAG_READONLY) != 0 &&
           (command->collection != COLLECTION_NO_COMMAND || command->computation != NULL ||
            router_command_is_atomic(command, statement->args));
}

static void lookups_count(struct router_batch *batch, const struct router_statement *statement)
{
    struct router_lookups *lookups = &batch->current->lookups;
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    for (size_t i = 0; i < keys.count; i++) {
        struct base_bytes name = statement->args[router_key_word(keys, i)];
        if (name.size > router_key_size_max(&batch->limits)) {
            lookups->misses++;
            continue;
        }
        const struct router_row *row = router_workspace_find(
            &batch->space, router_key_in(batch->router, statement->database, name));
        if (row == NULL || (!row->written && row->read == ROUTER_DEPTH_NONE))
            continue; /* The command has ended before it came to this key. */
        lookups->hits += row->now.live;
        lookups->misses += !row->now.live;
    }
}

enum router_progress router_execute(const struct router_execution *execution)
{
    struct router_batch *batch = execution->batch;
    enum router_progress progress = command_run(execution);
    if (progress != ROUTER_DONE)
        return progress;
    batch->command_count++;
    if (reads_rows(execution->statement))
        lookups_count(batch, execution->statement);
    if (batch->space.noted != NULL && router_command_takes(execution->statement->command))
        batch->current->has_taken = true;
    else if (batch->space.noted != NULL)
        batch->current->has_written = true;
    if (router_keyspace_wants(batch->router, UINT32_MAX))
        router_events_add(execution);
    if (batch->eval.script != NULL && batch->current->call->tracks &&
        router_command_is_tracked(execution->statement->command))
        script_track(batch, execution->statement);
    return ROUTER_DONE;
}
