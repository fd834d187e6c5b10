/*
 * lib/value/expiry -- operations that change only the expiry of a key.
 */
#include "lib/value/op_int.h"

#include "lib/base/assert.h"

/* Returns true if EXPIRE may replace the key's expiry `old_ms` (0: none) with `new_ms`. As in
 * Redis, a key without expiry counts as one that expires infinitely late. */
static bool expiry_holds(const struct wire_op *op, uint64_t old_ms, int64_t new_ms)
{
    switch (op->condition) {
    case WIRE_IF_ALWAYS:
        return true;
    case WIRE_IF_NO_EXPIRY:
        return old_ms == 0;
    case WIRE_IF_EXPIRY:
        return old_ms != 0;
    case WIRE_IF_LATER:
        return old_ms != 0 && new_ms > (int64_t)old_ms;
    case WIRE_IF_EARLIER:
        return old_ms == 0 || new_ms < (int64_t)old_ms;
    case WIRE_IF_EXPIRY_EARLIER:
        return old_ms != 0 && new_ms < (int64_t)old_ms;
    case WIRE_IF_ABSENT:
    case WIRE_IF_PRESENT:
    case WIRE_IF_VERSION:
    case WIRE_IF_VALUE:
        break;
    }
    TORC_ASSERT(!"a condition on the expiry");
    return false;
}

/* Adds the result of EXPIRE or PERSIST. Returns false if the old value does not fit into the
 * answer: then the operation must change nothing. */
static bool result_expiry(struct value_run *run, const struct wire_op *op,
                          const struct value_row *row, bool holds)
{
    bool return_old = (op->flags & WIRE_OP_RETURN_OLD) != 0;
    uint64_t version = holds ? run->clock : row->version;
    if (return_old && !value_fits(run, row)) {
        value_answer_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return false;
    }
    if (return_old)
        value_answer_value(run, row, version);
    else
        value_answer_simple(run, WIRE_RESULT_INTEGER, holds, version);
    return true;
}

void value_expire_cost(struct value_cost *cost, const struct value_costing *of)
{
    const struct wire_op *op = of->op;
    if ((int64_t)op->b <= (op->expiry_mode == WIRE_EXPIRY_ABSOLUTE ? (int64_t)of->now_ms : 0))
        value_cost_replace(cost, 0);
}

void value_expire_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    int64_t expiry_ms;
    if (!value_op_expiry(run, op, &expiry_ms)) {
        value_answer_error(run, WIRE_ERROR_INVALID_EXPIRY, row->version);
        return;
    }
    bool holds = row->live && expiry_holds(op, row->expiry_ms, expiry_ms);
    if (!result_expiry(run, op, row, holds))
        return;
    if (!holds)
        return;
    if (value_is_past(run, expiry_ms))
        value_delete(run, op->key);
    else
        value_put_expiry(run, op->key, row, (uint64_t)expiry_ms);
}

void value_persist_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    bool holds = row->live && row->expiry_ms != 0;
    if (result_expiry(run, op, row, holds) && holds)
        value_put_expiry(run, op->key, row, 0 /* none */);
}
