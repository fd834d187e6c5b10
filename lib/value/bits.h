/*
 * lib/value/bits -- counts and finds bits in a value. They are numbered as in Redis: bit 0 is
 * the highest bit of the first byte.
 */
#ifndef TORC_LIB_VALUE_BITS_H
#define TORC_LIB_VALUE_BITS_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/value/range.h"

/* Counts the ones in a range of bits, which must lie in `bytes`. */
uint64_t value_bits_count(struct base_bytes bytes, struct value_range range);
/* Returns the position of the first bit in the range that equals `bit`, or -1. */
int64_t value_bits_find(struct base_bytes bytes, struct value_range range, bool bit);

#endif /* TORC_LIB_VALUE_BITS_H */
