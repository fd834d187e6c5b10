/*
 * router/transaction/commit/messages -- publishes the messages of a batch in the order of the commits
 * (docs/understand/pubsub.md#tickets).
 *
 * A batch with messages holds a ticket on all its keys from before its commit until the sequencer has the messages. So of
 * two such commits on a common key, the first has published before the second can begin. The replies wait until the
 * messages have their place. A batch publishes at most once, and never runs again after that.
 */
#ifndef TORC_ROUTER_TRANSACTION_COMMIT_MESSAGES_H
#define TORC_ROUTER_TRANSACTION_COMMIT_MESSAGES_H

#include "router/transaction/state/batch.h"

/* Asks for a ticket before the batch reads or sends anything, if it will probably need one. True: it has to wait.
 * With `publishing.probes` it has not asked yet. The caller sends the read in transactions->ops, and then calls again. */
bool router_messages_ask_first(struct router_batch *batch);
/* The same after the run, for the keys that the batch has no ticket for. */
bool router_messages_ask_after_run(struct router_batch *batch);

/* Publishes the messages of a batch that has taken effect, unless it has done so. True: the replies have to wait, and
 * the batch becomes ready again. */
bool router_messages_hold(struct router_batch *batch);
/* The outcome of the commit is unknown, so the subscribers of its messages must lose their connections. */
void router_messages_lose(struct router_batch *batch);
/* Gives the tickets back. */
void router_messages_end(struct router_batch *batch);

/* Makes the batches ready whose wait is over. */
void router_messages_turn(struct router *router);
uint64_t router_messages_wake_at_us(const struct router *router);

#endif /* TORC_ROUTER_TRANSACTION_COMMIT_MESSAGES_H */
