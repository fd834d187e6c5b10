#include "admin/services/console/series.h"

#include "admin/services/console/fields.h"
#include "lib/monitor/histogram.h"

static const char *const columns[] = {"at_ms",     "health",        "requests",   "syncs",
                                      "commit_us", "commit_p99_us", "vnodes_left"};
enum { COLUMN_COUNT = sizeof(columns) / sizeof(columns[0]) };

json_t *admin_series_new(void)
{
    json_t *series = json_object();
    for (size_t i = 0; i < COLUMN_COUNT; i++)
        json_object_set_new(series, columns[i], json_array());
    return series;
}

/* Returns the node as it was before, if it has answered both times without a restart. Only then can its
 * counters be compared. */
static const json_t *same_run(const json_t *before, const json_t *node)
{
    const json_t *was = field_find(before, "nodes", "node", field_number(node, "node"));
    return field_flag(was, "answers") && field_flag(node, "answers") &&
                   field_number(was, "incarnation") == field_number(node, "incarnation") &&
                   field_number(was, "uptime_ms") < field_number(node, "uptime_ms")
               ? was
               : NULL;
}

static double rise(const json_t *was, const json_t *is)
{
    double difference = json_number_value(is) - json_number_value(was);
    return difference > 0 ? difference : 0;
}

static double field_rise(const json_t *was, const json_t *node, const char *name)
{
    return rise(json_object_get(was, name), json_object_get(node, name));
}

/* Nodes choose their counters, so a result may be too large for an integer. */
static json_t *rounded(double number)
{
    return number < 1e15 ? json_integer((json_int_t)(number + 0.5)) : json_null();
}

/* Each node's rate is by its own clock, so a late answer does not distort it. */
static json_t *rate(const json_t *before, const json_t *state, const char *counter)
{
    const json_t *node;
    double sum = 0;
    bool is_known = false;
    FIELD_EACH (node, state, "nodes") {
        const json_t *was = same_run(before, node);
        if (was == NULL || !json_is_integer(json_object_get(node, counter)))
            continue;
        double ms = field_rise(was, node, "uptime_ms");
        sum += ms > 0 ? 1000 * field_rise(was, node, counter) / ms : 0;
        is_known = true;
    }
    return is_known ? rounded(sum) : json_null();
}

/* Assumes that the times in a bucket are spread evenly. The last bucket has no end, and counts as its start. */
static double percentile_us(const double counts[MONITOR_BUCKETS], double rank)
{
    double low_us = 0;
    for (size_t i = 0; i + 1 < MONITOR_BUCKETS; i++) {
        double high_us = (double)monitor_bucket_us(i);
        if (rank <= counts[i])
            return low_us + (high_us - low_us) * rank / counts[i];
        rank -= counts[i];
        low_us = high_us;
    }
    return low_us;
}

static void commits_set(json_t *point, const json_t *before, const json_t *state)
{
    const json_t *node;
    double counts[MONITOR_BUCKETS] = {0}, count = 0, sum_us = 0;
    FIELD_EACH (node, state, "nodes") {
        const json_t *was = same_run(before, node);
        if (was == NULL)
            continue;
        sum_us += field_rise(was, node, "commit_us");
        for (size_t i = 0; i < MONITOR_BUCKETS; i++) {
            double more = rise(json_array_get(json_object_get(was, "commit_counts"), i),
                               json_array_get(json_object_get(node, "commit_counts"), i));
            counts[i] += more;
            count += more;
        }
    }
    if (count < 1)
        return;
    json_object_set_new(point, "commit_us", rounded(sum_us / count));
    json_object_set_new(point, "commit_p99_us", rounded(percentile_us(counts, 0.99 * count)));
}

void admin_series_add(json_t *series, uint64_t at_ms, const json_t *before, const json_t *state)
{
    json_t *times = json_object_get(series, "at_ms");
    /* The times of a chart must rise, even if the clock was set back. */
    json_int_t last_ms = json_integer_value(json_array_get(times, json_array_size(times) - 1));
    json_int_t now_ms = (json_int_t)at_ms > last_ms ? (json_int_t)at_ms : last_ms + 1;
    json_t *point =
        json_pack("{s:I, s:s, s:o, s:o, s:O?}", "at_ms", now_ms, "health",
                  state == NULL ? "lost" : field_text(state, "health"), "requests",
                  rate(before, state, "requests"), "syncs", rate(before, state, "log_syncs"),
                  "vnodes_left", json_object_get(json_object_get(state, "ring"), "left"));
    commits_set(point, before, state);
    for (size_t i = 0; i < COLUMN_COUNT; i++) {
        json_t *value = json_object_get(point, columns[i]);
        json_array_append(json_object_get(series, columns[i]), value == NULL ? json_null() : value);
    }
    json_decref(point);
    while (json_array_size(times) > ADMIN_SERIES_POINTS_MAX ||
           json_integer_value(json_array_get(times, 0)) < now_ms - ADMIN_CONSOLE_KEPT_MS) {
        for (size_t i = 0; i < COLUMN_COUNT; i++)
            json_array_remove(json_object_get(series, columns[i]), 0);
    }
}
