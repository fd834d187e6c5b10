#include "admin/services/console/series.h"

#include <string.h>

#include "admin/cli/json.h"
#include "admin/client/clients.h"
#include "admin/services/console/fields.h"

static const char *const columns[] = {
    "at_ms", "health", "requests", "syncs", "commit_us", "commit_p99_us", "vnodes_left",
    /* The state's `traffic` has these. */
    "commands", "command_us", "command_p99_us", "calls", "call_p99_us", "failures", "other_errors"};
enum { COLUMN_COUNT = sizeof(columns) / sizeof(columns[0]) };

json_t *admin_series_new(void)
{
    json_t *series = json_object();
    for (size_t i = 0; i < COLUMN_COUNT; i++)
        ADMIN_JSON_SET(series, columns[i], json_array());
    return series;
}

/* Returns the node as it was before, if it has answered both times without a restart. Only then can its
 * counters be compared. */
static const json_t *same_run(const json_t *before, const json_t *node)
{
    const json_t *was = field_same(before, "nodes", "node", node);
    return admin_json_get_truth(was, "answers") && admin_json_get_truth(node, "answers") &&
                   admin_json_get_number(was, "incarnation") ==
                       admin_json_get_number(node, "incarnation") &&
                   admin_json_get_number(was, "uptime_ms") <
                       admin_json_get_number(node, "uptime_ms")
               ? was
               : NULL;
}

static double field_rise(const json_t *was, const json_t *node, const char *name)
{
    double difference =
        (double)admin_json_get_number(node, name) - (double)admin_json_get_number(was, name);
    return difference > 0 ? difference : 0;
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

static uint64_t count_rise(const json_t *was, const json_t *is)
{
    json_int_t before = json_integer_value(was), now = json_integer_value(is);
    return now > before ? (uint64_t)now - (uint64_t)before : 0;
}

static void commits_set(json_t *point, const json_t *before, const json_t *state)
{
    const json_t *node;
    struct monitor_histogram commits = {0};
    FIELD_EACH (node, state, "nodes") {
        const json_t *was = same_run(before, node);
        if (was == NULL)
            continue;
        commits.sum_us +=
            count_rise(json_object_get(was, "commit_us"), json_object_get(node, "commit_us"));
        for (size_t i = 0; i < MONITOR_BUCKETS; i++)
            commits.counts[i] +=
                count_rise(json_array_get(json_object_get(was, "commit_counts"), i),
                           json_array_get(json_object_get(node, "commit_counts"), i));
    }
    json_t *times = json_object();
    admin_client_times_json_add(times, &commits);
    json_object_set(point, "commit_us", json_object_get(times, "mean_us"));
    json_object_set(point, "commit_p99_us", json_object_get(times, "p99_us"));
    json_decref(times);
}

/* Pacing leaves a cluster healthy, but it explains the latency in the charts. */
static const char *health_of(const json_t *state)
{
    if (state == NULL)
        return "lost";
    const char *health = field_text(state, "health");
    bool is_paced = json_array_size(json_object_get(state, "pacing")) > 0;
    return is_paced && strcmp(health, "healthy") == 0 ? "paced" : health;
}

void admin_series_add(json_t *series, uint64_t at_ms, const json_t *before, const json_t *state)
{
    json_t *times = json_object_get(series, "at_ms");
    /* The times of a chart must rise, even if the clock was set back. */
    json_int_t last_ms = json_integer_value(json_array_get(times, json_array_size(times) - 1));
    json_int_t now_ms = (json_int_t)at_ms > last_ms ? (json_int_t)at_ms : last_ms + 1;
    json_t *point = ADMIN_JSON(
        "at_ms", now_ms, "health", health_of(state), "requests", rate(before, state, "requests"),
        "syncs", rate(before, state, "log_syncs"), "vnodes_left",
        admin_json_shared(json_object_get(json_object_get(state, "ring"), "left")));
    commits_set(point, before, state);
    if (json_is_object(json_object_get(state, "traffic")))
        json_object_update(point, json_object_get(state, "traffic"));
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
