#include "shard/node/health/clock_watch.h"

#include "lib/base/minmax.h"

static void choose(struct shard_watched_clock *clock, struct shard_watched_lead lead)
{
    clock->highest = lead;
    clock->next.ms = INT64_MIN;
    clock->heard_ms = 0;
}

static void note_lower(struct shard_watched_clock *clock, struct shard_watched_lead lead)
{
    if (lead.ms >= clock->next.ms)
        clock->next = lead;
    clock->heard_ms += base_min(lead.seen_ms - clock->last_ms, SHARD_CLOCK_WATCH_SILENCE_MS);
    if (lead.seen_ms - clock->highest.seen_ms > SHARD_CLOCK_WATCH_KEPT_MS &&
        clock->heard_ms > SHARD_CLOCK_WATCH_HEARD_MS)
        choose(clock, clock->next);
}

uint64_t shard_clock_watch(struct shard_clock_watch *watch, uint32_t node, uint64_t wall_ms,
                           uint64_t now_ms)
{
    uint32_t at = 0;
    while (at < watch->count && watch->clocks[at].node != node)
        at++;
    /* The difference below would overflow. */
    if (at == SHARD_CLOCK_WATCH_NODES_MAX || wall_ms > INT64_MAX)
        return 0;
    struct shard_watched_clock *clock = &watch->clocks[at];
    const struct shard_watched_lead lead = {(int64_t)wall_ms - (int64_t)now_ms, now_ms};
    if (at == watch->count) {
        watch->count++;
        *clock = (struct shard_watched_clock){.node = node, .highest = lead};
    }
    const uint64_t since_ms = now_ms - clock->highest.seen_ms;
    const int64_t drift_ms =
        SHARD_CLOCK_WATCH_SLACK_MS + (int64_t)(since_ms * SHARD_CLOCK_WATCH_DRIFT_PERCENT / 100);
    const int64_t ahead_ms = lead.ms - clock->highest.ms;
    /* After the own wall clock was set back, its highest lead would hide a stop. */
    if (ahead_ms >= 0 || node == SHARD_CLOCK_WATCH_OWN)
        choose(clock, lead);
    else
        note_lower(clock, lead);
    clock->last_ms = now_ms;
    return ahead_ms > drift_ms ? (uint64_t)ahead_ms : 0;
}
