#include "ring/balancer/balancer.h"

#include "ring/balancer/history.h"
#include "ring/balancer/obstacles.h"
#include "ring/balancer/orders.h"
#include "ring/balancer/plan.h"
#include "ring/balancer/settings.h"
#include "ring/balancer/weekly.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"

enum {
    ORDER_WAIT_MS = 10000, /* An order that the map does not show by then was lost or refused. */
    REPLAN_MS_MAX = 5 * 60 * 1000,
    REMEDY_COUNT = 3,
};

/* The kinds of moves, in the order in which they are tried. Other vnodes change what the nodes have, and a leader
 * moves without a copy. */
static const enum cluster_moved remedy_moves[REMEDY_COUNT] = {
    CLUSTER_MOVES_VNODES, CLUSTER_MOVES_LEADERS, CLUSTER_MOVES_REPLICAS};

struct remedy { /* The last plan of one kind. All zero: there is none. */
    uint64_t until_ms;
    bool is_worth, is_ordered;
    struct cluster_decision decision;
};

struct balancer {
    const struct base_allocator *allocator;
    struct balancer_reports reports;
    struct balancer_orders orders;
    uint64_t stepped_ms; /* BASE_NEVER: no step has run since the mode was OFF. */
    uint64_t version;    /* The map at that step. */
    /* The samples (ring/balancer/survey.h): the present ones, and their histories. */
    enum cluster_measure by;
    size_t sample_count;
    uint64_t *samples;
    struct balancer_history *day;
    struct balancer_history *recent; /* NULL: the horizon is a day. */
    uint64_t horizon_ms;
    struct balancer_survey survey;
    struct balancer_plan plan;
    struct remedy remedies[REMEDY_COUNT];
};

struct balancer *balancer_new(const struct base_allocator *allocator, uint64_t report_age_max_ms)
{
    TORC_ASSERT(report_age_max_ms > 0);
    TORC_ASSERT(report_age_max_ms <= BALANCER_DAY_MS);
    struct balancer *balancer = base_alloc_zero(allocator, sizeof(*balancer));
    balancer->allocator = allocator;
    balancer->reports.age_max_ms = report_age_max_ms;
    balancer->stepped_ms = BASE_NEVER;
    return balancer;
}

static void forget_samples(struct balancer *balancer)
{
    base_free(balancer->allocator, balancer->samples,
              balancer->sample_count * sizeof(*balancer->samples));
    balancer_history_free(balancer->day);
    balancer_history_free(balancer->recent);
    balancer->samples = NULL;
    balancer->day = balancer->recent = NULL;
    balancer->sample_count = 0;
    balancer->horizon_ms = 0;
}

static void forget_all(struct balancer *balancer)
{
    forget_samples(balancer);
    balancer_reports_clear(&balancer->reports, balancer->allocator);
    balancer_survey_clear(&balancer->survey, balancer->allocator);
    balancer_plan_clear(&balancer->plan, balancer->allocator);
    balancer->orders = (struct balancer_orders){.version = 0};
    balancer->stepped_ms = BASE_NEVER;
}

void balancer_free(struct balancer *balancer)
{
    if (balancer == NULL)
        return;
    forget_all(balancer);
    base_free(balancer->allocator, balancer, sizeof(*balancer));
}

void balancer_take_report(struct balancer *balancer, const struct cluster_map *map, uint64_t now_ms,
                          uint32_t node, const Torc__Wire__GroupUsage *report)
{
    if (map->balancing.automatic.mode != CLUSTER_AUTO_OFF)
        balancer_reports_take(&balancer->reports, balancer->allocator, map, now_ms, node, report);
}

/* ---- Samples ---- */

static void fit_histories(struct balancer *balancer, const struct cluster_map *map)
{
    const struct base_allocator *allocator = balancer->allocator;
    enum cluster_measure by = balancer_measure(&map->balancing);
    size_t count = balancer_sample_count(map, by);
    uint64_t horizon_ms = balancer_horizon_ms(&map->balancing);
    if (by != balancer->by || count != balancer->sample_count) {
        forget_samples(balancer);
        balancer->by = by;
        balancer->sample_count = count;
        balancer->samples = base_alloc(allocator, count * sizeof(*balancer->samples));
        balancer->day = balancer_history_new(allocator, count, BALANCER_DAY_MS);
    }
    if (horizon_ms == balancer->horizon_ms)
        return;
    balancer_history_free(balancer->recent);
    balancer->horizon_ms = horizon_ms;
    balancer->recent =
        horizon_ms == BALANCER_DAY_MS ? NULL : balancer_history_new(allocator, count, horizon_ms);
}

static void take_samples(struct balancer *balancer, uint64_t now_ms, uint64_t passed_ms)
{
    balancer_samples_read(&balancer->reports, balancer->by, balancer->samples);
    balancer_history_add(balancer->day, balancer->samples, now_ms - passed_ms, now_ms);
    if (balancer->recent != NULL)
        balancer_history_add(balancer->recent, balancer->samples, now_ms - passed_ms, now_ms);
}

/* A window lies in the quiet hours, whose load says little about the rest of the day. */
static const struct balancer_history *history_to_use(const struct balancer *balancer,
                                                     const struct balancer_facts *facts)
{
    bool has_window =
        balancer_window_left_ms(&facts->map->balancing.automatic, facts->unix_ms) != BASE_NEVER;
    return balancer->recent == NULL || (has_window && balancer_history_lack_ms(balancer->day) == 0)
               ? balancer->day
               : balancer->recent;
}

/* ---- Plans ---- */

static void forget_plans(struct balancer *balancer)
{
    for (size_t i = 0; i < REMEDY_COUNT; i++)
        balancer->remedies[i] = (struct remedy){.until_ms = 0};
}

static void restart(struct balancer *balancer)
{
    balancer_gauge_restart(&balancer->survey.shards);
    balancer_gauge_restart(&balancer->survey.nodes);
    forget_plans(balancer);
}

/* The shards that send vnodes keep to the throttle themselves. Replicas are copied at the rate of repairs, so
 * the next order of replicas waits until the last one would have ended under the throttle. */
static uint64_t throttle_wait_ms(const struct balancer_facts *facts)
{
    const struct cluster_balancing *balancing = &facts->map->balancing;
    for (uint32_t i = balancing->decision_count; balancing->automatic.bytes_max != 0 && i-- > 0;) {
        const struct cluster_decision *last = &balancing->decisions[i];
        if (last->cause != CLUSTER_CAUSE_AUTOMATIC || last->moves != CLUSTER_MOVES_REPLICAS)
            continue;
        uint64_t seconds = last->bytes / balancing->automatic.bytes_max;
        uint64_t needed_ms = base_earlier(seconds, UINT32_MAX) * 1000;
        /* A clock that is behind by more than that was set back, and the wait would have no end. */
        uint64_t passed_ms = facts->unix_ms - last->time_ms;
        return passed_ms < needed_ms                        ? needed_ms - passed_ms
               : last->time_ms - facts->unix_ms < needed_ms ? needed_ms
                                                            : 0;
    }
    return 0;
}

/* Sets the state that a plan of this kind leads to. */
static void judge_time(const struct balancer_facts *facts, enum cluster_moved moves,
                       struct balancer_verdict *verdict)
{
    const struct cluster_auto_balance *automatic = &facts->map->balancing.automatic;
    uint64_t window_ms = balancer_window_wait_ms(automatic, facts->unix_ms);
    uint64_t throttle_ms = moves == CLUSTER_MOVES_REPLICAS ? throttle_wait_ms(facts) : 0;
    if (automatic->mode == CLUSTER_AUTO_RECOMMEND) {
        verdict->state = BALANCER_RECOMMENDS;
        return;
    }
    verdict->left_ms = balancer_weekly_wait_ms(&facts->map->balancing, facts->unix_ms);
    if (verdict->left_ms > 0) {
        verdict->state = BALANCER_WEEKLY;
        return;
    }
    verdict->state = throttle_ms > window_ms ? BALANCER_THROTTLE
                     : window_ms > 0         ? BALANCER_WINDOW
                                             : BALANCER_ORDERS;
    verdict->left_ms = throttle_ms > window_ms ? throttle_ms : window_ms;
}

/* A plan holds for several steps, so that a kind of move that cannot help lets the other kinds have their turn. */
static void plan(struct balancer *balancer, const struct balancer_facts *facts, size_t kind,
                 const struct balancer_reading *reading)
{
    struct remedy *remedy = &balancer->remedies[kind];
    uint64_t hold_ms = base_earlier(balancer->survey.shards.limits.after_ms, REPLAN_MS_MAX);
    if (hold_ms < REMEDY_COUNT * balancer->reports.age_max_ms)
        hold_ms = REMEDY_COUNT * balancer->reports.age_max_ms;
    bool is_worth = balancer_plan_make(&balancer->plan, balancer->allocator, &balancer->survey,
                                       remedy_moves[kind]);
    balancer->plan.decision.lasted_ms = reading->lasted_ms;
    *remedy = (struct remedy){.until_ms = facts->now_ms + hold_ms,
                              .is_worth = is_worth,
                              .decision = balancer->plan.decision};
}

static void describe(const struct balancer_reading *reading, enum cluster_moved moves,
                     struct balancer_verdict *verdict)
{
    verdict->decision.moves = moves;
    verdict->decision.subject = reading->subject;
    verdict->decision.before_per_mille = reading->per_mille;
    verdict->decision.lasted_ms = reading->lasted_ms;
}

/* Tries one kind of move for an imbalance that has lasted. Returns false if the next kind may be tried. */
static bool try_remedy(struct balancer *balancer, const struct balancer_facts *facts, size_t kind,
                       const struct balancer_reading *reading, struct balancer_verdict *verdict)
{
    struct remedy *remedy = &balancer->remedies[kind];
    struct balancer_verdict planned = *verdict;
    judge_time(facts, remedy_moves[kind], &planned);
    bool may_order = planned.state == BALANCER_ORDERS;
    bool is_due =
        facts->now_ms >= remedy->until_ms || (may_order && remedy->is_worth && !remedy->is_ordered);
    if (is_due)
        plan(balancer, facts, kind, reading);
    if (!remedy->is_worth)
        return is_due;
    *verdict = planned;
    verdict->decision = remedy->decision;
    if (remedy->is_ordered) {
        *verdict = (struct balancer_verdict){.state = BALANCER_MOVING,
                                             .count = remedy->decision.count,
                                             .decision = remedy->decision};
    } else if (may_order) {
        remedy->is_ordered = true;
        remedy->until_ms = facts->now_ms + ORDER_WAIT_MS;
    } else if (planned.state != BALANCER_RECOMMENDS) {
        describe(reading, remedy_moves[kind], verdict);
    }
    return true;
}

static void decide(struct balancer *balancer, const struct balancer_facts *facts,
                   const struct balancer_reading *shards, const struct balancer_reading *nodes,
                   struct balancer_verdict *verdict)
{
    uint64_t after_ms = balancer->survey.shards.limits.after_ms;
    /* An imbalance that is still watched says more about the future than one that no plan helps. */
    bool shows_nodes =
        nodes->is_uneven &&
        (!shards->is_uneven || (shards->lasted_ms >= after_ms && nodes->lasted_ms < after_ms));
    const struct balancer_reading *shown = shows_nodes ? nodes : shards;
    describe(shown, shows_nodes ? CLUSTER_MOVES_REPLICAS : CLUSTER_MOVES_VNODES, verdict);
    verdict->state = !shown->is_uneven             ? BALANCER_BALANCED
                     : shown->lasted_ms < after_ms ? BALANCER_WATCHING
                                                   : BALANCER_NO_BETTER;
    for (size_t kind = 0; kind < REMEDY_COUNT; kind++) {
        const struct balancer_reading *reading =
            remedy_moves[kind] == CLUSTER_MOVES_VNODES ? shards : nodes;
        /* Unless load is the measure, the nodes spread the leaders themselves. */
        bool applies =
            remedy_moves[kind] != CLUSTER_MOVES_LEADERS || balancer->by == CLUSTER_BY_LOAD;
        if (!applies || reading->lasted_ms < after_ms)
            balancer->remedies[kind] = (struct remedy){.until_ms = 0};
        else if (try_remedy(balancer, facts, kind, reading, verdict))
            break;
    }
    if (verdict->state == BALANCER_WATCHING)
        verdict->left_ms = after_ms - shown->lasted_ms;
}

/* ---- The step ---- */

static void judge(struct balancer *balancer, const struct balancer_facts *facts, uint64_t passed_ms,
                  struct balancer_verdict *verdict)
{
    const struct cluster_auto_balance settings = balancer_settings(&facts->map->balancing);
    const struct balancer_limits limits = {.tolerance_per_mille = 10 * settings.tolerance_percent,
                                           .floor = balancer_floor(balancer->by),
                                           .after_ms = settings.after_ms};
    const struct balancer_history *history = history_to_use(balancer, facts);
    const uint64_t *means = balancer_history_means(history);
    struct balancer_survey *survey = &balancer->survey;
    balancer_survey_take(survey, balancer->allocator, facts, &balancer->reports, balancer->samples,
                         means == NULL ? balancer->samples : means);
    const struct balancer_reading shards = balancer_gauge_look(&survey->shards, &limits, passed_ms);
    const struct balancer_reading nodes = balancer_gauge_look(&survey->nodes, &limits, passed_ms);
    if (balancer_orders_hold(&balancer->orders, facts, verdict))
        return;
    verdict->left_ms = balancer_history_lack_ms(history);
    if (verdict->left_ms > 0) {
        verdict->state = BALANCER_LEARNING;
        describe(&shards, CLUSTER_MOVES_VNODES, verdict);
        return;
    }
    decide(balancer, facts, &shards, &nodes, verdict);
}

/* Returns the time since the last step, or 0 if that was too long ago to say what happened meanwhile. */
static uint64_t advance(struct balancer *balancer, const struct balancer_facts *facts)
{
    bool is_first = balancer->stepped_ms == BASE_NEVER;
    TORC_ASSERT(is_first || facts->now_ms >= balancer->stepped_ms);
    uint64_t passed_ms = is_first ? 0 : facts->now_ms - balancer->stepped_ms;
    balancer->stepped_ms = facts->now_ms;
    if (is_first || balancer->version != facts->map->version) {
        balancer->version = facts->map->version;
        fit_histories(balancer, facts->map);
        forget_plans(balancer);
    }
    return passed_ms > balancer->reports.age_max_ms ? 0 : passed_ms;
}

Torc__Wire__Place *balancer_step(struct balancer *balancer, const struct balancer_facts *facts,
                                 struct balancer_verdict *ret_verdict)
{
    const struct cluster_map *map = facts->map;
    *ret_verdict = (struct balancer_verdict){.state = BALANCER_OFF,
                                             .decision.by = balancer_measure(&map->balancing)};
    if (map->balancing.automatic.mode == CLUSTER_AUTO_OFF) {
        if (balancer->stepped_ms != BASE_NEVER)
            forget_all(balancer);
        return NULL;
    }
    uint64_t passed_ms = advance(balancer, facts);
    uint32_t missing =
        balancer_reports_missing(&balancer->reports, map, facts->now_ms, balancer->by);
    if (missing == 0)
        take_samples(balancer, facts->now_ms, passed_ms);
    if (balancer_orders_look(&balancer->orders, facts)) {
        restart(balancer);
        passed_ms = 0;
    }
    if (balancer_find_obstacle(facts, ret_verdict) ||
        balancer_orders_are_under_way(&balancer->orders, ret_verdict)) {
        restart(balancer);
    } else if (missing != 0) {
        ret_verdict->state = BALANCER_NO_REPORT;
        ret_verdict->subject = missing;
    } else {
        judge(balancer, facts, passed_ms, ret_verdict);
    }
    return ret_verdict->state == BALANCER_ORDERS ? balancer_plan_change(&balancer->plan, map)
                                                 : NULL;
}
