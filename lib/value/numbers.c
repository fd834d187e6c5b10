/*
 * lib/value/numbers -- operations that add to a value that is a number in decimal digits.
 */
#include "lib/base/minmax.h"
#include "lib/base/number.h"
#include "lib/value/op_int.h"

#include "lib/base/decimal.h"

/* ---- Integers, in the one form that Redis accepts: no '+', no space, no leading zero ---- */

static bool sum_overflows(int64_t a, int64_t b)
{
    return b > 0 ? a > INT64_MAX - b : a < INT64_MIN - b;
}

void value_add_cost(struct value_cost *cost, const struct value_costing *of)
{
    (void)of;
    value_cost_replace(cost, BASE_NUMBER_SIZE_MAX);
}

void value_add_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    int64_t value = 0, delta = (int64_t)op->a;
    if (row->live && !base_number_read(row->value, &value)) {
        value_answer_error(run, WIRE_ERROR_NOT_INTEGER, row->version);
        return;
    }
    if (sum_overflows(value, delta)) {
        value_answer_error(run, WIRE_ERROR_OVERFLOW, row->version);
        return;
    }
    value += delta;
    value_answer_simple(run, WIRE_RESULT_INTEGER, (uint64_t)value, run->clock);
    size_t size = base_number_write(value, (char *)value_room(run, BASE_NUMBER_SIZE_MAX));
    value_put(run, op->key, row->live ? row->expiry_ms : 0, size);
}

/* ---- Fractions ---- */

void value_add_decimal_cost(struct value_cost *cost, const struct value_costing *of)
{
    uint64_t size = base_min(BASE_DECIMAL_TEXT_MAX, of->value_size_max);
    value_cost_replace(cost, size);
    cost->answered += size;
}

/* Writes the sum directly into the buffer of the new value. The answer copies it from there. */
void value_add_decimal_run(struct value_run *run, const struct wire_op *op,
                           const struct value_row *row)
{
    struct base_decimal value, increment, sum;
    struct base_bytes old = row->live ? row->value : base_bytes_of("0", 1);
    if (!base_decimal_read(old, &value) || !base_decimal_read(op->value, &increment)) {
        value_answer_error(run, WIRE_ERROR_NOT_DECIMAL, row->version);
        return;
    }
    size_t size = 0;
    uint8_t *at = value_room(run, BASE_DECIMAL_TEXT_MAX);
    if (base_decimal_add(&value, &increment, &sum))
        size = base_decimal_write(&sum, at);
    if (size == 0) {
        value_answer_error(run, WIRE_ERROR_INFINITE, row->version);
        return;
    }
    if (size > run->value_size_max || size > run->values_left) {
        value_answer_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    run->values_left -= size;
    uint64_t expiry_ms = row->live ? row->expiry_ms : 0;
    value_answer(run, &(struct wire_result){
                          .kind = WIRE_RESULT_BYTES,
                          .number = expiry_ms,
                          .version = run->clock,
                          .bytes = base_bytes_of(at, size),
                      });
    value_put(run, op->key, expiry_ms, size);
}
