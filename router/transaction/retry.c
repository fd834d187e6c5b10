#include "router/transaction/retry.h"

#include "lib/base/assert.h"
#include "router/transaction/commit/optimistic.h"
#include "router/transaction/commit/round.h"
#include "router/transaction/commit/staging.h"
#include "router/transaction/commit/withdrawal.h"
#include "router/transaction/run/pool.h"
#include "router/transaction/run/predictor.h"

/* ---- When a reason applies ---- */

static bool is_shared_and_undone(const struct router_batch *batch)
{
    return batch->count > 1 && batch->failure.type != ROUTER_UNKNOWN;
}

static bool has_met_round(const struct router_batch *batch)
{
    return batch->failure.reason == router_keys_are_in_rounds;
}

static bool expects_small_values(const struct router_batch *batch)
{
    bool writes = (batch->traits & ROUTER_WRITES) != 0;
    const struct router_transaction *at = batch->first;
    while (at != NULL && !at->has_ranges && !(writes && at->expects_small_values))
        at = at->next_in_batch;
    return at != NULL && batch->phase == ROUTER_PHASE_DIRECT && batch->count > 1;
}

/* A round of a long transaction may time out behind the locks of another one. Both may even wait for each
 * other, since a read does not give way. */
static bool has_waited_for_locks(const struct router_batch *batch)
{
    return router_batch_is_long(batch) && batch->failure.type == ROUTER_NOTHING_DONE &&
           batch->failure.group != 0 &&
           !router_courier_misses_leader(batch->router->courier, batch->failure.group) &&
           batch->phase != ROUTER_PHASE_DIRECT && !batch->eval.killed;
}

static bool may_get_time(const struct router_batch *batch)
{
    return batch->no_time != NULL && batch->failure.reason == batch->no_time &&
           !batch->meets_refusal_of_expiries;
}

static bool has_lacked_room(const struct router_batch *batch)
{
    return batch->lacked_room > 0;
}

static bool has_old_limits(const struct router_batch *batch)
{
    return batch->limits.request_size_max != router_limits(batch->router)->request_size_max;
}

static bool is_direct(const struct router_batch *batch)
{
    return batch->phase == ROUTER_PHASE_DIRECT;
}

static bool has_fetched_too_much(const struct router_batch *batch)
{
    return batch->has_fetched_ahead && batch->has_too_many_bytes;
}

static bool may_commit_in_parts(const struct router_batch *batch)
{
    return batch->phase == ROUTER_PHASE_COMMITTING && !router_batch_is_long(batch) &&
           router_batch_may_be_long(batch);
}

/* ---- What follows ---- */

/* Transactions that have only shared a commit part first. Otherwise one locked key would hold up writes of others. */
static void divide(struct router_batch *batch)
{
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        if (batch->has_company)
            at->avoids_company = true;
        else
            at->batch_count_max = batch->count / 2;
        base_builder_fini(&at->last_keys);
    }
}

static void compute(struct router_transaction *transaction)
{
    transaction->traits |= ROUTER_COMPUTES;
    transaction->takes_turns = true;
    transaction->writes_to_shards = false;
}

static void expect_large_values(struct router_batch *batch)
{
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        if (at->expects_small_values)
            router_transaction_expect_large_values(at);
        if (at->has_ranges)
            compute(at);
    }
}

static void run_on_router(struct router_batch *batch)
{
    compute(batch->first);
}

static void fetch_on_demand(struct router_batch *batch)
{
    batch->first->traits |= ROUTER_FETCHES_ON_DEMAND;
}

static void go_long(struct router_batch *batch)
{
    bool is_long = router_batch_go_long(batch);
    TORC_ASSERT(is_long);
}

static void make_room_only_once(struct router_batch *batch)
{
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch)
        at->has_made_room = true;
}

static void guess_only_alone(struct router_batch *batch)
{
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch)
        at->guesses_only_alone = true;
}

static void run_alone(struct router_batch *batch)
{
    batch->current->is_slow = true;
}

/* The later blocking commands probably want the same keys, and each of them would break up a further batch. */
static void go_back(struct router_batch *batch)
{
    router_transactions_of(batch->router)->has_must_wait = true;
    for (struct router_transaction *at = batch->current; at != NULL; at = at->next_in_batch) {
        at->must_wait = at->may_block;
        if (at->must_wait)
            at->call->connection->finds_until_us = 0;
    }
}

/* ---- The table ---- */

enum {
    FAILURE = ROUTER_SETBACK_FAILURE,
    OVERFLOW = ROUTER_SETBACK_OVERFLOW,
    CONFLICT = ROUTER_SETBACK_CONFLICT,
    DISPLACEMENT = ROUTER_SETBACK_DISPLACEMENT,
    IN_THE_RUN = 0, /* The run meets the reason by itself, and names it to router_batch_leave. */
};

/* clang-format off */
static const struct reason {
    const char *name;
    unsigned setbacks; /* The reason applies after one of these, */
    bool (*applies)(const struct router_batch *batch); /* if this is NULL or returns true. */
    void (*follows)(struct router_batch *batch); /* NULL: the transactions run again as they are. */
} reasons[ROUTER_RETRY_COUNT] = {
    /* The courier has kept back pops that their clients would not get. Those end, and the others go on. */
    [ROUTER_RETRY_WITHDRAWN] =
        {"withdrawn", FAILURE, router_withdrawal_has_happened, router_withdrawal_mark},
    /* Rounds use the keys. A wait for a moment without them would hold up all their clients. */
    [ROUTER_RETRY_MET_ROUND] =
        {"met_round", FAILURE, has_met_round, router_round_take_over},
    /* A shard has refused a large range, or to answer a request that writes with large values. The router reads them
     * first. It does not single out the cause, since all transactions may be alike. */
    [ROUTER_RETRY_LARGE_VALUES] =
        {"large_values", OVERFLOW, expects_small_values, expect_large_values},
    /* Nothing was done, and one transaction may be the cause. Smaller batches single it out. So the other
     * reasons after a failure or an overflow apply only to batches of one transaction. */
    [ROUTER_RETRY_SHARED_FAILURE] =
        {"shared_failure", FAILURE | OVERFLOW, is_shared_and_undone, divide},
    /* A long transaction has timed out at a shard that has a leader. The end of its batch releases its locks. */
    [ROUTER_RETRY_LOCK_WAIT] =
        {"lock_wait", FAILURE, has_waited_for_locks, NULL},
    /* An expiry counts from the clock of a node that has lacked the time for a moment, as after a jump of its clock. */
    [ROUTER_RETRY_NO_TIME] =
        {"no_time", FAILURE, may_get_time, NULL},

    /* All workspaces together are too large. */
    [ROUTER_RETRY_POOL_FULL] =
        {"pool_full", OVERFLOW, has_lacked_room, router_pool_wait},
    /* After a wrong guess, a script may name far more keys than it really needs. */
    [ROUTER_RETRY_GUESS_TOO_LARGE] =
        {"guess_too_large", OVERFLOW, router_predictor_may_have_added_keys, router_predictor_give_up},
    /* The batch began before the router knew the present limits. */
    [ROUTER_RETRY_LIMITS_CHANGED] =
        {"limits_changed", OVERFLOW, has_old_limits, NULL},
    /* The router reads values one by one, and writes each key once. That may fit. */
    [ROUTER_RETRY_REQUEST_TOO_LARGE] =
        {"request_too_large", OVERFLOW, is_direct, run_on_router},
    /* The workspace has values or pages that no command may need. */
    [ROUTER_RETRY_PREFETCH_TOO_LARGE] =
        {"prefetch_too_large", OVERFLOW, has_fetched_too_much, fetch_on_demand},
    /* The commit may fit into the parts of a long transaction. */
    [ROUTER_RETRY_COMMIT_TOO_LARGE] =
        {"commit_too_large", OVERFLOW, may_commit_in_parts, go_long},

    /* A key has changed since its read. The next run reads the same keys at once, and may reserve or lock them. */
    [ROUTER_RETRY_CONFLICT] =
        {"conflict", CONFLICT, NULL, router_optimistic_remember},
    /* A script has waited long for a read, and has lost its interpreter to another one (eval.c). */
    [ROUTER_RETRY_DISPLACED] =
        {"displaced", DISPLACEMENT, NULL, NULL},

    /* Many transactions wait for the keys of a batch that has not run yet. They join its successor. */
    [ROUTER_RETRY_OTHERS_WAIT] =
        {"others_wait", IN_THE_RUN, NULL, make_room_only_once},
    /* A run with guesses never commits. It has shown which keys to read. */
    [ROUTER_RETRY_GUESSED] =
        {"guessed", IN_THE_RUN, NULL, router_predictor_keep_keys},
    /* A script holds up its batch, but a wrong guess may have made it slow. */
    [ROUTER_RETRY_SLOW_GUESS] =
        {"slow_guess", IN_THE_RUN, NULL, guess_only_alone},
    /* A transaction needs a batch of its own: it computes for long, lists keys, needs a shard
     * without a leader, or must take back its writes. Such a transaction of another router goes back. */
    [ROUTER_RETRY_SLOW] =
        {"slow", IN_THE_RUN, NULL, run_alone},
    /* A blocking command without a waiter has found nothing, so the commands behind it must not take effect yet. */
    [ROUTER_RETRY_MUST_WAIT] =
        {"must_wait", IN_THE_RUN, NULL, go_back},
};
/* clang-format on */

enum router_retry router_retry_reason(const struct router_batch *batch)
{
    unsigned setback = router_batch_setback(batch);
    TORC_ASSERT(setback != ROUTER_SETBACK_NONE && batch->pending == 0);
    for (enum router_retry at = ROUTER_RETRY_NONE + 1; at < ROUTER_RETRY_COUNT; at++) {
        if ((reasons[at].setbacks & setback) != 0 &&
            (reasons[at].applies == NULL || reasons[at].applies(batch)))
            return at;
    }
    TORC_ASSERT(setback == ROUTER_SETBACK_FAILURE || setback == ROUTER_SETBACK_OVERFLOW);
    return ROUTER_RETRY_NONE;
}

void router_retry_prepare(struct router_batch *batch, enum router_retry reason)
{
    TORC_ASSERT(reason > ROUTER_RETRY_NONE && reason < ROUTER_RETRY_COUNT);
    TORC_ASSERT((reasons[reason].setbacks == IN_THE_RUN) == (reason == batch->leaves_for));
    /* No request of the attempt has taken effect, and none is under way. */
    TORC_ASSERT(batch->failure.type != ROUTER_UNKNOWN);
    TORC_ASSERT(!router_staging_is_committed(batch));
    TORC_ASSERT(batch->first->call->pending == 1);
    router_transactions_of(batch->router)->retries[reason]++;
    if (reasons[reason].follows != NULL)
        reasons[reason].follows(batch);
}

const char *router_retry_name(enum router_retry reason)
{
    TORC_ASSERT(reason > ROUTER_RETRY_NONE && reason < ROUTER_RETRY_COUNT);
    return reasons[reason].name;
}
