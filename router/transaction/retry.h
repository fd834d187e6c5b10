/*
 * router/transaction/retry -- decides whether the transactions of a batch run again, and prepares them for it.
 * One table in retry.c has all reasons. attempt.c then frees the batch, and the scheduler forms new ones.
 *
 * A transaction runs again only if its attempt has certainly had no effect.
 */
#ifndef TORC_ROUTER_TRANSACTION_RETRY_H
#define TORC_ROUTER_TRANSACTION_RETRY_H

#include "router/transaction/state/batch.h"

/* For a batch with a setback, whose requests have ended. NONE: its transactions must end with an error. */
enum router_retry router_retry_reason(const struct router_batch *batch);
/* Counts the retry, and changes the transactions so that their next attempt goes better. */
void router_retry_prepare(struct router_batch *batch, enum router_retry reason);
/* Returns the reason's label in the metric transaction_retries_total. */
const char *router_retry_name(enum router_retry reason);

#endif /* TORC_ROUTER_TRANSACTION_RETRY_H */
