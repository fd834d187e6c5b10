/*
 * router/transaction/check -- the invariants of transactions and batches, as assertions. README.md draws the
 * states that they describe. Only router_check calls them, so they may take time.
 */
#ifndef TORC_ROUTER_TRANSACTION_CHECK_H
#define TORC_ROUTER_TRANSACTION_CHECK_H

#include "router/router.h"

/* Also checks the waiters and the catalog. The router must not be inside one of its functions. */
void router_transactions_check(const struct router *router);

#endif /* TORC_ROUTER_TRANSACTION_CHECK_H */
