#include "router/transaction/commit/direct.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "router/resp/reply.h"
#include "router/transaction/blocking/waiters.h"

/* Only the shard knows whether a write at an offset has to fill its value with zeros first. A batch of such writes may
 * store thousands of times its size, so the shard refuses it, and the router divides it. Lower offsets do no harm. */
enum { SMALL_OFFSET_MAX = 16 << 10 };

static size_t statement_append(struct router_batch *batch, const struct router_statement *statement,
                               bool is_shared, bool expects_small_values, struct base_builder *ops)
{
    struct router_plan plan;
    size_t count = 0;
    if (statement->command->plan == NULL ||
        !router_statement_plan(batch->router, statement, &batch->limits, &plan))
        return 0;
    struct router_steps steps = {batch->router, &plan, statement->args, statement->database, 0};
    for (struct router_step step; router_steps_next(&steps, &step);) {
        if (step.known != NULL)
            continue;
        if (is_shared && ((expects_small_values && wire_op_answers_value(&step.op)) ||
                          wire_op_offset(&step.op) > SMALL_OFFSET_MAX))
            step.op.flags |= WIRE_OP_SMALL;
        router_ops_append(ops, &step.op);
        count++;
    }
    return count;
}

static size_t watch_count(const struct router_transaction *transaction)
{
    struct wire_op op;
    size_t count = 0;
    for (size_t cursor = 0;
         router_ops_next(&transaction->watches, &cursor, &op) && !TORC_MUTANT(WATCH_UNCHECKED);)
        count++;
    return count;
}

/* A failed CHECK would stop all transactions. And the shard keeps the answer to a request that writes in memory for
 * seconds, so it must not have the values of many transactions. */
bool router_direct_runs(unsigned traits, size_t count)
{
    const unsigned both = ROUTER_WRITES | ROUTER_RETURNS_VALUES;
    return (traits & ROUTER_COMPUTES) == 0 &&
           (count == 1 || ((traits & ROUTER_IS_CONDITIONAL) == 0 && (traits & both) != both));
}

/* RESTORE unpacks its value, so the operations may be far larger than the commands. */
size_t router_direct_append(struct router_batch *batch,
                            const struct router_transaction *transaction, struct base_builder *ops)
{
    const struct router_map *map = router_courier_map(batch->router->courier);
    bool is_shared = batch->count > 1 && (batch->traits & ROUTER_WRITES) != 0 && map != NULL &&
                     map->feature_level >= CLUSTER_LEVEL_SAFE;
    size_t count = 0;
    if (transaction->waiter != NULL)
        return router_waiter_append(transaction->waiter, ops);
    for (size_t i = 0; i < transaction->statements.count &&
                       ops->size <= batch->router->config.transaction_size_max;
         i++)
        count += statement_append(batch, &transaction->statements.list[i], is_shared,
                                  transaction->expects_small_values, ops);
    return count;
}

void router_direct_send(struct router_batch *batch)
{
    struct base_builder *ops = &router_transactions_of(batch->router)->ops;
    size_t count = watch_count(batch->first); /* A watching transaction is alone. */
    TORC_ASSERT(batch->phase == ROUTER_PHASE_DIRECT);
    TORC_ASSERT(count == 0 || batch->count == 1);
    if (count > 0)
        base_builder_append(ops, base_builder_bytes(&batch->first->watches));
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch)
        count += router_direct_append(batch, at, ops);
    batch->overflows = ops->size > batch->router->config.transaction_size_max;
    if (count > 0)
        router_batch_send(batch, count, 0 /* part */);
    else
        router_direct_answered(batch, &(struct wire_answer){.status = WIRE_DONE});
}

/* ---- The answer ---- */

struct reader {
    const struct wire_answer *answer;
    size_t cursor;
};

static struct wire_result result_next(struct reader *reader)
{
    struct wire_result result;
    bool more = wire_result_next(reader->answer, &reader->cursor, &result);
    TORC_ASSERT(more); /* The courier checks that there is a result for each operation. */
    return result;
}

static void results_skip(struct reader *reader, size_t count)
{
    for (; count > 0; count--)
        (void)result_next(reader);
}

static void statement_reply(struct router_batch *batch, struct router_transaction *transaction,
                            const struct router_statement *statement, struct reader *reader)
{
    struct router_plan plan;
    if (!router_statement_plan(batch->router, statement, &batch->limits, &plan)) {
        router_reply_error_bytes(&transaction->reply, base_builder_bytes(&batch->router->scratch));
        return;
    }
    struct router_steps steps = {batch->router, &plan, statement->args, statement->database, 0};
    struct router_results results;
    router_results_init(&results, batch->router, statement->command, &plan, statement->protocol);
    for (struct router_step step; router_steps_next(&steps, &step);) {
        struct wire_result result = step.known != NULL ? *step.known : result_next(reader);
        /* The operation has passed a limit of the shard. If the request has changed nothing, it can be
         * repeated in another way. */
        batch->overflows |= result.error == WIRE_ERROR_TOO_LARGE &&
                            batch->phase == ROUTER_PHASE_DIRECT &&
                            ((batch->traits & ROUTER_WRITES) == 0 ||
                             (reader->answer->result_count == 1 && step.known == NULL &&
                              statement->command->collection != COLLECTION_NO_COMMAND));
        router_results_add(&results, &result, reader->answer->clock, &transaction->reply);
    }
    router_lookups_add(&transaction->lookups, results.lookups);
}

static void transaction_reply(struct router_batch *batch, struct router_transaction *transaction,
                              struct reader *reader)
{
    for (size_t i = 0; i < transaction->statements.count; i++) {
        struct router_statement *statement = &transaction->statements.list[i];
        if (statement->command->plan != NULL)
            statement_reply(batch, transaction, statement, reader);
        else if ((statement->command->flags & ROUTER_FLAG_AFTER_COMMIT) != 0)
            router_transaction_publish(batch->router, transaction, statement, &transaction->reply);
        statement->reply_end = transaction->reply.size;
    }
}

void router_direct_reply(struct router_batch *batch, struct router_transaction *transaction,
                         const struct wire_answer *answer)
{
    transaction_reply(batch, transaction, &(struct reader){answer, 0});
}

void router_direct_answered(struct router_batch *batch, const struct wire_answer *answer)
{
    struct reader reader = {answer, 0};
    if (batch->first->waiter != NULL) {
        router_waiter_answered(batch->first->waiter, answer);
        return;
    }
    if (answer->status == WIRE_CHECK_FAILED && (batch->traits & ROUTER_IS_CONDITIONAL) == 0) {
        router_batch_fail_malformed(batch);
        return;
    }
    if (answer->status == WIRE_CHECK_FAILED) {
        router_transaction_decline(batch->first);
        return;
    }
    results_skip(&reader, watch_count(batch->first));
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch)
        transaction_reply(batch, at, &reader);
}
