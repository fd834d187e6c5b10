/*
 * router/transaction/pipeline -- looks at the waiting commands of one connection together.
 *
 * In the strict order each command of a pipeline is a transaction (router/dispatch/order.c). One such command has one
 * key, takes no lock and never runs again. But the batch of all of them may need two-phase commit, or run on the
 * router. So the scheduler must treat the commands as it would treat one EXEC of them.
 */
#ifndef TORC_ROUTER_TRANSACTION_PIPELINE_H
#define TORC_ROUTER_TRANSACTION_PIPELINE_H

#include "router/transaction/state/transaction.h"

struct router_pipeline_plan {
    size_t count;
    bool fits_round; /* A round admits each of them. */
    bool only_reads; /* They read small values, and are the connection's last commands. */
};

/* `first` is a pipelined command that is about to begin a batch. Looks at it, and at the pipelined commands that will follow
 * it into that batch, up to `count_max` in all. Sets their `takes_turns` and `writes_to_shards`. */
struct router_pipeline_plan router_pipeline_plan(const struct router *router,
                                                 struct router_transaction *first,
                                                 size_t count_max);
/* Whether the connection's next few transactions of any kind, such as SETs and MGETs, write and use several shards, and a
 * round admits them all. */
bool router_pipeline_mixes(const struct router *router, const struct router_transaction *first);
/* Returns the connection's next transaction. NULL: there is none, or it is no pipelined command. */
struct router_transaction *router_pipeline_next(const struct router_transaction *transaction);
/* The error of a pipelined command whose time has passed before it was sent, while its shard had no leader. */
struct router_outcome router_pipeline_no_leader(const struct router_transaction *transaction);
/* `failed` was alone in its batch, and is about to get this error. Gives an error at once to the connection's waiting
 * commands that would fail for the same cause. Otherwise each of them would cut a batch in two, and take a round. */
void router_pipeline_share_failure(struct router *router, const struct router_transaction *failed,
                                   const struct router_outcome *failure);

#endif /* TORC_ROUTER_TRANSACTION_PIPELINE_H */
