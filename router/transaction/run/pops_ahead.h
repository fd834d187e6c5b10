/*
 * router/transaction/run/pops_ahead -- reads ahead for scripts that each pop an element and then read the key that
 * it names, as the workers of a queue do. The next elements of the queue name the keys of the batch's later scripts.
 * This needs no order among the names, so it also serves jobs with priorities, or with ids of their own.
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_POPS_AHEAD_H
#define TORC_ROUTER_TRANSACTION_RUN_POPS_AHEAD_H

#include "router/transaction/state/batch.h"

/* Call it when a script's command has its reply. Remembers the element if the command has popped one. */
void router_pops_ahead_note(const struct router_execution *execution);

/* Returns the number of the batch's later transactions that begin with the script that runs now. */
size_t router_pops_ahead_count(const struct router_batch *batch);

/* The script has stopped for `row`. If the row's name ends in the element that the script has popped last, wants
 * a key with the same beginning for each later run of the script. The new rows get `predicted_for`.
 * Returns true if there are any. */
bool router_pops_ahead_want(struct router_batch *batch, const struct router_row *row,
                            struct router_habits *predicted_for);

#endif /* TORC_ROUTER_TRANSACTION_RUN_POPS_AHEAD_H */
