/*
 * lib/value/rows -- the row interface: all that an operation knows of the place where keys are kept.
 *
 * The state machine implements it on a group's state (shard/machine/requests/ops.c), and a router on the
 * workspace of its transactions. value_op_run runs an operation on either.
 */
#ifndef TORC_LIB_VALUE_ROWS_H
#define TORC_LIB_VALUE_ROWS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

/* How much of a row an operation needs. Each use includes the earlier ones. */
enum value_use {
    VALUE_USE_HEAD,  /* Its version, expiry and size. */
    VALUE_USE_BYTES, /* Its bytes. */
    VALUE_USE_PATCH, /* Its bytes, which become those of the new value. */
};

/* A key, as a get finds it. */
struct value_row {
    bool live; /* The key exists. */
    uint64_t version;
    uint64_t expiry_ms; /* 0: none. Without meaning if the key does not exist. */
    /* Empty if the key does not exist. After a get of the head it may have only a size. Borrowed
     * until the row is put or deleted. */
    struct base_bytes value;
    /* value.data points to this byte of the value. For an operation on a range or a bit, a shard may
     * give only a part of a large value, which covers them (shard/machine/rows/split_rows.c). */
    size_t value_at;
    /* Not 0: the key is a collection, and `value` is its head. See lib/base/type.h. */
    uint64_t summary;
};

enum value_status {
    VALUE_OK,
    /* The row is not at hand, which says nothing of whether the key exists. The implementation knows
     * the reason, and what to do before the operation runs again. */
    VALUE_MISSING,
};

enum value_change_kind {
    VALUE_CHANGE_WHOLE,  /* The new value is in the memory from `room`. */
    VALUE_CHANGE_RANGE,  /* value_patch makes the new value of the old one, which is not larger. */
    VALUE_CHANGE_RANGES, /* The same with several ranges. */
    VALUE_CHANGE_EXPIRY, /* The value stays. value_patch may be used too, and does nothing. */
};

/* The change that a put makes. All kinds but WHOLE come after a get with VALUE_USE_PATCH. */
struct value_change {
    enum value_change_kind kind;
    uint64_t expiry_ms; /* The new expiry. 0: none. */
    size_t size;        /* The size of the new value. */
    /* RANGE: the bytes that change, borrowed during the put. If they lie behind the end of the old
     * value, zeros fill the gap. RANGES: `patch` is a list of such contents (lib/wire/ranges.h). */
    size_t patch_at;
    struct base_bytes patch;
};

/* Each function gets the `context` of the run (lib/value/op.h). An operation makes all its gets before its
 * first put or delete, so one that misses a row has changed nothing. A blind write has no get. */
struct value_rows {
    enum value_status (*get)(void *context, struct base_bytes key, enum value_use use,
                             struct value_row *ret_row);
    /* Returns memory for a new value of up to `size` bytes. It must not overlap the old value. */
    uint8_t *(*room)(void *context, size_t size);
    /* The row's new version is the clock of the run. */
    void (*put)(void *context, struct base_bytes key, const struct value_change *change);
    void (*delete)(void *context, struct base_bytes key);
};

/* Makes a change that is not WHOLE. `at` has the `old_size` bytes of the old value, and room for
 * change->size. An implementation that may change the old value in place so copies nothing. */
void value_patch(const struct value_change *change, uint8_t *at, size_t old_size);

#endif /* TORC_LIB_VALUE_ROWS_H */
