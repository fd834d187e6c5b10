#include "shard/leader/linger.h"

void shard_linger_proposed(struct shard_linger *linger, uint32_t request_count,
                           uint32_t busy_percent, uint64_t now_ms)
{
    *linger = (struct shard_linger){.follows = request_count >= SHARD_LINGER_REQUESTS_MIN &&
                                               busy_percent >= SHARD_LINGER_BUSY_PERCENT,
                                    .proposed_ms = now_ms};
}

bool shard_linger_waits(struct shard_linger *linger, size_t waiting_size, uint64_t now_ms)
{
    if (linger->follows) {
        uint64_t took_ms = now_ms - linger->proposed_ms;
        linger->until_ms = now_ms + (took_ms < SHARD_LINGER_MS_MAX ? took_ms : SHARD_LINGER_MS_MAX);
        linger->follows = false;
    }
    if (now_ms >= linger->until_ms || waiting_size >= SHARD_LINGER_SIZE_ENOUGH)
        linger->until_ms = 0;
    return linger->until_ms != 0;
}
