#include "shard/node/health/slowness.h"

void shard_delays_add(struct shard_delays *delays, uint64_t ms)
{
    delays->ms[delays->next] = ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
    delays->next = (delays->next + 1) % SHARD_DELAYS_KEPT;
}

uint32_t shard_median(const uint32_t *numbers, uint32_t count)
{
    uint32_t median = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t below = 0;
        for (uint32_t j = 0; j < count; j++)
            below += numbers[j] < numbers[i];
        if (below <= (count - 1) / 2 && numbers[i] > median)
            median = numbers[i];
    }
    return median;
}

bool shard_slowness_compare(struct shard_slowness *slowness, uint64_t own_ms, uint64_t peer_ms,
                            uint64_t now_ms)
{
    int slower = (own_ms > SHARD_SLOW_FACTOR * peer_ms + SHARD_SLOW_MARGIN_MS) -
                 (peer_ms > SHARD_SLOW_FACTOR * own_ms + SHARD_SLOW_MARGIN_MS);
    if (slower != slowness->slower) {
        slowness->slower = slower;
        slowness->since_ms = now_ms;
    }
    uint64_t held_ms = now_ms - slowness->since_ms;
    /* Half the time, because the peer hands over after the whole, and may then be fast at once. */
    if (slower < 0 && held_ms >= SHARD_SLOW_HOLD_MS / 2)
        slowness->peer_slow_until_ms = now_ms + SHARD_SLOW_MEMORY_MS;
    return slower > 0 && held_ms >= SHARD_SLOW_HOLD_MS &&
           (now_ms >= slowness->peer_slow_until_ms ||
            own_ms > SHARD_SLOW_FACTOR * peer_ms + SHARD_STALLED_MARGIN_MS);
}

uint64_t shard_disk_delay_ms(uint64_t ms, uint64_t size)
{
    enum { BYTES_PER_MS = 50 << 10 };
    return ms > size / BYTES_PER_MS ? ms - size / BYTES_PER_MS : 0;
}
