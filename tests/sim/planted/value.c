/* The planted bugs of lib/value/ that need code of their own. lib/base/mutant.h says what each does. */
#include <string.h>

#include "lib/base/mutant.h"
#include "tests/sim/planted/wrap.h"
#include "lib/value/op_int.h"
#include "lib/value/rows.h"

WRAP(value_put_run);
void wrapped_value_put_run(struct value_run *run, const struct wire_op *op,
                           const struct value_row *row)
{
    struct wire_op put = *op;
    bool is_fifth = run->clock % 5 == 0;
    if (TORC_MUTANT(TTL_LOST) && is_fifth)
        put.expiry_mode = WIRE_EXPIRY_NONE;
    bool is_timed =
        op->expiry_mode == WIRE_EXPIRY_RELATIVE || op->expiry_mode == WIRE_EXPIRY_ABSOLUTE;
    if (TORC_MUTANT(EXPIRING_PUT_SKIPPED) && is_fifth && is_timed &&
        (op->flags & WIRE_OP_RETURN_OLD) == 0 && (row == NULL || value_op_holds(op, row))) {
        value_answer_simple(run, WIRE_RESULT_OK, 0, run->clock);
        return;
    }
    /* With this bug, lib/value/op.c gets the old value for every operation. */
    if (TORC_MUTANT(VALUE_OF_EXPIRING_WRONG) && is_fifth && row->live && row->expiry_ms != 0 &&
        op->condition != WIRE_IF_VALUE)
        put.value = row->value;
    real_value_put_run(run, &put, row);
}

WRAP(value_op_expiry);
bool wrapped_value_op_expiry(const struct value_run *run, const struct wire_op *op, int64_t *ret_ms)
{
    struct wire_op timed = *op;
    if (TORC_MUTANT(TTL_TOO_LONG) && op->expiry_mode == WIRE_EXPIRY_RELATIVE &&
        op->b < INT64_MAX / 2)
        timed.b *= 2;
    return real_value_op_expiry(run, &timed, ret_ms);
}

WRAP(value_patch);
void wrapped_value_patch(const struct value_change *change, uint8_t *at, size_t old_size)
{
    real_value_patch(change, at, old_size);
    if (TORC_MUTANT(GAP_NOT_ZERO) && change->patch_at > old_size)
        memset(at + old_size, 1, change->patch_at - old_size);
}

WRAP(value_append_run);
void wrapped_value_append_run(struct value_run *run, const struct wire_op *op,
                              const struct value_row *row)
{
    if (TORC_MUTANT(APPEND_REFUSED) && run->clock % 3 == 0)
        value_answer_error(run, WIRE_ERROR_TOO_LARGE, row->version);
    else
        real_value_append_run(run, op, row);
}

WRAP(value_op_holds);
bool wrapped_value_op_holds(const struct wire_op *op, const struct value_row *row)
{
    if (TORC_MUTANT(ABSENT_BUT_STORED) && op->condition == WIRE_IF_ABSENT && row->expiry_ms != 0)
        return false;
    return real_value_op_holds(op, row);
}
