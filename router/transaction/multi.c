#include "router/transaction/multi.h"

#include "lib/wire/replies.h"
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/command/users/users.h"
#include "router/resp/reply.h"
#include "router/transaction/scheduler.h"
#include "router/transaction/state/transaction.h"

enum router_begun router_multi_queue(struct router *router, struct router_connection *connection,
                                     const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    struct router_multi *multi = &connection->multi;
    const uint32_t subscribes = ROUTER_FLAG_PUBSUB | ROUTER_FLAG_NOSCRIPT;
    bool allowed = (command->flags & subscribes) != subscribes &&
                   (command->flags & (ROUTER_FLAG_NO_MULTI | ROUTER_FLAG_SETS_REPLIES)) == 0 &&
                   command->begin == NULL &&
                   !router_guard_bars_from_multi(
                       router, &(struct router_words){command, resp->args, resp->arg_count});
    if (!allowed || connection->queued.size > router->config.transaction_size_max) {
        multi->failed = true;
        return router_fail_text(router, connection,
                                allowed ? WIRE_REPLY(LARGE_QUEUE)
                                        : "ERR Command not allowed inside a transaction");
    }
    if (!multi->failed)
        router_statement_append(router_table(router), &connection->queued,
                                &(struct router_statement){.command = command,
                                                           .args = resp->args,
                                                           .arg_count = resp->arg_count,
                                                           .database = multi->database});
    if (command->local == router_local_select)
        (void)router_database_read(router, resp->args[1], &multi->database);
    multi->count++;
    multi->writes |= (command->flags & (ROUTER_FLAG_WRITE | ROUTER_FLAG_MAY_WRITE)) != 0;
    multi->runs_alone |= command->code != NULL ||
                         (router_command_is_local(command) &&
                          (command->flags & (ROUTER_FLAG_AFTER_COMMIT | ROUTER_FLAG_BATCHED)) == 0);
    router_reply_simple(router_reply_begin(router, connection), "QUEUED");
    return ROUTER_BEGUN_REPLIED;
}

enum router_begun router_exec_begin(struct router *router, struct router_connection *connection,
                                    const struct router_command *command)
{
    enum router_begun begun = ROUTER_BEGUN_REPLIED;
    if (!connection->multi.open)
        return router_fail_text(router, connection, "ERR EXEC without MULTI");
    if (connection->multi.failed) {
        router_fail_text(router, connection,
                         "EXECABORT Transaction discarded because of previous errors.");
    } else if (connection->watch_failed) {
        router_reply_null_array(router_reply_begin(router, connection), connection->protocol);
    } else if (router_admit(router, connection, 1 /* operation */, 0 /* bytes */)) {
        router_transaction_of_exec(router, connection, command);
        connection->last_call->delayed_size =
            strlen("+OK\r\n") + connection->multi.count * strlen("+QUEUED\r\n");
        if (connection->multi.runs_alone)
            router_call_run_alone(connection->last_call);
        begun = ROUTER_BEGUN_CALL;
    } else {
        return ROUTER_BEGUN_LATER;
    }
    router_multi_discard(connection);
    return begun;
}

/* ---- WATCH ---- */

static void watch_end(struct router *router, struct router_call *call)
{
    /* A client that has sent its EXEC already relies on the WATCH. So that EXEC must not run. */
    call->connection->watch_failed |= call->tally.answered < call->part_count;
    if (call->tally.answered < call->part_count)
        router_command_error(router, call, router_call_out(call));
    else
        router_reply_simple(router_call_out(call), "OK");
    router_call_finish(router, call);
}

/* `part` is the place of the key's CHECK, which now gets its version. */
static void watch_done(struct router *router, struct router_call *call, uint32_t part,
                       const struct router_outcome *outcome)
{
    struct base_builder *watches = &call->connection->watches;
    struct wire_op check;
    router_call_tally(call, outcome);
    if (outcome->type == ROUTER_ANSWERED && router_ops_next(watches, &(size_t){part}, &check)) {
        bool absent = outcome->result->kind == WIRE_RESULT_NIL;
        check.a = outcome->result->version;
        check.flags = WIRE_OP_WATCH;
        check.condition = absent ? WIRE_IF_ABSENT : WIRE_IF_VERSION;
        check.b = outcome->swaps;
        wire_op_write(watches->data + part, watches->size - part, &check);
    }
    if (call->pending == 0)
        watch_end(router, call);
}

enum router_begun router_watch_begin(struct router *router, struct router_connection *connection,
                                     const struct router_command *command)
{
    static const struct router_call_type type = {.done = watch_done};
    const struct router_resp *resp = &connection->resp;
    if (connection->multi.open)
        return router_fail_text(router, connection, "ERR WATCH inside MULTI is not allowed");
    if (resp->arg_count > ROUTER_TRANSACTION_KEYS_MAX ||
        connection->watches.size > router->config.transaction_size_max) {
        connection->watch_failed = true;
        return router_fail_text(router, connection, WIRE_REPLY(MANY_WATCHES));
    }
    if (!router_admit(router, connection, 1 /* operation */, 0 /* bytes */))
        return ROUTER_BEGUN_LATER;
    struct router_call *call = router_command_call(router, connection, command, &type);
    router_call_run_alone(call);
    router_courier_set_arrival(router->courier, connection->heard_us);
    call->pending = 1; /* An outcome may come at once, and must not end the call yet. */
    for (size_t i = 1; i < resp->arg_count; i++) {
        if (resp->args[i].size > router_key_size_max(router_limits(router)))
            continue;
        struct base_bytes key = router_key_in(router, connection->database, resp->args[i]);
        uint32_t part = (uint32_t)connection->watches.size;
        router_ops_append(
            &connection->watches,
            &(struct wire_op){.type = WIRE_OP_CHECK, .condition = WIRE_IF_VERSION, .key = key});
        call->pending++;
        call->part_count++;
        const struct wire_op stat = {.type = WIRE_OP_STAT, .flags = WIRE_OP_WATCH, .key = key};
        router_courier_add(router->courier, connection->id, &stat, call, part);
    }
    if (--call->pending == 0)
        watch_end(router, call);
    return ROUTER_BEGUN_CALL;
}
