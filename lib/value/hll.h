/*
 * lib/value/hll -- HyperLogLogs in the form in which Redis stores them. Stateless, and without floating point.
 *
 * A HyperLogLog has 16384 registers. An element's hash chooses one of them and a *rank*, and the
 * register keeps the highest rank that it has seen. The value is a string:
 *
 *      0  "HYLL"                    8  u64  the last count; its highest bit says that it is outdated
 *      4  u8  0: dense, 1: sparse  16  the registers
 *
 * Dense registers have six bits each, the lowest bit first. Sparse ones are *runs* of equal registers:
 *
 *      00nnnnnn            n + 1 zeros
 *      01nnnnnn nnnnnnnn   the same, with the high bits first
 *      1rrrrrnn            n + 1 times the rank r + 1
 *
 * Clients can store any bytes under a key, so all functions check what they read. Replicas must write the
 * same bytes, so other results of value_hll_raise need a new feature level.
 */
#ifndef TORC_LIB_VALUE_HLL_H
#define TORC_LIB_VALUE_HLL_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/value/range.h"

enum {
    VALUE_HLL_INDEX_BITS = 14,
    VALUE_HLL_REGISTERS = 1 << VALUE_HLL_INDEX_BITS,
    VALUE_HLL_RANK_MAX = 64 - VALUE_HLL_INDEX_BITS + 1,
    VALUE_HLL_RANK_LIMIT = 64, /* A damaged dense register may have any rank below this. */
    VALUE_HLL_HEADER_SIZE = 16,
    VALUE_HLL_DENSE_SIZE = VALUE_HLL_HEADER_SIZE + VALUE_HLL_REGISTERS * 6 / 8,
    VALUE_HLL_SPARSE_SIZE_MAX = 3000, /* A larger value is written in the dense form. */
    VALUE_HLL_SIZE_MAX =
        VALUE_HLL_HEADER_SIZE + 2 * VALUE_HLL_REGISTERS, /* No valid value is larger. */
    /* An *update* is a u16 index and a u8 rank. A list of them has strictly rising indexes. */
    VALUE_HLL_UPDATE_SIZE = 3,
};

enum value_hll_form { VALUE_HLL_NONE, VALUE_HLL_DENSE, VALUE_HLL_SPARSE };

/* Checks the header, and the size of a dense value. NONE: the string is no HyperLogLog. The functions
 * below take only values that have a form. */
enum value_hll_form value_hll_form(struct base_bytes value);
/* The HyperLogLog without elements. */
struct base_bytes value_hll_empty(void);
/* Gets the count that Redis has left in the header. False: it is outdated. */
bool value_hll_stored_count(struct base_bytes value, uint64_t *ret_count);

/* ---- Adding elements ---- */

/* Writes the list of updates for some elements, and returns its size. `at` needs room for an update
 * for each element, or for each register if these are fewer. */
size_t value_hll_updates(const struct base_bytes *elements, size_t count, uint8_t *at);
bool value_hll_updates_are_valid(struct base_bytes updates);

enum value_hll_outcome {
    VALUE_HLL_SAME,    /* No register has risen. Damage behind the last update goes unnoticed. */
    VALUE_HLL_PATCHED, /* The bytes replace those at the same offsets of the value. */
    VALUE_HLL_REPLACED,
    VALUE_HLL_DAMAGED,
};

/* Only bytes[at] to bytes[end - 1] are set. */
struct value_hll_change {
    size_t at, end;
    uint8_t bytes[VALUE_HLL_DENSE_SIZE];
};

/* Applies a valid list of updates. */
enum value_hll_outcome value_hll_raise(struct base_bytes value, struct base_bytes updates,
                                       struct value_hll_change *ret_change);
/* value_hll_raise reads only the header and these bytes of a dense value whose count is outdated. The list
 * must be valid. An update changes at most two bytes. */
struct value_range value_hll_dense_bytes(struct base_bytes updates);

/* ---- All registers, with a byte for each ---- */

/* Raises the registers to those of the value. False: the value is damaged, and some may have risen. */
bool value_hll_merge(struct base_bytes value, uint8_t *registers);
/* Writes a value with the header of `old` and an outdated count, and returns its size. It is sparse if
 * that is allowed and possible. `at` needs room for VALUE_HLL_DENSE_SIZE bytes. */
size_t value_hll_write(struct base_bytes old, const uint8_t *registers, bool may_be_sparse,
                       uint8_t *at);

#endif /* TORC_LIB_VALUE_HLL_H */
