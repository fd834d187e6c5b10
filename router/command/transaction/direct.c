/*
 * router/command/transaction/direct -- runs a batch whose operations are all known beforehand. They are
 * one request: first the checks, then the operations of each command in their order.
 */
#include "router/command/transaction/transaction_int.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "router/resp/reply.h"

/* A short operation at a high offset writes a large value. Past so many such bytes the router runs
 * the transaction itself, where the limits count what is really written. From feature level 7 on,
 * nodes count that. */
enum { OFFSETS_MAX = 32 << 20 };

static bool offsets_overflow(const struct router_batch *batch)
{
    const struct router_map *map = router_courier_map(batch->router->courier);
    return batch->offsets > OFFSETS_MAX &&
           (map == NULL || map->feature_level < CLUSTER_LEVEL_GUARDS);
}

/* Returns the number of operations. */
static size_t statement_append(struct router_batch *batch, const struct router_statement *statement,
                               struct base_builder *ops)
{
    struct router_plan plan;
    struct wire_result miss;
    size_t count = 0;
    if (statement->command->plan == NULL ||
        !router_statement_plan(batch->router, statement, &batch->limits, &plan))
        return 0;
    for (int checks = plan.if_all_absent; checks >= 0; checks--) {
        for (size_t i = 0; i < plan.op_count; i++) {
            struct wire_op op = router_plan_op(&plan, statement->args, i);
            if (router_plan_misses(&plan, &op, &miss))
                continue;
            if (checks)
                op = (struct wire_op){
                    .type = WIRE_OP_CHECK, .condition = WIRE_IF_ABSENT, .key = op.key};
            op.key = router_key_in(batch->router, statement->database, op.key);
            batch->offsets += op.type == WIRE_OP_SET_RANGE ? op.a
                              : op.type == WIRE_OP_SET_BIT ? op.a / 8
                                                           : 0;
            router_ops_append(ops, &op);
            count++;
        }
    }
    return count;
}

static size_t watch_count(const struct router_transaction *transaction)
{
    struct wire_op op;
    size_t count = 0;
    for (size_t cursor = 0; router_ops_next(&transaction->watches, &cursor, &op);)
        count++;
    return TORC_MUTANT(WATCH_UNCHECKED) ? 0 : count;
}

void router_direct_send(struct router_batch *batch)
{
    struct base_builder *ops = &router_transactions_of(batch->router)->ops;
    size_t count = watch_count(batch->first); /* A watching transaction is alone. */
    batch->phase = ROUTER_PHASE_DIRECT;
    if (count > 0)
        base_builder_append(ops, base_builder_bytes(&batch->first->watches));
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        /* RESTORE unpacks its value, so the operations may be far larger than the commands. */
        for (size_t i = 0; i < at->statements.count && !batch->overflows; i++) {
            count += statement_append(batch, &at->statements.list[i], ops);
            batch->overflows =
                offsets_overflow(batch) || ops->size > batch->router->config.transaction_size_max;
        }
    }
    if (count > 0)
        router_batch_send(batch, count, 0 /* part */);
    else
        router_direct_answered(batch, &(struct wire_answer){.status = WIRE_DONE});
}

/* ---- The answer ---- */

struct results {
    const struct wire_answer *answer;
    size_t cursor;
};

static struct wire_result result_next(struct results *results)
{
    struct wire_result result;
    bool more = wire_result_next(results->answer, &results->cursor, &result);
    TORC_ASSERT(more); /* The courier checks that there is a result for each operation. */
    return result;
}

static void results_skip(struct results *results, size_t count)
{
    for (; count > 0; count--)
        (void)result_next(results);
}

static void statement_reply(struct router_batch *batch, struct router_transaction *transaction,
                            const struct router_statement *statement, struct results *results)
{
    struct router_plan plan;
    if (!router_statement_plan(batch->router, statement, &batch->limits, &plan)) {
        router_reply_error_bytes(&transaction->reply, base_builder_bytes(&batch->router->scratch));
        return;
    }
    struct router_plan_reply reply = {.command = statement->command,
                                      .plan = &plan,
                                      .protocol = statement->protocol,
                                      .out = &transaction->reply};
    results_skip(results, plan.if_all_absent ? plan.op_count : 0);
    for (size_t i = 0; i < plan.op_count; i++) {
        struct wire_op op = router_plan_op(&plan, statement->args, i);
        struct wire_result result;
        if (!router_plan_misses(&plan, &op, &result))
            result = result_next(results);
        /* The answer had no room for the value. Reads can be repeated in another way. */
        batch->overflows |=
            result.error == WIRE_ERROR_TOO_LARGE && (batch->traits & ROUTER_WRITES) == 0;
        router_plan_reply_add(&reply, &result, results->answer->clock);
    }
}

void router_direct_answered(struct router_batch *batch, const struct wire_answer *answer)
{
    struct results results = {answer, 0};
    if (answer->status == WIRE_CHECK_FAILED && (batch->traits & ROUTER_IS_CONDITIONAL) == 0) {
        batch->failure = (struct router_outcome){.type = ROUTER_REFUSED, .status = TORC_MALFORMED};
        return;
    }
    if (answer->status == WIRE_CHECK_FAILED) {
        router_transaction_decline(batch->first);
        return;
    }
    results_skip(&results, watch_count(batch->first));
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        for (size_t i = 0; i < at->statements.count; i++) {
            struct router_statement *statement = &at->statements.list[i];
            if (statement->command->plan != NULL)
                statement_reply(batch, at, statement, &results);
            statement->reply_end = at->reply.size;
        }
    }
}
