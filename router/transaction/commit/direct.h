/*
 * router/transaction/commit/direct -- runs a batch whose operations are all known beforehand. They are
 * one request: first the checks, then the operations of each command in their order.
 */
#ifndef TORC_ROUTER_TRANSACTION_COMMIT_DIRECT_H
#define TORC_ROUTER_TRANSACTION_COMMIT_DIRECT_H

#include "router/transaction/state/batch.h"

/* Whether the operations of so many transactions with these traits can simply go into one request. */
bool router_direct_runs(unsigned traits, size_t count);
void router_direct_send(struct router_batch *batch);
/* Appends the operations of one transaction, and returns their number. Stops beyond transaction_size_max. */
size_t router_direct_append(struct router_batch *batch,
                            const struct router_transaction *transaction, struct base_builder *ops);
/* Makes the reply of one transaction from an answer with only its results. */
void router_direct_reply(struct router_batch *batch, struct router_transaction *transaction,
                         const struct wire_answer *answer);
/* Makes the replies of all transactions. */
void router_direct_answered(struct router_batch *batch, const struct wire_answer *answer);

#endif /* TORC_ROUTER_TRANSACTION_COMMIT_DIRECT_H */
