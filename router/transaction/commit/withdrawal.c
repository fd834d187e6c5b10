#include "router/transaction/commit/withdrawal.h"

#include "router/command/handlers.h"
#include "router/transaction/commit/staging.h"
#include "router/transaction/blocking/waiters.h"

/* A script or a blocking command shows only by its run what it writes. */
static bool only_takes(const struct router_transaction *transaction)
{
    return transaction->only_takes ||
           (transaction->may_only_take && transaction->has_taken && !transaction->has_written &&
            transaction->messages.size == 0);
}

/* A client that is still there must learn the outcome of a commit that may have run. */
static bool is_unwanted(const struct router *router, const struct router_transaction *transaction,
                        bool may_have_run)
{
    const struct router_call *call = transaction->call;
    if ((transaction->takes || transaction->has_taken) && call->wants_reply &&
        router_has_given_up(router, call->connection))
        return true;
    return only_takes(transaction) && (router_call_is_abandoned(router, transaction->call) ||
                                       (!may_have_run && transaction->waiter != NULL &&
                                        router_waiter_is_over(router, transaction->waiter)));
}

static bool sends_commit(const struct router_batch *batch)
{
    return (batch->phase == ROUTER_PHASE_DIRECT || router_batch_has_run(batch)) &&
           !router_staging_is_committed(batch);
}

bool router_withdrawal_is_due(const struct router *router, const struct router_call *call,
                              bool may_have_run)
{
    const struct router_batch *batch = ((const struct router_transaction *)call->work)->batch;
    size_t count = 0;
    if (!sends_commit(batch))
        return false;
    for (const struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch)
        count += is_unwanted(router, at, may_have_run);
    return may_have_run ? count == batch->count : count > 0;
}

bool router_withdrawal_needs_outcome(const struct router *router, const struct router_call *call)
{
    const struct router_batch *batch = ((const struct router_transaction *)call->work)->batch;
    const struct router_transaction *at = sends_commit(batch) ? batch->first : NULL;
    while (at != NULL && !(router_transaction_hands_out(at) &&
                           (at->guests != NULL || router_call_is_awaited(router, at->call))))
        at = at->next_in_batch;
    return at != NULL;
}

bool router_withdrawal_has_happened(const struct router_batch *batch)
{
    return batch->failure.reason == router_outcome_withdrawn().reason;
}

void router_withdrawal_mark(struct router_batch *batch)
{
    struct router_transaction *at;
    size_t count = batch->count;
    for (at = batch->first; at != NULL; at = at->next_in_batch) {
        at->is_withdrawn = is_unwanted(batch->router, at, false /* may_have_run */);
        count -= at->is_withdrawn;
    }
    /* Further scripts of the departed client must not join the others, and break up their batch again. */
    for (at = batch->first; at != NULL; at = at->next_in_batch)
        at->batch_count_max = base_earlier(at->batch_count_max, count > 0 ? count : 1);
}

/* Later writes of the pipeline still run, and must not go to another database. */
static void selects_run(struct router *router, const struct router_transaction *transaction)
{
    for (size_t i = 0; i < transaction->statements.count; i++) {
        const struct router_statement *statement = &transaction->statements.list[i];
        base_builder_clear(&router->discarded);
        if (statement->command->local == router_local_select)
            router_statement_run_local(router, transaction->call->connection, statement,
                                       &router->discarded);
    }
}

static void transaction_end(struct router *router, struct router_transaction *transaction)
{
    struct router_outcome failure = router_outcome_withdrawn();
    if (transaction->waiter != NULL && router_waiter_gives_up(router, transaction, &failure))
        return;
    router_waiter_end(router, transaction);
    selects_run(router, transaction);
    router_transaction_fail(router, transaction, &failure);
}

void router_withdrawals_end(struct router *router)
{
    for (struct router_transaction *at = router_transactions_of(router)->first, *next; at != NULL;
         at = next) {
        next = at->next;
        if (at->batch == NULL && at->handover == NULL &&
            (at->is_withdrawn || (at->only_takes && router_call_is_abandoned(router, at->call))))
            transaction_end(router, at);
    }
}
