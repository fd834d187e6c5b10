/*
 * lib/monitor/page -- writes the metrics of lib/monitor/metrics.def in Prometheus's text format, version 0.0.4.
 *
 * The format wants all series of a metric in one piece. A page takes series in any order and sorts them, so
 * a core and its driver can each add what they know. The caller adds each series once.
 */
#ifndef TORC_LIB_MONITOR_PAGE_H
#define TORC_LIB_MONITOR_PAGE_H

#include <stdint.h>

#include "lib/base/builder.h"
#include "lib/monitor/histogram.h"

#define MONITOR_CONTENT_TYPE "text/plain; version=0.0.4; charset=utf-8"

enum monitor_metric {
#define METRIC(name, ...) MONITOR_##name,
#include "lib/monitor/metrics.def"
#undef METRIC
    MONITOR_METRIC_COUNT
};

/* Open, so that it can be embedded. */
struct monitor_page {
    struct base_builder series[MONITOR_METRIC_COUNT];
};

void monitor_page_init(struct monitor_page *page, const struct base_allocator *allocator);
/* Appends the metrics that have a series to `out`, and frees the page's memory. */
void monitor_page_finish(struct monitor_page *page, struct base_builder *out);

/* These add a series to a counter or gauge without labels, with one label, and with a value for each of
 * its labels. A byte of a label's value that is no printable ASCII becomes '?'. */
void monitor_page_add(struct monitor_page *page, enum monitor_metric metric, uint64_t value);
void monitor_page_add_by(struct monitor_page *page, enum monitor_metric metric, const char *label,
                         uint64_t value);
void monitor_page_add_by_all(struct monitor_page *page, enum monitor_metric metric,
                             const char *const labels[], uint64_t value);
/* Adds a time to a metric without labels, whose unit is seconds. */
void monitor_page_add_time(struct monitor_page *page, enum monitor_metric metric, int64_t value_us);
/* `label` is NULL for a metric without labels. */
void monitor_page_add_histogram(struct monitor_page *page, enum monitor_metric metric,
                                const char *label, const struct monitor_histogram *histogram);

#endif /* TORC_LIB_MONITOR_PAGE_H */
