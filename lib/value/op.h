/*
 * lib/value/op -- runs an operation on a key: gets its row, and calls the function that the table of
 * operations names (lib/wire/ops.def). Stateless.
 *
 * Shards run operations on their rows, and routers on the rows that a transaction has read. Both use
 * this code, so a command means the same inside and outside of a script.
 */
#ifndef TORC_LIB_VALUE_OP_H
#define TORC_LIB_VALUE_OP_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/value/range.h"
#include "lib/value/rows.h"
#include "lib/wire/op.h"
#include "lib/wire/ranges.h"

struct value_run {
    const struct value_rows *rows;
    /* Takes the result before the operation changes its row, since the result may point into the old
     * value. NULL: the rows keep those bytes where they are, and the caller reads `result`. */
    void (*answer)(void *context, const struct wire_result *result);
    void *context;
    uint64_t
        clock; /* The time of the operation (lib/base/hlc.h), and the version of what it writes. */
    uint32_t value_size_max;
    bool
        keeps_expired; /* An expiry that has passed is stored like any other, and deletes nothing. */
    /* Bytes of values that the answer may still take. The operation lowers it. */
    size_t values_left;

    /* Set by value_op_run. The result may point to the old value, the new one, or `stat`. */
    struct wire_result result;
    uint8_t stat[8];
    size_t work; /* Bytes that the operation searches, answers or writes. */
};

/* Runs an operation on a client's key. A CHECK only answers OK: the caller has evaluated it before.
 * VALUE_MISSING: a get has said so, and the operation has neither answered nor changed anything. */
enum value_status value_op_run(struct value_run *run, const struct wire_op *op) TORC_MUST_CHECK;

/* Returns how much of its row the operation gets, unless it is blind. */
enum value_use value_op_use(const struct wire_op *op);
/* Returns the bytes that the operation may read of a value of `size` bytes. A get need only give it these. */
struct value_range value_op_reads(const struct wire_op *op, uint64_t size);
/* The same for a value of unknown size, so they may be a few more. If it reads none, `first` is behind `last`.
 * False: it is no operation on a range or a bit. */
bool value_op_positions(const struct wire_op *op, struct wire_positions *ret_positions);
/* Returns true for a write whose result does not depend on the old row. It runs without a get, which
 * makes a plain SET cheap. Of the run, only the clock counts. */
bool value_op_is_blind(const struct value_run *run, const struct wire_op *op);
/* Returns the bits that a BIT_COUNT or BIT_POSITION searches in a value of this size. */
struct value_range value_op_bits(const struct wire_op *op, uint64_t value_size);
/* Returns true if the row meets the operation's condition. Not for the conditions of EXPIRE. */
bool value_op_holds(const struct wire_op *op, const struct value_row *row);

#endif /* TORC_LIB_VALUE_OP_H */
