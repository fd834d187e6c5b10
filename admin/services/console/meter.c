#include "admin/services/console/meter.h"

#include <stdlib.h>

#include "admin/cli/json.h"
#include "lib/base/assert.h"

enum { YOUNG_MS = 3000 }; /* The total of so young a source is all news. */

struct admin_meter_reading {
    struct admin_client_source source;
    struct monitor_client_counts rise; /* Since the look before. */
};

void admin_meter_fini(struct admin_meter *meter)
{
    free(meter->readings);
    *meter = (struct admin_meter){0};
}

static const struct admin_meter_reading *reading_find(const struct admin_meter *meter,
                                                      const struct admin_client_source *source)
{
    for (size_t i = 0; i < meter->count; i++) {
        const struct admin_client_source *known = &meter->readings[i].source;
        if (known->kind == source->kind && known->run == source->run)
            return &meter->readings[i];
    }
    return NULL;
}

static struct admin_meter_reading reading_of(const struct admin_client_source *source,
                                             const struct admin_meter_reading *last)
{
    if (last == NULL)
        return (struct admin_meter_reading){*source, source->total.span_ms <= YOUNG_MS
                                                         ? source->total
                                                         : (struct monitor_client_counts){0}};
    /* Another node may have an older report of the router. */
    if (source->total.span_ms <= last->source.total.span_ms)
        return (struct admin_meter_reading){.source = last->source};
    return (struct admin_meter_reading){
        *source, monitor_client_counts_since(&source->total, &last->source.total)};
}

/* One error in two seconds must not be rounded away. */
static json_t *rate_json(double per_s)
{
    return json_real(per_s < 1e15 ? (double)(uint64_t)(10 * per_s + 0.5) / 10 : 1e15);
}

struct columns {
    const char *rate, *p99, *mean; /* NULL: the charts have no such line. */
};

static void columns_add(json_t *traffic, const struct admin_client_sum *sum, struct columns names)
{
    if (sum->counts.span_ms == 0)
        return;
    json_t *times = json_object();
    admin_client_times_json_add(times, &sum->counts.times);
    ADMIN_JSON_SET(traffic, names.rate, rate_json(sum->commands_per_s));
    json_object_set(traffic, names.p99, json_object_get(times, "p99_us"));
    if (names.mean != NULL)
        json_object_set(traffic, names.mean, json_object_get(times, "mean_us"));
    json_decref(times);
}

json_t *admin_meter_look(struct admin_meter *meter, const struct admin_client_source *sources,
                         size_t count)
{
    static const struct columns names[ADMIN_CLIENT_KINDS] = {
        [ADMIN_CLIENTS_OF_ROUTERS] = {"commands", "command_p99_us", "command_us"},
        [ADMIN_CLIENTS_OF_LIBTORC] = {"calls", "call_p99_us", NULL}};
    struct admin_meter_reading *readings = calloc(count + 1, sizeof(*readings));
    struct admin_client_sum sums[ADMIN_CLIENT_KINDS] = {0}, all = {0};
    uint64_t failed = 0;
    TORC_ASSERT(readings != NULL);
    for (size_t i = 0; i < count; i++) {
        const struct admin_meter_reading *last = reading_find(meter, &sources[i]);
        readings[i] = reading_of(&sources[i], last);
        failed += admin_client_failures(&readings[i].rise);
        /* Reports and looks both come once per second, so now and then two looks see one report. The source
         * would then seem to have had no clients. */
        const struct monitor_client_counts *shown =
            readings[i].rise.span_ms == 0 && last != NULL ? &last->rise : &readings[i].rise;
        admin_client_sum_add(&sums[sources[i].kind], shown);
        admin_client_sum_add(&all, shown);
    }
    admin_meter_fini(meter);
    *meter = (struct admin_meter){readings, count};
    json_t *traffic = ADMIN_JSON("failed", admin_json_number(true, failed));
    for (size_t kind = 0; kind < ADMIN_CLIENT_KINDS; kind++)
        columns_add(traffic, &sums[kind], names[kind]);
    if (all.counts.span_ms > 0) {
        ADMIN_JSON_SET(traffic, "failures", rate_json(all.failures_per_s), "other_errors",
                       rate_json(all.other_errors_per_s));
    }
    return traffic;
}
