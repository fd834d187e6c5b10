#include <criterion/criterion.h>

#include "lib/base/hash.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

/* Long inputs take other code if the processor has AVX2. Nodes with and without it must agree. */
Test(hash_wide, long_inputs_hash_alike_on_all_processors)
{
    static uint8_t bytes[5000];
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(i * 31 + i / 256);
    for (size_t size = 200; size + 7 <= sizeof(bytes); size += 13) {
        struct base_bytes input = base_bytes_of(bytes + size % 8, size);
        cr_assert_eq(base_hash(input), XXH3_64bits(input.data, size));
        cr_assert_eq(base_hash_seeded(input, size), XXH3_64bits_withSeed(input.data, size, size));
    }
}
