/*
 * shard/leader/service_clock -- the stamps of a group's leader, and expiries in Unix time while the
 * group's clock is ahead (docs/understand/time.md).
 */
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

uint64_t service_peek_stamp(const struct shard_service *service, const struct shard_clocks *clocks,
                            uint64_t now_ms)
{
    struct shard_stamp stamp = service->stamp;
    return shard_stamp_next(&stamp, service_machine_clock(service),
                            shard_clocks_stamp_ms(clocks, now_ms), now_ms);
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
    uint64_t stamp = shard_stamp_next(&service->stamp, service_machine_clock(service),
                                      shard_clocks_stamp_ms(clocks, now_ms), now_ms);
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
    uint64_t others_ms = shard_clocks_stamp_ms(clocks, now_ms);
    uint64_t stamp_ms = base_hlc_to_ms(service_peek_stamp(service, clocks, now_ms));
    return others_ms != 0 && stamp_ms > others_ms + SHARD_CLOCK_ERROR_MS;
}

/* Converts the expiries of an encoded request in place. */
static void convert_expiries(uint8_t *bytes, size_t size, uint64_t ahead_ms)
{
    struct wire_request request = service_read_queued(base_bytes_of(bytes, size));
    struct wire_op op;
    for (size_t at = 0, cursor = 0; wire_op_next(&request, &cursor, &op); at = cursor) {
        if (op.expiry_mode == WIRE_EXPIRY_ABSOLUTE)
            base_put_le64(bytes + WIRE_REQUEST_HEADER_SIZE + at + OP_EXPIRY_AT,
                          base_hlc_expiry_from_unix(op.b, ahead_ms));
    }
}

void service_convert_expiries(const struct shard_service *service, struct shard_waiting *queue,
                              size_t size)
{
    if (service->clock_ahead_ms == 0)
        return;
    uint8_t *bytes = queue->bytes + queue->end - size;
    if (bytes[WIRE_REQUEST_HEADER_SIZE] == WIRE_OP_TXN_PREPARE) {
        struct txn_entry_prepare prepare;
        enum torc_status status = txn_entry_prepare_read(
            base_bytes_of(bytes + SHARD_TXN_VALUE_AT, size - SHARD_TXN_VALUE_AT), &prepare);
        TORC_ASSERT(status == TORC_OK); /* This leader wrote it. */
        bytes += prepare.request.data - bytes;
        size = prepare.request.size;
    }
    convert_expiries(bytes, size, service->clock_ahead_ms);
}
