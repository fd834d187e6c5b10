#include "admin/services/follow/lag.h"

#include <string.h>

/* Drops the note whose neighbours are closest in time. So the notes stay spread over a lag of any length. */
static void room_make(struct admin_lag *lag)
{
    size_t best = 1;
    for (size_t i = 2; i + 1 < lag->count; i++) {
        if (lag->notes[i + 1].at_ms - lag->notes[i - 1].at_ms <
            lag->notes[best + 1].at_ms - lag->notes[best - 1].at_ms)
            best = i;
    }
    lag->count--;
    memmove(&lag->notes[best], &lag->notes[best + 1], (lag->count - best) * sizeof(lag->notes[0]));
}

static void note(struct admin_lag *lag, uint64_t now_ms)
{
    if (lag->count > 0 && lag->notes[lag->count - 1].offset == lag->source_offset)
        lag->count--;
    if (lag->count == ADMIN_LAG_NOTES_MAX)
        room_make(lag);
    lag->notes[lag->count].at_ms = now_ms;
    lag->notes[lag->count++].offset = lag->source_offset;
}

void admin_lag_update(struct admin_lag *lag, struct admin_lag_sight sight)
{
    size_t reached = 0;
    if (sight.source_offset > lag->source_offset)
        lag->source_offset = sight.source_offset;
    if (sight.is_connected)
        note(lag, sight.now_ms);
    while (reached < lag->count && lag->notes[reached].offset <= sight.applied_offset)
        lag->reached_ms = lag->notes[reached++].at_ms;
    lag->count -= reached;
    memmove(lag->notes, lag->notes + reached, lag->count * sizeof(lag->notes[0]));

    lag->bytes =
        lag->source_offset > sight.applied_offset ? lag->source_offset - sight.applied_offset : 0;
    lag->ms = sight.now_ms > lag->reached_ms ? sight.now_ms - lag->reached_ms : 0;
    if (sight.now_ms - lag->trend_from_ms >= ADMIN_LAG_TREND_MS) {
        lag->catches_up = lag->bytes < lag->trend_from_bytes;
        lag->trend_from_ms = sight.now_ms;
        lag->trend_from_bytes = lag->bytes;
    }
    lag->catches_up = sight.is_connected && (lag->catches_up || lag->ms < ADMIN_LAG_CLOSE_MS);
}
