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
        [ROUTER_REQUEST_WAITING] = ~FROM(ENDED),
        [ROUTER_REQUEST_SENT] = FROM(WAITING),
        [ROUTER_REQUEST_ENDED] = ~FROM(ENDED),
    };
#undef FROM
    return (transitions[to] >> from & 1) != 0;
}

/*
 * Takes the request out of its list, and appends it to the list of `state`, even if that is the same list.
 * `group` becomes the request's group. WAITING and SENT need one.
 *
 * Each request passes here at least three times. Inlining leaves only the branches for the caller's `state`.
 */
__attribute__((always_inline)) static inline void
router_request_enter(struct router_courier *courier, struct router_request *request,
                     enum router_request_state state, struct router_group *group)
{
    TORC_ASSERT(router_request_may_enter(request->state, state));
    if (request->state == ROUTER_REQUEST_SENT) {
        router_window_leave(request);
        router_request_list_remove(&request->group->sent, request);
    } else if (request->state == ROUTER_REQUEST_WAITING) {
        router_request_list_remove(&request->group->waiting, request);
    } else if (request->state == ROUTER_REQUEST_UNROUTED) {
        router_request_list_remove(&courier->unrouted, request);
    }
    request->state = state;
    request->group = group;
    if (state == ROUTER_REQUEST_SENT) {
        TORC_ASSERT(request->stamped);
        request->sent_at_us = courier->now_us; /* The list is in the order of these times. */
        router_request_list_append(&group->sent, request);
        router_window_enter(request);
    } else if (state == ROUTER_REQUEST_WAITING) {
        router_request_list_append(&group->waiting, request);
    } else if (state == ROUTER_REQUEST_UNROUTED) {
        router_request_list_append(&courier->unrouted, request);
    } else if (state == ROUTER_REQUEST_HELD) {
        TORC_ASSERT(!request->stamped); /* No answer may find a request that waits for its key. */
    }
}

#endif /* TORC_ROUTER_COURIER_STATE_H */
