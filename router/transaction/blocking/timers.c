#include "router/transaction/blocking/timers.h"

#include "lib/base/assert.h"
#include "lib/base/deadline.h"

void router_timers_fini(struct router_timers *timers)
{
    base_array_free(timers->allocator, timers->heap, &timers->capacity,
                    sizeof(struct router_timer *));
}

static void put(struct router_timers *timers, struct router_timer *timer, size_t index)
{
    timers->heap[index] = timer;
    timer->place = index + 1;
}

/* Puts the timer where it belongs, beginning at a free place. */
static void settle(struct router_timers *timers, struct router_timer *timer, size_t index)
{
    struct router_timer **heap = timers->heap;
    for (; index > 0 && timer->at_us < heap[(index - 1) / 2]->at_us; index = (index - 1) / 2)
        put(timers, heap[(index - 1) / 2], index);
    for (size_t child; (child = 2 * index + 1) < timers->count; index = child) {
        child += child + 1 < timers->count && heap[child + 1]->at_us < heap[child]->at_us;
        if (heap[child]->at_us >= timer->at_us)
            break;
        put(timers, heap[child], index);
    }
    put(timers, timer, index);
}

void router_timers_set(struct router_timers *timers, struct router_timer *timer, uint64_t at_us)
{
    if (timer->place != 0) {
        TORC_ASSERT(timers->heap[timer->place - 1] == timer);
        struct router_timer *last = timers->heap[--timers->count];
        if (last != timer)
            settle(timers, last, timer->place - 1);
    }
    *timer = (struct router_timer){.at_us = at_us};
    if (at_us == BASE_NEVER)
        return;
    timers->heap = base_array_reserve(timers->allocator, timers->heap, &timers->capacity,
                                      timers->count + 1, sizeof(struct router_timer *));
    settle(timers, timer, timers->count++);
}

void router_timers_check(const struct router_timers *timers)
{
    for (size_t i = 0; i < timers->count; i++) {
        TORC_ASSERT(timers->heap[i]->place == i + 1);
        TORC_ASSERT(i == 0 || timers->heap[(i - 1) / 2]->at_us <= timers->heap[i]->at_us);
    }
}
