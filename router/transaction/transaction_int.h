/*
 * router/transaction/transaction_int -- the files that have few callers, from the bottom up. README.md has the order
 * of all files.
 */
#ifndef TORC_ROUTER_TRANSACTION_TRANSACTION_INT_H
#define TORC_ROUTER_TRANSACTION_TRANSACTION_INT_H

#include "router/transaction/state/batch.h"

/* ---- listing.c ---- */

enum router_progress router_listing_run(const struct router_execution *execution);

/* ---- scout.c ---- */

/* A script's command waits. True: its rows are guessed now, and the command must be called again. */
bool router_scout_guess(struct router_batch *batch);
/* Takes the progress of a script's command. Turns a stop for pages into DONE if it guesses the reply. */
enum router_progress router_scout_after_call(const struct router_execution *execution,
                                             enum router_progress progress);
/* Call it whenever a batch has stopped running. True: a run with guesses has ended, and the caller must
 * free the batch, so that its transactions run again. */
bool router_scout_ends(struct router_batch *batch, enum router_progress progress);
/* The batch of one transaction has overflown. True: wrongly guessed keys may be the cause, and the caller
 * must free the batch, so that the transaction runs again without them. */
bool router_scout_gives_up(struct router_batch *batch);

/* ---- direct.c ---- */

void router_direct_send(struct router_batch *batch);
/* Makes the replies of all transactions. */
void router_direct_answered(struct router_batch *batch, const struct wire_answer *answer);

/* ---- key_by_key.c ---- */

/* Whether a batch that has overflown is one command that may take effect key by key. */
bool router_key_by_key_takes(const struct router_batch *batch);
void router_key_by_key_send(struct router_batch *batch);
/* Takes the outcome for one key. The last one makes the reply. */
void router_key_by_key_done(struct router_batch *batch, const struct router_outcome *outcome);

/* ---- optimistic.c ---- */

void router_optimistic_begin(struct router_batch *batch);
/* DONE: the commit is under way, or none is needed. */
enum router_progress router_optimistic_advance(struct router_batch *batch);
void router_optimistic_answered(struct router_batch *batch, uint32_t part,
                                const struct wire_answer *answer);
/* The check of this row has failed. */
void router_optimistic_conflict(struct router_batch *batch, const struct router_row *row);
/* Prepares the next run of the transactions after a conflict. */
void router_optimistic_remember(struct router_batch *batch);
/* ---- attempt.c ---- */

/* Goes on with a batch that is ready, or has yielded. May free it. */
void router_attempt_advance(struct router_batch *batch);
/* Takes the outcome of a batch's request. The courier calls it, through the type of the call. */
void router_attempt_done(struct router *router, struct router_call *call, uint32_t part,
                         const struct router_outcome *outcome);
/* Frees the batch. Its transactions wait again. */
void router_attempt_free(struct router_batch *batch);

#endif /* TORC_ROUTER_TRANSACTION_TRANSACTION_INT_H */
