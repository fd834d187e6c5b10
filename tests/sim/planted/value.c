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
    /* With this bug, lib/value/op.c gets the old value for every PUT. */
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
