/*
 * router/courier/release -- takes requests from the queues of lanes: to be sent, or to be refused if they
 * cannot finish in time.
 */
#include "router/courier/courier_int.h"

#include "lib/base/mutant.h"
#include "router/courier/waits.h"

/* The first request of a long queue is always close to its deadline. If it were sent, the shard would spend its
 * capacity on requests whose outcomes nobody learns. So a request needs twice the present latency, and a quarter
 * of its time as a margin. Half of its time is always enough. The time without a leader is no sign of overload. */
static bool is_too_late(const struct router_courier *courier, const struct router_request *request)
{
    const struct router_lane *lane = request->lane;
    uint64_t led_us = request->group->led_us;
    uint64_t began_us = router_request_began_us(request),
             since_us = led_us > began_us ? led_us : began_us;
    if (request->group->leader == ROUTER_NO_LEADER || lane->answered_us <= began_us ||
        (request->in_doubt && request->writes) || lane->window.full_us < since_us ||
        lane->answered_sent_us < since_us || TORC_MUTANT(OVERLOAD_LATE_SENT))
        return false;
    uint64_t waited_us = courier->now_us - since_us;
    uint64_t needed_us = 2 * (lane->answered_us - lane->answered_sent_us);
    needed_us = base_earlier(needed_us > waited_us / 3 ? needed_us : waited_us / 3, waited_us);
    return courier->now_us + needed_us > request->deadline_us;
}

static void lane_release(struct router_courier *courier, struct router_lane *lane)
{
    for (struct router_request *first; (first = router_lane_first(lane)) != NULL;) {
        bool has_room = router_lane_lets_pass(courier, lane, first->work);
        struct router_request *next = has_room ? first : router_lane_overtaker(courier, lane);
        if (next == NULL)
            return;
        router_trace_throttled(courier, next);
        if (is_too_late(courier, next)) {
            next->reason = NULL; /* An earlier copy is not why it fails. */
            router_request_fail(courier, next);
            /* The caller has an outcome to act on, and room for more. */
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
