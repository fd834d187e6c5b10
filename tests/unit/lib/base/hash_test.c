#include "lib/base/hash.h"

#include <criterion/criterion.h>

/* The hash must match the published XXH3-64. Otherwise every key would belong to another vnode, and
 * every record would fail its checksum. */
Test(hash, golden_values)
{
    cr_assert_eq(base_hash(base_bytes_of(NULL, 0)), UINT64_C(0x2d06800538d394c2));
    cr_assert_eq(base_hash(base_bytes_text("torc")), UINT64_C(0xc391707079b8e025));
    cr_assert_eq(base_hash_seeded(base_bytes_text("torc"), 42), UINT64_C(0x56aaf0e457594d85));
}

/* Seed 0 gives the plain hash, and other seeds give other hashes. */
Test(hash, seed_zero_is_the_plain_hash)
{
    struct base_bytes bytes = base_bytes_text("some bytes to hash");
    cr_assert_eq(base_hash_seeded(bytes, 0), base_hash(bytes));
    cr_assert_neq(base_hash_seeded(bytes, 1), base_hash(bytes));
}

/* Every flipped bit changes the checksum, for all sizes that take different paths in the hash's
 * code. */
Test(hash, every_flipped_bit_changes_it)
{
    static const size_t sizes[] = {1, 3, 8, 16, 17, 128, 129, 240, 241, 1024, 1500};
    uint8_t bytes[1500];
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(i * 31);
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        uint64_t whole = base_hash(base_bytes_of(bytes, sizes[i]));
        for (size_t bit = 0; bit < 8 * sizes[i]; bit++) {
            bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
            cr_assert_neq(base_hash(base_bytes_of(bytes, sizes[i])), whole);
            bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
        }
    }
}
