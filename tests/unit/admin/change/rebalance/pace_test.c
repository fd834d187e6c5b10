#include "admin/change/rebalance/pace.h"

#include <criterion/criterion.h>

/* A rate is a number with a unit, or "auto" or "off". */
Test(pace, rates_are_read)
{
    uint64_t rate = 1;
    cr_assert_eq(admin_rate_read("50MiB", &rate), 0);
    cr_assert_eq(rate, 50 << 20);
    cr_assert_eq(admin_rate_read("1KiB", &rate), 0);
    cr_assert_eq(rate, 1024);
    cr_assert_eq(admin_rate_read("2GiB", &rate), 0);
    cr_assert_eq(rate, UINT64_C(2) << 30);
    cr_assert_eq(admin_rate_read("1.5 MiB", &rate), 0);
    cr_assert_eq(rate, 3 << 19);
    cr_assert_eq(admin_rate_read("4mb/s", &rate), 0);
    cr_assert_eq(rate, 4000000);
    cr_assert_eq(admin_rate_read("auto", &rate), 0);
    cr_assert_eq(rate, 0);
    cr_assert_eq(admin_rate_read("off", &rate), 0);
    cr_assert_eq(rate, MOVE_PACE_UNLIMITED);
    cr_assert_eq(admin_rate_read("gentle", &rate), 0);
    cr_assert_eq(rate, MOVE_PACE_GENTLE);
    cr_assert_eq(admin_rate_read("192.001KiB", &rate), 0); /* No rate may be mistaken for it. */
    cr_assert_eq(rate, MOVE_PACE_GENTLE - 1);
    static const char *const wrong[] = {"",       "50",       "MiB",   "0MiB",      "-5MB",
                                        "nanMiB", "1.2.3MiB", "5MiBs", "9999999GiB"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        cr_assert_eq(admin_rate_read(wrong[i], &rate), 2, "%s", wrong[i]);
}
