/*
 * lib/base/prefetch -- asks the processor to load memory that will be used soon. It changes no result.
 */
#ifndef TORC_LIB_BASE_PREFETCH_H
#define TORC_LIB_BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

enum { BASE_CACHE_LINE_SIZE = 64 };

/* `memory` may be NULL. The function must be inlined early, like any that only prefetches: gcc holds
 * that such a function has no effect, and removes its calls. */
__attribute__((always_inline)) static inline void base_prefetch(const void *memory, size_t size)
{
    if (memory == NULL || size == 0)
        return;
    const uint8_t *bytes = memory;
    for (size_t at = 0; at < size; at += BASE_CACHE_LINE_SIZE)
        __builtin_prefetch(bytes + at);
    __builtin_prefetch(bytes + size - 1); /* The memory need not begin where a line does. */
}

#endif /* TORC_LIB_BASE_PREFETCH_H */
