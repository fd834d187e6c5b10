/*
 * router/transaction/commit/optimistic -- runs a batch on the router, and commits it on condition that
 * what it has read is unchanged (Kung and Robinson, On Optimistic Methods for Concurrency Control, 1981).
 *
 *     (reserve) ──▶ read ──▶ run commands ──▶ CHECKs and writes ──▶ replies
 *         ▲          ▲──── a key is missing ┘        │
 *         └────────────── a check has failed ────────┘
 *
 * The reads are of different instants, so a run may see a state that never was. But nothing of a run
 * leaves the router before the checks have held, not even its error.
 *
 * A long transaction locks instead of reserving, and sends its CHECKs and writes in parts (staging.h).
 */
#ifndef TORC_ROUTER_TRANSACTION_COMMIT_OPTIMISTIC_H
#define TORC_ROUTER_TRANSACTION_COMMIT_OPTIMISTIC_H

#include "router/transaction/state/batch.h"

/* ---- Before the run ---- */

/* Wants the rows that are known beforehand. Sets reserve_ms if the batch must reserve them. */
void router_optimistic_begin(struct router_batch *batch);
/* Reserves the wanted keys of the next group. False: there is no further group. */
bool router_optimistic_reserve_next(struct router_batch *batch);
/* Whether the batch should break up before its run, so that the transactions that wait for it can join. */
bool router_optimistic_makes_room(const struct router_batch *batch);

/* ---- The run ---- */

/* Runs statements as far as it can, and asks for the rows that they lack. DONE: the batch must commit. */
enum router_progress router_optimistic_run(struct router_batch *batch);
/* Takes the answer to the read of the row with this index. */
void router_optimistic_read_answered(struct router_batch *batch, uint32_t index,
                                     const struct router_outcome *outcome);

/* ---- The commit ---- */

/* Whether the commit needs stages (staging.h) instead of one request. */
bool router_optimistic_commits_in_parts(const struct router_batch *batch);
/* Sends the checks and writes as one request, unless the batch needs none. */
void router_optimistic_commit(struct router_batch *batch);
void router_optimistic_commit_answered(struct router_batch *batch,
                                       const struct wire_answer *answer);
/* The check of this row has failed. */
void router_optimistic_conflict(struct router_batch *batch, const struct router_row *row);
/* Prepares the next run of the transactions after a conflict. */
void router_optimistic_remember(struct router_batch *batch);

#endif /* TORC_ROUTER_TRANSACTION_COMMIT_OPTIMISTIC_H */
