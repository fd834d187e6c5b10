/*
 * value/numbers -- operations that add to a value that is a number in decimal digits.
 */
#include "value/op_int.h"

#include "base/decimal.h"

/* ---- Integers, in the one form that Redis accepts: no '+', no space, no leading zero ---- */

static bool decimal_read(struct base_bytes text, int64_t *ret_value)
{
    bool negative = text.size > 0 && text.data[0] == '-';
    size_t at = negative ? 1 : 0;
    if (text.size == at || text.size > VALUE_INTEGER_SIZE_MAX)
        return false;
    if (text.data[at] == '0' && text.size > 1)
        return false;
    uint64_t bound = negative ? (uint64_t)INT64_MAX + 1 : INT64_MAX;
    uint64_t value = 0;
    for (; at < text.size; at++) {
        if (text.data[at] < '0' || text.data[at] > '9')
            return false;
        uint64_t digit = (uint64_t)(text.data[at] - '0');
        if (value > (bound - digit) / 10)
            return false;
        value = value * 10 + digit;
    }
    *ret_value = negative ? (int64_t)(0 - value) : (int64_t)value;
    return true;
}

static size_t decimal_write(int64_t value, uint8_t at[VALUE_INTEGER_SIZE_MAX])
{
    uint8_t digits[VALUE_INTEGER_SIZE_MAX];
    uint64_t rest = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    size_t count = 0;
    do {
        digits[count++] = (uint8_t)('0' + rest % 10);
        rest /= 10;
    } while (rest > 0);
    size_t size = 0;
    if (value < 0)
        at[size++] = '-';
    while (count > 0)
        at[size++] = digits[--count];
    return size;
}

static bool sum_overflows(int64_t a, int64_t b)
{
    return b > 0 ? a > INT64_MAX - b : a < INT64_MIN - b;
}

void value_add_cost(struct value_cost *cost, const struct value_costing *of)
{
    (void)of;
    value_cost_replace(cost, VALUE_INTEGER_SIZE_MAX);
}

void value_add_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    int64_t value = 0, delta = (int64_t)op->a;
    if (row->live && !decimal_read(row->value, &value)) {
        value_answer_error(run, WIRE_ERROR_NOT_INTEGER, row->version);
        return;
    }
    if (sum_overflows(value, delta)) {
        value_answer_error(run, WIRE_ERROR_OVERFLOW, row->version);
        return;
    }
    value += delta;
    value_answer_simple(run, WIRE_RESULT_INTEGER, (uint64_t)value, run->clock);
    size_t size = decimal_write(value, value_room(run, VALUE_INTEGER_SIZE_MAX));
    value_put(run, op->key, row->live ? row->expiry_ms : 0, size);
}

/* ---- Fractions ---- */

void value_add_decimal_cost(struct value_cost *cost, const struct value_costing *of)
{
    uint64_t size = value_smaller(BASE_DECIMAL_TEXT_MAX, of->value_size_max);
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
