/*
 * router/courier/deadlines -- all requests in a binary heap, the earliest deadline on top. In a
 * router all requests have the same timeout, so a list would do. But each call of the C library may
 * have its own.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"
#include "lib/base/sift.h"

static bool ends_before(const struct router_request *a, const struct router_request *b)
{
    return a->deadline_us != b->deadline_us ? a->deadline_us < b->deadline_us
                                            : a->serial < b->serial;
}

static void rank_set(struct router_request *request, size_t rank)
{
    request->deadline_rank = rank;
}

void router_deadlines_add(struct router_courier *courier, struct router_request *request)
{
    courier->deadlines =
        base_array_reserve(courier->allocator, courier->deadlines, &courier->deadline_capacity,
                           courier->request_count + 1, sizeof(struct router_request *));
    courier->deadlines[courier->request_count] = request;
    BASE_SIFT_UP(courier->deadlines, courier->request_count++, ends_before, rank_set);
}

void router_deadlines_remove(struct router_courier *courier, struct router_request *request)
{
    size_t rank = request->deadline_rank;
    TORC_ASSERT(courier->deadlines[rank] == request);
    struct router_request *last = courier->deadlines[--courier->request_count];
    if (last == request)
        return;
    courier->deadlines[rank] = last;
    rank = BASE_SIFT_UP(courier->deadlines, rank, ends_before, rank_set);
    BASE_SIFT_DOWN(courier->deadlines, courier->request_count, rank, ends_before, rank_set);
}

void router_deadlines_check(const struct router_courier *courier)
{
    for (size_t i = 0; i < courier->request_count; i++) {
        const struct router_request *request = courier->deadlines[i];
        TORC_ASSERT(request->deadline_rank == i);
        TORC_ASSERT(i == 0 || !ends_before(request, courier->deadlines[(i - 1) / 2]));
    }
}
