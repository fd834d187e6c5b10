#include "router/transaction/commit/optimistic.h"

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "lib/wire/replies.h"
#include "router/command/local/time.h"
#include "router/command/users/users.h"
#include "router/transaction/commit/commit.h"
#include "router/transaction/commit/round.h"
#include "router/transaction/code/eval.h"
#include "router/transaction/home/guests.h"
#include "router/transaction/home/handover.h"
#include "router/transaction/receipts/steps.h"
#include "router/transaction/run/execute.h"
#include "router/transaction/run/pool.h"
#include "router/transaction/commit/staging.h"
#include "router/transaction/run/predictor.h"
#include "router/transaction/state/events.h"

enum {
    READS_MAX = 1024, /* Under way at once. */
    /* A shard reads a piece of this size for one byte too. And a script that needs all of such a string saves a round. */
    WHOLE_SIZE_MAX = 64 << 10,
    RESERVE_MS_MAX = 1000,
    RESERVE_MS_MIN = 50,
    LONG_FROM_STOPS = 64,    /* See router_optimistic_remember. */
    LOCK_FROM_CONFLICTS = 3, /* The same. */
    LONG_FROM_CONFLICTS = 6, /* See shares_locks. */
    WAITING_MIN = 8,         /* See router_optimistic_makes_room. */
};

/* Only a value from before the limits were lowered can be so large. */
static const struct router_outcome value_too_large = {
    .type = ROUTER_REFUSED,
    .status = TORC_TOO_LARGE,
    .reason = "a stored value is larger than the limit value_size_max, and nothing was "
              "done" WIRE_ENDING_RAISE_LIMIT,
};

static struct base_builder *ops_of(const struct router_batch *batch)
{
    return &router_transactions_of(batch->router)->ops;
}

/* ---- Before the run ---- */

static void want_all(struct router_batch *batch, const struct base_builder *ops)
{
    struct wire_op op;
    for (size_t cursor = 0; router_ops_next(ops, &cursor, &op);)
        router_workspace_want_again(&batch->space, &op);
}

static uint32_t whole_size_max(const struct router *router)
{
    return router->config.whole_size_max != 0 ? router->config.whole_size_max : WHOLE_SIZE_MAX;
}

/* A commit on several keys passes no round. So if rounds write one of its keys, a second try would fail like the first. */
static bool reserves(const struct router *router, const struct router_transaction *transaction)
{
    return transaction->conflicts >= ROUTER_RESERVE_FROM_CONFLICTS ||
           (transaction->conflicts > 0 && transaction->claim_count > 1 &&
            router->now_us < router_transactions_of(router)->crowded_until_us &&
            router_rounds_are_possible(router));
}

void router_optimistic_begin(struct router_batch *batch)
{
    router_predictor_begin(batch);
    batch->instant = router_courier_instant(batch->router->courier);
    batch->current = batch->first;
    batch->space.whole_size_max = whole_size_max(batch->router);
    batch->space.keeps_expired = router_transaction_is_guarded(batch->first);
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        want_all(batch, &at->watches);
        want_all(batch, &at->last_keys);
        for (size_t i = 0; i < at->statements.count && !router_batch_overflows(batch); i++)
            router_execute_want(batch, &at->statements.list[i]);
        if (at->receipt != NULL)
            router_receipt_want(batch, at->receipt);
        if (at->guests != NULL)
            router_guest_want(batch, at);
        if (at->locks_since_unix_us != 0 && (batch->locks_since_unix_us == 0 ||
                                             at->locks_since_unix_us < batch->locks_since_unix_us))
            batch->locks_since_unix_us = at->locks_since_unix_us;
        uint32_t ms = RESERVE_MS_MIN + (uint32_t)(2 * at->last_us / 1000);
        if (reserves(batch->router, at) && ms > batch->reserve_ms)
            batch->reserve_ms = ms < RESERVE_MS_MAX ? ms : RESERVE_MS_MAX;
    }
}

/* All routers go by ascending groups, so they do not wait for each other in a circle. */
bool router_optimistic_reserve_next(struct router_batch *batch)
{
    const struct router_courier *courier = batch->router->courier;
    uint32_t next = UINT32_MAX;
    size_t count = 0;
    if (router_courier_map(courier) == NULL)
        return false;
    for (struct router_row *row = batch->space.wanted; row != NULL; row = row->next_wanted) {
        uint32_t group = router_courier_key_group(courier, row->key);
        if (group <= batch->reserved_group || group > next)
            continue;
        if (group < next)
            ops_of(batch)->size = count = 0;
        next = group;
        row->observed = true; /* Its check ends the reservation. */
        router_ops_append(
            ops_of(batch),
            &(struct wire_op){.type = WIRE_OP_RESERVE, .b = batch->reserve_ms, .key = row->key});
        count++;
    }
    if (count == 0)
        return false;
    batch->router->stats.reservations++;
    batch->needs_check = true;
    router_batch_send(batch, count, 0 /* part */);
    batch->reserved_group = next; /* Only now, so that the first reservation waits for room. */
    return true;
}

/* If the key is a collection, the shard answers as to a FETCH. */
static void ranges_read_append(struct router_batch *batch, const struct router_row *row)
{
    struct router_ranges *ranges = router_row_extra(row)->ranges;
    struct wire_op op = {.type = WIRE_OP_FETCH_RANGES,
                         .flags = WIRE_OP_FIELDS,
                         .b = batch->space.whole_size_max,
                         .key = row->key};
    if (ranges != NULL)
        op.value = base_builder_bytes(&ranges->asked);
    router_ops_append(ops_of(batch), &op);
    if (ranges != NULL)
        router_ranges_clear_asked(ranges);
}

/* A value is read by a FETCH and not by a GET, since the key may be a collection. */
static void read_append(struct router_batch *batch, struct router_row *row)
{
    struct base_builder value = base_builder_empty(batch->router->allocator);
    const struct router_row *read = router_row_to_read(row);
    struct wire_op op = {.type = WIRE_OP_STAT, .flags = WIRE_OP_LONG, .key = read->key};
    if (row->wanted >= ROUTER_DEPTH_VALUE) {
        if (row->pages != NULL)
            router_pages_ask(row->pages, &value);
        op.type = WIRE_OP_FETCH;
        op.flags |= WIRE_OP_FIELDS;
        op.a = row->wanted == ROUTER_DEPTH_PAGES ? read->version : 0;
        op.b = row->spares_string ? batch->space.whole_size_max : 0;
        op.value = base_builder_bytes(&value);
    }
    router_ops_append(ops_of(batch), &op);
    base_builder_fini(&value);
}

static void read_wanted(struct router_batch *batch)
{
    /* A walk may take long without waiting for any lock. */
    router_staging_note_reads(batch, batch->space.wanted != NULL && batch->walk == NULL);
    for (int i = 0; i++ < READS_MAX && batch->space.wanted != NULL;
         batch->space.wanted = batch->space.wanted->next_wanted) {
        struct router_row *row = batch->space.wanted;
        if (row->wanted == ROUTER_DEPTH_RANGES)
            ranges_read_append(batch, row);
        else
            read_append(batch, row);
        /* Pages and further bytes count only with the version of the first read, or take the place of that read. So
         * they are of the same instant. */
        batch->read_count += row->wanted != ROUTER_DEPTH_PAGES && !router_row_is_partial(row);
        router_batch_send(batch, 1 /* operation */, row->index);
    }
}

static bool wants_group_without_leader(const struct router_batch *batch)
{
    const struct router_courier *courier = batch->router->courier;
    const struct router_row *row = router_courier_map(courier) == NULL ? NULL : batch->space.wanted;
    while (row != NULL &&
           !router_courier_misses_leader(courier, router_courier_key_group(courier, row->key)))
        row = row->next_wanted;
    return row != NULL;
}

/* Clients that share a batch get their replies together. The quickest of them then begin a batch, and
 * the others would wait for its commit. That wait is longer than a second read of its keys. So a batch for
 * which many transactions wait breaks up before its run, and forms anew with them. Each transaction does that only once. */
bool router_optimistic_makes_room(const struct router_batch *batch)
{
    const struct router_transaction *first = batch->first;
    bool pays = batch->waiting_count >= WAITING_MIN && batch->waiting_count >= batch->count &&
                2 * batch->count <= batch->count_max && 2 * batch->size <= ROUTER_BATCH_SIZE_MAX;
    bool has_run = batch->current != first || batch->statement != 0 || batch->eval.script != NULL ||
                   batch->walk != NULL || batch->slices != NULL;
    return pays && !has_run && !first->has_made_room && !first->is_slow && batch->reserve_ms == 0;
}

/* ---- The run ---- */

/* Gets the next encoded CHECK of a transaction's watches. False: there is none. */
static bool watch_next(const struct router_transaction *transaction, size_t *cursor,
                       struct base_bytes *ret_watch)
{
    size_t at = *cursor;
    if (!router_ops_next(&transaction->watches, cursor, &(struct wire_op){0}))
        return false;
    *ret_watch = base_bytes_of(transaction->watches.data + at, *cursor - at);
    return true;
}

/* The run comes here again after each stop in its first statement. The row is written by then. */
static bool guard_holds(struct router_batch *batch)
{
    struct wire_op guard;
    bool is_read = router_ops_next(&batch->current->watches, &(size_t){0}, &guard);
    TORC_ASSERT(is_read && batch->count == 1);
    if (router_workspace_find(&batch->space, guard.key)->written)
        return true;
    if (!router_workspace_holds(&batch->space, &guard))
        return false;
    const struct wire_result *result =
        router_workspace_run(&batch->space, &guard, batch->limits.value_size_max);
    TORC_ASSERT(result != NULL);
    return result->kind != WIRE_RESULT_ERROR;
}

/* Makes the error of a guarded transaction's command its whole reply. */
static void error_look_for(struct router_transaction *transaction, size_t reply_at)
{
    struct base_builder *reply = &transaction->reply;
    if (transaction->is_void || reply->size == reply_at || reply->data[reply_at] != '-')
        return;
    memmove(reply->data, reply->data + reply_at, reply->size - reply_at);
    reply->size -= reply_at;
    transaction->is_void = true;
}

static bool watches_hold(struct router_batch *batch)
{
    struct base_bytes watch;
    if (router_transaction_is_guarded(batch->current))
        return guard_holds(batch);
    if (batch->current->watch_failed)
        return false;
    for (size_t cursor = 0; watch_next(batch->current, &cursor, &watch);) {
        if (!router_workspace_is_as_watched(&batch->space, watch))
            return false;
    }
    for (size_t cursor = 0;
         watch_next(batch->current, &cursor, &watch) && !TORC_MUTANT(WATCH_NOT_COMMITTED);) {
        router_workspace_watch(&batch->space, watch);
        batch->read_count++; /* WATCH has read the key, too. */
        batch->needs_check = true;
    }
    return true;
}

/* Scripts cannot call these commands, so each is a statement of the transaction. */
static enum router_progress code_run(const struct router_execution *execution)
{
    struct router_batch *batch = execution->batch;
    struct router_transaction *transaction = batch->current;
    const struct router_statement *statement = execution->statement;
    const struct router_command *command = statement->command;
    size_t reply_at = execution->out->size;
    command->code(execution);
    if (batch->space.wanted != NULL)
        return ROUTER_WAITS;
    bool has_failed = execution->out->size > reply_at && execution->out->data[reply_at] == '-';
    if ((command->flags & ROUTER_FLAG_DROPS_CODE) != 0 && !has_failed &&
        batch->statement >= transaction->audited_statements) {
        transaction->audited_statements = batch->statement + 1;
        /* Only FUNCTION DELETE takes exactly one word, the library. That of RESTORE is a payload. */
        router_audit_deletion(batch->router, transaction->call->connection, transaction->user,
                              command,
                              command->arity == 3 ? statement->args[2] : base_bytes_text(""));
    }
    return ROUTER_DONE;
}

static enum router_progress statement_run(struct router_batch *batch,
                                          const struct router_statement *statement)
{
    struct router_transaction *transaction = batch->current;
    const struct router_command *command = statement->command;
    const struct router_execution execution = {batch, statement, statement->protocol,
                                               &transaction->reply};
    if (command->script != ROUTER_NO_SCRIPT)
        return router_eval_run(&execution);
    if ((command->flags & ROUTER_FLAG_AFTER_COMMIT) != 0) /* In order with those of scripts. */
        router_transaction_publish(batch->router, transaction, statement, &transaction->reply);
    if (command->code != NULL)
        return code_run(&execution);
    if (transaction->waiter != NULL || transaction->receipt != NULL)
        return router_receipt_run(&execution);
    return router_command_is_local(command) ? ROUTER_DONE : router_execute(&execution);
}

static enum router_progress transaction_run(struct router_batch *batch)
{
    struct router_transaction *transaction = batch->current;
    if (batch->statement == 0 && batch->eval.script == NULL && batch->walk == NULL &&
        batch->slices == NULL && !watches_hold(batch))
        router_transaction_decline(transaction);
    for (; !transaction->is_void && batch->statement < transaction->statements.count;
         batch->statement++) {
        struct router_statement *statement = &transaction->statements.list[batch->statement];
        if (router_batch_overflows(batch))
            return ROUTER_WAITS;
        enum router_progress progress =
            router_batch_is_spent(batch) ? ROUTER_YIELDS : statement_run(batch, statement);
        if (progress != ROUTER_DONE)
            return progress;
        statement->reply_end = transaction->reply.size;
        if (router_transaction_is_guarded(transaction))
            error_look_for(transaction, batch->statement == 0 ? 0 : statement[-1].reply_end);
        batch->work++;
    }
    if (transaction->may_block && batch->prediction.guess_count == 0 &&
        router_transaction_found_nothing(transaction))
        return router_batch_leave(batch, ROUTER_RETRY_MUST_WAIT);
    return ROUTER_DONE;
}

static bool writes_too_large_value(const struct router_batch *batch)
{
    if (batch->limits.request_size_max == 0 || router_batch_is_void(batch))
        return false;
    for (size_t i = 0; i < batch->space.count; i++) {
        const struct router_row *row = batch->space.rows[i];
        if (row->now.value.size > batch->limits.value_size_max && row->now.summary == 0 &&
            (router_row_is_partial(row) ? row->extra->ranges->is_written
                                        : router_row_is_replaced(row)))
            return true;
    }
    return false;
}

enum router_progress router_optimistic_run(struct router_batch *batch)
{
    enum router_progress progress =
        batch->space.wanted == NULL || batch->slices != NULL ? ROUTER_DONE : ROUTER_WAITS;
    TORC_ASSERT(batch->phase == ROUTER_PHASE_RUNNING);
    batch->work = batch->space.copied = 0;
    if (progress == ROUTER_DONE)
        progress = router_predictor_before_run(batch);
    bool has_run = progress == ROUTER_DONE;
    while (progress == ROUTER_DONE && batch->current != NULL &&
           (progress = transaction_run(batch)) == ROUTER_DONE) {
        batch->space.size += batch->count > 1 ? batch->current->reply.size : 0;
        batch->current = batch->current->next_in_batch;
        batch->statement = 0;
    }
    if (router_predictor_ends_run(batch, progress))
        return router_batch_leave(batch, ROUTER_RETRY_GUESSED);
    if (progress == ROUTER_WAITS && has_run && !batch->overflows)
        router_predictor_before_reads(batch);
    if (progress == ROUTER_WAITS && batch->count > 1 && wants_group_without_leader(batch) &&
        !router_batch_go_alone(batch))
        return ROUTER_LEAVES;
    if (progress != ROUTER_LEAVES && !router_pool_holds(batch))
        return ROUTER_WAITS;
    router_batch_go_long_if_large(batch);
    if (progress == ROUTER_DONE && writes_too_large_value(batch)) {
        router_batch_fail(batch, value_too_large);
        return ROUTER_WAITS;
    }
    if (progress == ROUTER_WAITS && !router_batch_overflows(batch))
        read_wanted(batch);
    return progress;
}

/* Commands and the commit give expiries in Unix time. So the times of a group whose clock is ahead
 * become Unix time before a command sees them. Returns what router_workspace_fill does. */
static bool row_fill(struct router_batch *batch, struct router_row *row, struct wire_result result,
                     uint64_t clock)
{
    uint64_t ahead_ms = router_courier_clock_ahead_ms(batch->router->courier, row->key);
    uint64_t ahead = base_hlc_from_ms(ahead_ms);
    router_predictor_after_read(batch, row, result.bytes.size);
    router_row_renew(row, &result);
    if (row->read == ROUTER_DEPTH_NONE && !(row->written && row->clock != 0))
        router_row_set_ahead(row, ahead_ms);
    result.number = base_hlc_expiry_to_unix(result.number, ahead_ms);
    if (router_workspace_fill(&batch->space, row, &result, ahead < clock ? clock - ahead : clock))
        return true;
    if (router_batch_is_long(batch)) /* Its next run locks the key. */
        router_transaction_claim(batch->router, batch->first, row->key);
    return false;
}

void router_optimistic_read_answered(struct router_batch *batch, uint32_t index,
                                     const struct router_outcome *outcome)
{
    const struct wire_answer *answer = outcome->answer;
    struct wire_result result;
    TORC_ASSERT(index < batch->space.count);
    batch->needs_check |= !outcome->is_unchanged;
    if (router_batch_overflows(batch))
        return;
    bool has_result = wire_result_next(answer, &(size_t){0}, &result);
    if (has_result && result.kind != WIRE_RESULT_ERROR)
        batch->conflicts |= !row_fill(batch, batch->space.rows[index], result, answer->clock);
    else if (has_result && result.error == WIRE_ERROR_TOO_LARGE)
        router_batch_fail(batch, value_too_large);
    else
        router_batch_fail_malformed(batch);
    (void)router_pool_holds(batch);
}

/* ---- The commit ---- */

static void checks_add(const struct router_batch *batch, struct router_commit *commit)
{
    const struct router_row *used = NULL;
    for (size_t i = 0; i < batch->space.count; i++) {
        const struct router_row *row = batch->space.rows[i];
        router_commit_check(commit, row);
        used = used == NULL && (row->observed || row->written) ? row : used;
    }
    if (used != NULL)
        commit->op_count += router_batch_walks_check(batch, used->key, commit->ops);
}

/* A single read is of one instant by itself. */
static bool checks_reads(const struct router_batch *batch)
{
    return (batch->read_count > 1 && (batch->needs_check || batch->staging != NULL)) ||
           (batch->read_count > 0 && batch->publishing.checks_reads);
}

/* Checks alone need neither locks nor the log, as long as one request has room for them. */
bool router_optimistic_commits_in_parts(const struct router_batch *batch)
{
    size_t count = 0, size = 0;
    if (!router_batch_takes_locks(batch))
        return false;
    /* Only the commit of the stages shows that the patterns were locked all the time. */
    if (batch->patterns != NULL && batch->read_count > 0)
        return true;
    for (size_t i = 0; i < batch->space.count; i++) {
        const struct router_row *row = batch->space.rows[i];
        if (row->written && !router_batch_is_void(batch))
            return true;
        count += row->observed;
        size += row->observed ? WIRE_OP_HEADER_SIZE + row->key.size : 0;
    }
    return checks_reads(batch) &&
           (count >= ROUTER_TRANSACTION_KEYS_MAX || size > batch->limits.request_size_max / 2 ||
            batch->staging != NULL);
}

/* The read of the only key has waited for all earlier rounds, so the batch may take effect before the later ones. Reply rows
 * do not count, since no round or client sees them. */
static bool passes_parts(const struct router_batch *batch)
{
    size_t key_count = 0;
    for (size_t i = 0; i < batch->space.count; i++) {
        const struct router_row *row = batch->space.rows[i];
        if (!router_reply_key_is_valid(row->key) && (key_count++ > 0 || !row->observed))
            return false;
    }
    return router_rounds_exist(batch->router);
}

void router_optimistic_commit(struct router_batch *batch)
{
    struct router_commit commit = {.ops = ops_of(batch),
                                   .adding_flags = router_batch_adding_flags(batch),
                                   .expires_later = router_events_of_expiry(batch->router),
                                   .pages_size_max = SIZE_MAX};
    TORC_ASSERT(batch->phase == ROUTER_PHASE_COMMITTING);
    checks_add(batch, &commit);
    size_t checks = commit.op_count;
    for (size_t i = 0; i < batch->space.count && !router_batch_is_void(batch); i++)
        router_commit_write(&commit, batch->space.rows[i]);
    if (commit.op_count == checks &&
        batch->reserved_group != 0) { /* Only a write ends reservations. */
        struct wire_op op = wire_op_empty_write(batch->space.rows[0]->key);
        router_commit_add(&commit, &op);
    }
    if (commit.op_count > checks && passes_parts(batch))
        batch->parts_flag = WIRE_REQUEST_PASSES_PARTS;
    if (!router_batch_lacks_time(batch, commit.ops) &&
        (commit.op_count > checks ||
         (checks > 0 && checks_reads(batch) && !TORC_MUTANT(READ_ONLY_UNCHECKED))))
        router_batch_send(batch, commit.op_count, 0 /* part */);
    base_builder_clear(commit.ops);
}

/* Has all transactions claim the key whose check has failed. They may not have declared it. If that was
 * the check of a WATCH, the next run of its transaction must decline: the row may look unchanged. */
void router_optimistic_conflict(struct router_batch *batch, const struct router_row *row)
{
    struct base_bytes watch;
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        router_transaction_claim(batch->router, at, row->key);
        for (size_t cursor = 0; watch_next(at, &cursor, &watch);)
            at->watch_failed |= base_bytes_equal(watch, router_row_extra(row)->watch);
    }
}

void router_optimistic_commit_answered(struct router_batch *batch, const struct wire_answer *answer)
{
    uint64_t check = answer->detail;
    batch->conflicts = answer->status == WIRE_CHECK_FAILED;
    for (size_t i = 0; i < batch->space.count && batch->conflicts; i++) {
        if (batch->space.rows[i]->observed && check-- == 0)
            router_optimistic_conflict(batch, batch->space.rows[i]);
    }
    /* The limits may have been lowered since the run. The other writes have taken effect. */
    if (router_commit_has_error(answer))
        router_batch_fail(batch,
                          (struct router_outcome){
                              .type = ROUTER_UNKNOWN,
                              .reason = "a shard has refused one of the transaction's writes"});
}

static bool has_timed_row(const struct router_batch *batch)
{
    for (size_t i = 0; i < batch->space.count; i++) {
        if (router_row_extra(batch->space.rows[i])->fields.first_ms != 0)
            return true;
    }
    return false;
}

/* Long transactions run one by one, so the clients of a busy hash would wait for seconds. They take their locks
 * as one batch instead. A single transaction that is short of time becomes long, which gives it more. */
static bool shares_locks(const struct router_batch *batch)
{
    const struct router *router = batch->router;
    uint64_t timeout_us = (uint64_t)router->config.courier.request_timeout_ms * 1000;
    return router_batch_may_be_long(batch) && !batch->first->is_slow &&
           batch->first->conflicts + 1 < LONG_FROM_CONFLICTS &&
           (batch->count > 1 || router->now_us + timeout_us / 2 < batch->deadline_us);
}

void router_optimistic_remember(struct router_batch *batch)
{
    TORC_ASSERT(batch->conflicts);
    batch->router->stats.conflicts++;
    /* A run with so many rounds may outlast every reservation. A long transaction locks its keys instead. */
    if (batch->page_stop_count >= LONG_FROM_STOPS && (batch->traits & ROUTER_WRITES) != 0)
        (void)router_batch_go_long(batch);
    /* No reservation stops the clock, or the removal of fields. A lock does both. */
    bool needs_lock = batch->first->conflicts + 1 >= LOCK_FROM_CONFLICTS && has_timed_row(batch);
    bool goes_alone = needs_lock && !shares_locks(batch);
    if (goes_alone)
        (void)router_batch_go_long(batch);
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        at->batch_count_max = goes_alone ? 1 : at->batch_count_max;
        if (needs_lock && !goes_alone && at->locks_since_unix_us == 0)
            at->locks_since_unix_us =
                router_time_us(batch->router) + 1; /* The clock may begin at 0. */
        at->takes_turns = true;
        at->conflicts++;
        at->long_conflicts += router_batch_is_long(batch);
        at->last_us = batch->router->now_us - batch->began_us;
        at->last_keys.size = 0;
    }
    for (size_t i = 0; i < batch->space.count; i++) {
        const struct router_row *row = batch->space.rows[i];
        if (row->observed || router_row_is_partial(row) ||
            (router_batch_takes_locks(batch) && row->wanted != ROUTER_DEPTH_NONE) ||
            (row->written && batch->first->conflicts >= ROUTER_RESERVE_FROM_CONFLICTS))
            router_row_recall(row, row->wanted, &batch->first->last_keys);
    }
}
