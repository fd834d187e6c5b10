#include "lib/base/clock.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"

/* Each unit and each later time lies between two readings of the same clock. */
Test(clock, all_units_agree)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int i = 0; i < 200; i++) {
        uint64_t wait_ms = base_prng_range(&prng, 0, 5000);
        uint64_t from_ms = base_clock_ms(CLOCK_MONOTONIC);
        struct timespec until = base_clock_after(wait_ms);
        uint64_t to_ms = base_clock_us(CLOCK_MONOTONIC) / 1000;
        uint64_t until_ms = (uint64_t)(until.tv_sec * 1000 + until.tv_nsec / 1000000);
        cr_assert(until.tv_nsec >= 0 && until.tv_nsec < 1000000000);
        cr_assert(from_ms + wait_ms <= until_ms && until_ms <= to_ms + wait_ms);
    }
}
