#include "admin/cli/speed.h"

#include <criterion/criterion.h>

/* A task makes 100 steps a second for a minute, and then 10. */
Test(speed, follows_a_change_within_seconds)
{
    struct admin_speed speed = admin_speed_start(5000);
    cr_assert_eq(admin_speed_take(&speed, 0, 5000), 0);
    for (uint64_t s = 1; s <= 60; s++)
        cr_assert_eq(admin_speed_take(&speed, 100 * s, 5000 + 1000 * s), 100);
    for (uint64_t s = 1; s <= 30; s++) {
        double steps = admin_speed_take(&speed, 6000 + 10 * s, 65000 + 1000 * s);
        cr_assert(s < 16 || steps == 10, "%f after %u s", steps, (unsigned)s);
    }
}
