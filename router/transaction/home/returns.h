/*
 * router/transaction/home/returns -- lets the next batch of a hot key wait for the busy origins that the last one has
 * answered (docs/understand/hot-keys.md#one-batch-for-all).
 *
 * The home's own clients get their replies first, and would begin the next batch alone. The clients of the origins
 * would take the one after it, and so on, at twice the number of commits. The wait for an origin ends with its next
 * handover, so it is short where commands arrive steadily.
 */
#ifndef TORC_ROUTER_TRANSACTION_HOME_RETURNS_H
#define TORC_ROUTER_TRANSACTION_HOME_RETURNS_H

#include "router/transaction/home/handover.h"

/* The guests have got their answer. */
void router_returns_await(struct router *router, const struct router_guests *guests);
/* The guests have arrived. */
void router_returns_note(struct router *router, const struct router_guests *guests);
/* Whether the transaction should not begin a batch yet. */
bool router_returns_hold(const struct router *router, const struct router_transaction *transaction);
/* Ends the waits whose time is over. Call it before the scheduler's pass. Returns when it is due again. */
uint64_t router_returns_turn(struct router *router);
void router_returns_free_all(const struct base_allocator *allocator,
                             struct router_transactions *all);

#endif /* TORC_ROUTER_TRANSACTION_HOME_RETURNS_H */
