#include "router/courier/window.h"

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/mutant.h"

enum {
    FAST_BYTES_PER_US = 4,
    GROWTH_MAX = 3, /* An answer adds at most so many times its work. */
    /* The first round trip may still meet the queues of other routers. After a long one, a second costs too much. */
    DRAIN_TRIPS = 2,
    DRAIN_TRIP_US_MAX = 250 * 1000,
    /* The period of drains is a power of two, so routers at different distances still share some drains. */
    DRAIN_PERIOD_US_MIN = 1 << 21,
    DRAIN_PERIOD_US_MAX = 1 << 23,
    DRAIN_PERIOD_TRIPS = 64, /* So drains leave the leader idle for about 3 % of the time. */
};

static void limit_set(struct router_window *window, size_t limit)
{
    TORC_ASSERT(limit >= ROUTER_WINDOW_MIN);
    window->limit = limit < ROUTER_WINDOW_MAX ? limit : ROUTER_WINDOW_MAX;
    window->allowed = window->drain_trips > 0 ? ROUTER_WINDOW_MIN : window->limit;
}

struct router_window router_window_new(uint64_t queue_us)
{
    struct router_window window = {.limit = ROUTER_WINDOW_FIRST, .queue_us = queue_us};
    router_window_forget_base(&window);
    return window;
}

void router_window_forget_base(struct router_window *window)
{
    window->least_us = window->earlier_us = BASE_NEVER;
    window->drain_at_us = window->drain_trips = 0;
    limit_set(window, window->limit);
}

static uint64_t base_us(const struct router_window *window)
{
    uint64_t least_us = base_earlier(window->least_us, window->earlier_us);
    return least_us == BASE_NEVER ? 0 : least_us;
}

/* A write waits for the entry before its own, so it takes twice the base even without overload.
 * Before the first drain the base may include a queue, so less is added for it.
 *
 * A small window accepts a longer queue than a large one. Routers that share a queue see the same latency, so
 * the small windows among them grow and the large ones shrink, until all are equal.
 *
 * The latency of a fast shard swings by tens of milliseconds, with its syncs and flushes. A queue that is shorter than
 * those swings often runs empty. So the target allows for them, and again a large window allows less. */
uint64_t router_window_target_us(const struct router_window *window, uint64_t timeout_us)
{
    uint64_t small_us = window->queue_us * ROUTER_WINDOW_FIRST / window->limit;
    uint64_t swings_us = base_earlier(3 * window->swing_us, window->swing_us_max) *
                         (ROUTER_WINDOW_MAX - window->limit) / ROUTER_WINDOW_MAX;
    uint64_t extra_us = small_us > swings_us ? small_us : swings_us;
    uint64_t most_us = timeout_us / 40;
    if (window->earlier_us != BASE_NEVER && base_us(window) * 3 / 2 > most_us)
        most_us = base_earlier(base_us(window) * 3 / 2, timeout_us / 4);
    return base_us(window) + base_earlier(2 * base_us(window), most_us) + window->queue_us +
           base_earlier(extra_us + window->urgency_us, timeout_us / 10);
}

void router_window_shrink(struct router_window *window, size_t work)
{
    limit_set(window,
              window->limit > ROUTER_WINDOW_MIN + work ? window->limit - work : ROUTER_WINDOW_MIN);
}

/* Whether the last two periods had about the same shortest latency. */
static bool base_is_steady(const struct router_window *window)
{
    uint64_t most_us = 2 * base_us(window);
    return window->least_us <= most_us && window->earlier_us <= most_us;
}

static void drain_plan(struct router_window *window, const struct router_window_answer *answer)
{
    uint64_t period_us = DRAIN_PERIOD_US_MIN;
    uint64_t trips = base_is_steady(window) ? DRAIN_PERIOD_TRIPS : DRAIN_PERIOD_TRIPS / 4;
    while (period_us < trips * base_us(window) && period_us < DRAIN_PERIOD_US_MAX)
        period_us *= 2;
    window->drain_at_us = answer->now_us + period_us - answer->clock_us % period_us;
}

/* Whether the window may have held work back. A small one need not be full for that, since it limits the size of a
 * pipeline's only batch (router_lane_batch_max). Without drains it would never learn that the distance has grown. */
static bool has_limited(const struct router_window *window,
                        const struct router_window_answer *answer)
{
    return answer->sent_us <= window->full_us || window->limit < ROUTER_WINDOW_FIRST / 2;
}

static void drain_advance(struct router_window *window, const struct router_window_answer *answer)
{
    if (window->drain_trips > 0) {
        if (answer->sent_us < window->drain_at_us)
            return;
        window->drain_trips =
            answer->now_us - answer->sent_us > DRAIN_TRIP_US_MAX ? 0 : window->drain_trips - 1;
        window->drain_at_us = window->drain_trips > 0 ? answer->now_us : 0;
    } else if (answer->sent_us > window->drain_at_us || !has_limited(window, answer) ||
               window->limit == ROUTER_WINDOW_MAX) {
        window->drain_at_us = 0; /* The overload has ended before the planned time. */
    } else {
        window->earlier_us = window->least_us;
        window->least_us = BASE_NEVER;
        window->drain_trips = DRAIN_TRIPS;
        window->drain_at_us = answer->now_us;
    }
    limit_set(window, window->limit);
}

/* A limit that is mostly unused is untested, so it must not grow. And quick answers beside very late ones
 * have only passed the queue, as reads from memory pass reads from the disk. */
static bool may_grow(const struct router_window *window, const struct router_window_answer *answer)
{
    return (answer->sent_us <= window->used_us || window->limit < ROUTER_WINDOW_FIRST) &&
           window->drain_trips == 0 && answer->now_us >= window->late_us + window->queue_us &&
           !TORC_MUTANT(OVERLOAD_WINDOW_STAYS);
}

/* Late answers are about half of all, so twice the mean lateness is the mean deviation from the target. */
static void swing_note(struct router_window *window, const struct router_window_answer *answer,
                       uint64_t target_us)
{
    uint64_t took_us = answer->now_us - answer->sent_us;
    uint64_t late_us = took_us - base_earlier(took_us, target_us);
    /* A slow shard's latency swings with the size of its entries, which a longer queue would only enlarge. */
    if (window->limit > FAST_BYTES_PER_US * target_us)
        window->late_sum += answer->work * base_earlier(late_us, 2 * window->swing_us_max);
    window->late_work += answer->work;
    if (window->late_work < window->limit)
        return;
    window->swing_us = (7 * window->swing_us + 2 * window->late_sum / window->late_work) / 8;
    window->late_sum = window->late_work = 0;
}

/* The answers of one round trip together multiply the limit by target / latency. */
void router_window_answer(struct router_window *window, const struct router_window_answer *answer)
{
    TORC_ASSERT(answer->now_us >= answer->sent_us);
    uint64_t took_us = answer->now_us - answer->sent_us;
    if (window->drain_at_us != 0 && answer->now_us >= window->drain_at_us)
        drain_advance(window, answer);
    window->least_us = base_earlier(window->least_us, took_us);
    uint64_t target_us = router_window_target_us(window, answer->timeout_us);
    swing_note(window, answer, target_us);
    /* A window whose base includes a queue gets no late answers, and needs the drain most. */
    if (window->drain_at_us == 0 && has_limited(window, answer) && took_us > window->queue_us &&
        window->limit < ROUTER_WINDOW_MAX)
        drain_plan(window, answer);
    /* A request that is larger than the window still is only one round trip. */
    size_t counted = answer->work < window->limit ? answer->work : window->limit;
    if (took_us > target_us) {
        router_window_shrink(window, counted * (took_us - target_us) / took_us);
        window->has_met_limit = true;
        if (took_us > 2 * target_us)
            window->late_us = answer->now_us;
    } else if (may_grow(window, answer)) {
        size_t growth = answer->work * (target_us - took_us) / (took_us + 1);
        size_t most = GROWTH_MAX * counted;
        /* Near the target the growth is slow, which would cost a distant shard many round trips. */
        bool starts = !window->has_met_limit && took_us < answer->timeout_us / 32 &&
                      took_us < 2 * base_us(window);
        limit_set(window, window->limit + (growth < most && !starts ? growth : most));
    }
}
