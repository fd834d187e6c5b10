/*
 * router/transaction/commit/staging -- locks the keys of a long transaction, and commits it in parts
 * (docs/understand/long-transactions.md). shard/machine/locks/stages.h has the shards' side.
 *
 *     (parts that lock) ── the run ──▶ parts that check and write ──▶ commit ──▶ wait for the shards
 *
 * The batch's phase says which parts are meant: LOCKING or STAGING. Each round sends at most one part to
 * each stage. If a stage is lost or must give way, all stages are aborted, and the phase begins again. The
 * run need not be repeated for that, since the parts check all that it has read. Only a run that has listed keys
 * must be, and such a run goes back to LOCKING for each pattern (state/patterns.h).
 */
#ifndef TORC_ROUTER_TRANSACTION_COMMIT_STAGING_H
#define TORC_ROUTER_TRANSACTION_COMMIT_STAGING_H

#include "router/transaction/state/batch.h"

/* Call it when the batch has entered one of the two phases. */
void router_staging_begin(struct router_batch *batch);
/* The same in the middle of a run, for which only the wanted pattern is locked. */
void router_staging_begin_pattern(struct router_batch *batch);

/* Sends the next round. DONE: the keys are locked, or the transaction has taken effect. */
enum router_progress router_staging_advance(struct router_batch *batch);

/* Takes the outcome of a request of these phases, and settles it. Returns the row whose check has failed,
 * or NULL. */
const struct router_row *router_staging_done(struct router_batch *batch, uint32_t part,
                                             const struct router_outcome *outcome);

/* A read has no age, so it may wait for a transaction that waits for this one's locks. A run whose reads take
 * long therefore goes on without its locks. The batch may have none. */
void router_staging_note_reads(struct router_batch *batch, bool are_under_way);

/* True: the transaction must not fail any more. */
bool router_staging_is_committed(const struct router_batch *batch);

/* Aborts the batch's stages unless they are committed. The batch may have none. */
void router_staging_end(struct router_batch *batch);

/* Renews stages, and ends pauses. Returns when it is due again. */
uint64_t router_stagings_turn(struct router *router);

/* Asserts the invariants of all stages. `count` batches have some. */
void router_stagings_check(const struct router *router, size_t count);

#endif /* TORC_ROUTER_TRANSACTION_COMMIT_STAGING_H */
