/*
 * lib/value/cost -- bounds what operations on one key cost, before they run. Stateless.
 *
 * A shard adds up these bounds to refuse a request before it has changed anything. A router does so
 * to keep the plain commands that share a request below the shard's limits.
 */
#ifndef TORC_LIB_VALUE_COST_H
#define TORC_LIB_VALUE_COST_H

#include <stdint.h>

#include "lib/wire/op.h"

/* Begin with the sizes that the value may have, and zeros. */
struct value_cost {
    uint64_t size_min, size_max; /* The value's size after the operations so far. */
    uint64_t scanned;            /* Bytes that they search or fill with zeros, at most. */
    uint64_t answered;           /* Bytes of values in their results, at most. */
};
/* Adds an operation that runs at `now_ms` or before. One that is not on a key adds nothing. */
void value_cost_add(struct value_cost *cost, const struct wire_op *op, uint64_t now_ms,
                    uint32_t value_size_max);

#endif /* TORC_LIB_VALUE_COST_H */
