/*
 * router/transaction/blocking/timers -- the timeouts of waiting clients, in a binary heap. So the end of one wait
 * costs no look at the others.
 */
#ifndef TORC_ROUTER_TRANSACTION_BLOCKING_TIMERS_H
#define TORC_ROUTER_TRANSACTION_BLOCKING_TIMERS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"

/* Its owner embeds it, with `place` 0. */
struct router_timer {
    uint64_t at_us;
    size_t place; /* 1 + its index in the heap. 0: it is not set. */
};

/* With only `allocator` set, it is empty. */
struct router_timers {
    const struct base_allocator *allocator;
    struct router_timer **heap;
    size_t count, capacity;
};

void router_timers_fini(struct router_timers *timers);

/* Sets or moves the timer. BASE_NEVER cancels it. */
void router_timers_set(struct router_timers *timers, struct router_timer *timer, uint64_t at_us);

/* Returns the earliest timer. NULL: none is set. */
static inline struct router_timer *router_timers_first(const struct router_timers *timers)
{
    return timers->count > 0 ? timers->heap[0] : NULL;
}

/* Asserts the order of the heap. */
void router_timers_check(const struct router_timers *timers);

#endif /* TORC_ROUTER_TRANSACTION_BLOCKING_TIMERS_H */
