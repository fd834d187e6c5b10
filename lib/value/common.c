/*
 * lib/value/common -- what the functions of all operations share: answers, changes of rows, conditions,
 * times and costs.
 */
#include "lib/value/op_int.h"

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/minmax.h"

/* ---- Answers ---- */

void value_answer(struct value_run *run, const struct wire_result *result)
{
    TORC_ASSERT(run->result.kind == 0);
    run->result = *result;
    run->work += result->bytes.size;
    if (run->answer != NULL)
        run->answer(run->context, result);
}

void value_answer_simple(struct value_run *run, enum wire_result_kind kind, uint64_t number,
                         uint64_t version)
{
    value_answer(run, &(struct wire_result){.kind = kind, .number = number, .version = version});
}

void value_answer_error(struct value_run *run, enum wire_error error, uint64_t version)
{
    value_answer(
        run, &(struct wire_result){.kind = WIRE_RESULT_ERROR, .error = error, .version = version});
}

bool value_fits(const struct value_run *run, const struct value_row *row)
{
    return row->value.size <= run->values_left;
}

void value_answer_bytes(struct value_run *run, const struct value_row *row, uint64_t version,
                        struct base_bytes bytes)
{
    if (!row->live) {
        value_answer_simple(run, WIRE_RESULT_NIL, 0, version);
        return;
    }
    TORC_ASSERT(bytes.size <= run->values_left);
    run->values_left -= bytes.size;
    value_answer(run, &(struct wire_result){
                          .kind = WIRE_RESULT_BYTES,
                          .number = row->expiry_ms,
                          .version = version,
                          .bytes = bytes,
                      });
}

void value_answer_value(struct value_run *run, const struct value_row *row, uint64_t version)
{
    value_answer_bytes(run, row, version, row->value);
}

/* ---- Changes ---- */

uint8_t *value_room(struct value_run *run, size_t size)
{
    return run->rows->room(run->context, size);
}

static void change_put(struct value_run *run, struct base_bytes key,
                       const struct value_change *change)
{
    TORC_ASSERT(run->result.kind != 0);
    run->rows->put(run->context, key, change);
}

void value_put(struct value_run *run, struct base_bytes key, uint64_t expiry_ms, size_t size)
{
    struct value_change change = {.kind = VALUE_CHANGE_WHOLE, .expiry_ms = expiry_ms, .size = size};
    change_put(run, key, &change);
}

void value_put_range(struct value_run *run, struct base_bytes key, const struct value_row *row,
                     uint64_t expiry_ms, size_t offset, struct base_bytes bytes)
{
    size_t end = offset + bytes.size, old_size = row->value.size;
    struct value_change change = {
        .kind = VALUE_CHANGE_RANGE,
        .expiry_ms = expiry_ms,
        .size = end > old_size ? end : old_size,
        .patch_at = offset,
        .patch = bytes,
    };
    run->work += offset > old_size ? offset - old_size : 0;
    change_put(run, key, &change);
}

void value_put_ranges(struct value_run *run, struct base_bytes key, const struct value_row *row,
                      size_t size, struct base_bytes contents)
{
    struct value_change change = {
        .kind = VALUE_CHANGE_RANGES,
        .expiry_ms = row->live ? row->expiry_ms : 0,
        .size = size,
        .patch = contents,
    };
    run->work += size > row->value.size ? size - row->value.size - 1 : 0;
    change_put(run, key, &change);
}

void value_put_expiry(struct value_run *run, struct base_bytes key, const struct value_row *row,
                      uint64_t expiry_ms)
{
    struct value_change change = {
        .kind = VALUE_CHANGE_EXPIRY, .expiry_ms = expiry_ms, .size = row->value.size};
    change_put(run, key, &change);
}

void value_delete(struct value_run *run, struct base_bytes key)
{
    TORC_ASSERT(run->result.kind != 0);
    run->rows->delete (run->context, key);
}

/* ---- Conditions and times ---- */

/* The old value that WIRE_IF_VALUE expects. A PUT has it in front of the new value. */
static struct base_bytes op_expected(const struct wire_op *op)
{
    return op->type == WIRE_OP_PUT ? base_bytes_of(op->value.data, (size_t)op->a) : op->value;
}

bool value_op_holds(const struct wire_op *op, const struct value_row *row)
{
    switch (op->condition) {
    case WIRE_IF_ALWAYS:
        return true;
    case WIRE_IF_ABSENT:
        return !row->live;
    case WIRE_IF_PRESENT:
        return row->live;
    case WIRE_IF_VERSION:
        return row->version == op->a;
    case WIRE_IF_VALUE:
        return row->live && row->summary == 0 && base_bytes_equal(row->value, op_expected(op));
    case WIRE_IF_NO_EXPIRY:
    case WIRE_IF_EXPIRY:
    case WIRE_IF_LATER:
    case WIRE_IF_EARLIER:
    case WIRE_IF_EXPIRY_EARLIER:
        break;
    }
    TORC_ASSERT(!"a condition on the state");
    return false;
}

bool value_op_expiry(const struct value_run *run, const struct wire_op *op, int64_t *ret_ms)
{
    int64_t now_ms = (int64_t)base_hlc_to_ms(run->clock);
    int64_t given = (int64_t)op->b;
    if (op->expiry_mode == WIRE_EXPIRY_ABSOLUTE) {
        *ret_ms = given;
        return true;
    }
    TORC_ASSERT(op->expiry_mode == WIRE_EXPIRY_RELATIVE);
    if (given > INT64_MAX - now_ms)
        return false;
    *ret_ms = now_ms + given;
    return true;
}

bool value_is_past(const struct value_run *run, int64_t ms)
{
    return ms <= (int64_t)base_hlc_to_ms(run->clock) && (ms <= 0 || !run->keeps_expired);
}

/* ---- Costs ---- */

uint64_t value_range_size_max(const struct wire_op *op, uint64_t size)
{
    int64_t first = (int64_t)op->a, last = (op->flags & WIRE_OP_NO_END) != 0 ? -1 : (int64_t)op->b;
    if ((first < 0) != (last < 0))
        return size;
    uint64_t count = last < first ? 1 : (uint64_t)(last - first) + 1;
    return base_min((op->flags & WIRE_OP_BITS) != 0 ? count / 8 + 2 : count, size);
}

void value_cost_write(struct value_cost *cost, uint64_t offset, uint64_t size, uint64_t limit)
{
    if (size == 0 || size > limit || offset > limit - size)
        return;
    cost->scanned += offset > cost->size_min ? offset - cost->size_min : 0;
    cost->size_min = base_max(cost->size_min, offset + size);
    cost->size_max = base_max(cost->size_max, offset + size);
}

void value_cost_replace(struct value_cost *cost, uint64_t size)
{
    cost->size_min = 0;
    cost->size_max = base_max(cost->size_max, size);
}

void value_no_cost(struct value_cost *cost, const struct value_costing *of)
{
    (void)cost;
    (void)of;
}
