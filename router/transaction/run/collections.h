/*
 * router/transaction/run/collections -- runs commands on the collections in the workspace of a batch.
 *
 * A command works on copies of pages. If it has all that it needs, its changes go into the workspace, and
 * the commit sends the changed pages. If not, the batch fetches what is missing, and the command runs again.
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_COLLECTIONS_H
#define TORC_ROUTER_TRANSACTION_RUN_COLLECTIONS_H

#include "lib/collection/collection.h"
#include "router/transaction/state/batch.h"

/* The keys that one command has opened. */
struct router_opening {
    struct router_batch *batch;
    struct collection_pace *pace;
    const struct base_allocator *allocator; /* For memory that the command frees before it ends. */
    struct router_opened *first, *last;
    struct router_opened *too_long; /* Stands for all keys that cannot exist. */
};

/* For a command that runs in slices (slices.h). */
struct router_opening router_opening_begin(struct router_batch *batch);

/* Returns the value of a key, which lives until router_opening_end. If the key is not read yet, the
 * value is in trouble and looks absent. */
struct collection *router_opening_open(struct router_opening *opening, uint8_t database,
                                       struct base_bytes name);

enum router_keeping { ROUTER_KEEPS_NOTHING, ROUTER_KEEPS_CHANGES, ROUTER_KEEPS_ADDITIONS };

/* Ends the command. True: it has run, and the caller writes its reply. False: nothing has changed. Then
 * the batch waits for rows or has overflown, or else the error was written to `out`. It is also false
 * for a stopped command. */
bool router_opening_end(struct router_opening *opening, enum router_keeping keeping,
                        struct base_builder *out);

/* Ends a command that was only tried. */
void router_opening_drop(struct router_opening *opening);

/* Wants the keys of a command on collections, with the pages that it will read if a shard can tell. */
void router_collections_want(struct router_batch *batch, const struct router_statement *statement);

/* A command for router_slices_begin. */
void router_collections_run(const struct router_execution *execution);

/* ---- For the predictor. These want pages, and change nothing. ---- */

/* Stops a trial that has done as much work as one turn may. */
struct collection_pace router_scouting_pace(void);

/* While the batch waits for one command, tries the later ones, so that one round fetches pages for all. */
void router_collections_scout(struct router_batch *batch);

/* A command has stopped for pages. Pops walk along one tree of a sorted set, but jump around in the
 * other. So if the command is such a pop, this tries a larger one, which shows the pages of the next pops.
 * The caller expects `later_count` of them, or gives 0 if it does not know. */
void router_collections_scout_pops(struct router_batch *batch,
                                   const struct router_statement *statement, size_t later_count);

/* Calls `take` for up to `count` elements from one end of a list or sorted set that the batch has read. Stops at
 * the first missing page, and wants that. The commit need not check the row for this. */
void router_collections_peek(struct router_batch *batch, struct router_row *row, bool is_from_end,
                             size_t count, void (*take)(void *context, struct base_bytes element),
                             void *context);

/* A script's command has stopped for pages of one row. If it draws elements at random, this tries it with the
 * seeds of the next commands, since the script probably repeats it. False: it draws none. */
bool router_collections_scout_draws(struct router_batch *batch,
                                    const struct router_statement *statement);

/* Tries ONE_KEY commands from `first` on, as far as one turn may. Returns the index behind the last one. */
size_t router_collections_scout_list(struct router_batch *batch,
                                     const struct router_statements *statements, size_t first);

#endif /* TORC_ROUTER_TRANSACTION_RUN_COLLECTIONS_H */
