/*
 * router/transaction/code/functions -- the subcommands of FUNCTION, and the search for the function of a call.
 * The subcommands read and write the row of all libraries (catalog.h) as other commands do a key.
 */
#ifndef TORC_ROUTER_TRANSACTION_CODE_FUNCTIONS_H
#define TORC_ROUTER_TRANSACTION_CODE_FUNCTIONS_H

#include "router/transaction/state/batch.h"

/* To keep the function, the caller must hold its library at once. NULL: the error was appended. */
const struct router_function *router_function_find(struct router_batch *batch,
                                                   struct base_bytes name,
                                                   struct base_builder *error);

#endif /* TORC_ROUTER_TRANSACTION_CODE_FUNCTIONS_H */
