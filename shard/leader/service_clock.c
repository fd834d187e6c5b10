/*
 * shard/leader/service_clock -- the stamps of a group's leader, and expiries in Unix time while the
 * group's clock is ahead (docs/understand/time.md).
 */
#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "shard/leader/service_int.h"
#include "shard/txn/entry.h"

enum { OP_CALL_AT = 12, OP_EXPIRY_AT = 20 }; /* Where `a` and `b` are in an encoded operation. */

static uint64_t advance(const struct shard_service *service, struct shard_stamp *stamp,
                        const struct shard_clocks *clocks, uint64_t now_ms)
{
    return shard_clocks_next_stamp(clocks, stamp, service_machine_clock(service), now_ms);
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
    uint64_t stamp_ms = base_hlc_to_ms(stamp), time_ms = shard_clocks_stamp_ms(clocks, now_ms);
    bool is_ahead = stamp_ms > time_ms + SHARD_CLOCK_ERROR_MS;
    return is_ahead && shard_clocks_time_ms(clocks, now_ms) != 0 ? stamp_ms - time_ms : 0;
}

uint64_t service_next_stamp(struct shard_service *service, const struct shard_clocks *clocks,
                            uint64_t now_ms)
{
    uint64_t stamp = advance(service, &service->stamp, clocks, now_ms);
    service->leadership.lacks_time =
        shard_clocks_lack_time(clocks, now_ms) && !TORC_MUTANT(EXPIRY_WITHOUT_TIME);
    service->leadership.stamp = stamp;
    service->clock_ahead_ms = ahead_ms_of(stamp, clocks, now_ms);
    return stamp;
}

uint64_t shard_service_stamp(struct shard_service *service, const struct shard_clocks *clocks,
                             uint64_t now_ms)
{
    return shard_service_leads(service) ? service_next_stamp(service, clocks, now_ms) : 0;
}

uint64_t shard_service_peek_stamp(const struct shard_service *service,
                                  const struct shard_clocks *clocks, uint64_t now_ms)
{
    return shard_service_leads(service) ? service_peek_stamp(service, clocks, now_ms) : 0;
}

uint64_t shard_service_clock_ahead_ms(const struct shard_service *service,
                                      const struct shard_clocks *clocks, uint64_t now_ms)
{
    return shard_service_leads(service)
               ? ahead_ms_of(service_peek_stamp(service, clocks, now_ms), clocks, now_ms)
               : 0;
}

bool service_outruns_other_groups(const struct shard_service *service,
                                  const struct shard_clocks *clocks, uint64_t now_ms)
{
    uint64_t others_ms = shard_clocks_stamp_ms(clocks, now_ms);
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
    return wire_request_reread(prepare.request);
}

void service_convert_expiries(const struct shard_service *service, struct shard_waiting *queue,
                              size_t size)
{
    if (service->clock_ahead_ms == 0)
        return;
    uint8_t *bytes = queue->bytes + queue->end - size;
    struct wire_request request = with_keys(wire_request_reread(base_bytes_of(bytes, size)));
    uint8_t *ops = bytes + (request.ops.data - bytes);
    struct wire_op op;
    for (size_t at = 0, cursor = 0; wire_op_next(&request, &cursor, &op); at = cursor) {
        if (op.expiry_mode == WIRE_EXPIRY_ABSOLUTE)
            base_put_le64(ops + at + OP_EXPIRY_AT,
                          base_hlc_expiry_from_unix(op.b, service->clock_ahead_ms));
        if ((op.flags & WIRE_OP_SETS_EXPIRY) != 0 &&
            wire_op_info(op.type)->answers == WIRE_ANSWERS_REPLY)
            base_put_le64(ops + at + OP_CALL_AT,
                          (op.a & ((1 << WIRE_CALL_AHEAD_SHIFT) - 1)) |
                              service->clock_ahead_ms << WIRE_CALL_AHEAD_SHIFT);
    }
}
