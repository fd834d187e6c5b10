#include "shard/node/pace/lag.h"

#include "lib/base/assert.h"

enum { STEP_MS_MAX = 15000 };

static struct shard_lag_mark mark_at(const struct shard_lag_marks *marks, uint64_t age)
{
    TORC_ASSERT(age < marks->count);
    return marks->list[(marks->count - 1 - age) % SHARD_LAG_MARKS];
}

void shard_lag_mark(struct shard_lag_marks *marks, struct shard_lag_mark now, uint64_t span_size)
{
    TORC_ASSERT(now.logged_size >= marks->now.logged_size);
    marks->now = now;
    if (marks->count == 0 ||
        now.logged_size - mark_at(marks, 0).logged_size > span_size / SHARD_LAG_MARKS)
        marks->list[marks->count++ % SHARD_LAG_MARKS] = now;
}

/* Returns the bytes that were logged since the oldest mark which the follower has not reached. */
static uint64_t lag_size(const struct shard_lag_marks *marks, uint64_t durable)
{
    uint64_t size = 0;
    for (uint64_t age = 0;
         age < marks->count && age < SHARD_LAG_MARKS && mark_at(marks, age).slot > durable; age++)
        size = marks->now.logged_size - mark_at(marks, age).logged_size;
    return size;
}

/* The lag is measured only when the follower advances. So it does not grow while a follower hangs. */
void shard_lag_update(struct shard_lag *lag, const struct shard_lag_marks *marks, uint64_t durable,
                      uint64_t now_ms)
{
    if (durable <= lag->durable && durable < marks->now.slot) {
        if (now_ms - lag->advanced_ms >= SHARD_LAG_HUNG_MS + 2 * lag->step_ms)
            *lag = (struct shard_lag){.durable = durable, .advanced_ms = lag->advanced_ms};
        return;
    }
    uint64_t slot = marks->now.slot, behind = slot > durable ? slot - durable : 0;
    uint64_t due = slot / 2 - lag->slot / 2;
    lag->excused_slots -= due < lag->excused_slots ? due : lag->excused_slots;
    if (!lag->is_live || behind < lag->excused_slots)
        lag->excused_slots = behind;
    lag->grown_size = lag_size(marks, durable + lag->excused_slots);
    lag->slot = slot;
    /* One batch may show as two steps in a row, so a short step does not replace a long one. */
    uint64_t step_ms = lag->advanced_ms != 0 ? now_ms - lag->advanced_ms : 0;
    step_ms = step_ms < STEP_MS_MAX ? step_ms : STEP_MS_MAX;
    lag->step_ms = step_ms > lag->step_ms ? step_ms : lag->step_ms / 8 * 7;
    lag->is_live = true;
    lag->durable = durable;
    lag->advanced_ms = now_ms;
}
