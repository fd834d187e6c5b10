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

enum value_change { VALUE_UNCHANGED, VALUE_WRITTEN, VALUE_DELETED };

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
    uint64_t expiry_ms; /* WRITTEN: the new expiry, and the size of the new value. */
    size_t size;
};

/* Returns true if the row meets the operation's condition. Not for the conditions of EXPIRE. */
bool value_op_holds(const struct wire_op *op, const struct value_row *row);
/* Returns true for a PUT whose result does not depend on the old row. It runs without reading that
 * row, which makes a plain SET cheap. */
bool value_op_is_blind(const struct value_run *run, const struct wire_op *op);
/* Runs an operation on a client's key. `row` may be NULL if it is blind. A CHECK only answers OK:
 * the caller has evaluated it before. */
void value_op_run(struct value_run *run, const struct wire_op *op, const struct value_row *row);

#endif /* TORC_VALUE_OP_H */
