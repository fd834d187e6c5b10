#include "ring/balancer/history.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

enum { HORIZON_MS = 24000, STEP_MS = 250 };

static struct counting counting;
static struct balancer_history *history;

static void start(void)
{
    history = balancer_history_new(counting_init(&counting), 2, HORIZON_MS);
}

static void stop(void)
{
    balancer_history_free(history);
    counting_fini(&counting);
}

/* The first number is 4,000 in the first quarter of each horizon, and 0 otherwise. */
static void add_cycle(uint64_t from_ms, uint64_t to_ms)
{
    for (uint64_t ms = from_ms; ms < to_ms; ms += STEP_MS) {
        const uint64_t samples[] = {ms % HORIZON_MS < HORIZON_MS / 4 ? 4000 : 0,
                                    BALANCER_SAMPLE_MAX};
        balancer_history_add(history, samples, ms, ms + STEP_MS);
    }
}

/* The mean of a cycle is known after one horizon, and never changes then. */
Test(balancer, a_cycle_has_a_constant_mean, .init = start, .fini = stop)
{
    cr_assert_null(balancer_history_means(history));
    cr_assert_eq(balancer_history_lack_ms(history), HORIZON_MS);
    add_cycle(0, HORIZON_MS - STEP_MS);
    cr_assert_eq(balancer_history_lack_ms(history), STEP_MS);
    for (uint64_t ms = HORIZON_MS - STEP_MS; ms < UINT64_C(3) * HORIZON_MS; ms += STEP_MS) {
        add_cycle(ms, ms + STEP_MS);
        cr_assert_eq(balancer_history_lack_ms(history), 0);
        cr_assert_eq(balancer_history_means(history)[0], 1000);
        cr_assert_eq(balancer_history_means(history)[1], BALANCER_SAMPLE_MAX);
    }
}

/* A gap does not shift the mean. After a long one, the history has to be filled again. */
Test(balancer, a_gap_keeps_the_last_cycle, .init = start, .fini = stop)
{
    add_cycle(0, HORIZON_MS);
    add_cycle(HORIZON_MS + HORIZON_MS / 2, UINT64_C(2) * HORIZON_MS);
    cr_assert_eq(balancer_history_lack_ms(history), 0);
    cr_assert_eq(balancer_history_means(history)[0], 1000);
    add_cycle(UINT64_C(5) * HORIZON_MS, UINT64_C(5) * HORIZON_MS + STEP_MS);
    cr_assert_eq(balancer_history_lack_ms(history), HORIZON_MS - STEP_MS);
}

static void add_parts(uint64_t from, uint64_t to, uint64_t first, uint64_t second)
{
    balancer_history_add(history, (const uint64_t[]){first, second}, from * HORIZON_MS / 12,
                         to * HORIZON_MS / 12);
}

/* One number rises for good, and the other falls. The samples from before that do not live on in a gap. */
Test(balancer, a_gap_hides_no_lasting_change, .init = start, .fini = stop)
{
    add_parts(0, 12, 0, 1200);
    add_parts(12, 22, 1200, 0);
    add_parts(24, 25, 1200, 0);
    cr_assert_eq(balancer_history_means(history)[0], 1200);
    cr_assert_eq(balancer_history_means(history)[1], 0);
}

/* One number has a burst just before the gap, and the other just after it. */
Test(balancer, a_burst_does_not_fill_a_gap, .init = start, .fini = stop)
{
    add_parts(0, 14, 0, 0);
    add_parts(14, 15, 1200, 0);
    add_parts(19, 20, 0, 1200);
    cr_assert_eq(balancer_history_means(history)[0], 100);
    cr_assert_eq(balancer_history_means(history)[1], 100);
}

/* One sample may be longer than the horizon. Older ones then have no part in the mean. */
Test(balancer, a_long_sample_replaces_all, .init = start, .fini = stop)
{
    add_cycle(0, HORIZON_MS);
    balancer_history_add(history, (const uint64_t[]){7, 9}, HORIZON_MS, UINT64_C(1) << 50);
    cr_assert_eq(balancer_history_lack_ms(history), 0);
    cr_assert_eq(balancer_history_means(history)[0], 7);
}
