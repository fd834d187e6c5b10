#include "router/transaction/code/eval.h"

#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "lib/wire/replies.h"
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/command/local/monitor.h"
#include "router/command/local/time.h"
#include "router/command/users/users.h"
#include "router/courier/quotas.h"
#include "router/courier/users.h"
#include "router/resp/reply.h"
#include "router/transaction/run/execute.h"
#include "router/transaction/code/functions.h"
#include "router/transaction/code/scripts.h"
#include "router/transaction/run/predictor.h"
#include "router/transaction/run/slices.h"

enum {
    /* A script that stops more often, for a slice or for keys, leaves its batch. */
    SLOW_FROM_SLICES = 32,
    FIRST_KEY = 3,
    RUNS_MAX = 1024, /* Each has an interpreter and a stack. Further scripts wait. */
    LONG_WAIT_US = 100000,
};

void router_eval_end(struct router_batch *batch)
{
    struct router_eval *eval = &batch->eval;
    router_slices_stop(batch); /* A paused command borrows its words from the script. */
    router_transactions_of(batch->router)->run_count -= eval->run != NULL;
    if (eval->run !=
        NULL) /* libtorc lacks both functions, so it must not even call them with NULL. */
        router_script_run_free(eval->run);
    if (eval->script != NULL)
        router_script_release(eval->script);
    base_builder_clear(&eval->reply);
    for (size_t i = 0; i < ROUTER_SAMPLES_MAX && eval->samples[i].command != NULL; i++)
        base_builder_fini(&eval->samples[i].reply);
    *eval = (struct router_eval){.reply = eval->reply};
}

/* ---- Beginning ---- */

static const char *key_count_read(const struct router_statement *statement, int64_t *ret_count)
{
    if (!base_number_read(statement->args[2], ret_count))
        return statement->command->script == ROUTER_SCRIPT_BY_FUNCTION
                   ? "ERR Bad number of keys provided"
                   : "ERR value is not an integer or out of range";
    if (*ret_count > (int64_t)statement->arg_count - FIRST_KEY)
        return "ERR Number of keys can't be greater than number of args";
    return *ret_count < 0 ? "ERR Number of keys can't be negative" : NULL;
}

static bool fail(struct router *router, const char *text)
{
    base_builder_text(&router->scratch, text);
    return false;
}

/* For redis.acl_check_cmd. */
static bool allows(const void *context, const struct base_bytes *args, size_t arg_count)
{
    const struct router_batch *batch = context;
    struct router *router = batch->router;
    if (batch->current->user == NULL)
        return true;
    router->scratch.size = 0;
    const struct router_words words = {
        router_command_find_words(router_table(router), args, arg_count, &router->scratch), args,
        arg_count};
    return words.command != NULL && router_command_arity_fits(words.command, arg_count) &&
           router_guard_judge(router, batch->current->user, &words, batch->eval.database).denial ==
               ACL_ALLOWED;
}

/* Sets eval->script. False: the error is in router->scratch, or the batch wants rows. */
static bool script_find(const struct router_execution *execution)
{
    static const char missing[] = "NOSCRIPT No matching script. Please use EVAL.";
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    bool by_sha = statement->command->script == ROUTER_SCRIPT_BY_SHA;
    const char *error = by_sha && statement->args[1].size != ROUTER_SCRIPT_SHA_SIZE
                            ? missing
                            : key_count_read(statement, &(int64_t){0});
    if (error != NULL)
        return fail(batch->router, error);
    batch->eval.script =
        by_sha ? router_script_by_sha(batch, statement->args[1])
               : router_script_by_text(batch, statement->args[1], &batch->router->scratch);
    return batch->eval.script != NULL || fail(batch->router, by_sha ? missing : "");
}

static enum router_script_access access_of(const struct router_script *script,
                                           const struct router_function *function)
{
    if (function == NULL)
        return router_script_access(script);
    return (function->flags & ROUTER_FUNCTION_NO_WRITES) != 0 ? ROUTER_SCRIPT_NO_WRITES
                                                              : ROUTER_SCRIPT_WRITES;
}

/* Routers of the previous release pass 17 digits, and the scripts of all routers must name the same members. */
static bool passes_short_numbers(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    return map != NULL && map->feature_level >= CLUSTER_LEVEL_SAFE &&
           !router_replies_are_early(router);
}

/* False: the error is in router->scratch, or the batch wants rows. */
static bool begin(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router *router = execution->batch->router;
    struct router_eval *eval = &execution->batch->eval;
    const struct router_function *function = NULL;
    int64_t key_count;
    TORC_ASSERT(eval->run == NULL && execution->batch->slices == NULL);
    router->scratch.size = 0;
    router_scripts_set_version(router->command_state->scripts, router_redis_version(router));
    if (statement->command->script == ROUTER_SCRIPT_BY_FUNCTION) {
        function = router_function_find(execution->batch, statement->args[1], &router->scratch);
        if (function == NULL)
            return false;
        eval->script = router_script_hold(function->library);
    } else if (!script_find(execution)) {
        return false;
    }
    const char *error = key_count_read(statement, &key_count);
    if (error != NULL)
        return fail(router, error);
    enum router_script_access access = access_of(eval->script, function);
    eval->read_only = (statement->command->flags & ROUTER_FLAG_READONLY) != 0;
    if (eval->read_only && access == ROUTER_SCRIPT_WRITES)
        return fail(router, "ERR Can not execute a script with write flag using *_ro command.");
    eval->read_only |= access == ROUTER_SCRIPT_NO_WRITES;
    eval->statement = statement;
    eval->database = statement->database;
    eval->began_us = router->now_us;
    eval->lacks_map = router_courier_map(router->courier) == NULL;
    eval->run = router_script_run_new(
        eval->script, &(struct router_script_input){
                          .function = function,
                          .words = statement->args + FIRST_KEY,
                          .key_count = (size_t)key_count,
                          .word_count = statement->arg_count - FIRST_KEY,
                          .protocol = execution->protocol,
                          .passes_short_numbers = passes_short_numbers(router),
                          .allows = allows,
                          .context = execution->batch,
                          .seed = (uint32_t)base_prng_next(&router->command_state->prng)});
    TORC_ASSERT(router_transactions_of(router)->run_count < RUNS_MAX);
    router_transactions_of(router)->run_count++;
    return true;
}

/* ---- The script's commands ---- */

/* A script may name any key, so the check of its declared keys is not enough. */
static const char *denial_of(const struct router_batch *batch, const struct router_command *command)
{
    static const char *const texts[] = {
        [ACL_DENIED_DATABASE] = "ERR ACL failure in script: No permissions to access database",
        [ACL_DENIED_COMMAND] =
            "ERR The user executing the script can't run this command or subcommand",
        [ACL_DENIED_KEY] =
            "ERR The user executing the script can't access at least one of the keys "
            "mentioned in the command arguments",
        [ACL_DENIED_CHANNEL] = "ERR The user executing the script can't publish to the channel "
                               "mentioned in the command",
    };
    const struct router_words words = {command, batch->eval.step.args, batch->eval.step.arg_count};
    if (!router_users_are_known(batch->router) && router_guard_needs_users(&words))
        return ROUTER_USERS_UNKNOWN;
    /* The router of a guest records the denial. A guest may have begun before the first user was stored. */
    if (batch->current->guests != NULL && batch->current->user != NULL)
        return texts[router_guard_judge(batch->router, batch->current->user, &words,
                                        batch->eval.database)
                         .denial];
    return texts[router_guard_check(batch->router, batch->current->call->connection,
                                    batch->current->user, &words, batch->eval.database,
                                    ROUTER_IN_SCRIPT)];
}

static const char *refusal_of(const struct router_batch *batch,
                              const struct router_command *command)
{
    const struct router_eval *eval = &batch->eval;
    if (command == NULL)
        return "ERR Unknown Redis command called from script";
    if (!router_command_arity_fits(command, eval->step.arg_count))
        return "ERR Wrong number of args calling Redis command from script";
    if ((command->flags & ROUTER_FLAG_NOSCRIPT) != 0 || command->begin != NULL)
        return "ERR This Redis command is not allowed from script";
    const char *denial = batch->router->is_guarded ? denial_of(batch, command) : NULL;
    if (denial != NULL)
        return denial;
    if (eval->read_only && (command->flags & (ROUTER_FLAG_WRITE | ROUTER_FLAG_AFTER_COMMIT)) != 0)
        return "ERR Write commands are not allowed from read-only scripts.";
    /* An error after the first write would leave half of the script's work. */
    if (eval->has_written || (command->flags & ROUTER_FLAG_WRITE) == 0 ||
        !router_quotas_are_reached(batch->router->courier) ||
        !router_guard_finds_quota(
            batch->router, &(struct router_words){command, eval->step.args, eval->step.arg_count},
            eval->database, true /* begins_script */))
        return NULL;
    *base_builder_grow(&batch->router->scratch, 1) = 0;
    return (const char *)batch->router->scratch.data;
}

/* The command sees the script's protocol and database, and SELECT changes only the script's. */
static void call_local(struct router_batch *batch, const struct router_statement *statement)
{
    struct router_connection *connection = batch->current->call->connection;
    unsigned protocol = connection->protocol;
    uint8_t database = connection->database;
    connection->protocol = batch->eval.step.protocol;
    connection->database = batch->eval.database;
    router_statement_run_local(batch->router, connection, statement, &batch->eval.reply);
    batch->eval.database = connection->database;
    connection->protocol = protocol;
    connection->database = database;
}

/* Returns true if a script's TIME may run. A read brings the time. Without the time the whole transaction fails: an
 * error of the command would leave the script's earlier writes in place. A run with guesses never commits. */
static bool time_want(struct router_batch *batch)
{
    char name[BASE_NUMBER_SIZE_MAX];
    if (router_time_is_known(batch->router, batch->began_us) || batch->prediction.guess_count > 0)
        return true;
    (void)router_batch_row(batch, 0 /* database */, router_time_key(batch->router, name),
                           ROUTER_DEPTH_STAT);
    if (batch->space.wanted == NULL)
        router_batch_fail(batch, (struct router_outcome){.type = ROUTER_REFUSED,
                                                         .status = TORC_BUSY,
                                                         .reason = batch->no_time != NULL
                                                                       ? batch->no_time
                                                                       : ROUTER_TIME_UNKNOWN});
    return false;
}

static enum router_progress call(struct router_batch *batch)
{
    struct router_eval *eval = &batch->eval;
    if (eval->lacks_map && eval->step.has_number) { /* It runs again with the map. */
        batch->current->code_needs |= ROUTER_NEEDS_MAP;
        return router_batch_leave(batch, ROUTER_RETRY_SLOW);
    }
    batch->router->scratch.size = 0;
    const struct router_statement statement = {
        .command = router_command_find_words(router_table(batch->router), eval->step.args,
                                             eval->step.arg_count, &batch->router->scratch),
        .args = eval->step.args,
        .arg_count = eval->step.arg_count,
        .database = eval->database,
    };
    /* A command that has paused goes on, whatever has become of the user. */
    const char *refusal = batch->slices != NULL ? NULL : refusal_of(batch, statement.command);
    /* A script of another router goes back for what ACL LOG or the audit may record with its client. */
    if (batch->current->guests != NULL && (refusal != NULL || statement.command->walk != NULL))
        return router_batch_leave(batch, ROUTER_RETRY_SLOW);
    if (refusal != NULL) {
        router_reply_error(&eval->reply, refusal);
        if (statement.command != NULL)
            router_activity_note(&batch->current->called, statement.command, ROUTER_NOTED_REJECTED);
        return ROUTER_DONE;
    }
    if (router_time_is_told_by(statement.command) && !time_want(batch))
        return ROUTER_WAITS;
    enum router_progress progress = ROUTER_DONE;
    if ((statement.command->flags & ROUTER_FLAG_AFTER_COMMIT) != 0) {
        router_transaction_publish(batch->router, batch->current, &statement, &eval->reply);
    } else if (router_command_is_local(statement.command)) {
        call_local(batch, &statement);
    } else {
        const struct router_execution execution = {batch, &statement, eval->step.protocol,
                                                   &eval->reply};
        progress = router_predictor_after_call(&execution, router_execute(&execution));
    }
    if (progress != ROUTER_DONE)
        return progress;
    eval->has_written |= (statement.command->flags & ROUTER_FLAG_WRITE) != 0;
    bool has_failed = eval->reply.size > 0 && eval->reply.data[0] == '-';
    router_activity_note(&batch->current->called, statement.command,
                         has_failed ? ROUTER_NOTED_FAILED : ROUTER_NOTED_DONE);
    if (router_is_monitored(batch->router))
        router_monitor_keep(batch->router,
                            &(struct router_monitored){statement.command, statement.args,
                                                       statement.arg_count, statement.database},
                            &batch->current->monitored);
    return progress;
}

/* ---- Running ---- */

/* Ends the whole transaction with an error, and without effect. The workspace cannot take back the
 * writes of one transaction, so that needs a batch of its own. */
static enum router_progress abandon(struct router_batch *batch, struct base_bytes reply)
{
    if (!router_batch_go_alone(batch))
        return ROUTER_LEAVES;
    batch->current->is_void = true;
    batch->current->reply.size = 0;
    base_builder_append(&batch->current->reply, reply);
    if (batch->eval.killed) /* It must not run again, whatever has become of its keys. */
        batch->read_count = batch->reserved_group = batch->prediction.guess_count = 0;
    router_eval_end(batch);
    return ROUTER_DONE;
}

static enum router_progress steps_run(const struct router_execution *execution)
{
    struct router_batch *batch = execution->batch;
    struct router_eval *eval = &batch->eval;
    do {
        enum router_progress progress =
            eval->step.state == ROUTER_SCRIPT_CALLS ? call(batch) : ROUTER_DONE;
        while (progress == ROUTER_WAITS && router_predictor_at_script_stop(batch))
            progress = call(batch);
        if (progress != ROUTER_DONE)
            return progress;
        eval->step = router_script_run_step(eval->run, base_builder_bytes(&eval->reply));
        batch->work++;
        batch->space.copied += eval->reply.size;
        base_builder_clear(&eval->reply);
    } while (eval->step.state == ROUTER_SCRIPT_CALLS && !router_batch_is_spent(batch));
    if (eval->step.state == ROUTER_SCRIPT_FAILED)
        return abandon(batch, eval->step.reply);
    if (eval->step.state != ROUTER_SCRIPT_ENDED)
        return ROUTER_YIELDS;
    base_builder_append(execution->out, eval->step.reply);
    router_eval_end(batch);
    return ROUTER_DONE;
}

/* Scripts share the processor, so RUNS_MAX endless ones would keep all others out for RUNS_MAX times the
 * limit. While no place is free, the time since a script's beginning counts instead. */
static bool is_out_of_time(const struct router *router, const struct router_eval *eval)
{
    bool by_age = router->config.script_clock_us == NULL ||
                  router_transactions_of(router)->run_count == RUNS_MAX;
    return (by_age ? router->now_us - eval->began_us : eval->computed_us) >
           (uint64_t)router->config.script_time_max_ms * 1000;
}

bool router_eval_keeps_going(const struct router_batch *batch)
{
    const struct router *router = batch->router;
    return batch->eval.slices > SLOW_FROM_SLICES &&
           router->now_us - batch->eval.resumed_us <
               (uint64_t)router->config.courier.request_timeout_ms * 1000 / 2;
}

/* Scripts that wait for a key that stays locked, or for a shard that is down, would take all places. So
 * those that have waited long give up their places, and run again if their reads succeed. That happens to
 * a transaction only once, so that scripts also end when all reads are slow. */
static void waiters_displace(struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    if (router->now_us < all->displace_at_us)
        return;
    all->displace_at_us = router->now_us + LONG_WAIT_US / 4;
    for (struct router_transaction *at = all->first; at != NULL; at = at->next) {
        struct router_batch *batch = at->batch;
        if (batch == NULL || batch->current != at || batch->eval.run == NULL ||
            batch->eval.killed || batch->pending == 0 || batch->walk != NULL || at->was_displaced ||
            router->now_us - batch->eval.resumed_us < LONG_WAIT_US)
            continue;
        batch->is_displaced = at->was_displaced = true;
        router_eval_end(batch);
    }
}

enum router_progress router_eval_run(const struct router_execution *execution)
{
    struct router_batch *batch = execution->batch;
    struct router *router = batch->router;
    struct router_eval *eval = &batch->eval;
    if (eval->script == NULL && router_transactions_of(router)->run_count == RUNS_MAX)
        waiters_displace(router);
    if (eval->script == NULL && router_transactions_of(router)->run_count == RUNS_MAX)
        return ROUTER_YIELDS;
    if (eval->script == NULL && !begin(execution)) {
        if (eval->script == NULL && batch->space.wanted != NULL)
            return ROUTER_WAITS;
        if (batch->current->guests != NULL) /* Its own router may have the script. */
            return router_batch_leave(batch, ROUTER_RETRY_SLOW);
        router_reply_error_bytes(execution->out, base_builder_bytes(&router->scratch));
        router_eval_end(batch);
        return ROUTER_DONE;
    }
    if (eval->killed)
        return abandon(batch,
                       base_bytes_text("-ERR Script killed by user with SCRIPT KILL...\r\n"));
    if (router_courier_holds_map(
            router->courier)) /* The router serves nobody until it has ended. */
        return abandon(batch, base_bytes_text("-" ROUTER_USERS_UNKNOWN "\r\n"));
    if (is_out_of_time(router, eval) && !router_batch_is_long(batch))
        return abandon(
            batch, base_bytes_text("-BUSY Script ran for longer than the limit "
                                   "busy-reply-threshold and was stopped: nothing was done\r\n"));
    if (++eval->slices > SLOW_FROM_SLICES && !router_batch_go_alone(batch))
        return ROUTER_LEAVES;
    eval->resumed_us = router->now_us;
    uint64_t (*clock_us)(void) = router->config.script_clock_us;
    uint64_t from_us = clock_us != NULL ? clock_us() : 0;
    enum router_progress progress = steps_run(execution);
    if (clock_us != NULL && progress != ROUTER_DONE)
        eval->computed_us += clock_us() - from_us;
    return progress;
}

/* ---- SCRIPT KILL and FUNCTION KILL ---- */

static void slow_kill(struct router_local *local, bool kills_functions)
{
    bool any = false;
    for (struct router_transaction *at = router_transactions_of(local->router)->first; at != NULL;
         at = at->next) {
        if (router_transaction_runs_for_long(at) &&
            (router_script_library(at->batch->eval.script) != NULL) == kills_functions)
            any = at->batch->eval.killed = true;
    }
    if (any)
        router_local_ok(local);
    else
        router_local_fail(local, WIRE_REPLY(NOT_BUSY));
}

void router_local_script_kill(struct router_local *local)
{
    slow_kill(local, false /* kills_functions */);
}

void router_local_function_kill(struct router_local *local)
{
    slow_kill(local, true /* kills_functions */);
}
