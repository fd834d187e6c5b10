/*
 * tests/lib/history -- records what clients saw of one key: each operation with its start, its end and
 * its answer. Tests and the simulator record histories, check.h checks them.
 *
 * Pure: the caller passes the times. They come from one clock that all clients share and that never
 * goes back. A history covers one key. This suffices, because a store is linearizable exactly when
 * the history of each key is.
 */
#ifndef TORC_TESTS_LIB_HISTORY_HISTORY_H
#define TORC_TESTS_LIB_HISTORY_HISTORY_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"

/*
 * Table of values. Equal bytes have equal numbers, and 0 means "no value". If an operation only
 * writes or reads a large value as a whole, its digest may be recorded instead, but then
 * everywhere.
 */
struct history_values {
    const struct base_allocator *allocator;
    struct base_bytes *items; /* Indexed by number. The table owns the bytes. */
    size_t count, capacity;
    uint32_t *slots; /* Hash table with open addressing. 0: free slot. */
    size_t slot_count;
    size_t bytes;    /* Memory used by the values. */
    size_t size_max; /* The model refuses larger values. HISTORY_VALUE_SIZE_MAX or less. */
};

enum { HISTORY_ABSENT = 0, HISTORY_VALUE_SIZE_MAX = 1 << 20 };

/* Borrows `allocator` until history_values_fini. */
void history_values_init(struct history_values *values, const struct base_allocator *allocator);
void history_values_fini(struct history_values *values);
/* Returns the number of these bytes. Copies them if they are new. */
uint32_t history_value(struct history_values *values, struct base_bytes bytes);
/* Returns the bytes of a value other than HISTORY_ABSENT. Valid until history_values_fini. */
struct base_bytes history_value_bytes(const struct history_values *values, uint32_t value);

enum history_kind {
    HISTORY_GET = 1,
    HISTORY_PUT,
    HISTORY_DELETE,
    HISTORY_ADD,
    HISTORY_APPEND,
    HISTORY_SET_RANGE,
};

enum history_condition {
    HISTORY_ALWAYS = 0,
    HISTORY_IF_ABSENT,
    HISTORY_IF_PRESENT,
    HISTORY_IF_VERSION,
    HISTORY_IF_VALUE,
};

enum history_outcome {
    /* No answer: the operation took effect at any time after its start, or never. */
    HISTORY_UNKNOWN = 0,
    HISTORY_OK,
    /* Answered: the condition did not hold, or the operation does not fit the value. */
    HISTORY_REFUSED,
    /* Answered with an error that guarantees that the operation never takes effect. */
    HISTORY_FAILED,
};

struct history_op {
    uint64_t process;     /* The client. Only reports use it. */
    uint64_t invoke_time; /* Not later than the moment when the operation was sent. */
    enum history_kind kind;
    enum history_condition condition; /* For PUT. */
    uint32_t value;                   /* For PUT, APPEND, SET_RANGE: the value to write. */
    uint32_t expected;                /* For IF_VALUE. */
    uint64_t expected_version;        /* For IF_VERSION. */
    int64_t delta;                    /* For ADD. */
    uint64_t offset;                  /* For SET_RANGE. */

    /* The answer: */
    enum history_outcome outcome;
    uint64_t return_time;  /* Not earlier than the arrival of the answer. Unused if UNKNOWN. */
    uint32_t result_value; /* For GET: the value found. */
    /* For DELETE: 1 if the key existed, otherwise 0. For ADD: the sum. For APPEND and SET_RANGE:
     * the new size. */
    int64_t result_number;
    /* For GET: the version of the value found. For a write: its own version. 0: unknown. */
    uint64_t version;
};

struct history {
    struct history_values values;
    struct history_op *ops; /* In the order of the history_begin calls. */
    size_t count, capacity;
};

/* Borrows `allocator` until history_fini. */
void history_init(struct history *history, const struct base_allocator *allocator);
void history_fini(struct history *history);

/* Records an operation before it is sent. Uses the fields of *op above "The answer". The operation
 * counts as UNKNOWN until history_end. Returns its index in ops. */
size_t history_begin(struct history *history, const struct history_op *op);
/* Records the answer of an operation. Uses the fields of *answer below "The answer". The outcome
 * must not be UNKNOWN, and return_time must not lie before invoke_time. Call it at most once per
 * operation. */
void history_end(struct history *history, size_t index, const struct history_op *answer);

#endif /* TORC_TESTS_LIB_HISTORY_HISTORY_H */
