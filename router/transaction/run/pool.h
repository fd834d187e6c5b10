/*
 * router/transaction/run/pool -- bounds the memory of all workspaces together.
 *
 * Workspaces share a pool of transaction_size_max bytes. A batch that outgrows the pool frees its values,
 * and its transaction waits to run again. If it kept them while it waits, batches could wait for each
 * other for ever. One batch at a time runs outside the pool, so even the largest transaction gets its turn.
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_POOL_H
#define TORC_ROUTER_TRANSACTION_RUN_POOL_H

#include "router/transaction/state/batch.h"

/* Whether there is memory for a waiting transaction to begin. */
bool router_pool_admits(const struct router *router, const struct router_transaction *transaction);
/* Gives a new batch the memory that its admitted transaction has waited for. */
void router_pool_enter(struct router_batch *batch, const struct router_transaction *transaction);
void router_pool_leave(struct router_batch *batch);
/* Counts the workspace of a batch that has not sent its commit. False: the batch overflows, and its
 * values are freed. A paused command is stopped before, and no other may be in the middle of its run. */
bool router_pool_holds(struct router_batch *batch);
/* Has the one transaction of a batch that lacks room wait for memory. */
void router_pool_wait(struct router_batch *batch);

#endif /* TORC_ROUTER_TRANSACTION_RUN_POOL_H */
