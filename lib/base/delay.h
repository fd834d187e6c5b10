/*
 * lib/base/delay -- how long messages wait behind large ones on a slow link, and what that means for timeouts.
 *
 * A timeout must not count the time for which a message is known to be queued. Otherwise the sender repeats
 * the message, and the queue grows. A delay holds timeouts back only while it is measured again and again. So
 * when the other side dies, its timeouts run as usual from its last sign of life.
 */
#ifndef TORC_LIB_BASE_DELAY_H
#define TORC_LIB_BASE_DELAY_H

#include <stddef.h>
#include <stdint.h>

enum {
    BASE_DELAY_MS_MAX = 10000, /* A link with a longer delay counts as broken. */
};

/* How many delays a wait may take. A message and its answer pass two queues in turn, and the first delay fades
 * while the second one grows. */
enum base_delay_way { BASE_DELAY_ONE_WAY = 1, BASE_DELAY_ROUND_TRIP = 3 };

struct base_delay { /* All zero: no delay was measured. */
    uint64_t at_ms; /* The time of the last measurement. */
    uint32_t ms;    /* The longest recent delay. */
};

/* Takes a measurement. A longer delay fades by half of the time that passes: a message that has just left
 * the queue still needs time for its answer. */
static inline void base_delay_note(struct base_delay *delay, uint64_t now_ms, uint64_t ms)
{
    uint64_t faded_ms = (now_ms - delay->at_ms) / 2;
    if (delay->ms > faded_ms && delay->ms - faded_ms > ms)
        ms = delay->ms - faded_ms;
    delay->at_ms = now_ms;
    delay->ms = ms < BASE_DELAY_MS_MAX ? (uint32_t)ms : BASE_DELAY_MS_MAX;
}

/* Returns the time from which a timeout counts. The wait began at `since_ms`. */
static inline uint64_t base_delay_start(struct base_delay delay, uint64_t since_ms,
                                        enum base_delay_way way)
{
    uint64_t passed_ms = since_ms + (uint64_t)delay.ms * way;
    if (delay.at_ms <= since_ms)
        return since_ms;
    return passed_ms < delay.at_ms ? passed_ms : delay.at_ms;
}

/* Returns how much longer a sender waits before it repeats so many bytes. A disk or a network of 10 MiB per
 * second needs this time for them. Small messages get none. */
static inline uint64_t base_delay_of_size(size_t size)
{
    return (uint64_t)(size >> 18) * 25;
}

#endif /* TORC_LIB_BASE_DELAY_H */
