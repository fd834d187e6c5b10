/*
 * router/script/fiber -- runs a function on a stack of its own, so that it can stop at any depth.
 *
 * The stack is mapped from the system, because it needs a guard below it. Only the pages that were
 * used take memory. A switch makes no system call.
 */
#ifndef TORC_ROUTER_SCRIPT_FIBER_H
#define TORC_ROUTER_SCRIPT_FIBER_H

#include "lib/base/alloc.h"

struct router_fiber; /* Opaque. */

/* `body` must never return. Borrows `allocator` for its life. NULL: the system gave no stack. */
struct router_fiber *router_fiber_new(const struct base_allocator *allocator,
                                      void (*body)(void *context), void *context);
/* Frees a stopped fiber without running it. */
void router_fiber_free(struct router_fiber *fiber);

/* Runs the body until it calls router_fiber_leave. */
void router_fiber_enter(struct router_fiber *fiber);
/* For the body. Returns at the next router_fiber_enter. */
void router_fiber_leave(struct router_fiber *fiber);
/* Forgets where the body has stopped: the next router_fiber_enter calls it again. */
void router_fiber_rewind(struct router_fiber *fiber);
/* For the body. Notes how deep its stack is now. */
void router_fiber_note_depth(struct router_fiber *fiber);
/* If a deep stack was noted, rewinds and gives its pages back to the system. */
void router_fiber_shrink(struct router_fiber *fiber);

#endif /* TORC_ROUTER_SCRIPT_FIBER_H */
