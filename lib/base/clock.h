/*
 * lib/base/clock -- reads the system's clocks. For drivers and tools only: a core is given the time.
 *
 * CLOCK_BOOTTIME also counts the time when the machine sleeps, and CLOCK_MONOTONIC does not.
 */
#ifndef TORC_LIB_BASE_CLOCK_H
#define TORC_LIB_BASE_CLOCK_H

#include <stdint.h>
#include <time.h>

/* Not by way of nanoseconds: those of a wall clock that is centuries wrong would wrap around. */
static inline uint64_t base_clock_read(clockid_t clock, uint64_t units_per_second)
{
    struct timespec now = {0};
    clock_gettime(clock, &now);
    return (uint64_t)now.tv_sec * units_per_second +
           (uint64_t)now.tv_nsec / (1000000000 / units_per_second);
}

static inline uint64_t base_clock_ns(clockid_t clock)
{
    return base_clock_read(clock, 1000000000);
}

static inline uint64_t base_clock_us(clockid_t clock)
{
    return base_clock_read(clock, 1000000);
}

static inline uint64_t base_clock_ms(clockid_t clock)
{
    return base_clock_read(clock, 1000);
}

/* Returns the time of CLOCK_MONOTONIC in `ms` from now, for a wait on a condition variable. */
static inline struct timespec base_clock_after(uint64_t ms)
{
    uint64_t ns = base_clock_ns(CLOCK_MONOTONIC) + ms % 1000 * 1000000;
    return (struct timespec){(time_t)(ms / 1000 + ns / 1000000000), (long)(ns % 1000000000)};
}

#endif /* TORC_LIB_BASE_CLOCK_H */
