#include "lib/base/hash_wide.h"

/* xxHash chooses its code by the compiler's target. Other compilers build the ordinary code here. */
#if defined(__x86_64__) && !defined(__clang__)
#pragma GCC target("avx2")
#endif

#define XXH_INLINE_ALL
#include <xxhash.h>

uint64_t base_hash_wide(struct base_bytes bytes, uint64_t seed)
{
    return XXH3_64bits_withSeed(bytes.data, bytes.size, seed);
}
