/*
 * shard/leader/service_waits -- tells a router what its unanswered requests wait for. A request that times out
 * gets no answer that could say so.
 */
#include "shard/leader/service_int.h"

/* The oldest requests are those that time out. The limit bounds the work for a HELLO. */
enum { LOOKED_MAX = 1024 };

static void add_writes(const struct shard_service *service, uint64_t route,
                       struct wire_present *present)
{
    const struct shard_history *history = shard_group_history(service->group);
    struct shard_pending_item item;
    uint32_t cursor = 0;
    for (size_t i = 0; i < LOOKED_MAX && shard_pending_next(service->pending, &cursor, &item);
         i++) {
        if (item.route == route && item.wait.present != SHARD_WAITS_AS_WRITE &&
            !wire_present_add(present, item.number, shard_wait_cause(history, item.wait.present)))
            return;
    }
}

static void add_reads(const struct service_reads *reads, struct wire_present *present)
{
    for (size_t at = reads->first; at < reads->end;) {
        struct wire_request request =
            wire_request_reread(base_bytes_of(reads->requests->data + at, reads->end - at));
        if (!wire_present_add(present, request.number, (enum wire_cause)reads->wait.present))
            return;
        at += request.encoded.size;
    }
}

void shard_service_present_waits(const struct shard_service *service, uint64_t route,
                                 struct wire_present *ret_present)
{
    const struct shard_history *history = shard_group_history(service->group);
    /* A leader without requests has not got those of the router, or its answers are on their way. */
    wire_present_begin(ret_present,
                       shard_pending_count(service->pending) > 0
                           ? shard_wait_cause(history, SHARD_WAITS_AS_WRITE)
                           : WIRE_CAUSE_NETWORK,
                       shard_wait_cause(history, SHARD_WAITS_AS_READ));
    add_writes(service, route, ret_present);
    for (uint32_t i = 0; i < service->reads_count; i++) {
        const struct service_reads *reads = &service->reads[i];
        if (reads->requests != NULL && reads->route == route &&
            reads->wait.present != SHARD_WAITS_AS_READ)
            add_reads(reads, ret_present);
    }
}
