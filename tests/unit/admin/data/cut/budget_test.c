#include "admin/data/cut/budget.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"

enum { MS = 1000, SECOND = 1000000 };

static struct admin_budget budget;
static uint64_t now_us, paused_us;

/* Makes the next try, for which the nodes need this time. */
static bool try_cut(uint64_t needs_us)
{
    now_us = budget.due_us;
    uint64_t limit_us = (uint64_t)admin_budget_begin(&budget, now_us).hold_ms * MS;
    bool is_taken = needs_us <= limit_us;
    cr_assert_leq(limit_us, ADMIN_CUT_PAUSE_MS_MAX * MS);
    paused_us += is_taken ? needs_us : limit_us;
    admin_budget_end(&budget, is_taken ? ADMIN_CUT_TAKEN : ADMIN_CUT_LAPSED, needs_us);
    return is_taken;
}

/* With any nodes, all pauses together stay within the first savings and a hundredth of the time. */
Test(admin_budget, pauses_take_at_most_a_hundredth)
{
    struct base_prng prng = base_prng_seeded(1);
    for (uint64_t interval_ms = 100; interval_ms <= 100000; interval_ms *= 10) {
        for (uint64_t most_us = MS; most_us <= SECOND; most_us *= 10) {
            admin_budget_init(&budget, interval_ms, 0);
            uint64_t first_us = budget.saved_us;
            paused_us = 0;
            for (int i = 0; i < 1000; i++) {
                (void)try_cut(base_prng_next(&prng) % most_us);
                cr_assert_leq(paused_us, first_us + now_us / 100);
                cr_assert_geq(budget.due_us, now_us + interval_ms * MS);
            }
        }
    }
}

/* A slow moment is paid from the savings. A longer one costs one cut, and delays no other. */
Test(admin_budget, a_hiccup_does_not_slow_the_series)
{
    admin_budget_init(&budget, 1000, 0);
    cr_assert(try_cut(2 * MS) && try_cut(40 * MS));
    for (int i = 0; i < 8; i++)
        cr_assert(try_cut(2 * MS));
    cr_assert(!try_cut(300 * MS) && try_cut(2 * MS));
    cr_assert_eq(now_us, 11 * SECOND);
}

/* Nodes that are far apart get rarer cuts, none of which fails. The interval shrinks again when they are fast. */
Test(admin_budget, the_interval_follows_the_pause)
{
    admin_budget_init(&budget, 1000, 0);
    while (!try_cut(60 * MS))
        cr_assert_leq(now_us, 20 * SECOND);
    for (int i = 0; i < 10; i++)
        cr_assert(try_cut(60 * MS) && budget.due_us == now_us + 6 * SECOND);
    cr_assert(try_cut(2 * MS));
    cr_assert_eq(budget.due_us, now_us + SECOND);
}

/* Only then are long transactions kept waiting, and the tries come while they still are. */
Test(admin_budget, cuts_stop_yielding_after_a_minute)
{
    admin_budget_init(&budget, 1000, 0);
    while (admin_budget_begin(&budget, now_us = budget.due_us).yields)
        admin_budget_end(&budget, ADMIN_CUT_LONG_COMMIT, 0);
    cr_assert_eq(now_us, 60 * SECOND);
    admin_budget_end(&budget, ADMIN_CUT_LONG_COMMIT, 2 * MS);
    cr_assert_lt(budget.due_us, now_us + SECOND);
    cr_assert(try_cut(2 * MS) && !budget.wish.yields);
    cr_assert(try_cut(2 * MS) && budget.wish.yields);
}

/* A failed try is repeated within the interval, but never before its pause is paid for. */
Test(admin_budget, a_hurried_try_keeps_the_budget)
{
    admin_budget_init(&budget, 1000, 0);
    (void)admin_budget_begin(&budget, 0);
    admin_budget_end(&budget, ADMIN_CUT_FAILED, 0);
    admin_budget_hurry(&budget);
    cr_assert_eq(budget.due_us, SECOND / 4);
    for (int i = 0; i < 100; i++) {
        cr_assert_not(try_cut(SECOND));
        admin_budget_hurry(&budget);
    }
    cr_assert_leq(paused_us, 50 * MS + now_us / 100);
}
