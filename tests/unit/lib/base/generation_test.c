#include "lib/base/generation.h"

#include <criterion/criterion.h>

/* The round counts first, then the node, then the incarnation. Generations are equal only if all
 * three are. */
Test(generation, order_is_round_then_node_then_incarnation)
{
    static const struct base_generation ascending[] = {
        {0, 0, 0},          {0, UINT32_MAX, UINT32_MAX},
        {1, 0, 0},          {1, 0, 1},
        {1, 0, UINT32_MAX}, {1, 1, 0},
        {1, UINT32_MAX, 0}, {2, 0, 0},
        {UINT64_MAX, 0, 0}, {UINT64_MAX, UINT32_MAX, UINT32_MAX},
    };
    int count = (int)(sizeof(ascending) / sizeof(ascending[0]));
    for (int i = 0; i < count; i++) {
        for (int j = 0; j < count; j++) {
            int order = base_generation_compare(ascending[i], ascending[j]);
            cr_assert_eq((order > 0) - (order < 0), (i > j) - (i < j), "%d against %d", i, j);
            cr_assert_eq(base_generation_equal(ascending[i], ascending[j]), i == j);
        }
    }
}

/* A generation with round 0 means "none", whatever its node. */
Test(generation, round_zero_is_none)
{
    cr_assert(base_generation_is_none((struct base_generation){0, 3, 9}));
    cr_assert_not(base_generation_is_none((struct base_generation){1, 0, 0}));
}
