/*
 * router/courier/window -- holds back large writes that a busy leader would refuse.
 *
 * A leader queues 4 MiB of writes, and answers BUSY to the rest. Its credit counts requests and not
 * bytes. So a router with more bytes would send them all again after each pause, and the CPU time of a
 * value would grow with the number of values that wait. After such a BUSY, the router therefore keeps
 * only 4 MiB under way to that leader. Reads and small writes pass the writes that it holds back.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"

enum {
    WINDOW_SIZE = 4 << 20,
    SMALL_SIZE_MAX = 1024, /* The credit alone keeps smaller writes within the leader's queue. */
    COUNT_MIN = 2,         /* A leader takes one write of any size while it decides another. */
    /* The window ends when it has held nothing back for so long, or let nothing through. Otherwise writes
     * that wait for a lock could keep all later ones from the leader. */
    WINDOW_US = 1000 * 1000,
};

static bool needs_room(const struct router_request *request)
{
    return request->writes && request->bytes.size > SMALL_SIZE_MAX;
}

void router_window_busy(const struct router_courier *courier, const struct router_request *request)
{
    if (needs_room(request))
        request->group->window.until_us = courier->now_us + WINDOW_US;
}

void router_window_enter(struct router_request *request)
{
    struct router_window *window = &request->group->window;
    request->window_size = needs_room(request) ? request->bytes.size : 0;
    window->size += request->window_size;
    window->count += request->window_size > 0;
}

void router_window_leave(const struct router_request *request)
{
    struct router_window *window = &request->group->window;
    TORC_ASSERT(window->size >= request->window_size);
    window->size -= request->window_size;
    window->count -= request->window_size > 0;
}

/* Moves the requests behind `held` that need no room to the front, in their order, and returns their
 * number. It looks only at those that have come since the last call, which are at the end of the list. */
static uint64_t others_pass(struct router_request_list *waiting, const struct router_request *held)
{
    uint64_t count = 0;
    struct router_request *at = waiting->last;
    while (at != held && !at->is_held_back) {
        struct router_request *request = at;
        at = at->previous;
        request->is_held_back = needs_room(request);
        if (request->is_held_back)
            continue;
        router_request_list_put_first(waiting, request);
        count++;
    }
    return count;
}

uint64_t router_window_credit(struct router_courier *courier, struct router_group *group)
{
    const struct router_replica *leader = &group->replicas[group->leader];
    struct router_window *window = &group->window, after = *window;
    if (courier->now_us >= window->until_us)
        return leader->credit;
    uint64_t credit = leader->sequence;
    const struct router_request *at = group->waiting.first;
    for (; at != NULL && credit < leader->credit; at = at->next, credit++) {
        if (!needs_room(at))
            continue;
        if (after.count >= COUNT_MIN && after.size + at->bytes.size > WINDOW_SIZE)
            break;
        after.size += at->bytes.size;
        after.count++;
    }
    if (at == NULL || credit >= leader->credit)
        return leader->credit;
    if (after.count > window->count)
        window->until_us = courier->now_us + WINDOW_US;
    router_courier_wake(courier, window->until_us);
    credit += others_pass(&group->waiting, at);
    return credit < leader->credit ? credit : leader->credit;
}
