#include "lib/monitor/histogram.h"

#include "lib/base/assert.h"

/* Queries of operators name these limits, so they must not change. */
static const uint64_t limits_us[MONITOR_BUCKETS] = {
    100, 500, 1000, 2500, 5000, 10000, 25000, 100000, 250000, 1000000, 5000000, UINT64_MAX};

void monitor_histogram_add(struct monitor_histogram *histogram, uint64_t took_us)
{
    size_t bucket = 0;
    while (took_us > limits_us[bucket])
        bucket++;
    histogram->counts[bucket]++;
    histogram->sum_us += took_us;
}

uint64_t monitor_bucket_us(size_t bucket)
{
    TORC_ASSERT(bucket < MONITOR_BUCKETS);
    return limits_us[bucket];
}
