#include "admin/change/rebalance/pace.h"

#include <criterion/criterion.h>

static struct admin_moves moves_of(uint32_t left, uint64_t sent_bytes)
{
    return (struct admin_moves){.left = left, .sent_bytes = sent_bytes};
}

static void take(struct admin_pace *pace, uint32_t left, uint64_t sent_bytes, uint64_t now_ms)
{
    struct admin_moves moves = moves_of(left, sent_bytes);
    admin_pace_take(pace, &moves, now_ms);
}

/* Moves stand still when neither a vnode arrives nor a byte is sent for ten seconds. */
Test(pace, standing_still_is_noticed)
{
    struct admin_pace pace;
    struct admin_moves first = moves_of(5, 0);
    admin_pace_start(&pace, &first, 1000);
    take(&pace, 4, 0, 5000);
    take(&pace, 4, 10, 9000);
    take(&pace, 4, 10, 18999);
    cr_assert_not(admin_pace_is_still(&pace, 18999));
    cr_assert(admin_pace_is_still(&pace, 19000));
    take(&pace, 0, 10, 30000);
    cr_assert_not(admin_pace_is_still(&pace, 60000));
    cr_assert_eq(pace.changed_ms, 30000);
}

Test(pace, looks_come_sooner_near_the_end)
{
    struct admin_pace pace;
    struct admin_moves first = moves_of(1000, 0);
    admin_pace_start(&pace, &first, 0);
    cr_assert_eq(admin_pace_look_ms(&pace), 500);
    take(&pace, 500, 0, 5000);
    cr_assert_eq(admin_pace_look_ms(&pace), 500);
    take(&pace, 100, 0, 9000);
    cr_assert_eq(admin_pace_look_ms(&pace), 250);
    take(&pace, 1, 0, 9990);
    cr_assert_eq(admin_pace_look_ms(&pace), 50);
}

/* Vnodes that are ordered to move while the command watches raise the total. */
Test(pace, further_orders_raise_the_total)
{
    struct admin_pace pace;
    struct admin_moves first = moves_of(5, 0);
    admin_pace_start(&pace, &first, 0);
    take(&pace, 2, 0, 10);
    take(&pace, 8, 0, 20);
    cr_assert_eq(pace.total, 11);
    cr_assert_eq(pace.left, 8);
}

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
