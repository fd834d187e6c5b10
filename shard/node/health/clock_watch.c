#include "shard/node/health/clock_watch.h"

uint64_t shard_clock_watch(struct shard_clock_watch *watch, uint32_t node, uint64_t wall_ms,
                           uint64_t now_ms)
{
    uint32_t at = 0;
    while (at < watch->count && watch->clocks[at].node != node)
        at++;
    /* The difference below would overflow. */
    if (at == SHARD_CLOCK_WATCH_NODES_MAX || wall_ms > INT64_MAX)
        return 0;
    int64_t lead_ms = (int64_t)wall_ms - (int64_t)now_ms;
    bool known = at < watch->count;
    uint64_t since_ms = known ? now_ms - watch->clocks[at].seen_ms : 0;
    int64_t drift_ms =
        SHARD_CLOCK_WATCH_SLACK_MS + (int64_t)(since_ms * SHARD_CLOCK_WATCH_DRIFT_PERCENT / 100);
    int64_t ahead_ms = known ? lead_ms - watch->clocks[at].lead_ms : 0;
    if (!known)
        watch->clocks[watch->count++].node = node;
    /* After the own wall clock was set back, its highest lead would hide a stop. */
    if (!known || node == SHARD_CLOCK_WATCH_OWN || lead_ms >= watch->clocks[at].lead_ms ||
        since_ms > SHARD_CLOCK_WATCH_KEPT_MS) {
        watch->clocks[at].lead_ms = lead_ms;
        watch->clocks[at].seen_ms = now_ms;
    }
    return ahead_ms > drift_ms ? (uint64_t)ahead_ms : 0;
}
