#include "shard/node/repair/write_cap.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum {
    GAIN_SHARE = 3, /* The backlog shrinks by at least a third of the catch-up's speed. */
    /* Slower writers do not help a replica that has not advanced for so long. */
    STALLED_MS = 3000,
    /* A written byte takes room in the log, and as much again in the state or in entries of other shards that share
     * its segment. */
    ROOM_COST = 2,
    /* An estimate of the copy's end may be far too early. So the room must also last for this part of the time that
     * the copy has taken, which keeps it from running out however long the copy takes. */
    RUNNING_SHARE = 2,
    HANDOVER_MS = 2000, /* From the last chunk until the speed of the catch-up is known. */
    METER_MS = 2000,
};
/* No product of the bounded figures overflows. */
#define BYTES_MAX   (UINT64_C(1) << 50)
#define RATE_MAX    UINT64_C(0xffffffff)
#define TIME_MS_MAX (UINT64_C(1) << 30)

/* Spreads the room that is left over the time that is left. Both are measured again for each call, so a wrong
 * ROOM_COST only makes the rate drift. */
static uint64_t cap_for_room(const struct rebuild_facts *facts)
{
    uint64_t left_ms = facts->left_ms == 0 ? facts->running_ms : facts->left_ms;
    left_ms = base_min(base_max(left_ms, facts->running_ms / RUNNING_SHARE), TIME_MS_MAX);
    uint64_t rate = base_min(facts->room_bytes, BYTES_MAX) * 1000 / (left_ms + HANDOVER_MS);
    return base_max(base_min(rate / ROOM_COST, RATE_MAX), REBUILD_CAP_MIN);
}

uint64_t rebuild_write_cap(const struct rebuild_facts *facts)
{
    uint64_t speed = base_min(facts->speed, RATE_MAX), to_gain = speed - speed / GAIN_SHARE;
    /* While the replica gains, the log shrinks and needs no further room. */
    if (to_gain >= REBUILD_CAP_MIN && facts->stalled_ms < STALLED_MS)
        return to_gain;
    return facts->is_short ? cap_for_room(facts) : 0;
}

uint64_t rebuild_catch_up_ms(struct rebuild_catch_up facts)
{
    TORC_ASSERT(facts.speed > 0);
    uint64_t write_rate = base_min(facts.write_rate, RATE_MAX);
    uint64_t bytes = base_min(facts.behind_bytes, BYTES_MAX) +
                     write_rate * base_min(facts.copy_left_ms, TIME_MS_MAX) / 1000;
    uint64_t gain =
        base_max(facts.speed - base_min(write_rate, facts.speed), facts.speed / GAIN_SHARE);
    return base_min(bytes * 1000 / base_max(gain, 1), TIME_MS_MAX);
}

void rebuild_meter_note(struct rebuild_meter *meter, uint64_t total, uint64_t now_ms)
{
    TORC_ASSERT(total >= meter->total);
    TORC_ASSERT(now_ms >= meter->at_ms);
    uint64_t passed_ms = now_ms - meter->at_ms, earlier_ms = base_min(meter->measured_ms, METER_MS);
    if (passed_ms == 0)
        return;
    meter->rate =
        (meter->rate * earlier_ms + (total - meter->total) * 1000) / (earlier_ms + passed_ms);
    meter->measured_ms += passed_ms;
    meter->total = total;
    meter->at_ms = now_ms;
}
