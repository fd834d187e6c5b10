#include "shard/move/outage.h"

#include <criterion/criterion.h>

/* Returns the time that the histogram shows for a single outage. */
static uint64_t shown_ms(uint64_t ms)
{
    struct move_outages outages = {{0}};
    uint64_t shown = 0, vnodes = 0;
    size_t cursor = 0;
    move_outages_add(&outages, ms);
    cr_assert(move_outages_next(&outages, &cursor, &shown, &vnodes));
    cr_assert_eq(vnodes, 1);
    cr_assert_not(move_outages_next(&outages, &cursor, &shown, &vnodes));
    return shown;
}

/* Short times are exact. Longer ones are rounded up by at most an eighth. */
Test(outage, times_are_rounded_up_a_little)
{
    for (uint64_t ms = 0; ms < UINT64_C(1) << 20; ms += 1 + ms / 100) {
        uint64_t shown = shown_ms(ms);
        cr_assert_geq(shown, ms);
        cr_assert_leq(shown, ms < MOVE_OUTAGE_EXACT_MS ? ms : ms + ms / 8);
    }
}

/* However long an outage lasts, it is counted. */
Test(outage, very_long_ones_are_counted)
{
    cr_assert_eq(shown_ms(UINT64_MAX), (UINT64_C(1) << 20) - 1);
}

/* Outages are counted by their time, and listed from the shortest to the longest. */
Test(outage, buckets_come_in_order)
{
    struct move_outages outages = {{0}};
    uint64_t ms, vnodes;
    size_t cursor = 0;
    move_outages_add(&outages, 900);
    move_outages_add(&outages, 3);
    move_outages_add(&outages, 3);
    cr_assert(move_outages_next(&outages, &cursor, &ms, &vnodes));
    cr_assert(ms == 3 && vnodes == 2);
    cr_assert(move_outages_next(&outages, &cursor, &ms, &vnodes));
    cr_assert(ms >= 900 && vnodes == 1);
    cr_assert_not(move_outages_next(&outages, &cursor, &ms, &vnodes));
}
