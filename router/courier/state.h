/*
 * router/courier/state -- changes the state of a request, together with the list that has it.
 */
#ifndef TORC_ROUTER_COURIER_STATE_H
#define TORC_ROUTER_COURIER_STATE_H

#include "lib/base/assert.h"
#include "router/courier/courier_int.h"

static inline bool router_request_may_enter(enum router_request_state from,
                                            enum router_request_state to)
{
#define FROM(state) (1U << ROUTER_REQUEST_##state)
    /* The states from which a request may enter each state. */
    static const unsigned transitions[] = {
        [ROUTER_REQUEST_NEW] = 0,
        [ROUTER_REQUEST_HELD] = FROM(NEW) | FROM(SENT),
        [ROUTER_REQUEST_UNROUTED] = ~FROM(ENDED),
        [ROUTER_REQUEST_THROTTLED] = ~FROM(ENDED),
        [ROUTER_REQUEST_WAITING] = ~FROM(ENDED),
        [ROUTER_REQUEST_SENT] = FROM(WAITING),
        [ROUTER_REQUEST_ENDED] = ~FROM(ENDED),
    };
#undef FROM
    return (transitions[to] >> from & 1) != 0;
}

static inline void router_request_count(struct router_request *request, size_t *sum)
{
    request->counted_in = sum;
    *sum += request->work;
}

static inline void router_request_uncount(struct router_request *request)
{
    if (request->counted_in != NULL)
        *request->counted_in -= request->work;
    request->counted_in = NULL;
}

static inline struct router_request_list *router_request_queue(const struct router_request *request)
{
    return &request->lane->queues[request->queue];
}

/*
 * Takes the request out of its list, and appends it to the list of `state`, even if that is the same list.
 * `group` becomes the request's group. WAITING and SENT need one. Only between these two states
 * does a request keep its part of the window.
 *
 * Each request passes here at least three times. Inlining leaves only the branches for the caller's `state`.
 */
__attribute__((always_inline)) static inline void
router_request_enter(struct router_courier *courier, struct router_request *request,
                     enum router_request_state state, struct router_group *group)
{
    TORC_ASSERT(router_request_may_enter(request->state, state));
    if (request->state == ROUTER_REQUEST_SENT) {
        router_request_list_remove(&request->group->sent, request);
    } else if (request->state == ROUTER_REQUEST_WAITING) {
        router_request_list_remove(&request->group->waiting, request);
    } else if (request->state == ROUTER_REQUEST_UNROUTED) {
        router_request_list_remove(&courier->unrouted, request);
    } else if (request->state == ROUTER_REQUEST_THROTTLED) {
        router_request_list_remove(router_request_queue(request), request);
        router_request_uncount(request);
    }
    if (state != ROUTER_REQUEST_WAITING && state != ROUTER_REQUEST_SENT)
        router_request_uncount(request);
    request->state = state;
    request->group = group;
    if (state == ROUTER_REQUEST_SENT) {
        TORC_ASSERT(request->stamped);
        request->sent_at_us = courier->now_us; /* The list is in the order of these times. */
        router_request_list_append(&group->sent, request);
    } else if (state == ROUTER_REQUEST_WAITING) {
        router_request_list_append(&group->waiting, request);
    } else if (state == ROUTER_REQUEST_UNROUTED) {
        router_request_list_append(&courier->unrouted, request);
    } else if (state == ROUTER_REQUEST_THROTTLED) {
        if (request->sent_node != 0)
            request->queue = request->is_light || router_request_seeks_outcome(request)
                                 ? ROUTER_QUEUE_LIGHT
                                 : ROUTER_QUEUE_SENT_BEFORE;
        else
            request->queue =
                request->work > ROUTER_SMALL_WORK_MAX ? ROUTER_QUEUE_LARGE : ROUTER_QUEUE_SMALL;
        router_request_list_append(router_request_queue(request), request);
    } else if (state == ROUTER_REQUEST_HELD) {
        TORC_ASSERT(!request->stamped); /* No answer may find a request that waits for its key. */
    }
}

#endif /* TORC_ROUTER_COURIER_STATE_H */
