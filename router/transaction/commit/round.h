/*
 * router/transaction/commit/round -- commits a direct batch over several shards as a round (docs/understand/transactions.md#rounds).
 *
 * The transactions of a round share no fate. Each one leaves the batch when it is cut, or when its own shards have
 * answered. The round itself lives on until all its requests have ended, so it has calls of its own.
 */
#ifndef TORC_ROUTER_TRANSACTION_COMMIT_ROUND_H
#define TORC_ROUTER_TRANSACTION_COMMIT_ROUND_H

#include "router/transaction/state/batch.h"

/* Bytes of a round's commands, and their number. A larger round would hold up other clients in the shards. */
enum { ROUTER_ROUND_SIZE_MAX = 2 << 20, ROUTER_ROUND_COUNT_MAX = 16384 };

struct router_rounds *router_rounds_new(const struct base_allocator *allocator);
void router_rounds_free(const struct base_allocator *allocator, struct router_rounds *rounds);
/* Whether the cluster's feature level has them. */
bool router_rounds_exist(const struct router *router);
/* Whether the cluster can order a round now, and this router's scripts leave most keys of its pipelines alone. */
bool router_rounds_are_possible(const struct router *router);
/* A few times as long as recent rounds have taken, and at least half a second. */
uint64_t router_rounds_patience_us(const struct router *router);
/* Whether the transaction may be in a round, if the batch is direct. */
bool router_round_admits(const struct router *router, const struct router_transaction *transaction);
/* Whether a direct batch has several keys, and could go as a round if it meets one. */
bool router_round_could_take(const struct router_batch *batch);
/* Has the transactions of such a batch join rounds, and if it writes, for a while all writes to several shards. */
void router_round_take_over(struct router_batch *batch);
/* Takes the steps that are due, and makes the batches ready from which transactions can leave. */
void router_rounds_turn(struct router *router);
uint64_t router_rounds_wake_at_us(const struct router *router);
void router_rounds_check(const struct router *router);

/* Sends the prepares of a batch in the phase ROUND. */
void router_round_begin(struct router_batch *batch);
/* Call it before the batch is freed. */
void router_round_leave(struct router_batch *batch);

enum router_round_end {
    ROUTER_ROUND_GOES_ON, /* The transaction stays in the batch. */
    ROUTER_ROUND_CUT,     /* Nothing was done, and it waits for another batch. */
    ROUTER_ROUND_REPLIED, /* It has taken effect, and has its reply. */
    ROUTER_ROUND_FAILED,  /* It may take effect: see *ret_failure. */
};
/* Tells what has become of a transaction of a ready batch. */
enum router_round_end router_round_end_of(struct router_batch *batch,
                                          struct router_transaction *transaction,
                                          struct router_outcome *ret_failure);

#endif /* TORC_ROUTER_TRANSACTION_COMMIT_ROUND_H */
