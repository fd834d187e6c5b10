#include "admin/client/cut/unix_time.h"

#include "lib/base/hlc.h"
#include "lib/collection/head.h"

/* A key that was written before the shard's clock went ahead has its expiry in Unix time already. It keeps that
 * expiry, unless clients may have seen the key gone. */
static bool is_unix(const struct admin_shard_clock *clock, uint64_t expiry_ms, uint64_t version)
{
    uint64_t clock_ms = base_hlc_to_ms(clock->clock);
    return clock->ahead_ms > 0 && base_hlc_to_ms(version) + clock->ahead_ms <= clock_ms &&
           expiry_ms > clock_ms;
}

void admin_row_to_unix(const struct admin_shard_clock *clock, bool is_stored, struct move_row *row,
                       struct base_builder *room)
{
    if (row->expiry_ms != 0 && row->expiry_ms < BASE_HLC_NEVER_MS &&
        !(is_stored && is_unix(clock, row->expiry_ms, row->version)))
        row->expiry_ms = base_hlc_expiry_to_unix(row->expiry_ms, clock->ahead_ms);
    if (!row->is_head || clock->ahead_ms == 0)
        return;
    /* All fields of a hash share one shift, so its first expiry decides for all. */
    uint64_t first_ms = collection_head_times(row->value).first_ms;
    if (first_ms == 0 || (is_stored && is_unix(clock, first_ms, row->version)))
        return;
    room->size = 0;
    base_builder_append(room, row->value);
    collection_head_shift(room->data, room->size, -(int64_t)clock->ahead_ms);
    row->value = base_builder_bytes(room);
}
