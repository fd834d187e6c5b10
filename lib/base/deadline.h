/*
 * lib/base/deadline -- times at which a core or a timer is due, on the monotonic clock and in any unit.
 *
 * A deadline that is not set is BASE_NEVER. So it needs no test of its own: it never comes, and it
 * is later than every other deadline. 0 is an ordinary time that has passed, and means "at once".
 */
#ifndef TORC_LIB_BASE_DEADLINE_H
#define TORC_LIB_BASE_DEADLINE_H

#include <stdint.h>

#define BASE_NEVER UINT64_MAX

static inline uint64_t base_earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

#endif /* TORC_LIB_BASE_DEADLINE_H */
