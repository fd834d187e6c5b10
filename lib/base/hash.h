/*
 * lib/base/hash -- XXH3-64 (xxHash 0.8): checksums of records and messages, and tokens of keys.
 */
#ifndef TORC_LIB_BASE_HASH_H
#define TORC_LIB_BASE_HASH_H

#include <stdint.h>

#include "lib/base/bytes.h"

/* XXH3-64 with seed 0. */
uint64_t base_hash(struct base_bytes bytes);
/* XXH3-64 with a seed, for a checksum that also covers a number, such as a position or an earlier
 * hash. */
uint64_t base_hash_seeded(struct base_bytes bytes, uint64_t seed);

#endif /* TORC_LIB_BASE_HASH_H */
