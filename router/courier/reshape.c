/*
 * router/courier/reshape -- sends the operations of a request again under new numbers: all, the unanswered
 * ones, or in parts.
 */
#include "router/courier/courier_int.h"

#include <string.h>

#include "lib/base/assert.h"

size_t router_request_fitting(const struct router_request *request,
                              const struct wire_answer *answer)
{
    struct wire_result result;
    size_t cursor = 0, count = 0;
    while (!request->whole && !request->writes && wire_result_next(answer, &cursor, &result)) {
        if (result.kind == WIRE_RESULT_ERROR && result.error == WIRE_ERROR_TOO_LARGE)
            return count > 0 ? count : 1; /* The first operation would fail alone too. */
        count++;
    }
    return request->recipient_count;
}

/* Removes the first `count` operations and their recipients. */
static void ops_remove(struct router_courier *courier, struct router_request *request, size_t count)
{
    uint8_t *ops = request->bytes.data + WIRE_REQUEST_HEADER_SIZE;
    size_t size = request->bytes.size - WIRE_REQUEST_HEADER_SIZE;
    struct wire_request encoded = {.op_count = (uint16_t)request->recipient_count,
                                   .ops = base_bytes_of(ops, size)};
    struct wire_op op;
    size_t ops_size = 0; /* Bytes of the removed operations. */
    for (size_t i = 0; i < count; i++) {
        bool more = wire_op_next(&encoded, &ops_size, &op);
        TORC_ASSERT(more);
    }
    request->cost = router_cost_begin(courier);
    for (size_t cursor = ops_size; wire_op_next(&encoded, &cursor, &op);)
        router_cost_add(courier, &request->cost, &op);
    memmove(ops, ops + ops_size, size - ops_size);
    request->bytes.size -= ops_size;
    courier->bytes_size -= ops_size;
    request->recipient_count -= count;
    courier->recipient_count -= count;
    memmove(request->recipients, request->recipients + count,
            request->recipient_count * sizeof(*request->recipients));
}

void router_request_renew(struct router_courier *courier, struct router_request *request)
{
    TORC_ASSERT(!request->in_doubt);
    router_request_renumber(courier, request);
    router_request_route(courier, request);
}

void router_request_shorten(struct router_courier *courier, struct router_request *request,
                            const struct router_outcome *outcome, const struct wire_answer *answer,
                            size_t count)
{
    TORC_ASSERT(!request->writes && request->stamped); /* No operation joins a stamped request. */
    TORC_ASSERT(count > 0 && count < request->recipient_count);
    router_request_tell(courier, request, outcome, answer, count);
    ops_remove(courier, request, count);
    router_request_renumber(courier, request);
    router_request_route(courier, request);
}

void router_request_split(struct router_courier *courier, struct router_request *request,
                          size_t ops_max)
{
    struct wire_request ops = router_request_encoded(request);
    struct router_request *last = request;
    struct wire_op op;
    size_t cursor = 0;
    TORC_ASSERT(request->ordered && ops_max > 0 && ops_max < request->recipient_count);
    request->writes = false;
    request->lane_kind = ROUTER_LANE_READS;
    request->cost = router_cost_begin(courier);
    for (size_t i = 0; i < ops_max && wire_op_next(&ops, &cursor, &op); i++) {
        request->writes |= request->recipients[i].writes;
        if (request->recipients[i].writes && request->lane_kind != ROUTER_LANE_WRITES)
            request->lane_kind = (uint8_t)router_lane_kind_of(&op, true /* writes */);
        router_cost_add(courier, &request->cost, &op);
    }
    size_t size = WIRE_REQUEST_HEADER_SIZE + cursor;
    for (size_t i = ops_max; wire_op_next(&ops, &cursor, &op); i++) {
        if (i % ops_max == 0)
            last = router_request_new_behind(courier, last);
        router_request_append(courier, last, &op, request->recipients[i]);
    }
    courier->bytes_size -= request->bytes.size - size;
    courier->recipient_count -= request->recipient_count - ops_max;
    request->bytes.size = size;
    request->recipient_count = ops_max;
    router_request_renumber(courier, request);
    router_request_route(courier, request);
}
