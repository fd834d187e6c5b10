#include "ring/order/runner.h"

#include "lib/base/assert.h"
#include "lib/base/deadline.h"

enum {
    STEADY_SPAN_MS =
        10000, /* A mean over a shorter time does not replace one over a longer time. */
    RATE_SPAN_MS_MIN = 2000,
    /* Only copies that have ended count. So the rate is too low until such a part has arrived, or for so long. */
    RATE_SAMPLE_PART = 8,
    RATE_SAMPLE_MS = 300000,
};

struct source {        /* The origin of a vnode's usage. */
    uint64_t until_ms; /* From then on the usage is too old. */
    uint64_t round;
};

struct leader { /* By its last report. A shard without vnodes has one too. */
    uint64_t heard_ms, round;
    uint32_t group, node;
};

struct order_runner {
    const struct base_allocator *allocator;
    uint32_t vnode_count;
    struct cluster_vnode_usage *vnodes;
    struct source *sources;
    struct leader leaders[CLUSTER_GROUPS_MAX]; /* In the order that the map's groups had then. */
    uint64_t handed_ms; /* Earlier reports may name leaders from before the last hand-overs. */
    struct order_changes *changes; /* NULL: the order waits. */
    uint64_t due_ms;
    /* The order at the last turn. */
    bool has_turned;
    uint64_t revision;
    uint32_t step, round;
    struct order_progress progress;
    /* The rate is measured from this time on, at which so many bytes were left under that throttle. */
    uint64_t rate_from_ms, rate_from_bytes, throttle;
};

struct order_runner *order_runner_new(const struct cluster_map *map)
{
    struct order_runner *runner = base_alloc_zero(map->allocator, sizeof(*runner));
    runner->allocator = map->allocator;
    runner->vnode_count = UINT32_C(1) << map->vnode_bits;
    runner->vnodes = base_alloc_zero(map->allocator, runner->vnode_count * sizeof(*runner->vnodes));
    runner->sources =
        base_alloc_zero(map->allocator, runner->vnode_count * sizeof(*runner->sources));
    return runner;
}

void order_runner_free(struct order_runner *runner)
{
    if (runner == NULL)
        return;
    order_changes_free(runner->changes);
    base_free(runner->allocator, runner->vnodes, runner->vnode_count * sizeof(*runner->vnodes));
    base_free(runner->allocator, runner->sources, runner->vnode_count * sizeof(*runner->sources));
    base_free(runner->allocator, runner, sizeof(*runner));
}

/* ---- Reports ---- */

void order_runner_take_report(struct order_runner *runner, const struct cluster_map *map,
                              uint64_t now_ms, uint32_t node, const Torc__Wire__GroupUsage *report)
{
    struct cluster_usage_cursor cursor = {0};
    struct cluster_vnode_usage told;
    TORC_ASSERT(runner->vnode_count == UINT32_C(1) << map->vnode_bits);
    if (!cluster_usage_is_valid(report, runner->vnode_count))
        return;
    const struct cluster_map_group *group = cluster_map_find_group(map, report->group);
    struct leader *leader = group == NULL ? NULL : &runner->leaders[group - map->groups];
    if (leader != NULL && (leader->group != group->id || leader->round <= report->round))
        *leader = (struct leader){now_ms, report->round, group->id, node};
    while (cluster_usage_next(report, &cursor, &told)) {
        struct cluster_vnode_usage *kept = &runner->vnodes[cursor.vnode];
        struct source *source = &runner->sources[cursor.vnode];
        bool is_replaced = kept->group == report->group && source->round > report->round &&
                           now_ms < source->until_ms;
        if (map->owners[cursor.vnode] != report->group || is_replaced)
            continue;
        /* A new owner counts the load anew, and the plan for the replicas follows the last move at once. */
        if (told.load_span_ms < base_earlier(kept->load_span_ms, STEADY_SPAN_MS)) {
            told.usage.traffic = kept->usage.traffic;
            told.load_span_ms = kept->load_span_ms;
        }
        *kept = told;
        *source = (struct source){now_ms + ORDER_REPORT_AGE_MS_MAX, report->round};
    }
}

/* Returns a shard of which the order lacks the usage or the leader, or 0. */
static uint32_t read_reports(const struct order_runner *runner, const struct order_facts *facts,
                             uint64_t now_ms, uint32_t *leaders)
{
    uint32_t unreported = 0;
    const bool needs_leaders = facts->order->kind == CLUSTER_ORDER_LEADERS;
    const bool needs_usage = !needs_leaders || facts->order->by != CLUSTER_BY_VNODES;
    for (uint32_t v = 0; needs_usage && v < runner->vnode_count; v++) {
        const struct cluster_vnode_usage *usage = &runner->vnodes[v];
        uint32_t owner = facts->map->owners[v];
        if (now_ms >= runner->sources[v].until_ms || !usage->knows_bytes ||
            (facts->order->by == CLUSTER_BY_LOAD && usage->load_span_ms == 0))
            unreported = owner;
    }
    for (uint32_t g = 1; g < facts->map->group_count; g++) {
        const struct cluster_map_group *group = &facts->map->groups[g];
        const struct leader *leader = &runner->leaders[g];
        leaders[g] = leader->group == group->id ? leader->node : 0;
        if (needs_leaders && !group->closing &&
            (leaders[g] == 0 || leader->heard_ms < runner->handed_ms))
            unreported = group->id;
    }
    return unreported;
}

/* ---- Progress ---- */

static uint64_t thousandfold(uint64_t bytes)
{
    return base_earlier(bytes, UINT64_MAX / 2000) * 1000;
}

/* Returns the work that the present wait has left, in bytes. Replicas that a repair copies meanwhile are much faster
 * than throttled vnodes, and must not count for their rate. */
static uint64_t work_left(const struct order_verdict *verdict, uint64_t later_bytes)
{
    return verdict->wait == ORDER_WAIT_VNODES
               ? verdict->vnode_bytes + (uint64_t)verdict->count * ORDER_VNODE_COST
               : verdict->bytes_left - later_bytes;
}

static uint64_t estimate_ms(const struct order_runner *runner, uint64_t later_bytes,
                            uint64_t span_ms)
{
    const struct order_verdict *verdict = &runner->progress.verdict;
    uint64_t left = work_left(verdict, later_bytes), moved = runner->rate_from_bytes - left;
    if (span_ms < RATE_SPAN_MS_MIN || order_wait_blocks(verdict->wait) ||
        (moved < left / RATE_SAMPLE_PART && span_ms < RATE_SAMPLE_MS))
        return 0;
    uint64_t rate = thousandfold(moved) / span_ms;
    /* Only replicas follow the vnodes, and the throttle does not hold for them. */
    uint64_t later_rate = cluster_repair_rate(0 /* rate_max */, 0 /* processors */);
    if (verdict->wait != ORDER_WAIT_VNODES || rate > later_rate)
        later_rate = rate;
    return rate == 0 ? 0 : thousandfold(left) / rate + thousandfold(later_bytes) / later_rate;
}

/* Vnodes and replicas move at different rates, so each wait measures its own. */
static void note_progress(struct order_runner *runner, const struct cluster_map *map,
                          const struct order_verdict *verdict, uint64_t now_ms)
{
    struct order_progress *progress = &runner->progress;
    bool is_new = !runner->has_turned || verdict->wait != progress->verdict.wait ||
                  verdict->subject != progress->verdict.subject;
    if (is_new)
        progress->since_ms = now_ms;
    uint64_t left = work_left(verdict, map->order.later_bytes);
    if (is_new || left > runner->rate_from_bytes || map->moves.bytes_max != runner->throttle) {
        runner->rate_from_ms = now_ms;
        runner->rate_from_bytes = left;
        runner->throttle = map->moves.bytes_max;
    }
    progress->verdict = *verdict;
    progress->left_ms = estimate_ms(runner, map->order.later_bytes, now_ms - runner->rate_from_ms);
}

const struct order_progress *order_runner_progress(const struct order_runner *runner,
                                                   const struct cluster_order *order)
{
    return runner->has_turned && runner->revision == order->revision ? &runner->progress : NULL;
}

/* ---- The turn ---- */

static bool has_advanced(const struct order_runner *runner, const struct cluster_order *order)
{
    return order->revision != runner->revision || order->step != runner->step ||
           order->round != runner->round;
}

uint64_t order_runner_due_ms(const struct order_runner *runner, const struct cluster_order *order)
{
    return has_advanced(runner, order) ? 0 : runner->due_ms;
}

const struct order_handovers *order_runner_handovers(const struct order_runner *runner)
{
    return runner->changes == NULL ? NULL : order_changes_handovers(runner->changes);
}

static const Torc__Wire__Place *take_step(struct order_runner *runner, struct order_facts facts,
                                          uint64_t now_ms)
{
    uint32_t leaders[CLUSTER_GROUPS_MAX] = {0};
    struct order_verdict verdict;
    facts.vnodes = runner->vnodes;
    facts.leaders = leaders;
    facts.unreported_shard = read_reports(runner, &facts, now_ms, leaders);
    order_changes_free(runner->changes);
    runner->changes = order_step(&facts, &verdict);
    note_progress(runner, facts.map, &verdict, now_ms);
    if (order_runner_handovers(runner) != NULL)
        runner->handed_ms = now_ms + order_handover_pause_ms(facts.order->round);
    return runner->changes == NULL ? NULL : order_changes_next(runner->changes, facts.order);
}

const Torc__Wire__Place *order_runner_turn(struct order_runner *runner, struct order_facts facts,
                                           uint64_t now_ms)
{
    const Torc__Wire__Place *change = NULL;
    TORC_ASSERT(now_ms >= order_runner_due_ms(runner, facts.order));
    if (runner->changes != NULL && has_advanced(runner, facts.order))
        change = order_changes_next(runner->changes, facts.order);
    if (change == NULL)
        change = take_step(runner, facts, now_ms);
    bool has_failed = runner->progress.verdict.wait == ORDER_WAIT_NO_PLAN;
    runner->due_ms = now_ms + (change != NULL ? ORDER_RETRY_MS
                               : has_failed   ? ORDER_REPLAN_MS
                                              : ORDER_LOOK_MS);
    runner->has_turned = true;
    runner->revision = facts.order->revision;
    runner->step = facts.order->step;
    runner->round = facts.order->round;
    return change;
}
