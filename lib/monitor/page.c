#include "lib/monitor/page.h"

#include <string.h>

#include "lib/base/assert.h"

enum type { COUNTER, GAUGE, HISTOGRAM };

static const struct metric {
    const char *name;
    enum type type;
    const char *labels, *help;
} metrics[] = {
#define METRIC(name, type, programs, labels, help) {"torc_" #name, (type), (labels), (help)},
#include "lib/monitor/metrics.def"
#undef METRIC
};

void monitor_page_init(struct monitor_page *page, const struct base_allocator *allocator)
{
    for (size_t i = 0; i < MONITOR_METRIC_COUNT; i++)
        page->series[i] = base_builder_empty(allocator);
}

void monitor_page_finish(struct monitor_page *page, struct base_builder *out)
{
    static const char *const types[] = {"counter", "gauge", "histogram"};
    for (size_t i = 0; i < MONITOR_METRIC_COUNT; i++) {
        const struct metric *metric = &metrics[i];
        if (page->series[i].size == 0)
            continue;
        base_builder_format(out, "# HELP %s ", metric->name);
        base_builder_text(out, metric->help);
        base_builder_format(out, "\n# TYPE %s %s\n", metric->name, types[metric->type]);
        base_builder_append(out, base_builder_bytes(&page->series[i]));
        base_builder_fini(&page->series[i]);
    }
}

/* ---- Parts of a line ---- */

static void write_byte(struct base_builder *out, char byte)
{
    *base_builder_grow(out, 1) = (uint8_t)byte;
}

/* Prometheus refuses a whole page if one label is not valid UTF-8. */
static void write_quoted(struct base_builder *out, const char *text)
{
    write_byte(out, '"');
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\')
            write_byte(out, '\\');
        if (*text >= ' ' && *text <= '~')
            write_byte(out, *text);
        else
            write_byte(out, '?');
    }
    write_byte(out, '"');
}

/* Writes "0.25" or "3". Older versions of Prometheus compare the limits of buckets as texts. */
static void write_seconds(struct base_builder *out, uint64_t value_us)
{
    base_builder_format(out, "%llu.%06u", (unsigned long long)(value_us / 1000000),
                        (unsigned)(value_us % 1000000));
    while (out->data[out->size - 1] == '0')
        out->size--;
    if (out->data[out->size - 1] == '.')
        out->size--;
}

/* Writes the name and the labels, but not the closing brace. Returns whether there are labels. */
static bool write_head(struct base_builder *out, const struct metric *metric, const char *suffix,
                       const char *const values[])
{
    base_builder_text(out, metric->name);
    base_builder_text(out, suffix);
    TORC_ASSERT((values == NULL) == (metric->labels[0] == '\0'));
    if (values == NULL)
        return false;
    write_byte(out, '{');
    for (const char *at = metric->labels;; at++) {
        if (*at == ',' || *at == '\0') {
            write_byte(out, '=');
            write_quoted(out, *values++);
        }
        if (*at == '\0')
            return true;
        write_byte(out, *at);
    }
}

/* Writes all of a line that comes before its value. */
static void write_series(struct base_builder *out, const struct metric *metric, const char *suffix,
                         const char *const values[])
{
    base_builder_text(out, write_head(out, metric, suffix, values) ? "} " : " ");
}

static bool has_several_labels(enum monitor_metric metric)
{
    return memchr(metrics[metric].labels, ',', strlen(metrics[metric].labels)) != NULL;
}

/* ---- Series ---- */

void monitor_page_add_by_all(struct monitor_page *page, enum monitor_metric metric,
                             const char *const labels[], uint64_t value)
{
    TORC_ASSERT(metrics[metric].type != HISTOGRAM);
    write_series(&page->series[metric], &metrics[metric], "", labels);
    base_builder_format(&page->series[metric], "%llu\n", (unsigned long long)value);
}

void monitor_page_add(struct monitor_page *page, enum monitor_metric metric, uint64_t value)
{
    monitor_page_add_by_all(page, metric, NULL, value);
}

void monitor_page_add_by(struct monitor_page *page, enum monitor_metric metric, const char *label,
                         uint64_t value)
{
    TORC_ASSERT(!has_several_labels(metric));
    monitor_page_add_by_all(page, metric, &label, value);
}

void monitor_page_add_time(struct monitor_page *page, enum monitor_metric metric, int64_t value_us)
{
    struct base_builder *out = &page->series[metric];
    TORC_ASSERT(metrics[metric].type != HISTOGRAM);
    write_series(out, &metrics[metric], "", NULL);
    if (value_us < 0)
        write_byte(out, '-');
    write_seconds(out, value_us < 0 ? -(uint64_t)value_us : (uint64_t)value_us);
    write_byte(out, '\n');
}

void monitor_page_add_histogram(struct monitor_page *page, enum monitor_metric metric,
                                const char *label, const struct monitor_histogram *histogram)
{
    struct base_builder *out = &page->series[metric];
    const struct metric *row = &metrics[metric];
    const char *const *labels = label == NULL ? NULL : &label;
    TORC_ASSERT(row->type == HISTOGRAM && !has_several_labels(metric));
    unsigned long long count = 0;
    for (size_t i = 0; i < MONITOR_BUCKETS; i++) {
        count += histogram->counts[i];
        base_builder_text(out, write_head(out, row, "_bucket", labels) ? ",le=\"" : "{le=\"");
        if (i + 1 < MONITOR_BUCKETS)
            write_seconds(out, monitor_bucket_us(i));
        else
            base_builder_text(out, "+Inf");
        base_builder_format(out, "\"} %llu\n", count);
    }
    write_series(out, row, "_sum", labels);
    write_seconds(out, histogram->sum_us);
    write_byte(out, '\n');
    write_series(out, row, "_count", labels);
    base_builder_format(out, "%llu\n", count);
}
