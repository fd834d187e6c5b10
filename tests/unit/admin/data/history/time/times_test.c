#include "admin/data/history/time/times.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#define NOW_MS UINT64_C(1768226700000) /* 2026-01-12T14:05:00Z */

/* One hour ahead of UTC, and two in summer. */
static void start(void)
{
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
}

TestSuite(admin_history_times, .init = start);

Test(admin_history_times, all_forms_give_their_time)
{
    static const char *const cases[][2] = {
        {"2026-01-12T14:02:59Z", "2026-01-12T14:02:59.000Z"},
        {"2026-01-12t14:02:59.5z", "2026-01-12T14:02:59.500Z"},
        {"2026-01-12T14:02:59,123456789+02:00", "2026-01-12T12:02:59.123Z"},
        {"2026-01-12 14:02:59 -0330", "2026-01-12T17:32:59.000Z"},
        {"2026-01-12 14:02 UTC", "2026-01-12T14:02:00.000Z"},
        {"2026-01-12 14:02:59", "2026-01-12T13:02:59.000Z"},
        {"2025-07-01T00:30", "2025-06-30T22:30:00.000Z"},
        {"2025-10-26 03:00", "2025-10-26T02:00:00.000Z"},
        {"2024-02-29", "2024-02-28T23:00:00.000Z"},
        {"15:02", "2026-01-12T14:02:00.000Z"},
        {" 9:02:03Z ", "2026-01-12T09:02:03.000Z"},
        {"16:00", "2026-01-12T15:00:00.000Z"}, /* In the future, and not yesterday. */
        {"1.5h ago", "2026-01-12T12:35:00.000Z"},
        {"10m ago", "2026-01-12T13:55:00.000Z"},
        {"1 hour 30 seconds ago", "2026-01-12T13:04:30.000Z"},
        {"@1768226579.25", "2026-01-12T14:02:59.250Z"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct admin_history_moment moment, again;
        cr_assert_null(admin_history_moment_read(cases[i][0], NOW_MS, &moment), "%s", cases[i][0]);
        cr_assert_eq(moment.kind, ADMIN_MOMENT_TIME);
        const struct admin_text utc = admin_history_utc_text(moment.time_ms),
                                local = admin_history_time_text(moment.time_ms);
        cr_assert_str_eq(utc.text, cases[i][1]);
        cr_assert_null(admin_history_moment_read(local.text, NOW_MS, &again));
        cr_assert(again.time_ms == moment.time_ms && !again.moves);
    }
}

Test(admin_history_times, just_after_midnight_a_late_time_is_yesterdays)
{
    struct admin_history_moment moment;
    cr_assert_null(admin_history_moment_read("23:58", NOW_MS + 9 * 3600000, &moment));
    cr_assert(moment.time_ms == NOW_MS + 9 * 3600000 - 7 * 60000 && moment.moves);
}

Test(admin_history_times, digits_are_a_point)
{
    struct admin_history_moment moment;
    cr_assert_null(admin_history_moment_read("2026", NOW_MS, &moment));
    cr_assert(moment.kind == ADMIN_MOMENT_POINT && moment.point == 2026 && !moment.moves);
    cr_assert_null(admin_history_moment_read("latest", NOW_MS, &moment));
    cr_assert(moment.kind == ADMIN_MOMENT_LATEST && moment.moves);
}

Test(admin_history_times, a_bad_time_gets_its_reason)
{
    static const char *const cases[][2] = {
        {"", "is no time"},
        {"yesterday", "is no time"},
        {"10m", "Add ' ago'"},
        {"1M ago", "is no time"},
        {"10x ago", "is no time"},
        {"9999999999999w ago", "is no time"},
        {"14:2", "is no time"},
        {"14:02 PM", "is no time"},
        {"14:02+25", "is no time"},
        {"14:02+01:60", "is no time"},
        {"01/02/2026", "is no time"},
        {"26-01-12", "is no time"},
        {"2026-01-1214:02", "is no time"},
        {"@-5", "is no time"},
        {"2026-01-1", "calendar"},
        {"14:60", "calendar"},
        {"24:00", "calendar"},
        {"14:02:60", "calendar"},
        {"2026-02-29 10:00", "calendar"},
        {"2026-13-01", "calendar"},
        {"0001-01-01", "1971"},
        {"2025-10-26 02:30", "occurs twice"},
        {"2026-03-29 02:30", "does not exist"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct admin_history_moment moment;
        const char *flaw = admin_history_moment_read(cases[i][0], NOW_MS, &moment);
        cr_assert(flaw != NULL && strstr(flaw, cases[i][1]) != NULL, "%s", cases[i][0]);
    }
}
