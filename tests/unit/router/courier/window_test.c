#include "router/courier/window.h"

#include <criterion/criterion.h>

enum { QUEUE_US = 40000, TIMEOUT_US = 5000000, WORK = 1024 };

static uint64_t now_us = 1000000;

/* Answers a whole window of requests after so long. */
static void round_trip(struct router_window *window, uint64_t took_us, bool is_full)
{
    const struct router_window_answer answer = {WORK, now_us, now_us + took_us, now_us + took_us,
                                                TIMEOUT_US};
    if (is_full)
        window->full_us = window->used_us = now_us;
    for (size_t left = window->allowed / WORK; left > 0; left--)
        router_window_answer(window, &answer);
    now_us += took_us;
}

Test(courier_window, only_a_full_window_grows)
{
    struct router_window window = router_window_new(QUEUE_US);
    round_trip(&window, 1000, false);
    cr_assert_eq(window.limit, ROUTER_WINDOW_FIRST);
    for (int i = 0; i < 3; i++)
        round_trip(&window, 1000, true);
    cr_assert_eq(window.limit, ROUTER_WINDOW_MAX);
}

Test(courier_window, late_answers_shrink_it_to_the_minimum)
{
    struct router_window window = router_window_new(QUEUE_US);
    round_trip(&window, 1000, false);
    for (int i = 0; i < 3; i++)
        round_trip(&window, 2000000, false);
    cr_assert_eq(window.limit, ROUTER_WINDOW_MIN);
}

Test(courier_window, a_request_above_the_limit_counts_as_one_round_trip)
{
    struct router_window window = router_window_new(QUEUE_US);
    round_trip(&window, 1000, false);
    uint64_t end_us = now_us + 2 * router_window_target_us(&window, TIMEOUT_US);
    router_window_answer(&window, &(struct router_window_answer){2 * window.limit, now_us, end_us,
                                                                 end_us, TIMEOUT_US});
    cr_assert_eq(window.limit, ROUTER_WINDOW_FIRST / 2);
}

/* The shard does 5 bytes in a microsecond. */
Test(courier_window, a_lasting_queue_does_not_become_the_base)
{
    struct router_window window = router_window_new(QUEUE_US);
    while (now_us < 60000000)
        round_trip(&window, 1000 + window.allowed / 5, true);
    cr_assert_lt(router_window_target_us(&window, TIMEOUT_US), 70000);
    cr_assert_gt(window.limit / 5, QUEUE_US);
}

/* The shard does 12 bytes in a microsecond, and pauses in every third round trip. */
static size_t limit_with_pauses(uint64_t pause_us)
{
    struct router_window window = router_window_new(QUEUE_US);
    size_t sum = 0;
    window.swing_us_max = 2 * (uint64_t)QUEUE_US;
    for (int i = 0; i < 300; i++) {
        round_trip(&window, 1000 + window.allowed / 12 + (i % 3 == 0 ? pause_us : 0), true);
        sum += window.limit;
    }
    return sum / 300;
}

Test(courier_window, a_fast_shard_with_pauses_gets_a_longer_queue)
{
    size_t steady = limit_with_pauses(0), pausing = limit_with_pauses(60000);
    cr_assert_lt(steady / 12, 60000);
    cr_assert_gt(pausing, steady, "%zu and %zu", pausing, steady);
}
