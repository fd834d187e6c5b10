#include "admin/data/history/check/ranges.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"

/* The bits of a number are the model. */
Test(admin_history_ranges, ranges_are_a_set)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int round = 0; round < 300; round++) {
        struct admin_ranges ranges = {.at = NULL};
        uint64_t bits = base_prng_next(&prng) >> 4, first = base_prng_range(&prng, 0, 59),
                 found = 0;
        const struct admin_range removed = {first, base_prng_range(&prng, first, 59)};
        for (uint64_t i = 0; i < 60; i++) {
            if ((bits >> i & 1) != 0)
                admin_ranges_add(&ranges, (struct admin_range){i, i});
        }
        admin_ranges_remove(&ranges, removed);
        bits &= ~((UINT64_C(2) << removed.last) - (UINT64_C(1) << removed.first));
        for (uint64_t i = 0; i < 64; i++)
            found |= (uint64_t)admin_ranges_meet(&ranges, (struct admin_range){i, i}) << i;
        cr_assert(found == bits &&
                  ranges.count == (size_t)__builtin_popcountll(bits & ~(bits << 1)));
        admin_ranges_free(&ranges);
    }
}
