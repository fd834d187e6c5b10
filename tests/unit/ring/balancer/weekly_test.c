#include "ring/balancer/weekly.h"

#include <criterion/criterion.h>

#define HOUR_MS UINT64_C(3600000)
enum { WEEK = 7 * 24, SATURDAY = 5 * 24 + 12 }; /* In hours from a Monday. */

static struct cluster_balancing balancing = {.is_chosen = true, .by = CLUSTER_BY_LOAD};

static void decide(uint64_t hour)
{
    balancing.decisions[balancing.decision_count++] = (struct cluster_decision){
        .time_ms = hour * HOUR_MS, .cause = CLUSTER_CAUSE_AUTOMATIC, .by = CLUSTER_BY_LOAD};
}

/* An order, and another one two days later. */
static void decide_and_undo(uint64_t hour)
{
    decide(hour);
    decide(hour + 48);
}

static uint64_t wait_hours(uint64_t hour)
{
    return balancer_weekly_wait_ms(&balancing, hour * HOUR_MS) / HOUR_MS;
}

/* The wait begins in the fourth week, half a day before the earliest spell, and later orders do not end it. */
Test(balancer, three_weekends_make_a_weekly_wait)
{
    decide_and_undo(SATURDAY + 20);
    decide_and_undo(SATURDAY + WEEK);
    cr_assert_eq(wait_hours(SATURDAY + 2 * WEEK), 0);
    decide_and_undo(SATURDAY + 2 * WEEK + 3);
    cr_assert_eq(wait_hours(SATURDAY + 2 * WEEK + 60), 0);
    cr_assert_eq(wait_hours(SATURDAY + 3 * WEEK - 13), 0);
    cr_assert_eq(wait_hours(SATURDAY + 3 * WEEK - 12), 96);
    cr_assert_eq(wait_hours(SATURDAY + 3 * WEEK + 83), 1);
    cr_assert_eq(wait_hours(SATURDAY + 3 * WEEK + 84), 0);
    decide_and_undo(SATURDAY + 3 * WEEK + 90);
    cr_assert_eq(wait_hours(SATURDAY + 50 * WEEK), 84);
    balancing.by = CLUSTER_BY_SIZE;
    cr_assert_eq(wait_hours(SATURDAY + 50 * WEEK), 0);
}

static bool ever_waits(void)
{
    bool waits = false;
    for (uint64_t hour = 0; hour < UINT64_C(10) * WEEK; hour++)
        waits |= wait_hours(hour) > 0;
    return waits;
}

/* Other periods, one order a week, and an operator's weekly orders make no wait. */
Test(balancer, other_orders_make_no_weekly_wait)
{
    for (uint64_t days = 1; days <= 14; days++) {
        balancing.decision_count = 0;
        for (uint64_t i = 0; i < 4; i++)
            decide_and_undo(i * days * 24);
        cr_assert_eq(ever_waits(), days == 7, "%lu days", days);
    }
    balancing.decision_count = 0;
    for (uint64_t i = 0; i < 4; i++)
        decide(i * WEEK);
    cr_assert_not(ever_waits());
    balancing.decision_count = 0;
    for (uint64_t i = 0; i < 4; i++)
        decide_and_undo(i * WEEK);
    for (uint32_t at = 0; at < balancing.decision_count; at++)
        balancing.decisions[at].cause = CLUSTER_CAUSE_GROW;
    cr_assert_not(ever_waits());
}
