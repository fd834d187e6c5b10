#include "base/hash.h"

#include <stdbool.h>

#include "base/hash_wide.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

enum { SHORT_SIZE_MAX = 240 }; /* XXH3 uses no vector registers for so few bytes. */

static bool is_wide_faster(struct base_bytes bytes)
{
#ifdef __x86_64__
    return bytes.size > SHORT_SIZE_MAX && __builtin_cpu_supports("avx2");
#else
    (void)bytes;
    return false;
#endif
}

uint64_t base_hash(struct base_bytes bytes)
{
    return is_wide_faster(bytes) ? base_hash_wide(bytes, 0) : XXH3_64bits(bytes.data, bytes.size);
}

uint64_t base_hash_seeded(struct base_bytes bytes, uint64_t seed)
{
    return is_wide_faster(bytes) ? base_hash_wide(bytes, seed)
                                 : XXH3_64bits_withSeed(bytes.data, bytes.size, seed);
}
