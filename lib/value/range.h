/*
 * lib/value/range -- ranges of a value, as Redis commands give them: the positions of the first
 * and the last byte or bit, both included. Negative positions count from the end: -1 is the last.
 */
#ifndef TORC_LIB_VALUE_RANGE_H
#define TORC_LIB_VALUE_RANGE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct value_range {
    uint64_t first, count; /* An empty range is all zero. */
};

/* Clips the range from `first` to `last` to a value of `size` bytes or bits. Positions before the
 * beginning count as the first one. `in_order`: the range is empty if both positions are negative
 * and `first` is greater than `last`, even if both are before the beginning. */
struct value_range value_range_clip(int64_t first, int64_t last, uint64_t size, bool in_order);
/* Walks over a list of positions (lib/wire/ranges.h), from *cursor = 0 on. Clips them to a value of `size` bytes, and
 * skips empty ranges. False: the end. */
bool value_range_next(struct base_bytes positions, size_t *cursor, uint64_t size,
                      struct value_range *ret_range);

#endif /* TORC_LIB_VALUE_RANGE_H */
