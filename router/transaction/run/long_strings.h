/*
 * router/transaction/run/long_strings -- runs the commands on bits and ranges whose string is long, or becomes long
 * (lib/collection/long_string.h). They work on fetched pages, as the commands of collections.h do.
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_LONG_STRINGS_H
#define TORC_ROUTER_TRANSACTION_RUN_LONG_STRINGS_H

#include "router/transaction/state/batch.h"

/* Whether router_long_strings_run must run the command. The batch must have read what the plan wants. */
bool router_long_strings_take(const struct router_execution *execution,
                              const struct router_plan *plan);

/* A command for router_slices_begin. */
void router_long_strings_run(const struct router_execution *execution);

/* ---- For the predictor. These want pages, and change nothing. ---- */

/* Whether the words of such a command say which pieces it needs, whatever earlier commands do. */
bool router_long_strings_name_pages(const struct router_command *command);

/* While a command waits for pages of a long string, tries the later ones, and the bits that the arguments of
 * scripts name. So one round fetches pages for all. */
void router_long_strings_scout(struct router_batch *batch);

/* Tries the commands [first, end), as far as one turn may. Returns the index behind the last one. */
size_t router_long_strings_scout_list(struct router_batch *batch,
                                      const struct router_statements *statements, size_t first,
                                      size_t end);

#endif /* TORC_ROUTER_TRANSACTION_RUN_LONG_STRINGS_H */
