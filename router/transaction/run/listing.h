/*
 * router/transaction/run/listing -- commands over all keys inside a transaction.
 *
 * They walk as they always do, and see the transaction's own writes too. The commit does not check what
 * they have found, so they are not isolated from keys that other clients add or delete meanwhile. But a
 * SWAPDB has the transaction run again. FLUSHDB and FLUSHALL list the keys and delete them in the
 * workspace, so that they take effect with the rest.
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_LISTING_H
#define TORC_ROUTER_TRANSACTION_RUN_LISTING_H

#include "router/transaction/state/batch.h"

enum router_progress router_listing_run(const struct router_execution *execution);

#endif /* TORC_ROUTER_TRANSACTION_RUN_LISTING_H */
