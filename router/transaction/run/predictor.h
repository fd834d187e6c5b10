/*
 * router/transaction/run/predictor -- predicts the keys and pages that a batch will read, so that it need not wait
 * for each. A script stops for a round trip at each key that it has not declared, so a script that visits a thousand
 * keys would pass its deadline.
 *
 * A *pattern* names keys at no other cost than their reads. The scripts of queues follow three, for which batches
 * of several transactions look:
 *
 *   - A script declares the key of a job, and reads `KEYS[12] .. ":lock"`. The router remembers such suffixes.
 *   - One script after the other reads the key of the next job, which ends in the next number. If each batch
 *     continues where the last one has ended, the router reads these keys together with the declared ones.
 *   - Each script pops an element, and reads a key that ends in it. The next elements name the next keys (pops_ahead.h).
 *
 * A wrong pattern changes no result, because the commit checks only the keys that a command has used. A pattern that
 * brings a large value ends the patterns of its script for a minute.
 *
 * A *guess* finds any keys, but costs a whole run. A batch that has stopped often guesses that all further keys
 * are absent, and runs on. That run never commits, and no client sees its replies. The transactions run
 * again, and read all keys of that run together at the start. They may guess again, since the values may
 * name further keys.
 *
 * A script that jumps around in a large collection stops for pages in the same way. There the guess is that a
 * command replies as an earlier one of its kind did. The transaction keeps the commands that have lacked pages,
 * and each later run fetches their pages together at its start. The pages that follow from the shape of a tree come
 * from pages_ahead.h, and those of known commands from collections.h. Only the predictor asks these two.
 *
 * A lone script guesses *early*, at its second stop, unless that has lately saved it too few rounds.
 *
 * The stops of a batch's scripts add up. So a script that only reads, and whose runs need different pages, is quicker
 * without a batch.
 *
 * A script stops for the bytes of a large string too. ranges_ahead.h has a pattern and guesses for those.
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_PREDICTOR_H
#define TORC_ROUTER_TRANSACTION_RUN_PREDICTOR_H

#include "router/transaction/state/batch.h"

/* The patterns that a router has learnt. */
struct router_predictor *router_predictor_new(const struct base_allocator *allocator);
void router_predictor_free(const struct base_allocator *allocator,
                           struct router_predictor *predictor);

/* ---- Before a run ---- */

/* Whether the statement is a script that should claim no keys. A wrong answer costs at most a conflict. */
bool router_predictor_runs_alone(const struct router *router,
                                 const struct router_statement *statement);
/* Takes up the commands that have lacked pages in earlier runs. */
void router_predictor_begin(struct router_batch *batch);
/* Wants the keys that the script of a statement will probably read without declaring them. */
void router_predictor_want(struct router_batch *batch, const struct router_statement *statement);
/* Wants the pages of the commands that router_predictor_begin has taken up. DONE: the run may go on. */
enum router_progress router_predictor_before_run(struct router_batch *batch);

/* ---- During a run ---- */

/* Takes the progress of a script's command. Turns a stop for pages into DONE if it guesses the reply. */
enum router_progress router_predictor_after_call(const struct router_execution *execution,
                                                 enum router_progress progress);
/* A script's command waits. Wants further keys by a pattern, or guesses. True: its rows are guessed now, and the
 * command must be called again. */
bool router_predictor_at_script_stop(struct router_batch *batch);
/* Any command waits, and the batch is about to send its reads. Wants the pages that later commands may need. */
void router_predictor_before_reads(struct router_batch *batch);
/* Call it for each answer to a read, with the size of the answer. A large one pauses the patterns. */
void router_predictor_after_read(const struct router_batch *batch, const struct router_row *row,
                                 size_t size);
/* Call it whenever a batch has stopped running. True: a run with guesses has ended, and the batch must break up. */
bool router_predictor_ends_run(struct router_batch *batch, enum router_progress progress);

/* ---- Before the next run (retry.c) ---- */

/* Has the next run read all keys of a run with guesses at its start. */
void router_predictor_keep_keys(struct router_batch *batch);
/* Whether wrong guesses may be the reason why a batch has overflown. */
bool router_predictor_may_have_added_keys(const struct router_batch *batch);
/* Has the only transaction of the batch forget its guesses, and make no more. */
void router_predictor_give_up(struct router_batch *batch);

#endif /* TORC_ROUTER_TRANSACTION_RUN_PREDICTOR_H */
