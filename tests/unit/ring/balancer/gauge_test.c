#include "ring/balancer/gauge.h"

#include <criterion/criterion.h>

enum { COUNT = 4 };
#define AMOUNTS(...) ((const uint64_t[COUNT]){__VA_ARGS__})

static struct balancer_holder holders[COUNT];
static struct balancer_gauge gauge = {.holders = holders, .count = COUNT};

/* Looks twice, so that an imbalance has lasted. */
static struct balancer_reading look(const uint64_t *means, const uint64_t *present)
{
    const struct balancer_limits limits = {.tolerance_per_mille = 150, .floor = 10, .after_ms = 5};
    for (uint32_t i = 0; i < COUNT; i++)
        holders[i] = (struct balancer_holder){
            .id = i + 1, .capacity = 1, .mean = means[i], .present = present[i]};
    balancer_gauge_look(&gauge, &limits, 5);
    return balancer_gauge_look(&gauge, &limits, 5);
}

static struct balancer_reading steady(const uint64_t *amounts)
{
    return look(amounts, amounts);
}

static bool approves(const uint64_t *before, const uint64_t *after)
{
    struct cluster_node_figures figures[COUNT];
    steady(before);
    for (uint32_t i = 0; i < COUNT; i++)
        figures[i] = (struct cluster_node_figures){before[i], after[i], holders[i].share};
    return balancer_gauge_approves(&gauge, figures);
}

/* A holder is heavy beyond both the tolerance and the floor. */
Test(balancer, heavy_needs_tolerance_and_floor)
{
    cr_assert_not(steady(AMOUNTS(950, 1150, 950, 950)).is_uneven);
    const struct balancer_reading reading = steady(AMOUNTS(950, 1151, 950, 949));
    cr_assert(reading.is_uneven);
    cr_assert(reading.subject == 2 && reading.per_mille == 1151 && reading.lasted_ms == 5);
    cr_assert_not(steady(AMOUNTS(12, 0, 0, 0)).is_uneven);
}

/* The holders beside a huge one are not starved, but one with much less than they is. */
Test(balancer, starved_compares_with_the_usual)
{
    steady(AMOUNTS(3700, 100, 100, 100));
    cr_assert(holders[0].lean == BALANCER_HEAVY && holders[1].lean == BALANCER_EVEN);
    steady(AMOUNTS(3700, 0, 150, 150));
    cr_assert_eq(holders[1].lean, BALANCER_STARVED);
}

/* Time counts only while the present amounts show the imbalance too. */
Test(balancer, a_past_imbalance_does_not_last)
{
    const struct balancer_reading reading =
        look(AMOUNTS(1600, 800, 800, 800), AMOUNTS(800, 1600, 800, 800));
    cr_assert(reading.is_uneven);
    cr_assert_eq(reading.lasted_ms, 0);
}

/* A plan must clearly lower a heavy holder, and must not make another one about as heavy. */
Test(balancer, approves_only_real_gains)
{
    cr_assert(approves(AMOUNTS(2000, 0, 1000, 1000), AMOUNTS(1000, 1000, 1000, 1000)));
    cr_assert_not(approves(AMOUNTS(1600, 800, 800, 800), AMOUNTS(1580, 820, 800, 800)));
    cr_assert_not(approves(AMOUNTS(1620, 790, 790, 800), AMOUNTS(810, 1600, 790, 800)));
    cr_assert_not(approves(AMOUNTS(1540, 700, 880, 880), AMOUNTS(840, 1400, 880, 880)));
    cr_assert_not(approves(AMOUNTS(1100, 900, 1000, 1000), AMOUNTS(1000, 1000, 1000, 1000)));
    cr_assert_not(approves(AMOUNTS(1330, 1340, 1330, 0), AMOUNTS(1330, 0, 1330, 1340)));
}

Test(balancer, per_mille_does_not_overflow)
{
    cr_assert_eq(balancer_per_mille(UINT64_C(3) << 61, UINT64_C(1) << 61), 3000);
    cr_assert_eq(balancer_per_mille(UINT64_MAX, 0), UINT32_MAX - 1);
}
