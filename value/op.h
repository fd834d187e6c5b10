/*
 * value/op -- what an operation does to the value of one key, and what it answers. Stateless.
 *
 * Shards run operations on their rows, and routers on the rows that a transaction has read. Both use
 * this code, so a command means the same inside and outside of a script.
 */
#ifndef TORC_VALUE_OP_H
#define TORC_VALUE_OP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/op.h"

/* A key before the operation. */
struct value_row {
    bool live;   /* The key exists. */
    bool stored; /* It exists or has expired. Only a planted bug reads this. */
    uint64_t version;
    uint64_t expiry_ms;      /* 0: none. */
    struct base_bytes value; /* Empty if the key does not exist. */
};

enum { VALUE_INTEGER_SIZE_MAX = 20 }; /* "-9223372036854775808" */

enum value_change {
    VALUE_UNCHANGED,
    VALUE_WRITTEN, /* The new value is in the memory from `room`. */
    VALUE_PATCHED, /* value_patch makes the new value of the old one, which is not larger. */
    VALUE_DELETED,
};

struct value_run {
    uint64_t clock; /* The time of the operation (base/hlc.h), and the version of what it writes. */
    uint32_t value_size_max;
    size_t
        values_left; /* Bytes of values that the answer may still take. The operation lowers it. */
    /* Returns memory for the new value. It must not overlap the old one. */
    uint8_t *(*room)(void *context, size_t size);
    void *context;

    /* Set by value_op_run. The result may point to the old value, the new one, or `stat`. */
    struct wire_result result;
    uint8_t stat[8];
    enum value_change change;
    uint64_t expiry_ms; /* WRITTEN, PATCHED: the new expiry, and the size of the new value. */
    size_t size;
    size_t patch_at; /* PATCHED: the bytes that change, which may be `patched_byte`. */
    struct base_bytes patch;
    uint8_t patched_byte;
    size_t work; /* Bytes that the operation searches, answers or writes. */
};

/* Returns true if the row meets the operation's condition. Not for the conditions of EXPIRE. */
bool value_op_holds(const struct wire_op *op, const struct value_row *row);
/* Returns true for a PUT whose result does not depend on the old row. It runs without reading that
 * row, which makes a plain SET cheap. */
bool value_op_is_blind(const struct value_run *run, const struct wire_op *op);
/* Runs an operation on a client's key. `row` may be NULL if it is blind. A CHECK only answers OK:
 * the caller has evaluated it before. */
void value_op_run(struct value_run *run, const struct wire_op *op, const struct value_row *row);
/* Completes an operation that has patched its value. `at` has the `old_size` bytes of the old value,
 * and room for run->size. A caller that may change the old value in place so copies nothing. */
void value_patch(const struct value_run *run, uint8_t *at, size_t old_size);

#endif /* TORC_VALUE_OP_H */
