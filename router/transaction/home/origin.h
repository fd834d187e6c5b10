/*
 * router/transaction/home/origin -- hands the transactions of this router's clients to the homes of their keys
 * (docs/understand/hot-keys.md).
 *
 * The router first creates a *reply row* in the shard of the hot key. The home commits handed-over transactions only
 * while that row exists, and stores their replies in it. If an answer is missing, the router *recalls* its handovers: it
 * deletes the row, and gets the row's last value. A transaction with a reply in that value has taken effect. Any other
 * one has not and never will, so the router runs it itself.
 *
 * A recalled row takes no further handover. A handed-over transaction stays in the scheduler's list, without a batch.
 */
#ifndef TORC_ROUTER_TRANSACTION_HOME_ORIGIN_H
#define TORC_ROUTER_TRANSACTION_HOME_ORIGIN_H

#include "router/connection/remote.h"
#include "router/transaction/state/transaction.h"

/* For the scheduler's pass over the waiting transactions. True: the transaction is handed over, or follows one that is.
 * Either way no later transaction of its connection may join a batch.
 *
 * `is_first`: its connection has no earlier transaction. `*forming` belongs to the connection, and is NULL when the
 * pass begins. */
bool router_origin_hands_over(struct router *router, struct router_transaction *transaction,
                              bool is_first, struct router_handover **forming);
/* Sends the handovers of that pass, and the recalls that are due. Returns when the next turn is due. */
uint64_t router_origin_turn(struct router *router);
/* Takes a ROUTER_REMOTE_REPLIES, HOME_STOPS or HOME_WORKS. */
void router_origin_take(struct router *router, const struct router_remote *message);
/* After the connections are freed. */
void router_origin_free_all(const struct base_allocator *allocator,
                            struct router_transactions *all);

#endif /* TORC_ROUTER_TRANSACTION_HOME_ORIGIN_H */
