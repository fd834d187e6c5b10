#include "shard/node/core/stretch.h"

void shard_stretch_note(struct shard_stretch *stretch, size_t message_size, uint64_t now_ms)
{
    uint64_t ms = (uint64_t)(message_size / SHARD_STRETCH_STEP_SIZE) * SHARD_STRETCH_STEP_MS;
    uint64_t period = now_ms / SHARD_STRETCH_PERIOD_MS;
    if (ms == 0)
        return;
    if (period != stretch->period)
        *stretch = (struct shard_stretch){
            .period = period, .earlier_ms = period == stretch->period + 1 ? stretch->ms : 0};
    if (ms > stretch->ms)
        stretch->ms = ms < SHARD_STRETCH_MS_MAX ? (uint32_t)ms : SHARD_STRETCH_MS_MAX;
}

uint32_t shard_stretch_ms(const struct shard_stretch *stretch, uint64_t now_ms)
{
    uint64_t period = now_ms / SHARD_STRETCH_PERIOD_MS;
    if (period == stretch->period && stretch->earlier_ms > stretch->ms)
        return stretch->earlier_ms;
    return period <= stretch->period + 1 ? stretch->ms : 0;
}
