/*
 * router/courier/time -- follows the nodes' time, so that no result depends on this machine's wall clock
 * (docs/understand/time.md#the-time-of-a-router).
 */
#include "router/courier/courier_int.h"

#include "lib/base/hlc.h"

enum {
    FRESH_US = 1000 * 1000, /* So long the monotonic clock alone may carry the time on. */
    /* The time waits if it was a little ahead. After a larger correction it would stand still for too long. */
    WAIT_US_MAX = 2 * 1000 * 1000,
};

uint64_t router_time_of_reply(const Torc__Wire__Reply *reply)
{
    uint64_t stamp_ms = base_hlc_to_ms(reply->stamp);
    return reply->no_time[0] == '\0' && stamp_ms > reply->clock_ahead_ms
               ? stamp_ms - reply->clock_ahead_ms
               : 0;
}

/* The leader has read its clock between the two moments. So a slow answer changes the time only if it must be wrong. */
void router_time_note(struct router_time *time, uint64_t time_ms, uint64_t asked_us,
                      uint64_t came_us)
{
    int64_t least_us = (int64_t)(time_ms * 1000) - (int64_t)came_us;
    int64_t most_us = (int64_t)(time_ms * 1000 + 999) - (int64_t)asked_us;
    if (time->fresh_until_us == 0 || time->lead_us < least_us)
        time->lead_us = least_us;
    else if (time->lead_us > most_us)
        time->lead_us = most_us;
    if (time->fresh_until_us < asked_us + FRESH_US)
        time->fresh_until_us = asked_us + FRESH_US;
}

bool router_courier_has_time(const struct router_courier *courier, uint64_t since_us)
{
    return since_us < courier->time.fresh_until_us;
}

uint64_t router_courier_time_us(struct router_courier *courier)
{
    struct router_time *time = &courier->time;
    uint64_t time_us = (uint64_t)((int64_t)courier->now_us + time->lead_us);
    if (time_us > time->told_us || time->told_us - time_us > WAIT_US_MAX)
        time->told_us = time_us;
    return time->told_us;
}
