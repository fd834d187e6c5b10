/*
 * lib/base/entropy -- bytes that nobody can guess, from the kernel. For drivers and tools only.
 */
#ifndef TORC_LIB_BASE_ENTROPY_H
#define TORC_LIB_BASE_ENTROPY_H

#include <stdint.h>
#include <sys/random.h>

#include "lib/base/assert.h"

/* The kernel never cuts up to 256 bytes short. */
static inline void base_entropy_fill(void *at, size_t size)
{
    TORC_ASSERT(size <= 256);
    ssize_t drawn = getrandom(at, size, 0);
    TORC_ASSERT(drawn == (ssize_t)size);
}

static inline uint64_t base_entropy_number(void)
{
    uint64_t number;
    base_entropy_fill(&number, sizeof(number));
    return number;
}

#endif /* TORC_LIB_BASE_ENTROPY_H */
