#include "ring/balancer/reports.h"

#include "ring/balancer/history.h"
#include "ring/cluster/usage.h"

void balancer_reports_clear(struct balancer_reports *reports,
                            const struct base_allocator *allocator)
{
    base_free(allocator, reports->vnodes, reports->count * sizeof(*reports->vnodes));
    reports->vnodes = NULL;
    reports->count = 0;
}

static uint64_t sample_of(uint64_t amount)
{
    return amount < BALANCER_SAMPLE_MAX ? amount : BALANCER_SAMPLE_MAX;
}

/* A new leader or owner knows no load at first. That is not a load of 0, so the earlier one holds for a while. */
static void take_usage(struct balancer_report *report, const struct cluster_vnode_usage *told,
                       uint64_t until_ms)
{
    if (told->knows_bytes) {
        report->bytes = sample_of(told->usage.bytes);
        report->bytes_until_ms = until_ms;
    }
    if (told->load_span_ms > 0) {
        report->leader_load = sample_of(ring_usage_leader_load(&told->usage));
        report->follower_load = sample_of(ring_usage_follower_load(&told->usage));
        report->load_until_ms = until_ms;
    }
}

void balancer_reports_take(struct balancer_reports *reports, const struct base_allocator *allocator,
                           const struct cluster_map *map, uint64_t now_ms, uint32_t node,
                           const Torc__Wire__GroupUsage *message)
{
    uint32_t count = UINT32_C(1) << map->vnode_bits;
    if (map->version == 0 || !cluster_usage_is_valid(message, count))
        return;
    if (reports->count != count) {
        balancer_reports_clear(reports, allocator);
        reports->vnodes = base_alloc_zero(allocator, count * sizeof(*reports->vnodes));
        reports->count = count;
    }
    struct cluster_usage_cursor cursor = {0};
    struct cluster_vnode_usage told;
    while (cluster_usage_next(message, &cursor, &told)) {
        struct balancer_report *report = &reports->vnodes[cursor.vnode];
        /* A recovery may lower the rounds, so a higher one holds only as long as its report. */
        bool is_replaced = report->group == message->group && report->round > message->round &&
                           now_ms < report->bytes_until_ms;
        if (map->owners[cursor.vnode] != message->group || is_replaced)
            continue;
        report->round = message->round;
        report->group = message->group;
        report->node = node;
        take_usage(report, &told, now_ms + reports->age_max_ms + 1);
    }
}

uint32_t balancer_reports_missing(const struct balancer_reports *reports,
                                  const struct cluster_map *map, uint64_t now_ms,
                                  enum cluster_measure by)
{
    if (reports->count != (size_t)1 << map->vnode_bits)
        return map->owners[0];
    for (size_t v = 0; v < reports->count; v++) {
        if (now_ms >= reports->vnodes[v].bytes_until_ms ||
            (by == CLUSTER_BY_LOAD && now_ms >= reports->vnodes[v].load_until_ms))
            return map->owners[v];
    }
    return 0;
}
