/*
 * router/transaction/run/listing -- commands over all keys inside a transaction.
 *
 * Each first has its pattern locked (state/patterns.h), so that what it finds stays true until the commit. It then
 * walks as it always does, and sees the transaction's own writes too. FLUSHDB and FLUSHALL list the keys and delete
 * them in the workspace, so that they take effect with the rest.
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_LISTING_H
#define TORC_ROUTER_TRANSACTION_RUN_LISTING_H

#include "router/transaction/state/batch.h"

enum router_progress router_listing_run(const struct router_execution *execution);

#endif /* TORC_ROUTER_TRANSACTION_RUN_LISTING_H */
