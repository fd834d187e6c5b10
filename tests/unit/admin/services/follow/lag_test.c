#include "admin/services/follow/lag.h"

#include <criterion/criterion.h>

static struct admin_lag lag;

static void see(uint64_t now_ms, uint64_t applied, uint64_t source, bool is_connected)
{
    admin_lag_update(&lag, (struct admin_lag_sight){now_ms, applied, source, is_connected});
}

/* An idle source makes no lag. Its first write is only as old as the last look. */
Test(lag, counts_from_the_last_time_that_both_were_equal)
{
    see(1000, 50, 50, true);
    see(90000, 50, 50, true);
    cr_assert(lag.ms == 0 && lag.bytes == 0 && lag.catches_up);
    see(90100, 50, 80, true);
    cr_assert(lag.ms == 100 && lag.bytes == 30 && lag.catches_up);
}

Test(lag, grows_while_the_source_is_out_of_reach)
{
    see(1000, 50, 50, true);
    see(9000, 50, 50, false);
    cr_assert(lag.ms == 8000 && !lag.catches_up);
}

/* The source writes one byte per millisecond. The cluster stands still for an hour, and then is twice as fast. */
Test(lag, stays_right_with_more_looks_than_notes)
{
    enum { HOUR_MS = 3600000 };
    for (uint64_t ms = 100; ms <= HOUR_MS; ms += 100)
        see(ms, 0, ms, true);
    cr_assert(lag.ms == HOUR_MS && !lag.catches_up);
    for (uint64_t ms = 100; ms <= HOUR_MS / 2; ms += 100)
        see(HOUR_MS + ms, 2 * ms, HOUR_MS + ms, true);
    cr_assert(lag.ms >= HOUR_MS / 2 && lag.ms < HOUR_MS / 2 + 30000 && lag.catches_up);
}
