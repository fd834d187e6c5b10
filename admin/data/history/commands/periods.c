#include "admin/data/history/commands/periods.h"

#include "admin/data/history/time/times.h"

/* Each length is a multiple of the one before, so a longer period is made of whole shorter ones. */
static uint64_t length_after(uint64_t length_ms)
{
    static const uint64_t seconds[] = {1, 5, 10, 30, 60, 300, 600, 1800, 3600, 10800, 21600, 43200};
    for (size_t i = 0; i < sizeof(seconds) / sizeof(seconds[0]); i++) {
        if (seconds[i] * 1000 > length_ms)
            return seconds[i] * 1000;
    }
    return 2 * length_ms;
}

uint64_t admin_history_period_start(const struct admin_history_periods *periods,
                                    const struct admin_history_period *period)
{
    uint64_t wall_ms =
        period->first_ms + (uint64_t)(admin_history_zone_offset_s(period->first_ms) * 1000);
    return periods->length_ms == 0 ? wall_ms : wall_ms - wall_ms % periods->length_ms;
}

static void period_put(struct admin_history_periods *periods, struct admin_history_period period)
{
    struct admin_history_period *last =
        periods->count > 0 ? &periods->at[periods->count - 1] : NULL;
    if (last != NULL && periods->length_ms > 0 &&
        admin_history_period_start(periods, last) == admin_history_period_start(periods, &period)) {
        period.last.changed_keys += last->last.changed_keys;
        period.last.deleted_keys += last->last.deleted_keys;
        period.last.changes_size += last->last.changes_size;
        last->last = period.last;
        last->incomplete_points += period.incomplete_points;
        return;
    }
    periods->at = base_array_reserve(base_allocator_system(), periods->at, &periods->capacity,
                                     periods->count + 1, sizeof(period));
    periods->at[periods->count++] = period;
}

void admin_history_periods_add(struct admin_history_periods *periods,
                               const struct admin_history_summary *summary)
{
    period_put(periods, (struct admin_history_period){summary->number, summary->time_ms, *summary,
                                                      summary->vnodes_missing > 0});
    while (periods->count > periods->count_max && periods->length_ms <= UINT64_MAX / 2) {
        size_t count = periods->count;
        periods->length_ms = length_after(periods->length_ms);
        periods->count = 0;
        for (size_t i = 0; i < count; i++)
            period_put(periods, periods->at[i]);
    }
}

void admin_history_periods_free(struct admin_history_periods *periods)
{
    base_array_free(base_allocator_system(), periods->at, &periods->capacity, sizeof(*periods->at));
    *periods = (struct admin_history_periods){.count_max = periods->count_max};
}
