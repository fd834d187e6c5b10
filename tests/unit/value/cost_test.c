#include "value/cost.h"

#include <criterion/criterion.h>

#include "base/decimal.h"
#include "base/hlc.h"
#include "base/prng.h"
#include "value/op.h"

enum { VALUE_SIZE_MAX = 100, NOW_MS = 1000 };

static uint8_t *room(void *context, size_t size)
{
    cr_assert_leq(size, BASE_DECIMAL_TEXT_MAX);
    return context;
}

static struct wire_op random_op(struct base_prng *prng)
{
    static const struct wire_op shapes[] = {
        {.type = WIRE_OP_GET},
        {.type = WIRE_OP_GET_RANGE},
        {.type = WIRE_OP_BIT_COUNT},
        {.type = WIRE_OP_BIT_COUNT, .flags = WIRE_OP_BITS},
        {.type = WIRE_OP_BIT_POSITION, .flags = WIRE_OP_ONE | WIRE_OP_NO_END},
        {.type = WIRE_OP_APPEND},
        {.type = WIRE_OP_SET_RANGE},
        {.type = WIRE_OP_SET_BIT},
        {.type = WIRE_OP_PUT},
        {.type = WIRE_OP_PUT, .condition = WIRE_IF_ABSENT, .flags = WIRE_OP_RETURN_OLD},
        {.type = WIRE_OP_DELETE},
        {.type = WIRE_OP_EXPIRE, .expiry_mode = WIRE_EXPIRY_RELATIVE},
        {.type = WIRE_OP_EXPIRE, .expiry_mode = WIRE_EXPIRY_ABSOLUTE},
        {.type = WIRE_OP_ADD},
        {.type = WIRE_OP_ADD_DECIMAL},
    };
    struct wire_op op = shapes[base_prng_range(prng, 0, sizeof(shapes) / sizeof(*shapes) - 1)];
    op.a = base_prng_range(prng, 0, 240) - 120;
    op.b = base_prng_range(prng, 0, 240) - 120;
    op.b += op.expiry_mode == WIRE_EXPIRY_ABSOLUTE ? NOW_MS : 0;
    if (op.type == WIRE_OP_SET_BIT)
        op.a *= 8;
    op.value = base_bytes_of("1234567890", (size_t)base_prng_range(prng, 0, 10));
    return op;
}

/* Random operations on a value stay within the bounds. */
Test(value, cost_bounds_what_operations_do)
{
    static uint8_t value[BASE_DECIMAL_TEXT_MAX], spare[BASE_DECIMAL_TEXT_MAX];
    struct base_prng prng = base_prng_seeded(1);
    struct value_row row = {.value = base_bytes_of(value, 0)};
    struct value_cost cost = {0};
    for (int i = 0; i < 200000; i++) {
        struct wire_op op = random_op(&prng);
        struct value_run run = {.clock = base_hlc_from_ms(NOW_MS),
                                .value_size_max = VALUE_SIZE_MAX,
                                .values_left = SIZE_MAX,
                                .room = room,
                                .context = spare};
        if (i % 8 == 0)
            cost.size_min = cost.size_max = row.value.size;
        cost.scanned = cost.answered = 0;
        value_cost_add(&cost, &op, NOW_MS, VALUE_SIZE_MAX);
        value_op_run(&run, &op, &row);
        cr_assert_leq(run.result.bytes.size, cost.answered);
        cr_assert_leq(run.work - op.value.size - run.result.bytes.size, cost.scanned);
        cr_assert(run.change != VALUE_PATCHED || value_op_use(&op) == VALUE_USE_PATCH);
        if (run.change == VALUE_PATCHED)
            value_patch(&run, value, row.value.size);
        if (run.change == VALUE_WRITTEN)
            memcpy(value, spare, run.size);
        if (run.change != VALUE_UNCHANGED) {
            row.live = run.change != VALUE_DELETED;
            row.value.size = row.live ? run.size : 0;
        }
        cr_assert(cost.size_min <= row.value.size && row.value.size <= cost.size_max);
    }
}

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
