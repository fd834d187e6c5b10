/*
 * lib/value/hll_add -- the operation of PFADD. The router has hashed the elements, so a log entry has three
 * bytes for each, however long they are.
 */
#include "lib/value/op_int.h"

#include "lib/base/minmax.h"
#include "lib/value/hll.h"

void value_hll_add_cost(struct value_cost *cost, const struct value_costing *of)
{
    cost->scanned += base_min(cost->size_max, VALUE_HLL_SIZE_MAX);
    value_cost_replace(cost, base_min(VALUE_HLL_DENSE_SIZE, of->value_size_max));
}

static void replace(struct value_run *run, const struct wire_op *op, const struct value_row *row,
                    struct base_bytes value)
{
    if (value.size > run->value_size_max) {
        value_answer_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    value_answer_simple(run, WIRE_RESULT_INTEGER, 1, run->clock);
    memcpy(value_room(run, value.size), value.data, value.size);
    value_put(run, op->key, row->live ? row->expiry_ms : 0, value.size);
}

void value_hll_add_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    struct base_bytes old = row->live ? row->value : value_hll_empty();
    struct value_hll_change change;
    enum value_hll_form form = value_hll_form(old);
    if (form == VALUE_HLL_NONE) {
        value_answer_error(run, WIRE_ERROR_NOT_HLL, row->version);
        return;
    }
    if (form == VALUE_HLL_SPARSE)
        run->work += (size_t)base_min(row->value.size, VALUE_HLL_SIZE_MAX);
    switch (value_hll_updates_are_valid(op->value) ? value_hll_raise(old, op->value, &change)
                                                   : VALUE_HLL_DAMAGED) {
    case VALUE_HLL_SAME:
        if (row->live)
            value_answer_simple(run, WIRE_RESULT_INTEGER, 0, row->version);
        else
            replace(run, op, row, old);
        break;
    case VALUE_HLL_PATCHED:
        run->work += change.end - change.at;
        value_answer_simple(run, WIRE_RESULT_INTEGER, 1, run->clock);
        value_put_range(run, op->key, row, row->expiry_ms, change.at,
                        base_bytes_of(change.bytes + change.at, change.end - change.at));
        break;
    case VALUE_HLL_REPLACED:
        replace(run, op, row, base_bytes_of(change.bytes, change.end));
        break;
    case VALUE_HLL_DAMAGED:
        value_answer_error(run, WIRE_ERROR_HLL_DAMAGED, row->version);
        break;
    }
}
