/*
 * router/courier/route -- takes a request to the group that owns its key, or ends it.
 *
 * Routing and ending call each other, so they share this file. Routing ends a wait for the map, and replaces a
 * read over several groups. The end of a request routes the next one on its key, or the next round of such a read.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "lib/wire/owed.h"
#include "lib/wire/round.h"
#include "router/courier/state.h"
#include "router/courier/waits.h"

/* ---- Reads over several groups ---- */

/* The last part may end the read at once, which frees it. */
static void parts_route(struct router_courier *courier, struct router_split_read *read)
{
    size_t count = router_split_read_part_count(read);
    for (uint32_t i = 0; i < count; i++) {
        const struct router_courier_request part = router_split_read_part(read, i);
        struct router_request *request = router_request_new_whole(courier, &part);
        request->is_part = true;
        router_request_route(courier, request);
    }
}

/* `outcome` NULL: the part's keys are no longer in one group. */
static void part_end(struct router_courier *courier, const struct router_request *request,
                     const struct router_outcome *outcome)
{
    struct router_split_read *read = request->recipients[0].call;
    switch (router_split_read_done(courier, read, request->recipients[0].part, outcome)) {
    case ROUTER_SPLIT_PENDING:
        break;
    case ROUTER_SPLIT_NEXT_ROUND:
        parts_route(courier, read);
        break;
    case ROUTER_SPLIT_ROOM_FREED:
        while ((read = router_split_reads_resume(courier)) != NULL)
            parts_route(courier, read);
        break;
    }
}

/* ---- Outcomes ---- */

/* Removes a request from all lists and tables. Routes the next request on the key, which waited for
 * it. */
static void request_forget(struct router_courier *courier, struct router_request *request)
{
    struct router_request *next = router_request_remove(courier, request);
    if (next != NULL)
        router_request_route(courier, next);
    courier->recipient_count -= request->recipient_count;
    courier->stale_count -= request->stale;
    courier->bytes_size -= request->bytes.size;
    courier->counters.requests++;
}

void router_request_tell(struct router_courier *courier, struct router_request *request,
                         const struct router_outcome *outcome, const struct wire_answer *answer,
                         size_t count)
{
    struct router_outcome each = *outcome;
    size_t cursor = 0;
    if (request->is_question)
        return;
    router_waits_ended(courier, request, count);
    if (request->is_part) {
        part_end(courier, request, outcome);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        struct wire_result result;
        if (answer != NULL && !request->whole) {
            bool more = wire_result_next(answer, &cursor, &result);
            TORC_ASSERT(more);
            each.result = &result;
        }
        /* A read that shared the request with a write has changed nothing in any case. */
        if (outcome->type == ROUTER_UNKNOWN && !TORC_MUTANT(READ_UNKNOWN))
            each.type = request->recipients[i].writes ? ROUTER_UNKNOWN : ROUTER_NOTHING_DONE;
        courier->sink.done(courier->sink.context, request->recipients[i].call,
                           request->recipients[i].part, &each);
    }
}

static void writes_report(const struct router_courier *courier,
                          const struct router_request *request,
                          const struct router_outcome *outcome)
{
    struct wire_request ops = router_request_encoded(request);
    struct wire_op op;
    uint64_t clock = outcome->type == ROUTER_ANSWERED && !request->whole ? outcome->clock : 0;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op);) {
        if (wire_op_writes(op.type) && wire_op_info(op.type)->kind != WIRE_KIND_ROUND)
            courier->sink.wrote(courier->sink.context, &op, outcome->group, clock);
    }
}

void router_request_finish(struct router_courier *courier, struct router_request *request,
                           const struct router_outcome *outcome, const struct wire_answer *answer)
{
    if (courier->reports_writes && request->writes)
        writes_report(courier, request, outcome);
    if (request->tag != 0 && outcome->type == ROUTER_UNKNOWN &&
        wire_owed_count(request->number) > courier->doubted)
        courier->doubted = wire_owed_count(request->number);
    request_forget(courier, request);
    router_request_tell(courier, request, outcome, answer, request->recipient_count);
    request->recipient_count = 0;
    router_request_recycle(courier, request);
}

/* ---- Routing ---- */

struct router_group *router_request_owner(const struct router_courier *courier,
                                          const struct router_request *request)
{
    /* If the request is not whole, all its operations have the same key: take the first one. */
    struct wire_request ops = router_request_encoded(request);
    size_t cursor = request->whole ? request->route_at - WIRE_REQUEST_HEADER_SIZE : 0;
    struct wire_op op;
    bool more = wire_op_next(&ops, &cursor, &op);
    TORC_ASSERT(more);
    return router_courier_group(courier, router_courier_op_group(courier, &op));
}

bool router_request_spans_groups(const struct router_courier *courier,
                                 const struct router_request *request)
{
    struct wire_request ops = router_request_encoded(request);
    uint32_t group = router_request_owner(courier, request)->id;
    struct wire_op op;
    if (wire_request_is_of_round(&ops)) /* The group refuses the keys that it lacks. */
        return false;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op);) {
        if (router_courier_op_group(courier, &op) != group)
            return true;
    }
    return false;
}

/* Replaces a request that reads keys of several groups by one request for each group. */
static void split_read(struct router_courier *courier, struct router_request *request)
{
    const struct router_courier_request read = {
        .ops = router_request_encoded(request).ops,
        .op_count = request->op_count,
        /* Stale replicas of different groups have no common instant. */
        .flags = request->stale ? WIRE_REQUEST_QUORUM : request->bytes.data[1],
        .deadline_us = request->deadline_us,
        .call = request->recipients[0].call,
        .part = request->recipients[0].part,
    };
    request_forget(courier, request);
    if (request->is_part)
        part_end(courier, request, NULL);
    else
        parts_route(courier, router_split_read_new(courier, &read));
    request->recipient_count = 0;
    router_request_recycle(courier, request);
}

/* Ends a request of router_courier_await_map. */
static void finish_wait_for_map(struct router_courier *courier, struct router_request *request)
{
    struct wire_result result = {.kind = WIRE_RESULT_OK};
    struct router_outcome outcome = {.type = ROUTER_ANSWERED, .result = &result};
    router_request_finish(courier, request, &outcome, NULL);
}

void router_request_route(struct router_courier *courier, struct router_request *request)
{
    if (courier->map == NULL) {
        TORC_ASSERT(request->group == NULL);
        router_request_enter(courier, request, ROUTER_REQUEST_UNROUTED, NULL);
        return;
    }
    if (!request->keyed) {
        finish_wait_for_map(courier, request);
        return;
    }
    /* Nodes run a request over several groups as a transaction, but only if it writes. */
    if (request->whole && !request->writes && router_request_spans_groups(courier, request)) {
        split_read(courier, request);
        return;
    }
    struct router_group *owner = router_request_owner(courier, request);
    if (owner != request->group)
        request->reason = NULL; /* The reason was about the other group. */
    if (request->instant != 0)
        request->settled = router_settled_before(&owner->settled, request->instant);
    enum router_lane_kind kind = request->lane_kind;
    if (request->op_count > 1 && kind == ROUTER_LANE_WRITES &&
        router_request_spans_groups(courier, request))
        kind = ROUTER_LANE_SPANNING;
    router_lane_add(courier, &owner->lanes[kind], request);
}

void router_request_postpone(struct router_courier *courier, struct router_request *request,
                             uint64_t until_us)
{
    router_request_enter(courier, request, ROUTER_REQUEST_UNROUTED, request->group);
    request->route_at_us = until_us;
    courier->unrouted_at_us = base_earlier(courier->unrouted_at_us, until_us);
}

void router_requests_reroute(struct router_courier *courier, bool all)
{
    courier->unrouted_at_us = BASE_NEVER;
    for (size_t left = courier->unrouted.count; left > 0; left--) {
        struct router_request *request = courier->unrouted.first;
        if (all || request->route_at_us <= courier->now_us)
            router_request_route(courier, request);
        else
            router_request_postpone(courier, request, request->route_at_us);
    }
}

void router_courier_reroute(struct router_courier *courier, struct router_group *group)
{
    router_lanes_flush(courier, group);
    for (size_t left = group->waiting.count; left > 0; left--)
        router_request_route(courier, group->waiting.first);
}
