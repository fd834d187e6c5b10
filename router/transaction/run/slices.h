/*
 * router/transaction/run/slices -- runs a command on a fiber, and pauses it after each slice of work.
 *
 * Other clients run during a pause, so the command must not keep anything in the router's shared buffers
 * while it counts work or allocates. Its own batch sends nothing and runs nothing else meanwhile. The
 * workspace may hold half of the command's changes, so a batch that stops a command must not commit writes.
 */
#ifndef TORC_ROUTER_TRANSACTION_RUN_SLICES_H
#define TORC_ROUTER_TRANSACTION_RUN_SLICES_H

#include "lib/collection/pace.h"
#include "router/transaction/state/batch.h"

enum { ROUTER_SLICE_WORK = 2000000 }; /* In the units of lib/collection/pace.h. */

/* Runs the first slice of a command. After YIELDS and LEAVES the command is paused, and batch->slices is
 * set. Its words and its `out` are borrowed until it has ended. */
enum router_progress router_slices_begin(const struct router_execution *execution,
                                         void (*command)(const struct router_execution *execution));
/* Runs the next slice of the paused command. */
enum router_progress router_slices_resume(struct router_batch *batch);
/* Has the paused command free its memory and end. Does nothing if the batch has none. */
void router_slices_stop(struct router_batch *batch);

/* For the running command. It must free all that it takes from the allocator, which may pause it. */
struct collection_pace *router_slices_pace(const struct router_batch *batch);
const struct base_allocator *router_slices_allocator(const struct router_batch *batch);

/* Returns the bytes that the batch's paused command has from that allocator. 0: there is none. */
size_t router_slices_size(const struct router_batch *batch);

/* Frees the spare fiber of a router. NULL is a no-op. */
void router_slices_free(struct router_slices *slices);

#endif /* TORC_ROUTER_TRANSACTION_RUN_SLICES_H */
