/*
 * router/courier/deadlines -- all requests in a binary heap, the earliest deadline on top. In a
 * router all requests have the same timeout, so a list would do. But each call of the C library may
 * have its own.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"

static bool ends_before(const struct router_request *a, const struct router_request *b)
{
    return a->deadline_us != b->deadline_us ? a->deadline_us < b->deadline_us
                                            : a->serial < b->serial;
}

static void put(struct router_courier *courier, struct router_request *request, size_t rank)
{
    courier->deadlines[rank] = request;
    request->deadline_rank = rank;
}

/* Searches the place of a request from the free place `rank` towards the top of the heap. Moves
 * later requests down on the way. */
static size_t sift_up(struct router_courier *courier, const struct router_request *request,
                      size_t rank)
{
    while (rank > 0 && ends_before(request, courier->deadlines[(rank - 1) / 2])) {
        put(courier, courier->deadlines[(rank - 1) / 2], rank);
        rank = (rank - 1) / 2;
    }
    return rank;
}

/* The same away from the top. Moves earlier requests up. */
static size_t sift_down(struct router_courier *courier, const struct router_request *request,
                        size_t rank)
{
    for (size_t child = 2 * rank + 1; child < courier->request_count; child = 2 * rank + 1) {
        if (child + 1 < courier->request_count &&
            ends_before(courier->deadlines[child + 1], courier->deadlines[child]))
            child++;
        if (!ends_before(courier->deadlines[child], request))
            break;
        put(courier, courier->deadlines[child], rank);
        rank = child;
    }
    return rank;
}

void router_deadlines_add(struct router_courier *courier, struct router_request *request)
{
    courier->deadlines =
        base_array_reserve(courier->allocator, courier->deadlines, &courier->deadline_capacity,
                           courier->request_count + 1, sizeof(struct router_request *));
    put(courier, request, sift_up(courier, request, courier->request_count++));
}

void router_deadlines_remove(struct router_courier *courier, struct router_request *request)
{
    size_t rank = request->deadline_rank;
    TORC_ASSERT(courier->deadlines[rank] == request);
    struct router_request *last = courier->deadlines[--courier->request_count];
    if (last == request)
        return;
    rank = sift_up(courier, last, rank);
    put(courier, last, sift_down(courier, last, rank));
}

void router_deadlines_check(const struct router_courier *courier)
{
    for (size_t i = 0; i < courier->request_count; i++) {
        const struct router_request *request = courier->deadlines[i];
        TORC_ASSERT(request->deadline_rank == i);
        TORC_ASSERT(i == 0 || !ends_before(request, courier->deadlines[(i - 1) / 2]));
    }
}
