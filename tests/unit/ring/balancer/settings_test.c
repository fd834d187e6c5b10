#include "ring/balancer/settings.h"

#include <criterion/criterion.h>

#include "lib/base/deadline.h"

#define HOUR_MS UINT64_C(3600000)

static struct cluster_balancing balancing = {.is_chosen = true, .by = CLUSTER_BY_LOAD};

/* Adds a decision, and returns the horizon. */
static uint64_t decide(uint64_t hour, enum cluster_cause cause, enum cluster_moved moves)
{
    balancing.decisions[balancing.decision_count++] = (struct cluster_decision){
        .time_ms = hour * HOUR_MS, .cause = cause, .moves = moves, .by = CLUSTER_BY_LOAD};
    return balancer_horizon_ms(&balancing);
}

/* Only an order that has to redo a recent automatic one makes the horizon longer, and nothing makes it shorter. */
Test(balancer, the_horizon_grows_with_repeats)
{
    const enum cluster_cause automatic = CLUSTER_CAUSE_AUTOMATIC;
    cr_assert_eq(balancer_horizon_ms(&balancing), HOUR_MS / 2);
    cr_assert_eq(decide(0, automatic, CLUSTER_MOVES_VNODES), HOUR_MS / 2);
    cr_assert_eq(decide(1, automatic, CLUSTER_MOVES_LEADERS), HOUR_MS / 2);
    cr_assert_eq(decide(49, automatic, CLUSTER_MOVES_VNODES), HOUR_MS / 2);
    cr_assert_eq(decide(50, automatic, CLUSTER_MOVES_VNODES), 2 * HOUR_MS);
    cr_assert_eq(decide(51, CLUSTER_CAUSE_GROW, CLUSTER_MOVES_REPLICAS), 2 * HOUR_MS);
    cr_assert_eq(decide(52, automatic, CLUSTER_MOVES_VNODES), 2 * HOUR_MS);
    cr_assert_eq(decide(60, automatic, CLUSTER_MOVES_VNODES), 8 * HOUR_MS);
    cr_assert_eq(decide(90, automatic, CLUSTER_MOVES_VNODES), 24 * HOUR_MS);
    cr_assert_eq(decide(900, automatic, CLUSTER_MOVES_VNODES), 24 * HOUR_MS);
    balancing.by = CLUSTER_BY_SIZE; /* The cycles of the load say nothing about the sizes. */
    cr_assert_eq(balancer_horizon_ms(&balancing), HOUR_MS / 2);
}

/* A marginal imbalance counts however late it comes. With a window, the first order is enough for a whole day. */
Test(balancer, the_horizon_grows_with_noise_and_windows)
{
    decide(0, CLUSTER_CAUSE_AUTOMATIC, CLUSTER_MOVES_VNODES);
    decide(900, CLUSTER_CAUSE_AUTOMATIC, CLUSTER_MOVES_VNODES);
    balancing.decisions[1].before_per_mille = 1300;
    cr_assert_eq(balancer_horizon_ms(&balancing), HOUR_MS / 2);
    balancing.decisions[1].before_per_mille = 1160;
    cr_assert_eq(balancer_horizon_ms(&balancing), 2 * HOUR_MS);
    balancing.automatic.window_to_minute = 60;
    cr_assert_eq(balancer_horizon_ms(&balancing), 24 * HOUR_MS);
    balancing.decision_count = 0;
    cr_assert_eq(balancer_horizon_ms(&balancing), HOUR_MS / 2);
}

/* The window has its first minute and not its last, and may span midnight. */
Test(balancer, the_window_spans_midnight)
{
    const struct cluster_auto_balance always = {.window_from_minute = 5, .window_to_minute = 5};
    const struct cluster_auto_balance night = {.window_from_minute = 22 * 60,
                                               .window_to_minute = 120};
    cr_assert_eq(balancer_window_wait_ms(&always, 1), 0);
    cr_assert_eq(balancer_window_left_ms(&always, 1), BASE_NEVER);
    cr_assert_eq(balancer_window_wait_ms(&night, 22 * HOUR_MS - 1), 1);
    cr_assert_eq(balancer_window_wait_ms(&night, 22 * HOUR_MS), 0);
    cr_assert_eq(balancer_window_wait_ms(&night, 26 * HOUR_MS - 1), 0);
    cr_assert_eq(balancer_window_left_ms(&night, 26 * HOUR_MS - 1), 1);
    cr_assert_eq(balancer_window_wait_ms(&night, 26 * HOUR_MS), 20 * HOUR_MS);
    cr_assert_eq(balancer_window_left_ms(&night, 26 * HOUR_MS), 4 * HOUR_MS);
}
