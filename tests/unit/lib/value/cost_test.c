#include "lib/value/cost.h"

#include <criterion/criterion.h>

enum { NOW_MS = 1000 };

/* op_test.c checks that the bounds hold for every operation. */

/* Small changes and small reads of a value of any size count as small, after the first one. */
Test(value, cost_of_small_operations_is_small)
{
    enum { LIMIT = 8 << 20 };
    const struct wire_op ops[] = {
        {.type = WIRE_OP_SET_BIT, .a = 8 * LIMIT - 1, .b = 1},
        {.type = WIRE_OP_GET_RANGE, .a = 5, .b = 5},
        {.type = WIRE_OP_EXPIRE, .expiry_mode = WIRE_EXPIRY_RELATIVE, .b = 1000},
    };
    struct value_cost cost = {.size_max = LIMIT};
    for (size_t i = 0; i < 3000; i++)
        value_cost_add(&cost, &ops[i % 3], NOW_MS, LIMIT);
    cr_assert_lt(cost.scanned, LIMIT);
    cr_assert_eq(cost.answered, 1000);
}
