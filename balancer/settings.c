#include "balancer/settings.h"

enum { MINUTE_MS = 60 * 1000 };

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

uint64_t balancer_window_wait_ms(const struct cluster_auto_balance *automatic, uint64_t unix_ms)
{
    const uint64_t day_ms = BALANCER_DAY_MS;
    uint64_t from_ms = (uint64_t)automatic->window_from_minute * MINUTE_MS;
    uint64_t to_ms = (uint64_t)automatic->window_to_minute * MINUTE_MS;
    uint64_t length_ms = (to_ms + day_ms - from_ms) % day_ms;
    uint64_t opened_ms = (unix_ms % day_ms + day_ms - from_ms) % day_ms;
    return length_ms == 0 || opened_ms < length_ms ? 0 : day_ms - opened_ms;
}
