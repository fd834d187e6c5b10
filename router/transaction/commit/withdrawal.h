/*
 * router/transaction/commit/withdrawal -- keeps a transaction from removing data for a client that would not get it.
 *
 * A transaction whose only writes are *takes* (router_command_takes) is withdrawn if its client has departed,
 * or if it is a blocking command whose timeout has passed. The courier asks right before it sends a commit.
 * The batch then breaks up, and its other transactions run again. A transaction with takes and other writes is
 * withdrawn only if its client has given up waiting, since a client that closes at once relies on those writes.
 *
 * For a client that is still there, the commit of such a transaction waits for its outcome beyond the deadline.
 */
#ifndef TORC_ROUTER_TRANSACTION_COMMIT_WITHDRAWAL_H
#define TORC_ROUTER_TRANSACTION_COMMIT_WITHDRAWAL_H

#include "router/transaction/state/batch.h"

/* For the type of a transaction's call. */
bool router_withdrawal_is_due(const struct router *router, const struct router_call *call,
                              bool may_have_run);
bool router_withdrawal_needs_outcome(const struct router *router, const struct router_call *call);

/* Whether the courier has withdrawn the batch's commit. */
bool router_withdrawal_has_happened(const struct router_batch *batch);
/* Marks the transactions of such a batch that must not run again. */
void router_withdrawal_mark(struct router_batch *batch);

/* Ends the withdrawn transactions that are in no batch. */
void router_withdrawals_end(struct router *router);

#endif /* TORC_ROUTER_TRANSACTION_COMMIT_WITHDRAWAL_H */
