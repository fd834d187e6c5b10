#include "balancer/settings.h"

#include "base/deadline.h"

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

/* Whether decision number `at` had to redo what the balancer had just done. Replicas that follow vnodes do not
 * count, and neither does an order after an operator has changed the cluster. */
static bool is_repeat(const struct cluster_balancing *balancing, uint32_t at)
{
    const struct cluster_decision *decision = &balancing->decisions[at];
    if (decision->cause != CLUSTER_CAUSE_AUTOMATIC || decision->by != balancer_measure(balancing))
        return false;
    while (at-- > 0 && balancing->decisions[at].cause == CLUSTER_CAUSE_AUTOMATIC) {
        const struct cluster_decision *earlier = &balancing->decisions[at];
        if (earlier->moves == decision->moves && earlier->by == decision->by)
            return decision->time_ms < earlier->time_ms ||
                   decision->time_ms - earlier->time_ms <= REPEAT_WITHIN_MS;
    }
    return false;
}

uint64_t balancer_horizon_ms(const struct cluster_balancing *balancing)
{
    uint64_t horizon_ms = balancer_settings(balancing).after_ms;
    for (uint32_t at = 0; at < balancing->decision_count && horizon_ms < BALANCER_DAY_MS; at++) {
        if (is_repeat(balancing, at))
            horizon_ms *= HORIZON_FACTOR;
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
