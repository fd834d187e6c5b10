/*
 * lib/monitor/histogram -- counts durations in the buckets that all metrics share.
 */
#ifndef TORC_LIB_MONITOR_HISTOGRAM_H
#define TORC_LIB_MONITOR_HISTOGRAM_H

#include <stddef.h>
#include <stdint.h>

enum { MONITOR_BUCKETS = 12 };

/* All zero: empty. */
struct monitor_histogram {
    uint64_t
        counts[MONITOR_BUCKETS]; /* Each duration counts only in the first bucket that it fits. */
    uint64_t sum_us;
};

void monitor_histogram_add(struct monitor_histogram *histogram, uint64_t took_us);
/* The longest duration in a bucket. UINT64_MAX for the last one. */
uint64_t monitor_bucket_us(size_t bucket);

#endif /* TORC_LIB_MONITOR_HISTOGRAM_H */
