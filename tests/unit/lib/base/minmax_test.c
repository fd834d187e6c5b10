#include "lib/base/minmax.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"

Test(minmax, the_three_results_agree_for_any_numbers)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int i = 0; i < 500; i++) {
        uint64_t a = base_prng_next(&prng) >> i % 64, b = base_prng_next(&prng) >> i % 64;
        cr_assert(base_min(a, b) <= a && base_min(a, b) <= b);
        cr_assert_eq(base_min(a, b) + base_max(a, b), a + b);
        cr_assert_eq(base_excess(a, b), a - base_min(a, b));
    }
}
