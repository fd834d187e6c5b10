/*
 * router/transaction/code/scripts -- SCRIPT LOAD, EXISTS and FLUSH, and the search for the script of a call.
 * The router's cache is in front of the cluster's rows (catalog.h).
 */
#ifndef TORC_ROUTER_TRANSACTION_CODE_SCRIPTS_H
#define TORC_ROUTER_TRANSACTION_CODE_SCRIPTS_H

#include "router/transaction/state/batch.h"

/* The caller releases the script. NULL: it does not compile, and the error was appended. */
struct router_script *router_script_by_text(struct router_batch *batch, struct base_bytes text,
                                            struct base_builder *error);
/* The caller releases the script. NULL: there is none, or the batch wants rows. */
struct router_script *router_script_by_sha(struct router_batch *batch, struct base_bytes sha);

#endif /* TORC_ROUTER_TRANSACTION_CODE_SCRIPTS_H */
