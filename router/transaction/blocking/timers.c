#include "router/transaction/blocking/timers.h"

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/sift.h"

void router_timers_fini(struct router_timers *timers)
{
    base_array_free(timers->allocator, timers->heap, &timers->capacity,
                    sizeof(struct router_timer *));
}

static bool is_earlier(const struct router_timer *a, const struct router_timer *b)
{
    return a->at_us < b->at_us;
}

static void place_set(struct router_timer *timer, size_t index)
{
    timer->place = index + 1;
}

/* Puts the timer where it belongs, beginning at a free place. */
static void settle(struct router_timers *timers, struct router_timer *timer, size_t index)
{
    timers->heap[index] = timer;
    index = BASE_SIFT_UP(timers->heap, index, is_earlier, place_set);
    BASE_SIFT_DOWN(timers->heap, timers->count, index, is_earlier, place_set);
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
