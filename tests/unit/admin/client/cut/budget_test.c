#include "admin/client/cut/budget.h"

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
    cr_assert_leq(limit_us, ADMIN_HOLD_MS_MAX * MS);
    paused_us += is_taken ? needs_us : limit_us;
    admin_budget_end(&budget, is_taken ? ADMIN_CUT_TAKEN : ADMIN_CUT_LAPSED, needs_us);
    return is_taken;
}

/* With any nodes, and however often the caller hurries, all pauses stay within a tenth of the time and two holds. */
Test(admin_budget, pauses_take_at_most_a_tenth)
{
    struct base_prng prng = base_prng_seeded(1);
    for (uint64_t interval_ms = 100; interval_ms <= 100000; interval_ms *= 10) {
        for (uint64_t most_us = MS; most_us <= UINT64_C(10) * SECOND; most_us *= 10) {
            admin_budget_init(&budget, interval_ms, 0);
            paused_us = 0;
            for (int i = 0; i < 1000; i++) {
                if (try_cut(base_prng_next(&prng) % most_us))
                    cr_assert_geq(budget.due_us, now_us + interval_ms * MS);
                else
                    admin_budget_hurry(&budget);
                cr_assert_leq(paused_us, 1700 * MS + now_us / 10);
            }
        }
    }
}

/* Up to 30 ms no cut is late, so the pauses take a hundredth of the time. */
Test(admin_budget, quick_nodes_pause_for_a_hundredth)
{
    for (uint64_t needs_us = MS; needs_us < UINT64_C(30) * MS; needs_us += MS) {
        admin_budget_init(&budget, 1000, 0);
        paused_us = 0;
        for (int i = 0; i < 100; i++)
            cr_assert(try_cut(needs_us) && budget.wish.hold_ms == 50);
        cr_assert_leq(paused_us, 80 * MS + now_us / 100);
    }
}

/* A slow moment delays no cut. A longer one costs one cut, and holds the other nodes only for 50 ms. */
Test(admin_budget, a_hiccup_does_not_slow_the_series)
{
    admin_budget_init(&budget, 1000, 0);
    cr_assert(try_cut(2 * MS) && try_cut(40 * MS));
    for (int i = 0; i < 8; i++)
        cr_assert(try_cut(2 * MS));
    cr_assert(!try_cut(300 * MS) && budget.wish.hold_ms == 50 && try_cut(2 * MS));
    cr_assert_eq(now_us, 11 * SECOND);
}

/* The nodes need any time up to 400 ms. Cuts come on time again as soon as the nodes are quick. */
Test(admin_budget, busy_or_distant_nodes_get_a_cut_every_few_seconds)
{
    struct base_prng prng = base_prng_seeded(1);
    for (uint64_t most_ms = 25; most_ms <= 400; most_ms *= 2) {
        admin_budget_init(&budget, 1000, 0);
        for (uint64_t i = 0, taken_us = 0; i < 1000; i++) {
            if (try_cut(base_prng_next(&prng) % most_ms * MS))
                taken_us = now_us;
            else
                admin_budget_hurry(&budget);
            cr_assert_leq(budget.due_us, taken_us + UINT64_C(4) * SECOND, "%d ms", (int)most_ms);
        }
        cr_assert(try_cut(2 * MS));
        cr_assert_eq(budget.due_us, now_us + SECOND);
    }
}

/* Only then are long transactions kept waiting, and the tries come while they still are. */
Test(admin_budget, a_late_cut_does_not_yield_to_long_transactions)
{
    for (uint64_t interval_ms = 1000; interval_ms <= 1000000; interval_ms *= 10) {
        admin_budget_init(&budget, interval_ms, 0);
        cr_assert(try_cut(2 * MS));
        while (admin_budget_begin(&budget, now_us = budget.due_us).yields)
            admin_budget_end(&budget, ADMIN_CUT_LONG_COMMIT, 0);
        cr_assert_eq(now_us, (interval_ms + ADMIN_CUT_LATE_MS) * MS);
        admin_budget_end(&budget, ADMIN_CUT_LONG_COMMIT, 2 * MS);
        cr_assert_lt(budget.due_us, now_us + SECOND);
        cr_assert(try_cut(2 * MS) && !budget.wish.yields);
        while (!try_cut(500 * MS))
            cr_assert(budget.wish.yields);
        cr_assert(budget.wish.yields);
    }
}

/* A failed try is repeated within the interval. But after a hold of a whole second, clients get their turn. */
Test(admin_budget, a_hurried_try_keeps_the_budget)
{
    admin_budget_init(&budget, 1000, 0);
    (void)admin_budget_begin(&budget, 0);
    admin_budget_end(&budget, ADMIN_CUT_FAILED, 0);
    admin_budget_hurry(&budget);
    cr_assert_eq(budget.due_us, SECOND / 4);
    for (int i = 0; i < 100; i++) {
        cr_assert_not(try_cut(UINT64_C(2) * SECOND));
        admin_budget_hurry(&budget);
        if (budget.wish.hold_ms == ADMIN_HOLD_MS_MAX)
            cr_assert_geq(budget.due_us, now_us + UINT64_C(3) * SECOND);
    }
}
