/*
 * lib/value/op_int -- declares the functions that the rows of lib/wire/ops.def name, and what they are made
 * of (common.c). The declarations are made from the rows, so a new operation needs none.
 */
#ifndef TORC_LIB_VALUE_OP_INT_H
#define TORC_LIB_VALUE_OP_INT_H

#include "lib/value/cost.h"
#include "lib/value/op.h"

/* Runs an operation on the row of its key. It answers exactly once, and only then changes the row.
 * `row` is NULL if the operation is blind. */
typedef void value_run_function(struct value_run *run, const struct wire_op *op,
                                const struct value_row *row);

/* The arguments of value_cost_add. */
struct value_costing {
    const struct wire_op *op;
    uint64_t now_ms;
    uint32_t value_size_max;
};
/* Adds the most that the operation may cost, apart from an answer of WIRE_OP_RETURN_OLD. */
typedef void value_cost_function(struct value_cost *cost, const struct value_costing *of);

#define DECLARE_ON_KEY(use, cost, run)                                                             \
    value_cost_function cost;                                                                      \
    value_run_function run;
#define DECLARE_ON_PAGES()
#define DECLARE_ON_GROUP(kind, run)
#define DECLARE_BY_LEADER(kind, fits, run)
#define OP(name, number, level, effect, answers, shape, how) DECLARE_##how
#include "lib/wire/ops.def"
#undef OP

/* ---- Answers. `version` is that of the key after the operation. ---- */

void value_answer(struct value_run *run, const struct wire_result *result);
void value_answer_simple(struct value_run *run, enum wire_result_kind kind, uint64_t number,
                         uint64_t version);
void value_answer_error(struct value_run *run, enum wire_error error, uint64_t version);
/* Returns true if the answer has room for the row's value. */
bool value_fits(const struct value_run *run, const struct value_row *row);
/* Answers `bytes`, a part of the row's value that fits, or nil if the key does not exist. */
void value_answer_bytes(struct value_run *run, const struct value_row *row, uint64_t version,
                        struct base_bytes bytes);
/* The same with the whole value. */
void value_answer_value(struct value_run *run, const struct value_row *row, uint64_t version);

/* ---- Changes ---- */

/* Returns memory for a new value of up to `size` bytes. Fill it, then call value_put. */
uint8_t *value_room(struct value_run *run, size_t size);
void value_put(struct value_run *run, struct base_bytes key, uint64_t expiry_ms, size_t size);
/* Puts `bytes` at an offset of the value. If that lies behind its end, zeros fill the gap. */
void value_put_range(struct value_run *run, struct base_bytes key, const struct value_row *row,
                     uint64_t expiry_ms, size_t offset, struct base_bytes bytes);
/* The same for a list of contents (lib/wire/ranges.h), after which the value has `size` bytes. */
void value_put_ranges(struct value_run *run, struct base_bytes key, const struct value_row *row,
                      size_t size, struct base_bytes contents);
void value_put_expiry(struct value_run *run, struct base_bytes key, const struct value_row *row,
                      uint64_t expiry_ms);
void value_delete(struct value_run *run, struct base_bytes key);

/* ---- Times ---- */

/* Gets the operation's expiry in Unix milliseconds. Returns false if it overflows. */
bool value_op_expiry(const struct value_run *run, const struct wire_op *op, int64_t *ret_ms);
bool value_is_past(const struct value_run *run, int64_t ms);

/* ---- Costs ---- */

/* The most bytes that the operation's range covers in a value of up to `size` bytes. */
uint64_t value_range_size_max(const struct wire_op *op, uint64_t size);
/* The operation writes `size` bytes at `offset`, unless the value would pass its limit. */
void value_cost_write(struct value_cost *cost, uint64_t offset, uint64_t size, uint64_t limit);
/* The operation may delete the key, or give it a value of up to `size` bytes. */
void value_cost_replace(struct value_cost *cost, uint64_t size);

#endif /* TORC_LIB_VALUE_OP_INT_H */
