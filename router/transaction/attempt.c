#include "router/transaction/attempt.h"

#include "lib/base/assert.h"
#include "lib/wire/replies.h"
#include "router/command/local/time.h"
#include "router/transaction/code/catalog.h"
#include "router/transaction/code/eval.h"
#include "router/transaction/home/guests.h"
#include "router/transaction/phase.h"
#include "router/transaction/pipeline.h"
#include "router/transaction/receipts/keeper.h"
#include "router/transaction/retry.h"
#include "router/transaction/run/pool.h"
#include "router/transaction/run/slices.h"
#include "router/transaction/commit/messages.h"
#include "router/transaction/commit/round.h"
#include "router/transaction/commit/staging.h"
#include "router/transaction/blocking/waiters.h"

void router_attempt_free(struct router_batch *batch)
{
    struct router *router = batch->router;
    router_slices_stop(batch);
    if (batch->first != NULL) {
        router_batch_count_size(batch, 0);
        router_transactions_of(router)->changed = true;
    }
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch)
        at->batch = NULL;
    if (batch->walk != NULL)
        router_call_free(router, batch->walk);
    router_messages_end(batch);
    router_round_leave(batch);
    router_eval_end(batch);
    router_staging_end(batch);
    router_patterns_free(batch->patterns);
    router_pool_leave(batch);
    base_builder_fini(&batch->eval.reply);
    router_statements_fini(&batch->prediction.foreseen);
    router_workspace_fini(&batch->space);
    base_free(router->allocator, batch, sizeof(*batch));
}

void router_attempt_done(struct router *, struct router_call *call, uint32_t part,
                         const struct router_outcome *outcome)
{
    struct router_throttled *own = &call->connection->throttled;
    own->answered_count = own->answered_group == outcome->group ? own->answered_count + 1 : 1;
    own->answered_group = outcome->group;
    router_phase_take(((struct router_transaction *)call->work)->batch, part, outcome);
}

void router_attempt_waited(struct router *, struct router_call *call, uint64_t began_us,
                           const struct wire_waits *waits)
{
    router_batch_add_waits(((struct router_transaction *)call->work)->batch, began_us, waits);
}

/* ---- The end ---- */

static void conclude(struct router *router, struct router_transaction *transaction,
                     const struct router_outcome *failure)
{
    if (transaction->guests != NULL) {
        router_guest_end(router, transaction, failure);
        return;
    }
    if (transaction->receipt != NULL && transaction->waiter == NULL) {
        router_keeper_end_step(router, transaction, failure);
        return;
    }
    if (router_waiter_parks(router, transaction, failure))
        return;
    if (transaction->receipt != NULL && failure == NULL)
        router_keeper_hold(router, transaction);
    else if (transaction->receipt != NULL && router_waiter_times_out(router, transaction, failure))
        return;
    router_waiter_end(router, transaction);
    if (failure == NULL)
        router_transaction_succeed(router, transaction);
    else
        router_transaction_fail(router, transaction, failure);
}

/* Frees the batch and ends all its transactions. `failure` NULL: they have taken effect. */
static void end(struct router_batch *batch, const struct router_outcome *failure)
{
    struct router *router = batch->router;
    struct router_transaction *next = batch->first;
    /* A client must not get an error for a transaction that has taken effect. */
    TORC_ASSERT(failure == NULL || !router_staging_is_committed(batch));
    TORC_ASSERT(batch->pending == 0);
    if (failure != NULL && failure->type == ROUTER_UNKNOWN)
        router_messages_lose(batch);
    router_attempt_free(batch);
    for (struct router_transaction *at; (at = next) != NULL;) {
        next = at->next_in_batch;
        conclude(router, at, failure);
    }
}

/* Takes those transactions out of a round's batch that are cut or have their outcome. The others go on waiting. */
static void round_release(struct router_batch *batch)
{
    struct router *router = batch->router;
    struct router_transaction *next = batch->first, **link = &batch->first;
    batch->count = batch->size = batch->traits = 0;
    router_transactions_of(router)->changed = true;
    for (struct router_transaction *at; (at = next) != NULL;) {
        struct router_outcome failure;
        enum router_round_end end = router_round_end_of(batch, at, &failure);
        next = at->next_in_batch;
        if (end == ROUTER_ROUND_GOES_ON) {
            *link = batch->last = at;
            link = &at->next_in_batch;
            batch->count++;
            batch->size += at->statements.bytes.size;
            batch->traits |= at->traits;
            continue;
        }
        at->batch = NULL;
        if (end != ROUTER_ROUND_CUT)
            conclude(router, at, end == ROUTER_ROUND_FAILED ? &failure : NULL);
    }
    *link = NULL;
    batch->pending = 1;
    if (batch->first == NULL)
        router_attempt_free(batch);
}

static const struct router_outcome too_large = {
    .type = ROUTER_REFUSED,
    .status = TORC_TOO_LARGE,
    .reason = WIRE_REPLY(LARGE_TRANSACTION),
};

static void end_too_large(struct router_batch *batch)
{
    struct base_builder text = base_builder_empty(batch->router->allocator);
    struct router_outcome failure = too_large;
    if (router_batch_may_be_long(batch)) {
        base_builder_format(&text, WIRE_REPLY(LARGE_LONG_TRANSACTION),
                            batch->router->config.transaction_size_max);
        *base_builder_grow(&text, 1) = 0;
        failure.reason = (const char *)text.data;
    }
    end(batch, &failure);
    base_builder_fini(&text);
}

static const char long_too_slow[] =
    "a long transaction has long_timeout_ms, and this one did not end";

/* Returns the batch's failure for its clients. The courier knows only which request has timed out, and the
 * batch may know a better reason. */
static struct router_outcome failure_of(const struct router_batch *batch)
{
    struct router_outcome failure = batch->failure;
    uint64_t timeout_us = (uint64_t)batch->router->config.courier.request_timeout_ms * 1000;
    if (failure.type != ROUTER_NOTHING_DONE || failure.reason == long_too_slow ||
        batch->first->code_needs != 0)
        return failure;
    if (batch->first->room > 0 && batch->began_us + timeout_us / 2 >= batch->deadline_us)
        failure.reason = "it waited for memory, of which all transactions together have twice "
                         "transaction_size_max, and did not end";
    else if (failure.group == 0 && batch->first->conflicts > 0)
        failure.reason = "other clients kept changing its keys";
    else if (batch->began_us >= batch->deadline_us && batch->first->is_pipelined &&
             router_transaction_lacks_leader(batch->router, batch->first))
        failure = router_pipeline_no_leader(batch->first);
    else if (batch->began_us >= batch->deadline_us)
        failure.reason = "earlier transactions of this connection or on its keys did not end";
    else if (router_eval_keeps_going(batch))
        failure = (struct router_outcome){.type = ROUTER_NOTHING_DONE,
                                          .reason = "the script had too many reads to end"};
    return failure;
}

/* Frees the batch, so that its transactions wait for the scheduler again. If they have timed out together,
 * only those with time left do. */
static void repeat(struct router_batch *batch, enum router_retry reason)
{
    struct router *router = batch->router;
    const struct router_outcome failure = failure_of(batch);
    bool has_timed_out =
        reason == ROUTER_RETRY_SHARED_FAILURE && failure.type == ROUTER_NOTHING_DONE;
    struct router_transaction *next = has_timed_out ? batch->first : NULL;
    router_retry_prepare(batch, reason);
    router_attempt_free(batch);
    for (struct router_transaction *at; (at = next) != NULL;) {
        next = at->next_in_batch;
        if (at->deadline_us <= router->now_us)
            conclude(router, at, &failure);
    }
}

static void repeat_or_end(struct router_batch *batch)
{
    enum router_retry reason = router_retry_reason(batch);
    const struct router_outcome failure = failure_of(batch);
    TORC_ASSERT(reason != ROUTER_RETRY_NONE || batch->count == 1 || failure.type == ROUTER_UNKNOWN);
    if (reason == ROUTER_RETRY_NONE && batch->count == 1 && batch->first->is_pipelined &&
        failure.type != 0)
        router_pipeline_share_failure(batch->router, batch->first, &failure);
    if (reason != ROUTER_RETRY_NONE)
        repeat(batch, reason);
    else if (failure.type != 0)
        end(batch, &failure);
    else
        end_too_large(batch);
}

/* ---- Going on ---- */

/* The time for which a transaction has waited in its own pipeline does not count, while that gets on. */
static void deadline_renew(const struct router *router, struct router_transaction *transaction)
{
    uint64_t deadline_us = transaction->call->connection->progress_us +
                           (uint64_t)router->config.courier.request_timeout_ms * 1000;
    if (deadline_us > transaction->deadline_us &&
        !router_transaction_lacks_leader(router, transaction))
        transaction->deadline_us = deadline_us;
}

static void begin(struct router_batch *batch)
{
    batch->began_us = batch->router->now_us;
    batch->limits = *router_limits(batch->router);
    batch->deadline_us = BASE_NEVER;
    batch->router->stats.batches++;
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        batch->first->call->is_shared |= at->call->connection != batch->first->call->connection;
        deadline_renew(batch->router, at);
        TORC_ASSERT(at->batch == NULL && !at->is_withdrawn);
        at->batch = batch;
        router_transaction_forget_run(at);
        batch->is_light |= at->call->booking.is_light;
        batch->deadline_us =
            at->deadline_us < batch->deadline_us ? at->deadline_us : batch->deadline_us;
    }
    if (batch->first->code_needs != 0)
        router_batch_fail(batch, router_catalog_failure(batch->router));
    else if (batch->first->room > 0 && batch->began_us >= batch->deadline_us)
        router_batch_time_out(batch, NULL);
    else
        router_phase_begin(batch);
}

/* The time in which a script computes does not count towards its deadline, but only in its first run. */
static void resume(struct router_batch *batch)
{
    if (batch->yielded_us != 0 && batch->count == 1 && batch->eval.run != NULL &&
        batch->first->conflicts == 0)
        batch->deadline_us = batch->first->deadline_us += batch->router->now_us - batch->yielded_us;
    batch->yielded_us = 0;
}

/* Each round of a long transaction has a timeout of its own. After the commit, long_timeout_ms only ends
 * the wait for the shards. */
static void long_deadline_renew(struct router_batch *batch)
{
    const struct router *router = batch->router;
    if (router->now_us <
        batch->first->long_since_us + (uint64_t)router->config.long_timeout_ms * 1000)
        batch->deadline_us = batch->first->deadline_us = router_deadline_us(router);
    else if (router_staging_is_committed(batch))
        router_phase_stop_waiting(batch);
    else if (!router_batch_is_in_last_phase(batch))
        router_batch_fail(batch,
                          (struct router_outcome){.type = ROUTER_NOTHING_DONE,
                                                  .reason = long_too_slow,
                                                  .timeout_ms = router->config.long_timeout_ms});
    batch->yielded_us = 0;
}

/* The batches of all routers get their locks in turn, in the router and in the shards. That wait does not count. */
static void locking_deadline_renew(struct router_batch *batch)
{
    const struct router *router = batch->router;
    if (router_time_us(router) >=
        batch->locks_since_unix_us + (uint64_t)router->config.long_timeout_ms * 1000)
        return;
    batch->deadline_us = router_deadline_us(router);
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch)
        at->deadline_us = batch->deadline_us;
}

/* A client that has closed its socket still gets its writes done, since it may have sent them and left. After
 * CLIENT KILL even a write is given up if it is slow, unless a later command may rely on it. */
static bool is_unwanted(const struct router_transaction *transaction)
{
    const struct router_connection *connection = transaction->call->connection;
    bool only_reads = (transaction->traits & ROUTER_WRITES) == 0;
    if (transaction->waiter != NULL || transaction->receipt != NULL ||
        (!connection->is_gone && !router_is_closed(connection)))
        return false;
    return (only_reads && !transaction->is_exec) ||
           (router_is_closed(connection) && transaction->call == connection->last_call &&
            (only_reads || transaction->is_slow));
}

static bool computes_for_nobody(const struct router_batch *batch)
{
    const struct router_transaction *at = batch->first;
    if (batch->yielded_us == 0 || batch->phase != ROUTER_PHASE_RUNNING)
        return false;
    while (at != NULL && is_unwanted(at))
        at = at->next_in_batch;
    return at == NULL;
}

/* Otherwise only a request would notice the deadline. Scripts and long transactions have limits of their own. */
static bool computes_past_deadline(const struct router_batch *batch)
{
    const struct router_transaction *current = batch->current;
    return batch->yielded_us != 0 && batch->phase == ROUTER_PHASE_RUNNING && current != NULL &&
           batch->router->now_us >= batch->deadline_us && !router_batch_is_long(batch) &&
           current->statements.list[batch->statement].command->script == ROUTER_NO_SCRIPT;
}

static void go_on(struct router_batch *batch)
{
    batch->pending = 1; /* An outcome may come at once, and must not make the batch ready yet. */
    if (batch->phase == ROUTER_PHASE_FORMING)
        begin(batch);
    if (batch->phase == ROUTER_PHASE_LOCKING)
        locking_deadline_renew(batch);
    resume(batch);
    enum router_progress progress = /* It is still FORMING if it has failed at once. */
        batch->phase == ROUTER_PHASE_FORMING ? ROUTER_WAITS : router_phase_advance(batch);
    TORC_ASSERT((progress == ROUTER_LEAVES) == (batch->leaves_for != ROUTER_RETRY_NONE));
    if (progress == ROUTER_DONE || progress == ROUTER_WAITS) {
        router_batch_settle(batch, NULL);
        return;
    }
    TORC_ASSERT(batch->pending == 1);
    batch->pending = 0;
    if (progress == ROUTER_LEAVES) {
        repeat(batch, batch->leaves_for);
    } else {
        batch->yielded_us = batch->router->now_us;
        router_batch_list_append(&router_transactions_of(batch->router)->yielded, batch);
    }
}

static void step_note(struct router_batch *batch)
{
    struct router_transactions *all = router_transactions_of(batch->router);
    enum { STEP_US_MAX = 500000 }; /* A longer step has waited for a lock or an election. */
    uint64_t took_us = batch->router->now_us - batch->stepped_us;
    if (batch->stepped_us != 0 && took_us <= STEP_US_MAX)
        all->slowest_step_us = took_us > all->slowest_step_us
                                   ? took_us
                                   : all->slowest_step_us - all->slowest_step_us / 32;
    batch->stepped_us = batch->router->now_us;
}

void router_attempt_advance(struct router_batch *batch)
{
    static const struct router_outcome unwanted = {
        .type = ROUTER_REFUSED, .status = TORC_BUSY, .reason = "its client has left"};
    TORC_ASSERT(batch->pending == 0);
    TORC_ASSERT((batch->first == NULL) == (batch->merged_into != NULL));
    if (batch->merged_into != NULL) {
        router_attempt_free(batch);
        return;
    }
    if (batch->phase == ROUTER_PHASE_ROUND) {
        round_release(batch);
        return;
    }
    step_note(batch);
    if (computes_for_nobody(batch)) {
        end(batch, &unwanted);
        return;
    }
    if (computes_past_deadline(batch))
        router_batch_time_out(batch, "the router did not finish computing it");
    if (router_batch_is_long(batch) && batch->failure.type == 0)
        long_deadline_renew(batch);
    if (router_batch_setback(batch) != ROUTER_SETBACK_NONE)
        repeat_or_end(batch);
    else if (!router_batch_is_in_last_phase(batch))
        go_on(batch);
    else if (!router_messages_hold(batch) && !router_catalog_holds(batch))
        end(batch, NULL);
}
