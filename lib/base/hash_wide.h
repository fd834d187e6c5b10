/*
 * lib/base/hash_wide -- XXH3 with the 32-byte registers of AVX2, for lib/base/hash.c alone. It gives the same
 * hashes, about twice as fast. On x86-64, only a processor with AVX2 may call it.
 */
#ifndef TORC_LIB_BASE_HASH_WIDE_H
#define TORC_LIB_BASE_HASH_WIDE_H

#include <stdint.h>

#include "lib/base/bytes.h"

uint64_t base_hash_wide(struct base_bytes bytes, uint64_t seed);

#endif /* TORC_LIB_BASE_HASH_WIDE_H */
