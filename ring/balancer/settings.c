#include "ring/balancer/settings.h"

#include "lib/base/deadline.h"

enum {
    MINUTE_MS = 60 * 1000,
    FLOOR_BYTES = 1 << 20,
    FLOOR_LOAD = 200 * 60, /* 200 small reads per second. */
    /* Orders that chase a daily cycle are at most a day apart, or a little more if a leader had to learn. */
    REPEAT_WITHIN_MS = 2 * BALANCER_DAY_MS,
    HORIZON_FACTOR = 4,
};

struct cluster_auto_balance balancer_settings(const struct cluster_balancing *balancing)
{
    struct cluster_auto_balance settings = balancing->automatic;
    if (settings.tolerance_percent == 0)
        settings.tolerance_percent = BALANCER_TOLERANCE_PERCENT_DEFAULT;
    if (settings.after_ms == 0)
        settings.after_ms = BALANCER_AFTER_MS_DEFAULT;
    return settings;
}

enum cluster_measure balancer_measure(const struct cluster_balancing *balancing)
{
    return balancing->is_chosen ? balancing->by : CLUSTER_BY_SIZE;
}

uint64_t balancer_floor(enum cluster_measure by)
{
    return by == CLUSTER_BY_SIZE ? FLOOR_BYTES : by == CLUSTER_BY_LOAD ? FLOOR_LOAD : 1;
}

/* ---- The horizon ---- */

static bool is_automatic(const struct cluster_balancing *balancing, uint32_t at)
{
    return balancing->decisions[at].cause == CLUSTER_CAUSE_AUTOMATIC &&
           balancing->decisions[at].by == balancer_measure(balancing);
}

/* Noise takes a mean only just beyond the tolerance, and may need weeks for that. Slow growth looks the same, and
 * a longer horizon does it no harm. */
static bool is_marginal(const struct cluster_balancing *balancing, uint32_t at)
{
    uint32_t tolerance = 10 * balancer_settings(balancing).tolerance_percent;
    uint32_t before = balancing->decisions[at].before_per_mille;
    return before >= 1000 + tolerance && before < 1000 + 2 * tolerance;
}

/* Whether the automatic decision at this position had to redo an earlier one. Replicas that follow vnodes do not
 * count, and neither does the first order after that of an operator. */
static bool is_repeat(const struct cluster_balancing *balancing, uint32_t at)
{
    const struct cluster_decision *decision = &balancing->decisions[at];
    for (uint32_t i = at; i-- > 0 && is_automatic(balancing, i);) {
        const struct cluster_decision *earlier = &balancing->decisions[i];
        if (earlier->moves == decision->moves)
            return decision->time_ms < earlier->time_ms ||
                   decision->time_ms - earlier->time_ms <= REPEAT_WITHIN_MS ||
                   is_marginal(balancing, at);
    }
    return false;
}

uint64_t balancer_horizon_ms(const struct cluster_balancing *balancing)
{
    const struct cluster_auto_balance settings = balancer_settings(balancing);
    uint64_t horizon_ms = settings.after_ms;
    for (uint32_t at = 0; at < balancing->decision_count && horizon_ms < BALANCER_DAY_MS; at++) {
        if (!is_automatic(balancing, at))
            continue;
        /* A new leader would otherwise balance for the hours of the window, and undo the balance of the day. */
        if (settings.window_from_minute != settings.window_to_minute)
            return BALANCER_DAY_MS;
        horizon_ms *= is_repeat(balancing, at) ? HORIZON_FACTOR : 1;
    }
    return base_earlier(horizon_ms, BALANCER_DAY_MS);
}

/* ---- The window ---- */

/* Returns the time from the last opening of the window to a time of any day. */
static uint64_t since_opening_ms(const struct cluster_auto_balance *automatic, uint64_t unix_ms)
{
    uint64_t from_ms = (uint64_t)automatic->window_from_minute * MINUTE_MS;
    return (unix_ms % BALANCER_DAY_MS + BALANCER_DAY_MS - from_ms) % BALANCER_DAY_MS;
}

static uint64_t length_ms(const struct cluster_auto_balance *automatic)
{
    uint64_t length =
        since_opening_ms(automatic, (uint64_t)automatic->window_to_minute * MINUTE_MS);
    return length == 0 ? BASE_NEVER : length;
}

uint64_t balancer_window_wait_ms(const struct cluster_auto_balance *automatic, uint64_t unix_ms)
{
    uint64_t opened_ms = since_opening_ms(automatic, unix_ms);
    return opened_ms < length_ms(automatic) ? 0 : BALANCER_DAY_MS - opened_ms;
}

uint64_t balancer_window_left_ms(const struct cluster_auto_balance *automatic, uint64_t unix_ms)
{
    uint64_t opened_ms = since_opening_ms(automatic, unix_ms), length = length_ms(automatic);
    return length != BASE_NEVER && opened_ms < length ? length - opened_ms : length;
}
