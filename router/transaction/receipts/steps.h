/*
 * router/transaction/receipts/steps -- what transactions do to the stored receipt of a blocking pop (docs/understand/pops.md#receipts).
 *
 * The pop's own transaction stores the receipt. Each later step is a transaction without a client. Every step
 * reads the index, and its commit checks the index. So of all drops and returns of a receipt, by whichever
 * routers, exactly one takes effect.
 */
#ifndef TORC_ROUTER_TRANSACTION_RECEIPTS_STEPS_H
#define TORC_ROUTER_TRANSACTION_RECEIPTS_STEPS_H

#include "router/transaction/state/batch.h"
#include "router/transaction/state/receipt.h"

/* Whether the setting asks for receipts, and there is a map. */
bool router_receipts_are_on(const struct router *router);

/* Gives a blocking command a receipt if it needs one now, and takes it away if not. */
void router_receipt_prepare(struct router *router, struct router_transaction *transaction);
/* Gives a transaction the receipt, and has it claim the index. */
void router_receipt_attach(struct router *router, struct router_transaction *transaction,
                           struct router_receipt *receipt);

/* Wants the rows that the step will read. */
void router_receipt_want(struct router_batch *batch, const struct router_receipt *receipt);
/* In place of router_execute, for a blocking command and for a transaction with a receipt. */
enum router_progress router_receipt_run(const struct router_execution *execution);

#endif /* TORC_ROUTER_TRANSACTION_RECEIPTS_STEPS_H */
