/*
 * router/transaction/code/eval -- EVAL, FCALL and their variants: runs a script, and the commands that it calls.
 */
#ifndef TORC_ROUTER_TRANSACTION_CODE_EVAL_H
#define TORC_ROUTER_TRANSACTION_CODE_EVAL_H

#include "router/transaction/state/batch.h"

/* Begins the script of a statement, or goes on with it. */
enum router_progress router_eval_run(const struct router_execution *execution);
/* Whether a script has stopped many times, and went on lately. Then no node has held it up. */
bool router_eval_keeps_going(const struct router_batch *batch);
/* Frees the batch's script, if it has one. */
void router_eval_end(struct router_batch *batch);

#endif /* TORC_ROUTER_TRANSACTION_CODE_EVAL_H */
