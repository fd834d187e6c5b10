/*
 * shard/leader/service_clock -- the stamps of a group's leader, and expiries in Unix time while the
 * group's clock is ahead or behind (docs/understand/time.md).
 */
#include <string.h>

#include "base/assert.h"
#include "base/hlc.h"
#include "shard/leader/service_int.h"
#include "txn/entry.h"

enum { OP_EXPIRY_AT = 20 }; /* Where `b` is in an encoded operation. */

uint64_t service_machine_clock(const struct shard_service *service)
{
    struct shard_machine_info info;
    shard_machine_info(service->machine, &info);
    return info.clock;
}

static uint64_t advance(const struct shard_service *service, struct shard_stamp *stamp,
                        const struct shard_clocks *clocks, uint64_t now_ms)
{
    uint64_t clock = service_machine_clock(service);
    uint64_t time_ms =
        shard_clocks_stamp_ms(clocks, clock > stamp->last ? clock : stamp->last, now_ms);
    return shard_stamp_next(stamp, clock, time_ms, now_ms);
}

uint64_t service_peek_stamp(const struct shard_service *service, const struct shard_clocks *clocks,
                            uint64_t now_ms)
{
    struct shard_stamp stamp = service->stamp;
    return advance(service, &stamp, clocks, now_ms);
}

/* While the nodes' time is a guess, the group's clock may be the one that is right. */
static uint64_t ahead_ms_of(uint64_t stamp, const struct shard_clocks *clocks, uint64_t now_ms)
{
    uint64_t stamp_ms = base_hlc_to_ms(stamp), time_ms = shard_clocks_tell(clocks, now_ms).time_ms;
    return time_ms != 0 && stamp_ms > time_ms + SHARD_CLOCK_ERROR_MS ? stamp_ms - time_ms : 0;
}

uint64_t service_next_stamp(struct shard_service *service, const struct shard_clocks *clocks,
                            uint64_t now_ms)
{
    uint64_t stamp = advance(service, &service->stamp, clocks, now_ms);
    service->lacks_time = shard_clocks_lack_time(clocks);
    service->leadership.stamp = stamp;
    service->clock_ahead_ms = ahead_ms_of(stamp, clocks, now_ms);
    return stamp;
}

uint64_t shard_service_stamp(struct shard_service *service, const struct shard_clocks *clocks,
                             uint64_t now_ms)
{
    return shard_service_leads(service) ? service_next_stamp(service, clocks, now_ms) : 0;
}

uint64_t shard_service_clock_ahead_ms(const struct shard_service *service,
                                      const struct shard_clocks *clocks, uint64_t now_ms)
{
    return shard_service_leads(service)
               ? ahead_ms_of(service_peek_stamp(service, clocks, now_ms), clocks, now_ms)
               : 0;
}

uint64_t shard_service_clock_behind_ms(const struct shard_service *service,
                                       const struct shard_clocks *clocks, uint64_t now_ms)
{
    if (!shard_service_leads(service))
        return 0;
    uint64_t stamp_ms = base_hlc_to_ms(service_peek_stamp(service, clocks, now_ms));
    uint64_t time_ms = shard_clocks_time_ms(clocks, now_ms);
    return time_ms > stamp_ms + SHARD_CLOCK_ERROR_MS ? time_ms - stamp_ms : 0;
}

bool service_outruns_other_groups(const struct shard_service *service,
                                  const struct shard_clocks *clocks, uint64_t now_ms)
{
    uint64_t others_ms = shard_clocks_stamp_ms(clocks, 0 /* a group that lags */, now_ms);
    uint64_t stamp_ms = base_hlc_to_ms(service_peek_stamp(service, clocks, now_ms));
    return others_ms != 0 && stamp_ms > others_ms + SHARD_CLOCK_ERROR_MS;
}

/* ---- Expiries ---- */

/* Returns the request itself, or the part that a PREPARE carries. */
static struct wire_request with_keys(struct wire_request request)
{
    if (request.ops.data[0] != WIRE_OP_TXN_PREPARE)
        return request;
    struct txn_entry_prepare prepare;
    enum torc_status status =
        txn_entry_prepare_read(base_bytes_of(request.encoded.data + SHARD_TXN_VALUE_AT,
                                             request.encoded.size - SHARD_TXN_VALUE_AT),
                               &prepare);
    TORC_ASSERT(status == TORC_OK); /* This leader wrote it. */
    return service_read_queued(prepare.request);
}

/* Returns the latest expiry that the request sets if it runs at `clock_ms`. 0: it sets none. */
static uint64_t last_expiry_ms(const struct wire_request *request, uint64_t clock_ms)
{
    uint64_t last_ms = 0;
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (op.expiry_mode < WIRE_EXPIRY_RELATIVE || op.b == 0 || op.b >= BASE_HLC_NEVER_MS)
            continue;
        uint64_t expiry_ms = op.expiry_mode == WIRE_EXPIRY_RELATIVE ? clock_ms + op.b : op.b;
        last_ms = expiry_ms > last_ms ? expiry_ms : last_ms;
    }
    return last_ms;
}

bool service_lacks_time_for(const struct shard_service *service, const struct wire_request *request)
{
    return service->lacks_time && last_expiry_ms(request, 0 /* ms */) != 0;
}

/* Absolute expiries count too, since a router computes those of scripts from the group's clock. */
void service_rely_on(struct shard_clocks *clocks, struct base_bytes requests, uint64_t stamp,
                     uint64_t now_ms)
{
    while (requests.size > 0 && shard_clocks_may_jump(clocks, stamp, now_ms)) {
        struct wire_request request = service_read_queued(requests);
        size_t size = request.encoded.size;
        request = with_keys(request);
        shard_clocks_rely_on(clocks, stamp, last_expiry_ms(&request, base_hlc_to_ms(stamp)),
                             now_ms);
        requests = base_bytes_of(requests.data + size, requests.size - size);
    }
}

/* Converts the expiries of a request in place; `bytes` is its own memory. `lagging`: the clocks that
 * hold the group's stamps back. NULL: the group is ahead. */
static void convert_expiries(const struct shard_service *service,
                             const struct wire_request *request, uint8_t *bytes,
                             const struct shard_clocks *lagging, uint64_t now_ms)
{
    struct wire_op op;
    for (size_t at = 0, cursor = 0; wire_op_next(request, &cursor, &op); at = cursor) {
        if (op.expiry_mode != WIRE_EXPIRY_ABSOLUTE || op.b == 0 || op.b >= BASE_HLC_NEVER_MS)
            continue;
        base_put_le64(bytes + WIRE_REQUEST_HEADER_SIZE + at + OP_EXPIRY_AT,
                      lagging != NULL ? shard_clocks_held_at_ms(lagging, op.b, now_ms)
                                      : base_hlc_expiry_from_unix(op.b, service->clock_ahead_ms));
    }
}

uint8_t *service_convert_batch(const struct shard_service *service,
                               struct shard_request_batch *batch, struct shard_clocks *clocks,
                               uint64_t now_ms)
{
    static const struct wire_limits none = {UINT32_MAX, UINT32_MAX, UINT32_MAX};
    uint64_t stamp = service->stamp.last;
    size_t size = batch->requests.size;
    if (!batch->has_unix_expiries || size == 0 || shard_clocks_tell(clocks, now_ms).time_ms == 0 ||
        shard_service_clock_behind_ms(service, clocks, now_ms) == 0)
        return NULL;
    uint8_t *copy = base_alloc(service->allocator, size);
    memcpy(copy, batch->requests.data, size);
    batch->requests.data = copy;
    struct wire_request request;
    for (size_t at = 0;
         wire_request_read(base_bytes_of(copy + at, size - at), &none, &request) == TORC_OK;
         at += request.encoded.size) {
        convert_expiries(service, &request, copy + at, clocks, now_ms);
        /* Not only when the request is proposed: it may have to wait for a lock before. */
        shard_clocks_rely_on(clocks, stamp, last_expiry_ms(&request, base_hlc_to_ms(stamp)),
                             now_ms);
    }
    return copy;
}

void service_convert_expiries(const struct shard_service *service, struct shard_waiting *queue,
                              size_t size)
{
    if (service->clock_ahead_ms == 0)
        return;
    uint8_t *bytes = queue->bytes + queue->end - size;
    struct wire_request request = with_keys(service_read_queued(base_bytes_of(bytes, size)));
    convert_expiries(service, &request, bytes + (request.encoded.data - bytes), NULL, 0);
}
