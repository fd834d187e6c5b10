/*
 * router/courier/release -- takes requests from the queues of lanes: to be sent, or to be refused if they
 * cannot finish in time, or have become too large for the window.
 */
#include "router/courier/courier_int.h"

#include "router/courier/waits.h"

/* The window has shrunk since the batch was formed. Light writes would wait for all of it, and a drain would measure it. */
static bool has_outgrown(const struct router_request *request)
{
    return request->may_shrink && !request->in_doubt &&
           request->work / 2 > router_lane_batch_max(request->lane);
}

static void lane_release(struct router_courier *courier, struct router_lane *lane)
{
    for (struct router_request *first; (first = router_lane_first(lane)) != NULL;) {
        bool has_room = router_lane_lets_pass(courier, lane, first->work) ||
                        router_request_seeks_outcome(first);
        struct router_request *next = has_room ? first : router_lane_overtaker(courier, lane);
        if (next == NULL)
            return;
        router_trace_throttled(courier, next);
        if (router_lane_is_too_late(courier, next)) {
            next->reason = NULL; /* An earlier copy is not why it fails. */
            router_request_fail(courier, next);
            /* The caller has an outcome to act on, and room for more. */
            router_courier_wake(courier, courier->now_us);
        } else if (has_outgrown(next)) {
            router_request_finish(courier, next,
                                  &(struct router_outcome){.type = ROUTER_NOTHING_DONE,
                                                           .reason = ROUTER_OVERLOADED,
                                                           .group = lane->group->id},
                                  NULL);
            router_courier_wake(courier, courier->now_us);
        } else if (has_room) {
            router_lane_pass(courier, next);
        } else {
            router_lane_bypass(courier, next);
        }
    }
}

void router_lanes_release(struct router_courier *courier, struct router_group *group)
{
    group->has_full_lane = false;
    for (size_t kind = 0; kind < ROUTER_LANE_COUNT; kind++) {
        lane_release(courier, &group->lanes[kind]);
        router_courier_wake(courier, router_lane_end_turn(courier, &group->lanes[kind]));
    }
}
