/*
 * lib/base/minmax -- the smaller and the larger of two unsigned numbers, and their difference.
 */
#ifndef TORC_LIB_BASE_MINMAX_H
#define TORC_LIB_BASE_MINMAX_H

#include <stdint.h>

static inline uint64_t base_min(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t base_max(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Returns a - b, or 0 where that would wrap around. */
static inline uint64_t base_excess(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

#endif /* TORC_LIB_BASE_MINMAX_H */
