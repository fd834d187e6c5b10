/*
 * Requests that a leader could not let wait for their key. Each waits here by itself, so that
 * requests on other keys of the group pass it.
 */
#include "router/courier/courier_int.h"

#include "router/courier/state.h"

enum {
    PAUSE_MIN_US = 1000, /* The pause doubles with each refusal. */
    DOUBLINGS_STUCK = 5, /* A lock that has stayed for a second is unlikely to go at once. */
    DOUBLINGS_MAX = 8,
    /* Requests on keys that stay locked may have a quarter of the courier's room. A full courier
     * would stop the commands of all clients. */
    STUCK_SHARE = 4,
    STUCK_RECIPIENTS_MIN = 256,
};

/* Counts the request, with those that wait behind it, in courier->stuck. False: the share is used
 * up. */
static bool stick(struct router_courier *courier, struct router_request *request)
{
    struct router_share *all = &courier->stuck;
    if ((all->recipient_count >= courier->config.inflight_max / STUCK_SHARE &&
         all->recipient_count >= STUCK_RECIPIENTS_MIN) ||
        all->bytes_size >= courier->config.inflight_size_max / STUCK_SHARE)
        return false;
    for (const struct router_request *at = request; at != NULL; at = at->held) {
        request->stuck.recipient_count += at->recipient_count;
        request->stuck.bytes_size += at->bytes.size;
    }
    all->recipient_count += request->stuck.recipient_count;
    all->bytes_size += request->stuck.bytes_size;
    return true;
}

void router_request_locked(struct router_courier *courier, struct router_request *request,
                           enum wire_busy_detail detail)
{
    bool is_stuck = detail == WIRE_BUSY_STUCK;
    courier->counters.busy++;
    router_request_unstick(courier, request);
    if (is_stuck && request->is_divisible && !request->in_doubt) {
        const struct router_outcome outcome = {
            .type = ROUTER_NOTHING_DONE, .reason = request->reason, .group = request->group->id};
        router_request_finish(courier, request, &outcome, NULL);
        return;
    }
    if (is_stuck && !stick(courier, request)) {
        request->reason = "a transaction keeps a key locked, and too many commands wait for it";
        /* A write that failed in the state SENT would count as unknown. */
        router_request_enter(courier, request, ROUTER_REQUEST_UNROUTED, request->group);
        router_request_fail(courier, request);
        return;
    }
    if (is_stuck && request->pauses < DOUBLINGS_STUCK)
        request->pauses = DOUBLINGS_STUCK;
    uint64_t pause_us = (uint64_t)PAUSE_MIN_US << request->pauses;
    request->pauses += request->pauses < DOUBLINGS_MAX;
    /* Requests with the same pause go together, which saves passes over the list, and messages. */
    router_request_postpone(courier, request, (courier->now_us / pause_us + 1) * pause_us);
}
