#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "benchmarks/load/summary.h"

/* Without entries every quantile is 0. */
Test(summary, empty_summary_is_zero)
{
    static struct summary summary;
    cr_assert_eq(summary_quantile(&summary, 500), 0);
    cr_assert_eq(summary_quantile(&summary, 1000), 0);
}

/* With one entry every quantile is exactly that entry. */
Test(summary, single_entry_is_exact)
{
    static struct summary summary;
    summary_add(&summary, 123456789);
    cr_assert_eq(summary_quantile(&summary, 0), 123456789);
    cr_assert_eq(summary_quantile(&summary, 500), 123456789);
    cr_assert_eq(summary_quantile(&summary, 1000), 123456789);
}

/* Small numbers have their own buckets, so the quantiles are exact. */
Test(summary, is_exact_where_numbers_are_small)
{
    static struct summary summary;
    for (uint64_t i = 1; i <= 100; i++)
        summary_add(&summary, i <= 50 ? 10 : i <= 99 ? 20 : 30);
    cr_assert_eq(summary_quantile(&summary, 500), 10);
    cr_assert_eq(summary_quantile(&summary, 501), 20);
    cr_assert_eq(summary_quantile(&summary, 990), 20);
    cr_assert_eq(summary_quantile(&summary, 991), 30);
    cr_assert_eq(summary_quantile(&summary, 999), 30);
}

/* For every size, the result is at least the entry, and larger by less than 1 in 64. */
Test(summary, is_near_for_all_sizes)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int i = 0; i < 1000; i++) {
        static struct summary summary;
        uint64_t ns = base_prng_next(&prng) >> base_prng_range(&prng, 0, 63);
        summary = (struct summary){0};
        summary_add(&summary, ns);
        summary_add(&summary, UINT64_MAX);
        uint64_t found = summary_quantile(&summary, 500);
        cr_assert_geq(found, ns);
        cr_assert_leq(found - ns, ns / 64);
    }
}
