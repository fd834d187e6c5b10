#include "admin/client/clients.h"

#include <stdlib.h>

#include "admin/cli/array.h"
#include "admin/cli/json.h"
#include "admin/cli/text.h"

static const struct {
    const char *field, *word;
} error_names[MONITOR_ERROR_COUNT] = {[MONITOR_ERROR_TIMEOUT] = {"timeout", "TIMEOUT"},
                                      [MONITOR_ERROR_UNKNOWN] = {"unknown", "UNKNOWN"},
                                      [MONITOR_ERROR_DISK_FULL] = {"disk_full", "disk full"},
                                      [MONITOR_ERROR_OTHER] = {"other", "other"}};

/* ---- Sources ---- */

/* NULL: the router does not serve, or has sent no figures. */
static const struct admin_client_report *report_of(const struct admin_router *router)
{
    return router->state == WIRE_ROUTER_SERVING ? router->report->client_report : NULL;
}

static struct admin_client_source source_of(enum admin_client_kind kind, uint64_t run,
                                            const struct admin_client_report *report)
{
    return (struct admin_client_source){kind, run, report->total, report->recent};
}

struct admin_client_source *admin_client_sources(const struct admin_status *status,
                                                 const struct admin_routers *routers,
                                                 size_t *ret_count)
{
    struct admin_client_source *list =
        admin_array(routers->count + status->count + 1, sizeof(*list));
    size_t count = 0;
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        if (report_of(router) != NULL)
            list[count++] =
                source_of(ADMIN_CLIENTS_OF_ROUTERS, router->instance, report_of(router));
    }
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        /* A node may have been asked under two addresses. */
        if (at.report->libtorc != NULL && admin_status_report(status, at.report->node) == at.report)
            list[count++] = source_of(ADMIN_CLIENTS_OF_LIBTORC,
                                      (uint64_t)at.report->node << 32 | at.report->incarnation,
                                      at.report->libtorc);
    }
    *ret_count = count;
    return list;
}

/* ---- Sums ---- */

uint64_t admin_client_failures(const struct monitor_client_counts *counts)
{
    return counts->errors[MONITOR_ERROR_TIMEOUT] + counts->errors[MONITOR_ERROR_UNKNOWN] +
           counts->errors[MONITOR_ERROR_DISK_FULL];
}

void admin_client_sum_add(struct admin_client_sum *sum, const struct monitor_client_counts *more)
{
    if (more->span_ms == 0)
        return;
    double seconds = (double)more->span_ms / 1000;
    monitor_client_counts_add(&sum->counts, more);
    if (more->span_ms > sum->counts.span_ms)
        sum->counts.span_ms = more->span_ms;
    sum->commands_per_s += (double)more->commands / seconds;
    sum->failures_per_s += (double)admin_client_failures(more) / seconds;
    sum->other_errors_per_s += (double)more->errors[MONITOR_ERROR_OTHER] / seconds;
}

static struct admin_client_sum recent_sum(const struct admin_status *status,
                                          const struct admin_routers *routers,
                                          enum admin_client_kind kind)
{
    struct admin_client_sum sum = {0};
    size_t count;
    struct admin_client_source *sources = admin_client_sources(status, routers, &count);
    for (size_t i = 0; i < count; i++) {
        if (sources[i].kind == kind)
            admin_client_sum_add(&sum, &sources[i].recent);
    }
    free(sources);
    return sum;
}

/* ---- Times ---- */

static double times_count(const struct monitor_histogram *times)
{
    double count = 0;
    for (size_t i = 0; i < MONITOR_BUCKETS; i++)
        count += (double)times->counts[i];
    return count;
}

static double mean_us(const struct monitor_histogram *times)
{
    return (double)times->sum_us / times_count(times);
}

static double bucket_start_us(size_t bucket)
{
    return bucket == 0 ? 0 : (double)monitor_bucket_us(bucket - 1);
}

/* The last bucket has no end, so it is taken to reach as far as all the time that is left. */
static double bucket_width_us(const struct monitor_histogram *times, size_t bucket)
{
    return bucket + 1 < MONITOR_BUCKETS
               ? (double)monitor_bucket_us(bucket) - bucket_start_us(bucket)
               : (double)times->sum_us;
}

/*
 * The buckets are wide. If the times were taken to fill them evenly, calls that all time out after one second would
 * have a p99 of five. The sum tells how far into their buckets the times lie on average, from 0 to 1, and the widest
 * buckets weigh most in it. So the times are taken to be spread evenly around that place.
 */
static double p99_us(const struct monitor_histogram *times)
{
    double starts_us = 0, widths_us = 0, rank = 0.99 * times_count(times);
    for (size_t i = 0; i < MONITOR_BUCKETS; i++) {
        starts_us += (double)times->counts[i] * bucket_start_us(i);
        widths_us += (double)times->counts[i] * bucket_width_us(times, i);
    }
    double place =
        (double)times->sum_us > starts_us ? ((double)times->sum_us - starts_us) / widths_us : 0;
    place = place < 1 ? place : 1;
    size_t at = 0;
    while (at + 1 < MONITOR_BUCKETS && rank > (double)times->counts[at])
        rank -= (double)times->counts[at++];
    double spread = 2 * (place < 0.5 ? place : 1 - place);
    double part = rank < (double)times->counts[at] ? rank / (double)times->counts[at] : 1;
    return bucket_start_us(at) + bucket_width_us(times, at) * (place + spread * (part - 0.5));
}

/* Other processes choose the counts, so a result may be too large for an integer. */
static uint64_t rounded(double number)
{
    return (uint64_t)(number < 1e15 ? number + 0.5 : 1e15);
}

void admin_client_times_json_add(json_t *object, const struct monitor_histogram *times)
{
    bool is_known = times_count(times) > 0;
    ADMIN_JSON_SET(object, "mean_us",
                   admin_json_number(is_known, is_known ? rounded(mean_us(times)) : 0), "p99_us",
                   admin_json_number(is_known, is_known ? rounded(p99_us(times)) : 0));
}

/* ---- Showing ---- */

static json_t *sum_json(struct admin_client_sum sum)
{
    if (sum.counts.span_ms == 0)
        return json_null();
    json_t *json =
        ADMIN_JSON("span_ms", admin_json_number(true, sum.counts.span_ms), "commands_per_s",
                   admin_json_number(true, rounded(sum.commands_per_s)));
    admin_client_times_json_add(json, &sum.counts.times);
    for (size_t i = 0; i < MONITOR_ERROR_COUNT; i++)
        ADMIN_JSON_SET(json, error_names[i].field, admin_json_number(true, sum.counts.errors[i]));
    return json;
}

json_t *admin_clients_json(const struct admin_status *status, const struct admin_routers *routers)
{
    json_t *list = json_array();
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_client_report *report = report_of(&routers->list[i]);
        struct admin_client_sum sum = {0};
        if (report == NULL || report->recent.span_ms == 0)
            continue;
        admin_client_sum_add(&sum, &report->recent);
        json_t *json = sum_json(sum);
        ADMIN_JSON_SET(json, "instance", admin_router_instance(&routers->list[i]).text);
        json_array_append_new(list, json);
    }
    return ADMIN_JSON("routers", sum_json(recent_sum(status, routers, ADMIN_CLIENTS_OF_ROUTERS)),
                      "libtorc", sum_json(recent_sum(status, routers, ADMIN_CLIENTS_OF_LIBTORC)),
                      "by_router", list);
}

static void time_add(struct admin_text *text, const char *before, double us)
{
    admin_text_add(text, "%s %.*f %s", before, us < 1e4 || us >= 1e6,
                   us < 1e6 ? us / 1e3 : us / 1e6, us < 1e6 ? "ms" : "s");
}

struct admin_text admin_clients_text(const struct admin_status *status,
                                     const struct admin_routers *routers,
                                     enum admin_client_kind kind)
{
    struct admin_text text = {""};
    const struct admin_client_sum sum = recent_sum(status, routers, kind);
    const struct monitor_client_counts *counts = &sum.counts;
    size_t named = 0;
    if (times_count(&counts->times) == 0 && admin_client_failures(counts) == 0)
        return admin_text("");
    if (kind == ADMIN_CLIENTS_OF_LIBTORC) /* The row of the routers has their rate. */
        admin_text_add(&text, "%s calls/s; ", admin_count(rounded(sum.commands_per_s)).text);
    if (times_count(&counts->times) > 0) {
        time_add(&text, "mean", mean_us(&counts->times));
        time_add(&text, ", p99", p99_us(&counts->times));
        admin_text_add(&text, "; ");
    }
    for (size_t i = 0; i < MONITOR_ERROR_COUNT; i++) {
        if (counts->errors[i] > 0)
            admin_text_add(&text, "%s%s %s", named++ == 0 ? "errors: " : ", ",
                           admin_count(counts->errors[i]).text, error_names[i].word);
    }
    admin_text_add(&text, "%s in the last %s s", named == 0 ? "no errors" : "",
                   admin_count(rounded((double)counts->span_ms / 1000)).text);
    return text;
}
