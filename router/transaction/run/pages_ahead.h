/*
 * router/transaction/run/pages_ahead -- fetches more pages of a collection at which one command after the other stops.
 *
 * A script that pops a thousand elements would wait a round for each page. So from the third such stop on:
 *
 *   - If the missing page lies beside one that the batch has, or at an end of its tree, the commands *walk*. The batch
 *     also fetches the next pages, twice as many as it has met so far.
 *   - Once the stops have cost about as much as the whole collection would, the batch fetches all of it.
 *
 * predictor.c serves commands that jump around in a larger collection. A page that no command uses changes no result.
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_PAGES_AHEAD_H
#define TORC_ROUTER_TRANSACTION_RUN_PAGES_AHEAD_H

#include "router/transaction/state/batch.h"

/* Call it when a command has stopped for the wanted rows. */
void router_pages_ahead_want(struct router_batch *batch);

/* Whether commands have often jumped in the row's collection, and the batch will not fetch all of it soon. */
bool router_pages_ahead_fails(const struct router_row *row);

#endif /* TORC_ROUTER_TRANSACTION_RUN_PAGES_AHEAD_H */
