/*
 * router/dispatch/way -- chooses how a command on keys reaches the shards.
 *
 *     command ──▶ a single operation ─────────────────────────────────────────▶ one shard
 *            └──▶ a transaction ──▶ the scheduler ──▶ a round ────────────────▶ its shards, without a vote
 *                                                └──▶ a batch that shards run ─▶ one request, or two-phase commit
 *                                                └──▶ a batch that the router runs: reads, then a commit with checks
 *
 * This file makes the first choice, from the command and its connection. The second one depends on what all connections
 * have sent in the turn, so `join` in router/transaction/scheduler.c makes it at the turn's end.
 */
#include "router/command/key/call.h"
#include "router/command/key/executor.h"
#include "router/dispatch/dispatch_int.h"
#include "router/transaction/scheduler.h"

bool router_way_has_plan(const struct router *router, const struct router_connection *connection,
                         const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    return (command->plan != NULL || command->computation != NULL) &&
           !router_command_needs_router(router, command, resp->args, resp->arg_count);
}

enum router_way router_way_of(struct router *router, const struct router_connection *connection,
                              const struct router_command *command, const struct router_plan *plan)
{
    if (plan == NULL && router_order_runs_as_in_multi(router, connection, command))
        return command->local != NULL ? ROUTER_WAY_PIPELINED : ROUTER_WAY_UNBLOCKED;
    /* The router computes it: a script, an EXEC, or a command that no shard can run. */
    if (plan == NULL || command->computation != NULL || router_plan_needs_router(plan))
        return ROUTER_WAY_TRANSACTION;
    /* Its keys must change or be read at one instant. */
    if (plan->op_count > 1 || plan->if_all != WIRE_IF_ALWAYS)
        return ROUTER_WAY_TRANSACTION;
    /* Only a run on the router shows which notifications it causes. */
    if (router_transactions_notify(router, command))
        return ROUTER_WAY_TRANSACTION;
    /* The courier would keep it behind earlier commands on its own key only. */
    if (router_order_batches(router, connection, command, plan))
        return ROUTER_WAY_PIPELINED;
    /* Only a transaction can run again on the router, if the shard finds the range too large. */
    if (router_command_has(command, COLLECTION_RANGE))
        return ROUTER_WAY_TRANSACTION;
    /* In the weaker orders, a worker must not pop a job's name before the job is written. */
    if (plan->writes && router_order_joins(connection))
        return ROUTER_WAY_TRANSACTION;
    /* Alone, it would make a transaction of this router on the same collection run again. */
    if (plan->writes && command->collection != COLLECTION_NO_COMMAND &&
        router_transactions_use(router, connection->database, connection->resp.args[1]))
        return ROUTER_WAY_TRANSACTION;
    return ROUTER_WAY_OPERATION;
}
