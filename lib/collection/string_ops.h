/*
 * lib/collection/string_ops -- runs the operations on bits and ranges (lib/wire/ops.def) on a long string. Shards and
 * routers use this code, as they use lib/value/ for ordinary strings.
 */
#ifndef TORC_LIB_COLLECTION_STRING_OPS_H
#define TORC_LIB_COLLECTION_STRING_OPS_H

#include <stdint.h>

#include "lib/collection/long_string.h"
#include "lib/wire/op.h"

/* If both are equal, no string becomes long. */
struct collection_string_limits {
    uint32_t value_size_max, string_size_max;
};

static inline bool collection_string_has_op(enum wire_op_type type)
{
    return type == WIRE_OP_APPEND || type == WIRE_OP_SET_RANGE || type == WIRE_OP_SET_BIT ||
           type == WIRE_OP_GET_RANGE || type == WIRE_OP_BIT_COUNT || type == WIRE_OP_BIT_POSITION;
}

/* Whether a write that ends at `end` would make an ordinary string long. It may pass string_size_max too. */
static inline bool collection_string_outgrows(struct collection_string_limits limits, uint64_t end)
{
    return end > limits.value_size_max && limits.string_size_max > limits.value_size_max;
}

/* Returns the bytes that the operation writes in a string of this length. Their end does not overflow. */
struct value_range collection_string_op_writes(const struct wire_op *op, uint64_t length);

/* Whether the operation would make an ordinary string of this length long. */
bool collection_string_op_outgrows(const struct wire_op *op, uint64_t length,
                                   struct collection_string_limits limits);

/* Runs such an operation on a long string, or on a key that the operation outgrows. The result has no version and no
 * expiry, and its bytes are in `bytes`. If the collection is in trouble afterwards, the result means nothing. */
struct wire_result collection_string_op_run(struct collection *string, const struct wire_op *op,
                                            struct collection_string_limits limits,
                                            struct base_builder *bytes);

#endif /* TORC_LIB_COLLECTION_STRING_OPS_H */
