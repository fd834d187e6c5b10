/*
 * router/transaction/run/execute -- runs one command on the workspace of a batch. A command first wants all its
 * rows, and changes nothing until they are there.
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_EXECUTE_H
#define TORC_ROUTER_TRANSACTION_RUN_EXECUTE_H

#include "router/transaction/state/batch.h"

/* Wants the rows that the words of a statement name. */
void router_execute_want(struct router_batch *batch, const struct router_statement *statement);
/* Runs a command on keys. Not for scripts and LOCAL commands. */
enum router_progress router_execute(const struct router_execution *execution);

#endif /* TORC_ROUTER_TRANSACTION_RUN_EXECUTE_H */
