#include "ring/plan/nodes/shares.h"

#include <criterion/criterion.h>

/* The shares of 12 replicas are as exact as those of an exabyte. */
Test(cluster_shares, they_follow_the_capacities_at_any_scale)
{
    const uint64_t capacities[] = {UINT64_C(1) << 50, 0, UINT64_C(4) << 50};
    for (uint64_t total = 12; total < UINT64_C(1) << 61; total *= 4) {
        struct cluster_shares shares;
        cluster_shares_init(&shares, total, capacities, 3);
        cr_assert_eq(cluster_shares_of(&shares, 1), 0);
        cr_assert_eq(cluster_shares_fill(&shares, 0, total / 4), 1250000);
        cr_assert_eq(cluster_shares_fill(&shares, 2, total), 1250000);
        uint64_t share = cluster_shares_of(&shares, 0), exact = total / 5;
        cr_assert_leq(share > exact ? share - exact : exact - share, 1 + exact / 1000000);
    }
}

/* With nothing to divide, each node has its share. */
Test(cluster_shares, an_empty_cluster_is_even)
{
    struct cluster_shares shares;
    cluster_shares_init(&shares, 0, (uint64_t[]){1, 7}, 2);
    cr_assert_eq(cluster_shares_fill(&shares, 1, 0), CLUSTER_FILL_ONE);
    cr_assert_eq(cluster_shares_of(&shares, 1), 0);
}

/* The product of the first two numbers has far more than 64 bits. */
Test(cluster_shares, a_portion_does_not_overflow)
{
    cr_assert_eq(cluster_portion(UINT64_MAX, UINT64_MAX, UINT64_MAX), UINT64_MAX);
    cr_assert_eq(cluster_portion(UINT64_C(1) << 62, UINT64_C(3) << 58, UINT64_C(1) << 60),
                 UINT64_C(3) << 60);
    cr_assert_eq(cluster_portion(10, 1, 3), 3);
}
