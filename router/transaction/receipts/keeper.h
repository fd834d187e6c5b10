/*
 * router/transaction/receipts/keeper -- decides when a receipt is dropped, and when its elements go back.
 *
 * A router *holds* the receipts of its own clients until they show that they have the elements. It also reads
 * all indexes every second, and recovers the receipts that no router has dropped in time. Times only choose
 * between a duplicate and a delay: an element is lost only by a drop, and a drop follows the written reply.
 */
#ifndef TORC_ROUTER_TRANSACTION_RECEIPTS_KEEPER_H
#define TORC_ROUTER_TRANSACTION_RECEIPTS_KEEPER_H

#include "router/transaction/receipts/steps.h"

enum {
    ROUTER_RECEIPT_HOLD_MS = 3000, /* Then a silent client counts as having the elements. */
    ROUTER_RECEIPT_OVERDUE_MS = 6000,
};

/* A router gets its keeper when it first needs one. NULL is a no-op. */
void router_keeper_free(const struct base_allocator *allocator, struct router_keeper *keeper);

/* A pop with a receipt has taken effect, and its waiter has not ended yet. If it has stored the receipt, the
 * keeper takes that. It may replace the reply. */
void router_keeper_hold(struct router *router, struct router_transaction *transaction);
/* Call it for a connection with receipts after each of its events. */
void router_keeper_look(struct router *router, struct router_connection *connection);

/* Ends the holds that are over, and reads the indexes if that is due. */
void router_keeper_turn(struct router *router);
/* Returns a receipt whose step needs a transaction now, which then owns it. NULL: there is none. */
struct router_receipt *router_keeper_next(struct router *router);
/* Ends such a transaction, which is in no batch. `failure` NULL: it has taken effect. */
void router_keeper_end_step(struct router *router, struct router_transaction *transaction,
                            const struct router_outcome *failure);
uint64_t router_keeper_wake_at_us(const struct router *router);

/* Whether no receipt waits for its client or for its next step. */
bool router_keeper_is_idle(const struct router *router);
void router_keeper_check(const struct router *router);

#endif /* TORC_ROUTER_TRANSACTION_RECEIPTS_KEEPER_H */
