#include "admin/data/history/commands/periods.h"

#include <criterion/criterion.h>

Test(admin_history_periods, periods_fit_a_screen_and_lose_no_point)
{
    struct admin_history_periods periods = {.count_max = 15};
    uint64_t next = 1, deleted = 0;
    for (uint64_t i = 1; i <= 3000; i++) {
        const struct admin_history_summary point = {
            .number = i, .time_ms = 1768226400000 + i * 1000, .deleted_keys = 2};
        admin_history_periods_add(&periods, &point);
    }
    cr_assert(periods.length_ms == 300000 && periods.count == 11);
    for (size_t i = 0; i < periods.count; i++) {
        cr_assert_eq(periods.at[i].first, next);
        next = periods.at[i].last.number + 1;
        deleted += periods.at[i].last.deleted_keys;
    }
    cr_assert(next == 3001 && deleted == 6000);
    admin_history_periods_free(&periods);
}
