#include "lib/base/hash.h"

#include "lib/base/hash_wide.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

enum {
    KEY_SIZE_MAX = 64,    /* Most keys are no longer. */
    SHORT_SIZE_MAX = 240, /* XXH3 uses no vector registers for so few bytes. */
};

/* Not inlined, so that the hash of a key saves few registers. */
__attribute__((noinline)) static uint64_t hash_long(struct base_bytes bytes, uint64_t seed)
{
#ifdef __x86_64__
    if (bytes.size > SHORT_SIZE_MAX && __builtin_cpu_supports("avx2"))
        return base_hash_wide(bytes, seed);
#endif
    return XXH3_64bits_withSeed(bytes.data, bytes.size, seed);
}

uint64_t base_hash(struct base_bytes bytes)
{
    return bytes.size > KEY_SIZE_MAX ? hash_long(bytes, 0) : XXH3_64bits(bytes.data, bytes.size);
}

uint64_t base_hash_seeded(struct base_bytes bytes, uint64_t seed)
{
    return bytes.size > KEY_SIZE_MAX ? hash_long(bytes, seed)
                                     : XXH3_64bits_withSeed(bytes.data, bytes.size, seed);
}
