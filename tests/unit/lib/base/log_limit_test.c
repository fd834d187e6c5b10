#include "lib/base/log_limit.h"

#include <criterion/criterion.h>

static struct base_log_limit limit;

static unsigned admitted(const char *event, unsigned lines, uint64_t now_ms)
{
    unsigned count = 0;
    for (unsigned i = 0; i < lines; i++)
        count += base_log_limit_admits(&limit, event, now_ms);
    return count;
}

Test(log_limit, each_event_gets_ten_lines_in_ten_seconds)
{
    const char *event = NULL;
    cr_assert_eq(admitted("flood", 100, 5000), 10);
    cr_assert_eq(admitted("other", 3, 6000), 3);
    cr_assert_eq(admitted("flood", 5, 14999), 0);
    cr_assert_eq(base_log_limit_take(&limit, 14999, &event), 0);
    cr_assert_eq(base_log_limit_take(&limit, 15000, &event), 95);
    cr_assert_str_eq(event, "flood");
    cr_assert_eq(base_log_limit_take(&limit, 15000, &event), 0);
}

/* The flood has used up its next lines whenever the owner asks. */
Test(log_limit, an_endless_flood_is_counted_too)
{
    const char *event = NULL;
    uint64_t lines = 0, reports = 0;
    for (uint64_t second = 1; second <= 60; second++) {
        lines += admitted("flood", 100, second * 1000);
        uint64_t count = base_log_limit_take(&limit, second * 1000 + 500, &event);
        lines += count;
        reports += count > 0;
    }
    cr_assert_eq(reports, 5);
    cr_assert_eq(lines + base_log_limit_take(&limit, UINT64_MAX, &event), 6000);
}
