#include "router/transaction/state/transaction.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/command/key/call.h"
#include "router/command/key/executor.h"
#include "router/command/local/local.h"
#include "router/command/local/monitor.h"
#include "router/command/local/pubsub.h"
#include "router/command/routers/routers.h"
#include "router/command/users/users.h"
#include "router/resp/reply.h"
#include "router/transaction/state/events.h"
#include "router/transaction/state/receipt.h"

enum {
    LOCAL_REPLIES_SIZE_MAX = 16 << 20, /* An EXEC makes them all in one turn. */
    REPLY_SIZE_WEIGHT = 16,            /* A connection's mean is of about so many replies. */
    USED_SHARE_WEIGHT = 128,           /* Likewise for used_share. */
    RECORDED_REPLY_SIZE_MAX = 4096,    /* See values_expect. */
};

/* ---- Statements ---- */

bool router_statement_plan(struct router *router, const struct router_statement *statement,
                           const struct wire_limits *limits, struct router_plan *ret_plan)
{
    base_builder_clear(&router->scratch);
    return router_plan_make(statement->command, router_plan_function_of(statement->command),
                            statement->args, statement->arg_count, limits, ret_plan,
                            &router->scratch);
}

void router_statement_run_local(struct router *router, struct router_connection *connection,
                                const struct router_statement *statement, struct base_builder *out)
{
    struct router_local local = {
        router, connection, statement->command, statement->args, statement->arg_count,
        out,    NULL /* part */};
    bool is_served = connection->is_on_cluster_port && statement->command->on_cluster_port != NULL;
    if (statement->command->refusal != NULL && !is_served)
        router_local_fail(&local, statement->command->refusal);
    else if (router_broadcast_is_needed(&local))
        router_broadcast_run_at_once(&local);
    else
        router_local_run(&local);
}

/* ---- Rights ---- */

#define NO_LONGER                                                                                  \
    "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC "   \
    "call. This command is no longer allowed for the following reason: no permission to "

/* The command would run after the commit, so the reads of the transaction would not be tracked. */
static bool begins_tracking(const struct router_statement *statement)
{
    return statement->command->local == router_local_client_tracking &&
           base_word_is(statement->args[2], "on");
}

/* Checks the queued commands again, since the user may have changed. A denied one only replies an error,
 * and none of its keys is read. */
static void exec_check(struct router *router, struct router_transaction *transaction)
{
    static const struct router_command denied[] = {
        [ACL_ALLOWED] = {.name = "", .refusal = "ERR Command not allowed inside a transaction"},
        [ACL_DENIED_DATABASE] = {.name = "", .refusal = NO_LONGER "access the database"},
        [ACL_DENIED_COMMAND] = {.name = "",
                                .refusal = NO_LONGER "execute the command or subcommand"},
        [ACL_DENIED_KEY] = {.name = "", .refusal = NO_LONGER "touch the specified keys"},
        [ACL_DENIED_CHANNEL] = {.name = "",
                                .refusal =
                                    NO_LONGER "access one of the channels used as arguments"},
    };
    const struct router_connection *connection = transaction->call->connection;
    uint8_t database = connection->database; /* A denied SELECT must not change it. */
    for (size_t i = 0; i < transaction->statements.count; i++) {
        struct router_statement *statement = &transaction->statements.list[i];
        const struct router_words words = {statement->command, statement->args,
                                           statement->arg_count};
        enum acl_denial denial = router_guard_check(router, connection, transaction->user, &words,
                                                    database, ROUTER_IN_MULTI);
        statement->database = database;
        if (denial != ACL_ALLOWED || router_guard_bars_from_multi(router, &words))
            statement->command = &denied[denial];
        else if (statement->command->local == router_local_select)
            (void)router_database_read(router, statement->args[1], &database);
    }
}

/* ---- What a transaction needs ---- */

bool router_transaction_has_claimed(const struct router_transaction *transaction, uint64_t key_hash)
{
    for (size_t i = 0; i < transaction->claim_count; i++) {
        if (transaction->claims[i].hash == key_hash)
            return true;
    }
    return false;
}

void router_transaction_claim(struct router *router, struct router_transaction *transaction,
                              struct base_bytes key)
{
    struct router_claim claim = {.hash = base_hash(key)};
    if (router_transaction_has_claimed(transaction, claim.hash))
        return;
    if (router_courier_map(router->courier) != NULL)
        claim.group = router_courier_key_group(router->courier, key);
    transaction->claim_count += transaction->claim_count < ROUTER_CLAIMS_MAX;
    transaction->claims[transaction->claim_count - 1] = claim;
}

bool router_transaction_lacks_leader(const struct router *router,
                                     const struct router_transaction *transaction)
{
    for (size_t i = 0; i < transaction->claim_count; i++) {
        if (router_courier_misses_leader(router->courier, transaction->claims[i].group))
            return true;
    }
    return false;
}

/* The wait in its own pipeline does not count, while that gets on. */
bool router_transaction_has_time(const struct router *router,
                                 const struct router_transaction *transaction)
{
    uint64_t timeout_us = (uint64_t)router->config.courier.request_timeout_ms * 1000;
    return transaction->deadline_us > router->now_us ||
           transaction->call->connection->progress_us + timeout_us > router->now_us;
}

static unsigned traits_of(struct router *router, const struct router_statement *statement,
                          bool in_exec)
{
    struct router_plan plan;
    if (router_command_is_local(statement->command))
        return 0;
    if (statement->command->plan == NULL || router_events_wanted(router, statement->command) ||
        router_command_needs_router(router, statement->command, statement->args,
                                    statement->arg_count))
        return ROUTER_COMPUTES |
               ((statement->command->flags & ROUTER_FLAG_READONLY) != 0 ? 0 : ROUTER_WRITES);
    if (!router_statement_plan(router, statement, router_limits(router), &plan))
        return 0;
    if (router_plan_needs_router(&plan))
        return ROUTER_WRITES | ROUTER_COMPUTES;
    if (plan.if_all != WIRE_IF_ALWAYS) /* A failed CHECK would stop the other commands too. */
        return ROUTER_WRITES | (in_exec ? ROUTER_COMPUTES : ROUTER_IS_CONDITIONAL);
    return (plan.writes ? ROUTER_WRITES : 0U) |
           (wire_op_answers_value(&plan.op) ? ROUTER_RETURNS_VALUES : 0U);
}

static unsigned code_needs_of(const struct router_command *command)
{
    static const unsigned needs[] = {
        [ROUTER_SCRIPT_BY_TEXT] = ROUTER_NEEDS_GENERATION,
        [ROUTER_SCRIPT_BY_SHA] = ROUTER_NEEDS_MAP | ROUTER_NEEDS_GENERATION,
        [ROUTER_SCRIPT_BY_FUNCTION] = ROUTER_NEEDS_MAP | ROUTER_NEEDS_FUNCTIONS,
    };
    return command->code != NULL ? ROUTER_NEEDS_MAP : needs[command->script];
}

/* All commands on stored code claim one row, so that those of one router meet no conflicts. */
static void code_claim(struct router *router, struct router_transaction *transaction)
{
    uint8_t key[BASE_KEY_HEAD_SIZE + sizeof(BASE_KEY_FUNCTIONS)];
    router_transaction_claim(router, transaction,
                             base_key_code_write(key, base_bytes_text(BASE_KEY_FUNCTIONS)));
}

static bool spans_groups(const struct router_transaction *transaction)
{
    for (size_t i = 1; i < transaction->claim_count; i++) {
        if (transaction->claims[i].group != transaction->claims[0].group)
            return true;
    }
    return false;
}

/* A queued HELLO runs after the commit, but later statements make their replies before. So it is
 * tried on a throwaway connection. */
static unsigned protocol_after_hello(struct router *router, const struct router_statement *hello)
{
    struct router_connection trial = {.protocol = hello->protocol,
                                      .name = base_builder_empty(router->allocator)};
    uint64_t errors = router->stats.errors;
    const struct router_errors codes = router->errors;
    base_builder_clear(&router->discarded);
    router_statement_run_local(router, &trial, hello, &router->discarded);
    router->stats.errors = errors;
    router->errors = codes;
    base_builder_fini(&trial.name);
    return trial.protocol;
}

static bool changes_nothing(const struct router_command *command)
{
    if (!router_command_is_local(command))
        return (command->flags & ROUTER_FLAG_READONLY) != 0;
    return command->local == router_local_ping || command->local == router_local_echo ||
           command->local == router_local_time || command->local == router_local_unwatch ||
           command->local == router_local_select; /* It holds even after a withdrawal. */
}

/* A blocking command that finds nothing must begin to wait, so its words show nothing. Nor do a script's. */
static void takes_note(struct router_transaction *transaction)
{
    bool has_script = false, has_read = false;
    transaction->may_only_take = true;
    for (size_t i = 0; i < transaction->statements.count; i++) {
        const struct router_statement *statement = &transaction->statements.list[i];
        const struct router_command *command = statement->command;
        transaction->reads_and_removes |=
            has_read &&
            (command->flags & (ROUTER_FLAG_WRITE | ROUTER_FLAG_DENYOOM)) == ROUTER_FLAG_WRITE;
        has_read |= (command->flags & ROUTER_FLAG_READONLY) != 0;
        if (router_command_takes(command))
            transaction->takes =
                transaction->is_exec || transaction->may_block ||
                !router_command_blocks(command, statement->args, statement->arg_count);
        else if (command->script != ROUTER_NO_SCRIPT)
            has_script = true;
        else if (!changes_nothing(command))
            transaction->may_only_take = false;
    }
    transaction->only_takes = transaction->takes && transaction->may_only_take && !has_script;
}

/* A pipeline that mixes small values with writes runs on the shards, where it needs no round of reads and meets no
 * conflict. The shards see the sizes, and refuse large values. The mean only saves an attempt that they would refuse. */
static void values_expect(struct router_transaction *transaction)
{
    transaction->expects_small_values =
        transaction->is_pipelined && (transaction->traits & ROUTER_RETURNS_VALUES) != 0 &&
        transaction->call->connection->batched_reply_size <= WIRE_SMALL_VALUE_SIZE;
    if (transaction->expects_small_values)
        transaction->traits &= ~(unsigned)ROUTER_RETURNS_VALUES;
    /* The shard would keep the elements of an EXEC that writes for seconds, and many such replies fill its records. */
    if (transaction->has_ranges && (transaction->traits & ROUTER_WRITES) != 0 &&
        (transaction->traits & ROUTER_RETURNS_VALUES) != 0 &&
        transaction->call->connection->batched_reply_size > RECORDED_REPLY_SIZE_MAX)
        transaction->traits |= ROUTER_COMPUTES;
}

void router_transaction_expect_large_values(struct router_transaction *transaction)
{
    const struct router_call *first = transaction->call;
    for (const struct router_call *call = first; call != NULL; call = call->next) {
        struct router_transaction *at = call->work;
        if (call->finished || call->type != first->type || !at->expects_small_values)
            continue;
        at->expects_small_values = at->writes_to_shards = false;
        at->traits |= ROUTER_RETURNS_VALUES;
    }
}

static void used_share_note(struct router_transactions *all,
                            const struct router_transaction *transaction)
{
    if ((transaction->traits & ROUTER_COMPUTES) != 0 || transaction->claim_count == 0)
        return;
    all->used_share -= all->used_share / USED_SHARE_WEIGHT;
    if (router_key_is_used(all, transaction->claims[0].hash))
        all->used_share += ROUTER_USED_SHARE_ALL / USED_SHARE_WEIGHT;
}

static void analyse(struct router *router, struct router_transaction *transaction)
{
    static const struct router_command too_late = {
        .name = "", .refusal = "ERR CLIENT TRACKING ON must come before MULTI"};
    unsigned protocol = transaction->call->protocol;
    bool has_collections = false;
    struct wire_op watch;
    for (size_t cursor = 0; router_ops_next(&transaction->watches, &cursor, &watch);) {
        transaction->traits |= ROUTER_IS_CONDITIONAL;
        router_transaction_claim(router, transaction, watch.key);
        if (router_transaction_is_guarded(transaction)) {
            transaction->traits |= ROUTER_WRITES | ROUTER_COMPUTES;
            transaction->batch_count_max = 1; /* Only a whole batch can be without effect. */
        }
    }
    for (size_t i = 0; i < transaction->statements.count; i++) {
        struct router_statement *statement = &transaction->statements.list[i];
        if (begins_tracking(statement))
            statement->command = &too_late;
        struct router_key_words keys =
            router_command_keys(statement->command, statement->args, statement->arg_count);
        statement->protocol = (uint8_t)protocol;
        if (statement->command->local == router_local_hello)
            protocol = protocol_after_hello(router, statement);
        /* CLIENT CACHING runs after the commit, which is too late for the reads behind it. */
        if (statement->command->local == router_local_client_caching)
            transaction->call->tracks |= transaction->call->connection->tracker.opts_in;
        if (transaction->call->tracks)
            router_track_keys(router, transaction->call, statement->command, statement->args,
                              statement->arg_count);
        transaction->traits |= traits_of(router, statement, transaction->is_exec);
        transaction->has_publish |= (statement->command->flags & ROUTER_FLAG_AFTER_COMMIT) != 0;
        transaction->publishes |= transaction->has_publish;
        transaction->code_needs |= code_needs_of(statement->command);
        if (statement->command->code != NULL)
            code_claim(router, transaction);
        transaction->has_ranges |= router_command_has(statement->command, COLLECTION_RANGE);
        has_collections |= statement->command->collection != COLLECTION_NO_COMMAND;
        for (size_t k = 0; k < keys.count && transaction->claim_count < ROUTER_CLAIMS_MAX; k++)
            router_transaction_claim(router, transaction,
                                     router_key_in(router, statement->database,
                                                   statement->args[router_key_word(keys, k)]));
    }
    takes_note(transaction);
    values_expect(transaction);
    used_share_note(router_transactions_of(router), transaction);
    /* Any other transaction neither takes locks nor runs again, so it need not wait for its turn. */
    bool takes_locks = (transaction->traits & ROUTER_WRITES) != 0 && spans_groups(transaction);
    transaction->writes_to_shards = takes_locks && transaction->traits == ROUTER_WRITES;
    transaction->takes_turns =
        takes_locks || transaction->publishes || (transaction->traits & ROUTER_COMPUTES) != 0;
    for (size_t i = 0; i < transaction->claim_count && has_collections &&
                       (transaction->traits & ROUTER_WRITES) != 0;
         i++)
        transaction->takes_turns |=
            router_key_is_used(router_transactions_of(router), transaction->claims[i].hash);
}

/* ---- Beginning and end ---- */

void router_transaction_park(struct router *router, struct router_transaction *transaction)
{
    struct router_transactions *all = router_transactions_of(router);
    TORC_ASSERT(transaction->batch == NULL);
    *(transaction->previous != NULL ? &transaction->previous->next : &all->first) =
        transaction->next;
    *(transaction->next != NULL ? &transaction->next->previous : &all->last) =
        transaction->previous;
}

static void enlist(struct router_transactions *all, struct router_transaction *transaction)
{
    transaction->previous = all->last;
    transaction->next = NULL;
    *(all->last != NULL ? &all->last->next : &all->first) = transaction;
    all->last = transaction;
    all->changed = true;
}

void router_transaction_resume(struct router *router, struct router_transaction *transaction)
{
    TORC_ASSERT(transaction->batch == NULL && transaction->waiter != NULL);
    enlist(router_transactions_of(router), transaction);
    transaction->call->started_us = router->now_us; /* Waiting does not make a command slow. */
    transaction->call->has_waits = false;
    transaction->deadline_us = router_deadline_us(router);
    transaction->batch_count_max = ROUTER_BATCH_COUNT_MAX;
    transaction->is_slow = false;
    transaction->long_since_us = transaction->long_conflicts = transaction->conflicts = 0;
    transaction->locks_since_unix_us = transaction->pattern_claim = 0;
    transaction->last_keys.size = 0;
}

void router_transaction_free(struct router *router, struct router_transaction *transaction)
{
    TORC_ASSERT(transaction->waiter == NULL);
    router_transaction_park(router, transaction);
    TORC_ASSERT(transaction->call->connection->transactions_size >= transaction->counted_size);
    transaction->call->connection->transactions_size -= transaction->counted_size;
    transaction->call->connection->may_block_count -= transaction->may_block;
    if (transaction->is_pipelined) {
        router->pipelined_count--;
        router->pipelined_size -= transaction->statements.bytes.size;
    }
    transaction->call->work = NULL;
    acl_user_release(transaction->user);
    if (transaction->receipt != NULL)
        router_receipt_free(router->allocator, transaction->receipt);
    router_statements_fini(&transaction->statements);
    base_builder_fini(&transaction->watches);
    base_builder_fini(&transaction->last_keys);
    base_builder_fini(&transaction->stops);
    base_builder_fini(&transaction->reply);
    base_builder_fini(&transaction->messages);
    base_builder_fini(&transaction->monitored);
    base_builder_fini(&transaction->called);
    base_free(router->allocator, transaction, sizeof(*transaction));
}

static void exec_show(struct router *router, const struct router_transaction *transaction)
{
    for (size_t i = 0; i < transaction->statements.count; i++) {
        const struct router_statement *statement = &transaction->statements.list[i];
        router_monitor_show(router, transaction->call->connection,
                            &(struct router_monitored){statement->command, statement->args,
                                                       statement->arg_count, statement->database});
    }
}

static size_t count_max_of(const struct router_transaction *transaction)
{
    return transaction->is_pipelined ? ROUTER_PIPELINED_COUNT_MAX : ROUTER_BATCH_COUNT_MAX;
}

static size_t count_in_window(const struct router_transaction *transaction)
{
    const struct router_booking *booking = &transaction->call->booking;
    size_t count_max = count_max_of(transaction);
    size_t most = booking->lane != NULL ? router_lane_batch_max(booking->lane) : SIZE_MAX;
    return most < count_max * booking->work ? 1 + most / booking->work : count_max;
}

/* Batches grow with the window. Only those of pipelines shrink with it, since each of their replies renews the deadline
 * of the later commands. */
size_t router_transaction_batch_max(const struct router_transaction *transaction)
{
    size_t first = transaction->is_pipelined ? 0 : transaction->first_window_count;
    if (first >= transaction->batch_count_max)
        return transaction->batch_count_max;
    size_t present = count_in_window(transaction);
    return base_earlier(present > first ? present : first, transaction->batch_count_max);
}

BASE_COUNTER(
    router_stats, pipelined, "commands_batched_for_order", TOTAL, "commands",
    "Commands of pipelines that went in batches, so that they took effect in their order.");

void router_transaction_new(struct router *router, struct router_connection *connection,
                            const struct router_command_table *table,
                            const struct router_command *command, enum router_transaction_kind kind,
                            const struct router_call_type *type)
{
    bool is_exec = kind == ROUTER_OF_EXEC;
    struct router_transactions *all = router_transactions_of(router);
    struct base_builder empty = base_builder_empty(router->allocator);
    struct router_transaction *transaction = base_alloc(router->allocator, sizeof(*transaction));
    *transaction = (struct router_transaction){
        .call = router_command_call(router, connection, command, type),
        .statements = router_statements_take(table, &connection->queued),
        .watches = is_exec ? connection->watches : empty,
        .is_exec = is_exec,
        .is_pipelined = kind == ROUTER_OF_PIPELINE,
        .may_block = kind == ROUTER_OF_BLOCKING,
        .user = acl_user_hold(connection->user),
        .deadline_us = router_deadline_us(router),
        .code_asked_us = router->now_us,
        .last_keys = empty,
        .stops = empty,
        .reply = empty,
        .messages = empty,
        .monitored = empty,
        .called = empty,
    };
    if (is_exec)
        connection->watches = empty;
    enlist(all, transaction);
    transaction->call->work = transaction;
    transaction->call->pending = transaction->call->part_count = 1;
    transaction->counted_size = sizeof(*transaction) + transaction->statements.bytes.capacity +
                                transaction->statements.list_size + transaction->watches.capacity;
    connection->transactions_size += transaction->counted_size;
    connection->may_block_count += transaction->may_block;
    router->stats.transactions += !transaction->is_pipelined;
    if (transaction->is_pipelined) {
        router->stats.pipelined++;
        router->pipelined_count++;
        router->pipelined_size += transaction->statements.bytes.size;
    }
    transaction->batch_count_max = count_max_of(transaction);
    transaction->first_window_count = count_in_window(transaction);
    if (is_exec && transaction->user != NULL)
        exec_check(router, transaction);
    analyse(router, transaction);
    if (transaction->is_pipelined && transaction->claim_count > 0)
        transaction->deadline_us = router_courier_deadline_us(
            router->courier, transaction->claims[0].group, connection->heard_us);
    if (is_exec && router_is_monitored(router))
        exec_show(router, transaction);
}

void router_transaction_forget_run(struct router_transaction *transaction)
{
    transaction->is_void = transaction->has_taken = transaction->has_written = false;
    transaction->script_has_removed = false;
    if (!TORC_MUTANT(RERUN_KEEPS_REPLY))
        transaction->reply.size = 0;
    transaction->messages.size = transaction->monitored.size = transaction->called.size = 0;
    transaction->lookups = (struct router_lookups){0};
}

/* Queues also pop by a read and a removal, as with LRANGE and LTRIM. A script that returns no string has nothing to
 * lose by that. A receipt is a second copy. */
bool router_transaction_hands_out(const struct router_transaction *transaction)
{
    const struct base_builder *reply = &transaction->reply;
    return transaction->receipt == NULL &&
           (transaction->takes || transaction->has_taken || transaction->reads_and_removes ||
            (transaction->script_has_removed && reply->size > 0 &&
             memchr(reply->data, '$', reply->size) != NULL));
}

/* This holds for any protocol. A BLMOVE that may not wait replies a null string, and the other commands a null array. */
bool router_transaction_found_nothing(const struct router_transaction *transaction)
{
    struct base_bytes reply = base_builder_bytes(&transaction->reply);
    return base_bytes_equal(reply, base_bytes_text("*-1\r\n")) ||
           base_bytes_equal(reply, base_bytes_text("$-1\r\n")) ||
           base_bytes_equal(reply, base_bytes_text("_\r\n"));
}

void router_transaction_decline(struct router_transaction *transaction)
{
    TORC_ASSERT((transaction->traits & ROUTER_IS_CONDITIONAL) != 0);
    transaction->is_void = true;
    if (transaction->is_exec)
        router_reply_null_array(&transaction->reply, transaction->call->protocol);
    else
        router_results_decline(&transaction->reply);
}

static void finish(struct router *router, struct router_transaction *transaction)
{
    struct router_call *call = transaction->call;
    TORC_ASSERT(call->pending == 1); /* The courier must not have a request of the call. */
    router_transaction_free(router, transaction);
    call->pending = 0;
    router_call_finish(router, call);
}

/* In a list of insertions, this follows the `size` bytes that belong at `at` in a reply. */
struct insertion {
    size_t at, size;
};

/* Ends the insertion whose bytes begin at `first` in the list. Returns their number. */
static size_t insertion_end(struct base_builder *list, size_t first, size_t at)
{
    const struct insertion insertion = {at, list->size - first};
    base_builder_append(list, base_bytes_of(&insertion, sizeof(insertion)));
    return insertion.size;
}

/* Works in place from the end, since a copy of a large reply into new memory would hold up other clients. */
static void insertions_make(struct base_builder *reply, struct base_bytes list, size_t size)
{
    size_t end = reply->size;
    base_builder_reserve(reply, end + size);
    uint8_t *data = base_builder_resize(reply, end + size);
    for (struct insertion last; list.size > 0; end = last.at) {
        memcpy(&last, list.data + list.size - sizeof(last), sizeof(last));
        list.size -= sizeof(last) + last.size;
        memmove(data + last.at + size, data + last.at, end - last.at);
        size -= last.size;
        memcpy(data + last.at + size, list.data + list.size, last.size);
    }
}

/* Runs the LOCAL commands of an EXEC, and puts their replies between the others. They run only now,
 * since the transaction might have run several times, or failed. */
static void exec_complete(struct router *router, struct router_transaction *transaction)
{
    struct router_connection *connection = transaction->call->connection;
    struct base_builder list = base_builder_empty(router->allocator);
    router_reply_array(&list, transaction->statements.count);
    size_t size = insertion_end(&list, 0 /* first */, 0 /* at */);
    for (size_t i = 0, at = 0; i < transaction->statements.count; i++) {
        const struct router_statement *statement = &transaction->statements.list[i];
        size_t first = list.size;
        if (statement->reply_end > at) {
            if (router_error_count_at(router, &transaction->reply, at))
                router_counts_of(router, statement->command)->failed++;
            at = statement->reply_end;
            continue;
        }
        if (size > LOCAL_REPLIES_SIZE_MAX)
            router_local_fail(&(struct router_local){.router = router, .out = &list},
                              "ERR not run: replies to commands without keys have passed 16 MiB");
        else if (!router_is_closed(connection))
            router_statement_run_local(router, connection, statement, &list);
        /* The stand-in of a denied command has no name, and no row in the table. */
        if (list.size > first && list.data[first] == '-' && statement->command->name[0] != '\0')
            router_counts_of(router, statement->command)->failed++;
        size += insertion_end(&list, first, at);
    }
    insertions_make(&transaction->reply, base_builder_bytes(&list), size);
    base_builder_fini(&list);
}

/* Moves a large reply instead of copying it, when nothing is before it. */
static void reply_give(struct base_builder *reply, struct base_builder *out)
{
    enum { COPIED_SIZE_MAX = 1 << 20 };
    if (out->size > 0 || reply->size <= COPIED_SIZE_MAX) {
        base_builder_append(out, base_builder_bytes(reply));
        return;
    }
    struct base_builder empty = *out;
    *out = *reply;
    *reply = empty;
}

void router_transaction_publish(struct router *router, struct router_transaction *transaction,
                                const struct router_statement *statement, struct base_builder *out)
{
    struct router_connection *connection = transaction->call->connection;
    const struct wire_published message =
        router_pubsub_message(statement->command, statement->args);
    const char *refusal = router_pubsub_refusal(&message);
    if (refusal != NULL) {
        router_reply_error(out, refusal);
        return;
    }
    wire_published_append(&transaction->messages, &message);
    transaction->has_publish = true;
    router_reply_integer(out, (int64_t)router_pubsub_receivers(router, connection, &message));
}

void router_transaction_count_run(struct router *router,
                                  const struct router_transaction *transaction)
{
    router->stats.hits += transaction->lookups.hits;
    router->stats.misses += transaction->lookups.misses;
    if (transaction->called.size > 0)
        router_activity_count_notes(&router->command_state->activity,
                                    &router->command_state->latency,
                                    base_builder_bytes(&transaction->called));
}

void router_transaction_succeed(struct router *router, struct router_transaction *transaction)
{
    struct router_connection *connection = transaction->call->connection;
    if (transaction->is_exec && !transaction->is_void)
        exec_complete(router, transaction);
    connection->reply_size_mean = connection->reply_size_mean / 2 + transaction->reply.size / 2;
    if (transaction->is_pipelined || (transaction->is_exec && transaction->has_ranges))
        connection->batched_reply_size += transaction->reply.size / REPLY_SIZE_WEIGHT -
                                          connection->batched_reply_size / REPLY_SIZE_WEIGHT;
    connection->progress_us = router->now_us;
    transaction->call->has_failed = router_error_count_at(router, &transaction->reply, 0 /* at */);
    if (transaction->is_pipelined && transaction->call->command->local != NULL &&
        !transaction->publishes) {
        router_statement_run_local(router, connection, &transaction->statements.list[0],
                                   &transaction->reply);
        transaction->call->has_failed = transaction->reply.data[0] == '-';
    }
    router_transaction_count_run(router, transaction);
    if (transaction->monitored.size > 0)
        router_monitor_send(router, base_builder_bytes(&transaction->monitored));
    reply_give(&transaction->reply, router_call_out(transaction->call));
    finish(router, transaction);
}

void router_transaction_fail(struct router *router, struct router_transaction *transaction,
                             const struct router_outcome *outcome)
{
    struct router_outcome own = *outcome;
    TORC_ASSERT(own.type != 0 && own.type != ROUTER_ANSWERED);
    if (own.type == ROUTER_UNKNOWN && (transaction->traits & ROUTER_WRITES) == 0)
        own.type = ROUTER_NOTHING_DONE;
    if (router_transaction_lacks_leader(router, transaction))
        transaction->call->connection->progress_us = router->now_us;
    router_call_tally(transaction->call, &own);
    router_command_error(router, transaction->call, router_call_out(transaction->call));
    finish(router, transaction);
}
