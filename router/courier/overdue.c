#include "router/courier/overdue.h"

/* The time from which the timeout of a copy counts. A request may pass many queues in turn: to the leader, to
 * another shard in each attempt of its transaction, and to the followers. A repeat of a bulky one would lengthen
 * them. So once it has met a queue, it waits for half of its time. The other half is for a repeat, in case the copy
 * was lost. A new leader or connection gets it at once. */
static uint64_t wait_start_ms(struct base_delay delay, const struct router_request *request)
{
    enum { BULKY_SIZE = 16 << 10 };
    uint64_t sent_ms = request->sent_at_us / 1000;
    uint64_t start_ms = base_delay_start(delay, sent_ms, BASE_DELAY_ROUND_TRIP);
    if (request->bytes.size < BULKY_SIZE || start_ms == sent_ms)
        return start_ms;
    uint64_t half_ms =
        base_earlier((sent_ms + request->deadline_us / 1000) / 2, sent_ms + BASE_DELAY_MS_MAX);
    return half_ms > start_ms ? half_ms : start_ms;
}

/* An overloaded leader may hold a request for most of a second, and another copy would add to its load. The
 * request is not late either while the answers to earlier ones still come. */
static uint64_t overload_start_us(const struct router_request *request)
{
    enum { HELD_US = 1000 * 1000 };
    const struct router_lane *lane = request->lane;
    uint64_t sent_us = request->sent_at_us;
    if (lane == NULL || lane->window.full_us < sent_us)
        return sent_us;
    uint64_t start_us = sent_us + base_earlier(HELD_US, (request->deadline_us - sent_us) / 4);
    return lane->answered_sent_us <= sent_us && lane->answered_us > start_us ? lane->answered_us
                                                                             : start_us;
}

uint64_t router_overdue_at_us(const struct router_group *group,
                              const struct router_request *request)
{
    uint64_t sent_ms = request->sent_at_us / 1000;
    uint64_t held_ms =
        wait_start_ms(group->delay, request) - sent_ms + base_delay_of_size(request->bytes.size);
    uint64_t start_us = request->sent_at_us + held_ms * 1000,
             overload_us = overload_start_us(request);
    return (start_us > overload_us ? start_us : overload_us) + group->resend_us;
}
