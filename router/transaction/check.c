#include "router/transaction/check.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "router/transaction/attempt.h"
#include "router/transaction/blocking/waiters.h"
#include "router/transaction/code/catalog.h"
#include "router/transaction/commit/round.h"
#include "router/transaction/commit/staging.h"
#include "router/transaction/receipts/keeper.h"
#include "router/transaction/run/slices.h"

/* The sums over all transactions and batches, for which the router keeps totals or lists. */
struct census {
    size_t unparked_count, waiting_count, waiter_count;
    size_t idle_count; /* Batches that wait for no outcome. */
    size_t run_count, staging_count;
    size_t pool_size, slices_size;
    bool has_outside_pool, has_largest_slices;
};

/* ---- A batch ---- */

static void members_check(const struct router_batch *batch)
{
    size_t count = 0, size = 0;
    unsigned traits = 0;
    bool has_current = batch->current == NULL;
    for (const struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        TORC_ASSERT(at->batch == batch);
        TORC_ASSERT((at == batch->last) == (at->next_in_batch == NULL));
        TORC_ASSERT(batch->count <= at->batch_count_max || batch->is_round);
        /* Other transactions must not share the fate of these. */
        TORC_ASSERT(batch->count == 1 || (!at->is_slow && at->room == 0 && at->code_needs == 0));
        TORC_ASSERT(at == batch->first || at->call->pending == 1);
        has_current |= at == batch->current;
        traits |= at->traits;
        size += at->statements.bytes.size;
        count++;
    }
    TORC_ASSERT(has_current);
    TORC_ASSERT(count == batch->count);
    TORC_ASSERT(traits == batch->traits);
    TORC_ASSERT(size == batch->size);
    TORC_ASSERT(count == 1 ||
                size <= (batch->is_round ? ROUTER_ROUND_SIZE_MAX : ROUTER_BATCH_SIZE_MAX));
}

/* The first transaction's call counts the requests, and one more for the transaction. Beside its requests, a
 * batch waits only for a walk, for its round, for the sequencer, or for the end of a pause between parts. */
static void pending_check(const struct router_batch *batch)
{
    size_t requests = batch->first->call->pending - 1;
    TORC_ASSERT(batch->pending == requests || (batch->pending == requests + 1 &&
                                               (batch->walk != NULL || batch->staging != NULL ||
                                                batch->round != NULL || batch->publishing.waits)));
}

static bool is_between_commands(const struct router_batch *batch)
{
    return batch->eval.script == NULL && batch->slices == NULL;
}

static void unrun_check(const struct router_batch *batch)
{
    TORC_ASSERT(batch->current == batch->first && batch->statement == 0);
    TORC_ASSERT(is_between_commands(batch) && batch->walk == NULL);
    TORC_ASSERT(batch->read_count == 0 && batch->command_count == 0);
}

/* SCRIPT KILL may end a script before it has taken the reply of its walk. */
static void run_through_check(const struct router_batch *batch)
{
    TORC_ASSERT(batch->current == NULL && is_between_commands(batch));
    TORC_ASSERT(batch->walk == NULL || batch->first->is_void);
    TORC_ASSERT(batch->prediction.guess_count == 0);
    TORC_ASSERT(!batch->is_displaced);
}

static void phase_check(const struct router_batch *batch)
{
    bool is_long = router_batch_is_long(batch);
    TORC_ASSERT(!is_long || batch->first->is_slow);
    TORC_ASSERT(router_batch_takes_locks(batch) || batch->staging == NULL);
    /* A batch begins in the turn in which it is formed. */
    TORC_ASSERT(batch->phase != ROUTER_PHASE_FORMING && batch->merged_into == NULL);
    switch (batch->phase) {
    case ROUTER_PHASE_FORMING:
    case ROUTER_PHASE_COUNT:
        break;
    case ROUTER_PHASE_ASKING:
        TORC_ASSERT((batch->publishing.tickets[0] != 0) != batch->publishing.probes ||
                    batch->publishing.is_stopped);
        break;
    case ROUTER_PHASE_DIRECT:
    case ROUTER_PHASE_ROUND:
        TORC_ASSERT((batch->phase == ROUTER_PHASE_ROUND) == (batch->round != NULL));
        TORC_ASSERT((batch->traits & ROUTER_COMPUTES) == 0);
        TORC_ASSERT((batch->traits & ROUTER_IS_CONDITIONAL) == 0 || batch->count == 1);
        TORC_ASSERT(batch->space.count == 0 && batch->staging == NULL && !batch->conflicts);
        TORC_ASSERT(batch->current == NULL && is_between_commands(batch));
        break;
    case ROUTER_PHASE_RESERVING:
        TORC_ASSERT(batch->reserve_ms > 0 && !is_long);
        unrun_check(batch);
        break;
    case ROUTER_PHASE_LOCKING:
        TORC_ASSERT(batch->staging != NULL);
        TORC_ASSERT(batch->first->conflicts > 0 || batch->locks_since_unix_us != 0);
        TORC_ASSERT(batch->walk == NULL);
        if (batch->patterns == NULL)
            unrun_check(batch);
        break;
    case ROUTER_PHASE_RUNNING:
        TORC_ASSERT(batch->current != NULL || batch->failure.type != 0 || batch->overflows);
        TORC_ASSERT(batch->current == NULL || batch->statement < batch->current->statements.count ||
                    batch->statement == 0);
        TORC_ASSERT((batch->eval.script != NULL) == (batch->eval.run != NULL));
        TORC_ASSERT(!router_staging_is_committed(batch));
        break;
    case ROUTER_PHASE_COMMITTING:
        run_through_check(batch);
        break;
    case ROUTER_PHASE_STAGING:
        TORC_ASSERT(batch->staging != NULL);
        run_through_check(batch);
        break;
    case ROUTER_PHASE_STAGED:
        TORC_ASSERT(router_staging_is_committed(batch) &&
                    batch->pending == batch->publishing.waits);
        run_through_check(batch);
        break;
    }
}

static void batch_check(const struct router_batch *batch, struct census *census)
{
    const struct router_transactions *all = router_transactions_of(batch->router);
    bool is_sound = router_batch_setback(batch) == ROUTER_SETBACK_NONE;
    members_check(batch);
    pending_check(batch);
    phase_check(batch);
    router_workspace_check(&batch->space, is_sound && batch->pending == 0);
    TORC_ASSERT(batch->leaves_for == ROUTER_RETRY_NONE);
    TORC_ASSERT(batch->overflows || batch->lacked_room == 0);
    TORC_ASSERT(batch != all->outside_pool || batch->pooled_size == 0);
    /* A client must not get an error for a transaction that has taken effect. */
    TORC_ASSERT(is_sound || !router_staging_is_committed(batch));
    /* A subscriber must not get a message of a transaction that runs again. */
    TORC_ASSERT(!batch->publishing.has_published ||
                (is_sound && router_batch_is_in_last_phase(batch)));
    census->idle_count += batch->pending == 0;
    census->run_count += batch->eval.run != NULL;
    census->staging_count += batch->staging != NULL;
    census->pool_size += batch->pooled_size;
    census->slices_size += router_slices_size(batch);
    census->has_outside_pool |= batch == all->outside_pool;
    census->has_largest_slices |= batch->slices != NULL && batch->slices == all->largest_slices;
}

/* ---- The transactions of a connection ---- */

/* Returns the bytes that the transaction adds to its connection's memory. */
static size_t transaction_check(const struct router *router,
                                const struct router_transaction *transaction, struct census *census)
{
    const struct router_batch *batch = transaction->batch;
    bool is_parked = transaction->waiter != NULL && router_waiter_is_parked(transaction->waiter);
    TORC_ASSERT(transaction->claim_count <= ROUTER_CLAIMS_MAX);
    TORC_ASSERT(transaction->batch_count_max > 0);
    TORC_ASSERT(transaction->is_exec || transaction->statements.count == 1);
    TORC_ASSERT(transaction->is_exec || transaction->watches.size == 0);
    TORC_ASSERT(!transaction->is_withdrawn || batch == NULL);
    TORC_ASSERT(!is_parked || batch == NULL);
    TORC_ASSERT(transaction->handover == NULL || (batch == NULL && transaction->guests == NULL));
    TORC_ASSERT(transaction->guests == NULL || (transaction->traits & ROUTER_COMPUTES) != 0);
    TORC_ASSERT(batch != NULL || transaction->call->pending == 1);
    census->unparked_count += !is_parked;
    census->waiting_count += !is_parked && batch == NULL;
    census->waiter_count += transaction->waiter != NULL;
    if (transaction->waiter != NULL)
        router_waiter_check(router, transaction);
    if (batch == NULL)
        return transaction->counted_size;
    const struct router_transaction *member = batch->first;
    while (member != NULL && member != transaction)
        member = member->next_in_batch;
    TORC_ASSERT(member == transaction);
    if (transaction != batch->first)
        return transaction->counted_size;
    batch_check(batch, census);
    return transaction->counted_size + batch->counted_size;
}

static void connection_check(const struct router *router,
                             const struct router_connection *connection, struct census *census)
{
    const struct router_transaction *before = NULL;
    size_t size = 0, waiter_count = census->waiter_count;
    for (const struct router_call *call = connection->first_call; call != NULL; call = call->next) {
        if (call->work == NULL || call->type->done != router_attempt_done)
            continue;
        const struct router_transaction *transaction = call->work;
        TORC_ASSERT(transaction->call == call && !call->finished);
        /* This keeps the order of a pipeline: only its first transactions run, and in one batch. */
        TORC_ASSERT(before == NULL || transaction->batch == NULL ||
                    transaction->batch == before->batch || TORC_MUTANT(CONNECTION_UNCLAIMED));
        TORC_ASSERT(before == NULL || transaction->handover == NULL ||
                    transaction->handover == before->handover || TORC_MUTANT(CONNECTION_UNCLAIMED));
        TORC_ASSERT(before == NULL || !before->is_cut || transaction->batch == NULL ||
                    !transaction->batch->is_round || transaction->is_cut ||
                    TORC_MUTANT(ROUND_CUTS_ONE) || TORC_MUTANT(CONNECTION_UNCLAIMED));
        size += transaction_check(router, transaction, census);
        before = transaction;
    }
    TORC_ASSERT(size == connection->transactions_size);
    TORC_ASSERT(census->waiter_count - waiter_count == (connection->blocking != ROUTER_UNBLOCKED));
}

/* ---- The lists ---- */

static size_t transactions_count(const struct router_transactions *all)
{
    const struct router_transaction *previous = NULL;
    size_t count = 0;
    for (const struct router_transaction *at = all->first; at != NULL; at = at->next) {
        TORC_ASSERT(at->previous == previous && at->call->work == at);
        TORC_ASSERT(at->waiter == NULL || !router_waiter_is_parked(at->waiter));
        previous = at;
        count++;
    }
    TORC_ASSERT(all->last == previous);
    return count;
}

/* A batch that waits for no outcome is in one list. If it were in none, its clients would wait for ever. */
static void lists_check(const struct router_transactions *all, size_t idle_count)
{
    const struct router_batch_list *const lists[] = {&all->ready, &all->yielded, &all->held};
    size_t count = 0;
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        for (const struct router_batch *at = lists[i]->first; at != NULL; at = at->next) {
            count++;
            TORC_ASSERT(count <= idle_count);
            TORC_ASSERT(at->first->batch == at && at->pending == 0);
            TORC_ASSERT((at->next == NULL) == (at == lists[i]->last));
            TORC_ASSERT(lists[i] != &all->yielded || at->yielded_us != 0);
            TORC_ASSERT(lists[i] != &all->held || router_batch_is_in_last_phase(at));
        }
    }
    TORC_ASSERT(count == idle_count);
}

void router_transactions_check(const struct router *router)
{
    const struct router_transactions *all = router_transactions_of(router);
    struct census census = {.unparked_count = 0};
    for (const struct router_connection *at = router->connections; at != NULL; at = at->next)
        connection_check(router, at, &census);
    TORC_ASSERT(transactions_count(all) == census.unparked_count);
    /* The scheduler will look at a waiting transaction again. */
    TORC_ASSERT(census.waiting_count == 0 || all->changed || all->lapse_at_us != BASE_NEVER);
    lists_check(all, census.idle_count);
    TORC_ASSERT(all->run_count == census.run_count);
    TORC_ASSERT(all->pool_size == census.pool_size);
    TORC_ASSERT(all->slices_size == census.slices_size);
    TORC_ASSERT((all->outside_pool != NULL) == census.has_outside_pool);
    TORC_ASSERT((all->largest_slices != NULL) == census.has_largest_slices);
    TORC_ASSERT(all->ops.size == 0);
    router_rounds_check(router);
    router_stagings_check(router, census.staging_count);
    router_waiters_check(router, census.waiter_count);
    router_catalog_check(router);
    router_keeper_check(router);
}
