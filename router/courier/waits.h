/*
 * router/courier/waits -- works out where the time of a slow request went, from the courier's own times and
 * from what nodes say (lib/wire/waits.h).
 *
 * A request gets a trace only when it is sent again, has waited for a leader, or turns out to be slow. A fast
 * request pays a few comparisons. The parts of a trace always add up to the time since the request was made.
 */
#ifndef TORC_ROUTER_COURIER_WAITS_H
#define TORC_ROUTER_COURIER_WAITS_H

#include "router/courier/courier_int.h"

/* Only for the functions below. */
void router_trace_send(struct router_courier *courier, struct router_request *request,
                       uint32_t node, uint32_t incarnation);
void router_trace_answer(struct router_courier *courier, struct router_request *request,
                         const struct wire_answer *answer);
void router_trace_report(struct router_courier *courier, struct router_request *request, void *call,
                         size_t count);
void router_trace_free(struct router_courier *courier, struct router_request *request);

/* For a request that is made now. Its command may have waited in the router before. */
static inline uint64_t router_waits_slow_at_us(const struct router_courier *courier)
{
    uint64_t since_us = courier->arrived_us != 0 ? courier->arrived_us : courier->now_us;
    return courier->waits.slow_us == BASE_NEVER ? BASE_NEVER : since_us + courier->waits.slow_us;
}

/* A request that is not ordered may be one of several rounds, so half of the time is enough. */
static inline bool router_request_is_slow(const struct router_courier *courier,
                                          const struct router_request *request)
{
    return request->ordered ? courier->now_us >= request->slow_at_us
                            : courier->now_us - request->created_us >= courier->waits.slow_us / 2;
}

/* Call it before a copy goes to the leader of request->group, and before the request notes that. */
static inline void router_waits_sending(struct router_courier *courier,
                                        struct router_request *request,
                                        const struct router_replica *leader)
{
    if (request->sent_at_us != 0 || request->trace != NULL ||
        request->group->led_us > request->created_us)
        router_trace_send(courier, request, leader->node, leader->incarnation);
}

/* Call it before the answers of a shard are taken. `answers` is where they begin. Since `came_us` they have
 * waited for confirmations. */
static inline void router_waits_reply(struct router_courier *courier, struct base_bytes runs,
                                      const uint8_t *answers, uint64_t came_us)
{
    courier->waits.runs = runs;
    courier->waits.came_us = came_us;
    courier->waits.answers = answers;
    courier->waits.run_end = 0;
}

/* Call it with each of these answers that ends a request. */
static inline void router_waits_answered(struct router_courier *courier,
                                         struct router_request *request,
                                         const struct wire_answer *answer)
{
    if (request->trace != NULL || router_request_is_slow(courier, request))
        router_trace_answer(courier, request, answer);
}

/* Call it when the copy under way has failed for this cause. The time until the next copy counts for it too. */
void router_trace_failure(struct router_courier *courier, struct router_request *request,
                          enum wire_cause cause);

/* Call it when a request leaves the queue of its lane. */
void router_trace_throttled(struct router_courier *courier, struct router_request *request);
/* Whether the answered request is known to have spent most of its time on a locked or moving key. */
bool router_trace_has_lock(const struct router_courier *courier,
                           const struct router_request *request);

/* Call it before the first `count` recipients get their outcomes.
 * A command may have many requests that are not ordered, so these are reported even if they are fast. */
static inline void router_waits_ended(struct router_courier *courier,
                                      struct router_request *request, size_t count)
{
    if (!request->ordered || router_request_is_slow(courier, request))
        router_trace_report(
            courier, request,
            request->is_part ? router_split_read_call(request->recipients[0].call) : NULL, count);
}

static inline void router_waits_forget(struct router_courier *courier,
                                       struct router_request *request)
{
    if (request->trace != NULL)
        router_trace_free(courier, request);
}

/* Notes what a replica of the group says that the sent requests wait for. */
void router_waits_welcome(struct router_courier *courier, const struct router_group *group,
                          struct router_replica *replica, ProtobufCBinaryData present);
void router_waits_fini(struct router_courier *courier);

#endif /* TORC_ROUTER_COURIER_WAITS_H */
