/*
 * router/transaction/phase -- takes a batch from one phase to the next, and gives the work and the answers of
 * each phase to the file that handles them. No other file changes the phase. README.md draws the transitions.
 *
 * No transition leads back. To run again, the transactions get a new batch.
 */
#ifndef TORC_ROUTER_TRANSACTION_PHASE_H
#define TORC_ROUTER_TRANSACTION_PHASE_H

#include "router/transaction/state/batch.h"

/* Whether a batch may go from one phase to the other. */
bool router_phase_may_follow(enum router_phase from, enum router_phase to);

/* Chooses the way of a batch that has formed. A DIRECT one sends its request. */
void router_phase_begin(struct router_batch *batch);
/* Does the work of the batch's phase, and of the next ones, until it has to wait. DONE: the batch is in its
 * last phase. */
enum router_progress router_phase_advance(struct router_batch *batch);
/* Takes the outcome of a request, and settles it. */
void router_phase_take(struct router_batch *batch, uint32_t part,
                       const struct router_outcome *outcome);
/* Ends the wait for the shards of a long transaction whose stages are committed. */
void router_phase_stop_waiting(struct router_batch *batch);

#endif /* TORC_ROUTER_TRANSACTION_PHASE_H */
