/*
 * admin/data/history/commands/periods -- adds up the summaries of points, in periods that get longer until they fit on
 * a screen. Periods begin at round times of this machine's zone.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_COMMANDS_PERIODS_H
#define TORC_ADMIN_DATA_HISTORY_COMMANDS_PERIODS_H

#include "admin/data/points/state.h"

struct admin_history_period {
    uint64_t first, first_ms; /* Its first point. */
    struct admin_history_summary
        last; /* Its last one, with the period's changed and deleted keys and bytes. */
    uint64_t incomplete_points;
};

struct admin_history_periods { /* All zero at first, except for `count_max`. */
    size_t count_max;          /* At least 2. */
    uint64_t length_ms;        /* 0: each point is a period. */
    struct admin_history_period *at;
    size_t count, capacity;
};

void admin_history_periods_add(struct admin_history_periods *periods,
                               const struct admin_history_summary *summary);
void admin_history_periods_free(struct admin_history_periods *periods);
/* Returns when the period begins, as the zone's clocks show it, in milliseconds since they showed 1970. */
uint64_t admin_history_period_start(const struct admin_history_periods *periods,
                                    const struct admin_history_period *period);

#endif /* TORC_ADMIN_DATA_HISTORY_COMMANDS_PERIODS_H */
