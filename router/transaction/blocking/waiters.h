/*
 * router/transaction/blocking/waiters -- clients that wait in a blocking command.
 *
 * Such a command is a transaction that may run many times. If a *try* finds nothing, its transaction is
 * parked here, and the router listens to its keys. The answer to a LISTEN has a key's version, which shows a write
 * since the try. Of a later write the leader tells the router by itself. Either way parked transactions
 * try again, the oldest first. Of those that wait for the same thing only a few do, since a try that finds
 * nothing speaks for the others. The router repeats each LISTEN every second, so a new leader, a move or a lost
 * message delays a client by about that long. No shard stores anything about a waiter.
 *
 * A pop from a list or a sorted set chooses each try by what the router has last heard of its keys. That may be old, so
 * each kind of try is right whatever the keys hold:
 *
 *   - It *listens* to all its keys, if none seems to have an element. So it needs no other read before it waits.
 *   - It pops on the shard (pops.h), on condition that its earlier keys are still absent.
 *   - It runs on the router in all other cases, as commands on streams always do.
 *
 * Leaders tell routers how long the oldest client of any router has waited for a key (shard/leader/listeners.h). A much
 * newer pop *gives way*: it only listens, with pauses, until that client has its element.
 *
 * XREADGROUP CLAIM also waits for a time, which its try names.
 */
#ifndef TORC_ROUTER_TRANSACTION_BLOCKING_WAITERS_H
#define TORC_ROUTER_TRANSACTION_BLOCKING_WAITERS_H

#include <stdint.h>

#include "lib/collection/commands/command.h"
#include "router/transaction/state/transaction.h"

/* The batch of the try has written the key, so the next LISTEN must bring another try. */
#define ROUTER_VERSION_UNKNOWN UINT64_MAX

struct router_waiters *router_waiters_new(const struct base_allocator *allocator);

/* No waiter may be left. */
void router_waiters_free(struct router_waiters *all);

/* Whether a client of this router waits for a key with this token. */
bool router_waiters_may_want(const struct router *router, uint64_t token);

/* Lets a new transaction wait. No other call of its connection may be under way. */
void router_waiter_begin(struct router *router, struct router_transaction *transaction);

/* Frees the transaction's waiter, if it has one. Call it before the transaction ends. */
void router_waiter_end(struct router *router, struct router_transaction *transaction);

/* ---- A try in a DIRECT batch, which has no other transaction ---- */

/* Returns the number of operations. */
size_t router_waiter_append(struct router_waiter *waiter, struct base_builder *ops);
void router_waiter_answered(struct router_waiter *waiter, const struct wire_answer *answer);

/* ---- Any try ---- */

/* Whether the timeout has passed, or a client that had begun to wait has left or was released. */
bool router_waiter_is_over(const struct router *router, const struct router_waiter *waiter);

/* True: the wait is over, so the command must not run. Its reply was written. */
bool router_waiter_skips(struct router_waiter *waiter, struct base_builder *out);

/* The commit of a try was withdrawn. True: the command had begun to wait, and has ended like any wait.
 * Otherwise the caller ends it with `failure`, which this may change. */
bool router_waiter_gives_up(struct router *router, struct router_transaction *transaction,
                            struct router_outcome *failure);

struct collection_wait *router_waiter_wait(struct router_waiter *waiter);

/* Notes the version of a key on which the command would block, or 0 if the key is absent. Each try names
 * the same keys in the same order. */
void router_waiter_saw(struct router_waiter *waiter, size_t index, struct base_bytes key,
                       uint64_t version);

/* The try has ended, and its transaction is in no batch. `failure` NULL: it has taken effect. Returns true
 * if the transaction is parked now, or waits for its next try. Otherwise the caller ends it. */
bool router_waiter_parks(struct router *router, struct router_transaction *transaction,
                         const struct router_outcome *failure);

/* The first try of a pop with a receipt has failed. True: its timeout has passed, and it has ended with null.
 * If it has taken an element, the receipt brings that back. */
bool router_waiter_times_out(struct router *router, struct router_transaction *transaction,
                             const struct router_outcome *failure);

/* ---- The turn ---- */

/* A leader has written a collection with this token, for which some client has waited so long. */
void router_waiters_wake(struct router *router, uint64_t token, uint64_t waited_ms);

/* For the type of a transaction's call. */
void router_waiter_release(struct router *router, const struct router_call *call);

/* Ends the waits that are over, and sends the LISTENs that are due. */
void router_waiters_turn(struct router *router);
uint64_t router_waiters_wake_at_us(const struct router *router);

/* ---- Invariants ---- */

bool router_waiter_is_parked(const struct router_waiter *waiter);
/* Asserts those of a transaction's waiter. */
void router_waiter_check(const struct router *router, const struct router_transaction *transaction);
/* Asserts those of the keys, lines and timers. `count` transactions have a waiter. */
void router_waiters_check(const struct router *router, size_t count);

#endif /* TORC_ROUTER_TRANSACTION_BLOCKING_WAITERS_H */
