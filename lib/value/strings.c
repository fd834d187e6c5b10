/*
 * lib/value/strings -- operations that read, replace or delete a value, or a range of its bytes.
 */
#include "lib/value/op_int.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/base/mutant.h"
#include "lib/base/type.h"
#include "lib/value/range.h"
#include "lib/wire/ranges.h"

/* ---- Reads ---- */

void value_get_cost(struct value_cost *cost, const struct value_costing *of)
{
    (void)of;
    cost->answered += cost->size_max;
}

void value_get_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    (void)op;
    if (value_fits(run, row))
        value_answer_value(run, row, row->version);
    else
        value_answer_error(run, WIRE_ERROR_TOO_LARGE, row->version);
}

void value_get_range_cost(struct value_cost *cost, const struct value_costing *of)
{
    cost->answered += value_range_size_max(of->op, cost->size_max);
}

void value_get_range_run(struct value_run *run, const struct wire_op *op,
                         const struct value_row *row)
{
    struct value_range range =
        value_range_clip((int64_t)op->a, (int64_t)op->b, row->value.size, true /* in order */);
    if (range.count > run->values_left) {
        value_answer_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    struct base_bytes bytes = base_bytes_of(NULL, 0);
    if (range.count > 0)
        bytes = base_bytes_of(row->value.data + (range.first - row->value_at), (size_t)range.count);
    value_answer_bytes(run, row, row->version, bytes);
}

/* A WATCH must know since when a key is absent, and only the clock tells that. */
static uint64_t version_seen(const struct value_run *run, const struct wire_op *op,
                             const struct value_row *row)
{
    return (op->flags & WIRE_OP_WATCH) != 0 && !row->live ? run->clock : row->version;
}

void value_stat_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    if (!row->live) {
        value_answer_simple(run, WIRE_RESULT_NIL, 0, version_seen(run, op, row));
        return;
    }
    uint64_t summary = row->summary != 0 ? row->summary : row->value.size;
    if (base_summary_is_long_string(summary) && (op->flags & WIRE_OP_LONG) == 0)
        summary = base_summary_size(summary);
    base_put_le64(run->stat, summary);
    value_answer(run, &(struct wire_result){
                          .kind = WIRE_RESULT_STAT,
                          .number = row->expiry_ms,
                          .version = row->version,
                          .bytes = base_bytes_of(run->stat, sizeof(run->stat)),
                      });
}

/* For operations that do their work before they run: CHECK and RESERVE. */
void value_ok_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    value_answer_simple(run, WIRE_RESULT_OK, 0, version_seen(run, op, row));
}

/* ---- Writes of the whole value ---- */

void value_replace_cost(struct value_cost *cost, const struct value_costing *of)
{
    value_cost_replace(cost, of->op->value.size);
}

/* The new value of a PUT. */
static struct base_bytes op_value(const struct wire_op *op)
{
    if (op->condition != WIRE_IF_VALUE)
        return op->value;
    return base_bytes_of(op->value.data + op->a, op->value.size - (size_t)op->a);
}

/* `row` NULL: a blind write (see value_op_is_blind). */
void value_put_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    bool timed = op->expiry_mode == WIRE_EXPIRY_RELATIVE || op->expiry_mode == WIRE_EXPIRY_ABSOLUTE;
    bool return_old = (op->flags & WIRE_OP_RETURN_OLD) != 0;
    int64_t expiry_ms = 0;
    if (timed && !value_op_expiry(run, op, &expiry_ms)) {
        TORC_ASSERT(row != NULL);
        value_answer_error(run, WIRE_ERROR_INVALID_EXPIRY, row->version);
        return;
    }
    if (return_old && !value_fits(run, row)) {
        value_answer_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    bool holds = row == NULL || value_op_holds(op, row);
    uint64_t version = holds ? run->clock : row->version;
    if (return_old)
        value_answer_value(run, row, version);
    else
        value_answer_simple(run, holds ? WIRE_RESULT_OK : WIRE_RESULT_NIL, 0, version);
    if (!holds)
        return;
    if (timed && value_is_past(run, expiry_ms)) {
        value_delete(run, op->key);
        return;
    }
    if (op->expiry_mode == WIRE_EXPIRY_KEEP && row->live)
        expiry_ms = (int64_t)row->expiry_ms;
    struct base_bytes value = op_value(op);
    uint8_t *at = value_room(run, value.size);
    if (value.size > 0)
        memcpy(at, value.data, value.size);
    value_put(run, op->key, (uint64_t)expiry_ms, value.size);
}

void value_delete_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    bool return_old = (op->flags & WIRE_OP_RETURN_OLD) != 0;
    if (return_old && !value_fits(run, row)) {
        value_answer_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    bool holds = value_op_holds(op, row);
    bool deletes = holds && row->live;
    uint64_t version = deletes ? run->clock : row->version;
    if (return_old)
        value_answer_value(run, row, version);
    else
        value_answer_simple(run, holds ? WIRE_RESULT_INTEGER : WIRE_RESULT_NIL, deletes, version);
    if (deletes)
        value_delete(run, op->key);
}

/* ---- Writes of a range ---- */

static void range_write(struct value_run *run, const struct wire_op *op,
                        const struct value_row *row, uint64_t offset)
{
    uint32_t size_max = run->value_size_max;
    if (op->value.size > size_max || offset > size_max - op->value.size) {
        value_answer_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    bool keeps = row->live && !TORC_MUTANT(APPEND_DROPS_TTL);
    value_answer_simple(run, WIRE_RESULT_INTEGER,
                        base_max(offset + op->value.size, row->value.size), run->clock);
    value_put_range(run, op->key, row, keeps ? row->expiry_ms : 0, (size_t)offset, op->value);
}

void value_set_range_cost(struct value_cost *cost, const struct value_costing *of)
{
    value_cost_write(cost, of->op->a, of->op->value.size, of->value_size_max);
}

void value_set_range_run(struct value_run *run, const struct wire_op *op,
                         const struct value_row *row)
{
    if (op->value.size == 0)
        value_answer_simple(run, WIRE_RESULT_INTEGER, row->value.size, row->version);
    else
        range_write(run, op, row, op->a);
}

void value_set_ranges_cost(struct value_cost *cost, const struct value_costing *of)
{
    value_cost_write(cost, wire_contents_end(of->op->value) - 1, 1 /* byte */, of->value_size_max);
}

void value_set_ranges_run(struct value_run *run, const struct wire_op *op,
                          const struct value_row *row)
{
    uint64_t end = wire_contents_end(op->value), size = base_max(end, row->value.size);
    if (end > run->value_size_max) {
        value_answer_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    value_answer_simple(run, WIRE_RESULT_INTEGER, size, run->clock);
    value_put_ranges(run, op->key, row, (size_t)size, op->value);
}

void value_append_cost(struct value_cost *cost, const struct value_costing *of)
{
    uint64_t size = base_min(cost->size_max + of->op->value.size, of->value_size_max);
    cost->size_max = base_max(cost->size_max, size);
}

/* APPEND is a SET_RANGE at the value's end that also creates an empty value. */
void value_append_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    range_write(run, op, row, row->value.size);
}
