/*
 * router/transaction/home/guests -- runs the transactions that other routers have handed over
 * (docs/understand/hot-keys.md).
 *
 * The guests of one handover share a connection without a client, so they take effect in their order. They join batches
 * like other transactions. A commit with guests also stores their replies in the origin's reply row, on condition that
 * the origin has not deleted that row. A guest that needs anything unusual goes back, and all later ones with it.
 */
#ifndef TORC_ROUTER_TRANSACTION_HOME_GUESTS_H
#define TORC_ROUTER_TRANSACTION_HOME_GUESTS_H

#include "router/connection/remote.h"
#include "router/transaction/state/batch.h"

/* Takes a ROUTER_REMOTE_HANDOVER. The calls of its guests get this type. */
void router_guests_take(struct router *router, const struct router_remote *message,
                        const struct router_call_type *type);
/* After the connections are freed. */
void router_guests_free_all(const struct base_allocator *allocator,
                            struct router_transactions *all);

/* For any waiting transaction. True: it was a guest that must not run here, and has ended. */
bool router_guest_goes_back(struct router *router, struct router_transaction *transaction);
/* Wants the guest's reply row. */
void router_guest_want(struct router_batch *batch, const struct router_transaction *guest);
/* Call it when a batch has run. It writes the reply rows. LEAVES: a guest must go back, so the run must not commit. */
enum router_progress router_guests_store(struct router_batch *batch);
/* Ends a guest that is in no batch, and frees it. `failure` NULL: it has taken effect. */
void router_guest_end(struct router *router, struct router_transaction *guest,
                      const struct router_outcome *failure);

#endif /* TORC_ROUTER_TRANSACTION_HOME_GUESTS_H */
