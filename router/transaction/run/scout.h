/*
 * router/transaction/run/scout -- learns which keys the scripts of a batch will read, without waiting for each.
 *
 * A script stops for a round trip at each key that it has not declared, so a script that visits a thousand
 * keys would pass its deadline. A batch that has stopped often therefore *guesses* that all further keys
 * are absent, and runs on. That run never commits, and no client sees its replies. The transactions run
 * again, and read all keys of that run together at the start. They may guess again, since the values may
 * name further keys.
 *
 * A script that jumps around in a large collection stops for pages in the same way. There the guess is that a
 * command replies as an earlier one of its kind did. The transaction keeps the commands that have lacked pages,
 * and each later run fetches their pages together at its start (router_collections_foresee).
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_SCOUT_H
#define TORC_ROUTER_TRANSACTION_RUN_SCOUT_H

#include "router/transaction/state/batch.h"

/* A script's command waits. True: its rows are guessed now, and the command must be called again. */
bool router_scout_guess(struct router_batch *batch);
/* Takes the progress of a script's command. Turns a stop for pages into DONE if it guesses the reply. */
enum router_progress router_scout_after_call(const struct router_execution *execution,
                                             enum router_progress progress);
/* Call it whenever a batch has stopped running. True: a run with guesses has ended, and the batch must break up. */
bool router_scout_ends(struct router_batch *batch, enum router_progress progress);
/* Has the next run read all keys of such a run at its start. */
void router_scout_keep_keys(struct router_batch *batch);
/* Whether wrong guesses may be the reason why a batch has overflown. */
bool router_scout_may_have_added_keys(const struct router_batch *batch);
/* Has the only transaction of the batch forget its guesses, and make no more. */
void router_scout_give_up(struct router_batch *batch);

#endif /* TORC_ROUTER_TRANSACTION_RUN_SCOUT_H */
