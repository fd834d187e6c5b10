/*
 * router/dispatch/dispatch_int -- what dispatch.c uses of the other files of this folder.
 */
#ifndef TORC_ROUTER_DISPATCH_DISPATCH_INT_H
#define TORC_ROUTER_DISPATCH_DISPATCH_INT_H

#include "router/command/command_int.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"

/* ---- router.c ---- */

struct router_courier_sink router_sink(struct router *router);
/* All of router_new and router_free but the courier and the relay, which the caller sets first and frees. */
void router_init(struct router *router, const struct base_allocator *allocator,
                 const struct router_config *config);
void router_fini(struct router *router);

/* ---- keys.c ---- */

static inline bool router_command_is_exec(const struct router_command *command)
{
    return command->begin == router_exec_begin;
}

/* Begins a command on keys, a script, an EXEC, or a LOCAL command that joins a batch. */
router_begin_function router_key_begin;

/* ---- way.c ---- */

enum router_way {
    ROUTER_WAY_OPERATION, /* Its one operation goes straight to the courier. */
    ROUTER_WAY_PIPELINED, /* It is a transaction only to keep its place in its pipeline. */
    ROUTER_WAY_TRANSACTION,
    ROUTER_WAY_UNBLOCKED, /* It is a blocking command that tries in its pipeline's batch. */
};

/* Whether the connection's command is a list of operations that shards can run. Only such a command has a plan. */
bool router_way_has_plan(const struct router *router, const struct router_connection *connection,
                         const struct router_command *command);
/* `plan` NULL: the command has none. */
enum router_way router_way_of(struct router *router, const struct router_connection *connection,
                              const struct router_command *command, const struct router_plan *plan);

/* ---- order.c ---- */

/* Whether a command that could be a single operation must go as a transaction, to keep its place in its pipeline. */
bool router_order_batches(const struct router *router, const struct router_connection *connection,
                          const struct router_command *command, const struct router_plan *plan);
/* Whether a LOCAL or blocking command joins the batch of its pipeline, and so does not wait for the earlier commands. */
bool router_order_runs_as_in_multi(struct router *router,
                                   const struct router_connection *connection,
                                   const struct router_command *command);
/* Whether the connection's next write must go as a transaction, to stay behind its earlier ones. */
bool router_order_joins(const struct router_connection *connection);
/* The courier's sequence for a single operation that router_order_admit has let begin. `key` is as nodes store it. */
uint64_t router_order_sequence(const struct router_connection *connection, struct base_bytes key);
/* Whether the command may begin beside the connection's calls. False: the connection waits. */
bool router_order_admit(const struct router *router, struct router_connection *connection,
                        const struct router_command *command, bool is_transaction);
/* Whether a LOCAL command waits for the connection's calls. */
bool router_order_holds_local(const struct router *router,
                              const struct router_connection *connection,
                              const struct router_command *command);

/* ---- lanes.c ---- */

/* Both return true if the command does not begin, because its shard is overloaded. It then waits, or has its error. */
bool router_lanes_intercept_plan(struct router *router, struct router_connection *connection,
                                 const struct router_command *command,
                                 const struct router_plan *plan, enum router_begun *ret_begun);
bool router_lanes_intercept_transaction(struct router *router, struct router_connection *connection,
                                        const struct router_command *command,
                                        enum router_begun *ret_begun);

/* ---- changes.c ---- */

/* For the courier's sink. */
void router_report_take(void *router, uint32_t group, const struct wire_answer *answer);
/* Call it before the turn's commands are settled. */
void router_reports_resume(struct router *router);
/* Call it after them. Returns when the next turn is due. */
uint64_t router_reports_turn(struct router *router);

#endif /* TORC_ROUTER_DISPATCH_DISPATCH_INT_H */
