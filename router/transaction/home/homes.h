/*
 * router/transaction/home/homes -- which router is the *home* of a hot key, and runs its transactions
 * (docs/understand/hot-keys.md).
 *
 * A router whose transaction has had repeated conflicts announces itself as the home of the keys that the transaction
 * writes. An announcement has a random rank, and the lowest rank wins. Routers may disagree on a home. That only brings
 * conflicts back, since each commit checks what it has read.
 */
#ifndef TORC_ROUTER_TRANSACTION_HOME_HOMES_H
#define TORC_ROUTER_TRANSACTION_HOME_HOMES_H

#include "router/connection/remote.h"
#include "router/transaction/state/batch.h"

enum { ROUTER_HOME_US = 1000000 }; /* An announcement holds for so long. */

struct router_home {
    uint64_t key_hash;
    uint64_t router; /* Its first client id. */
    uint64_t rank;
    uint64_t announced_us, until_us;
};

void router_homes_free(const struct base_allocator *allocator, struct router_homes *homes);

/* NULL: the key has no home. Valid until the next announcement. */
const struct router_home *router_home_of_key(const struct router *router, uint64_t key_hash);
/* The same for the keys that a transaction has claimed. */
const struct router_home *router_home_of(const struct router *router,
                                         const struct router_transaction *transaction);

/* Call it when a batch has run, and is about to commit. */
void router_homes_announce(const struct router_batch *batch);
/* Tells the other routers that this home is slow, or that it stops. Returns when the next turn is due. */
uint64_t router_homes_turn(struct router *router);
/* Drops all announcements of the router with this first client id. */
void router_homes_forget(struct router *router, uint64_t home);
/* Takes a ROUTER_REMOTE_HOME, HOME_STOPS or HOME_WORKS. */
void router_homes_take(struct router *router, const struct router_remote *message);

#endif /* TORC_ROUTER_TRANSACTION_HOME_HOMES_H */
