#include "tests/sim/events.h"

#include "lib/base/assert.h"
#include "tests/sim/sim.h"

enum { EVENTS_MAX = 200000 };

/* The queue is a binary heap with the earliest event first. */
static bool is_before(const struct sim_event *a, const struct sim_event *b)
{
    return a->at_us != b->at_us ? a->at_us < b->at_us : a->number < b->number;
}

void sim_push(struct sim *sim, struct sim_event event)
{
    TORC_ASSERT(event.at_us >= sim->now_us);
    if (sim->heap_count > EVENTS_MAX)
        sim_fail(sim, "bounds", "%zu events are scheduled: messages multiply", sim->heap_count);
    event.number = ++sim->event_number;
    sim->heap = base_array_reserve(sim->allocator, sim->heap, &sim->heap_capacity,
                                   sim->heap_count + 1, sizeof(*sim->heap));
    size_t at = sim->heap_count++;
    while (at > 0 && is_before(&event, &sim->heap[(at - 1) / 2])) {
        sim->heap[at] = sim->heap[(at - 1) / 2];
        at = (at - 1) / 2;
    }
    sim->heap[at] = event;
}

static void remove_first(struct sim *sim)
{
    struct sim_event last = sim->heap[--sim->heap_count];
    size_t at = 0;
    for (;;) {
        size_t child = 2 * at + 1;
        if (child >= sim->heap_count)
            break;
        if (child + 1 < sim->heap_count && is_before(&sim->heap[child + 1], &sim->heap[child]))
            child++;
        if (!is_before(&sim->heap[child], &last))
            break;
        sim->heap[at] = sim->heap[child];
        at = child;
    }
    sim->heap[at] = last;
}

bool sim_pop(struct sim *sim, uint64_t until_us, struct sim_event *ret_event)
{
    if (sim->heap_count == 0 || sim->heap[0].at_us > until_us)
        return false;
    *ret_event = sim->heap[0];
    remove_first(sim);
    return true;
}
