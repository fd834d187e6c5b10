/*
 * lib/base/hlc -- a hybrid logical clock in 64 bits (Kulkarni et al. 2014): Unix time in milliseconds
 * in the upper 44 bits, a counter in the lower 20.
 *
 * Clocks of groups, versions of keys and deadlines of requests use this format. Each operation
 * takes one tick. After more than a million operations in one millisecond, the clock runs ahead of
 * real time, but never back.
 */
#ifndef TORC_LIB_BASE_HLC_H
#define TORC_LIB_BASE_HLC_H

#include <stdint.h>

enum { BASE_HLC_COUNTER_BITS = 20 };

/* The last millisecond that the clock can represent, in the year 2527. */
#define BASE_HLC_MS_MAX ((UINT64_C(1) << (64 - BASE_HLC_COUNTER_BITS)) - 1)

/* The first tick of a millisecond of Unix time. Later times than BASE_HLC_MS_MAX become
 * BASE_HLC_MS_MAX. */
static inline uint64_t base_hlc_from_ms(uint64_t unix_ms)
{
    return (unix_ms < BASE_HLC_MS_MAX ? unix_ms : BASE_HLC_MS_MAX) << BASE_HLC_COUNTER_BITS;
}

/* Unix time in milliseconds, rounded down. */
static inline uint64_t base_hlc_to_ms(uint64_t clock)
{
    return clock >> BASE_HLC_COUNTER_BITS;
}

/* The year 2200. A later expiry stands for "never" by any clock, and is not converted. */
#define BASE_HLC_NEVER_MS UINT64_C(7258118400000)

/* These convert an expiry between Unix time and the clock of a group that is `ahead_ms` ahead, so
 * that the time to live stays the same. 0 (none) and negative times stay what they are. */
static inline uint64_t base_hlc_expiry_from_unix(uint64_t expiry_ms, uint64_t ahead_ms)
{
    return expiry_ms == 0 || expiry_ms >= BASE_HLC_NEVER_MS ? expiry_ms : expiry_ms + ahead_ms;
}

static inline uint64_t base_hlc_expiry_to_unix(uint64_t expiry_ms, uint64_t ahead_ms)
{
    if (expiry_ms == 0 || expiry_ms >= BASE_HLC_NEVER_MS)
        return expiry_ms;
    return expiry_ms > ahead_ms ? expiry_ms - ahead_ms : 1;
}

#endif /* TORC_LIB_BASE_HLC_H */
