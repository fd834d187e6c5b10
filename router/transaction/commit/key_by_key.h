/*
 * router/transaction/commit/key_by_key -- runs a DEL, UNLINK, EXISTS, TOUCH or MSET whose keys have too
 * large values for one request. Only nodes know these sizes, so the command has begun as a transaction.
 * It stays one for the scheduler, so that later commands of its connection wait for it.
 */
#ifndef TORC_ROUTER_TRANSACTION_COMMIT_KEY_BY_KEY_H
#define TORC_ROUTER_TRANSACTION_COMMIT_KEY_BY_KEY_H

#include "router/transaction/state/batch.h"

/* Whether a batch that has overflown is one command that may take effect key by key. */
bool router_key_by_key_takes(const struct router_batch *batch);
void router_key_by_key_send(struct router_batch *batch);
/* Takes the outcome for one key. The last one makes the reply. */
void router_key_by_key_done(struct router_batch *batch, const struct router_outcome *outcome);

#endif /* TORC_ROUTER_TRANSACTION_COMMIT_KEY_BY_KEY_H */
