#include "lib/monitor/histogram.h"

#include <criterion/criterion.h>

Test(histogram, a_limit_belongs_to_its_bucket)
{
    for (size_t i = 0; i + 1 < MONITOR_BUCKETS; i++) {
        struct monitor_histogram histogram = {0};
        monitor_histogram_add(&histogram, monitor_bucket_us(i));
        monitor_histogram_add(&histogram, monitor_bucket_us(i) + 1);
        cr_assert(histogram.counts[i] == 1 && histogram.counts[i + 1] == 1, "bucket %zu", i);
        cr_assert_eq(histogram.sum_us, 2 * monitor_bucket_us(i) + 1);
    }
}

Test(histogram, every_duration_has_a_bucket)
{
    struct monitor_histogram histogram = {0};
    monitor_histogram_add(&histogram, 0);
    monitor_histogram_add(&histogram, UINT64_MAX);
    cr_assert(histogram.counts[0] == 1 && histogram.counts[MONITOR_BUCKETS - 1] == 1);
}
