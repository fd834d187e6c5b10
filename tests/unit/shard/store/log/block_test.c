#include "shard/store/log/block.h"

#include <string.h>

#include <criterion/criterion.h>

#include "lib/base/bytes.h"
#include "lib/base/hash.h"

enum { SIZE = 512 };

static const struct store_block_stamp stamp = {
    .generation = 9, .batch = 77, .number = 5, .place = 2, .length = 1234};

static void make_block(uint8_t *block)
{
    for (size_t i = 0; i < SIZE; i++)
        block[i] = (uint8_t)i;
    store_block_seal(block, SIZE, 3, &stamp);
}

/* A block that is in its place and of the current generation is current, and its stamp is
 * returned. */
Test(block, sealed_block_is_current_in_its_place)
{
    uint8_t block[SIZE];
    struct store_block_stamp seen;
    make_block(block);
    cr_assert_eq(store_block_classify(block, SIZE, 3, 9, 5, &seen), STORE_BLOCK_CURRENT);
    cr_assert_eq(seen.batch, 77);
    cr_assert_eq(seen.place, 2);
    cr_assert_eq(seen.length, 1234);
}

/* Blocks of zeroes and of lower generations are stale. */
Test(block, zeroes_and_lower_generations_are_stale)
{
    uint8_t block[SIZE] = {0};
    struct store_block_stamp seen;
    cr_assert_eq(store_block_classify(block, SIZE, 3, 9, 5, &seen), STORE_BLOCK_STALE);
    make_block(block);
    cr_assert_eq(store_block_classify(block, SIZE, 3, 10, 5, &seen), STORE_BLOCK_STALE);
}

/* An intact block at another index or of a higher generation is misplaced. If it is also of a lower generation, or of
 * another log, it is corrupt. */
Test(block, intact_block_of_another_place_is_neither_current_nor_stale)
{
    uint8_t block[SIZE];
    struct store_block_stamp seen;
    make_block(block);
    cr_assert_eq(store_block_classify(block, SIZE, 3, 9, 6, &seen), STORE_BLOCK_MISPLACED);
    cr_assert_eq(store_block_classify(block, SIZE, 3, 10, 6, &seen), STORE_BLOCK_CORRUPT);
    cr_assert_eq(store_block_classify(block, SIZE, 3, 8, 5, &seen), STORE_BLOCK_MISPLACED);
    cr_assert_eq(store_block_classify(block, SIZE, 4, 9, 5, &seen), STORE_BLOCK_CORRUPT);
}

/* Every flipped bit makes the block corrupt, including bits of the padding. */
Test(block, any_flipped_bit_is_corrupt)
{
    uint8_t block[SIZE];
    struct store_block_stamp seen;
    make_block(block);
    for (size_t bit = 0; bit < 8 * SIZE; bit++) {
        block[bit / 8] ^= (uint8_t)(1u << bit % 8);
        cr_assert_eq(store_block_classify(block, SIZE, 3, 9, 5, &seen), STORE_BLOCK_CORRUPT);
        block[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
}

/* A block with a correct hash but without the magic number is corrupt. */
Test(block, block_without_the_magic_number_is_corrupt)
{
    uint8_t block[SIZE];
    struct store_block_stamp seen;
    make_block(block);
    block[36] ^= 1;
    base_put_le64(block, base_hash_seeded(base_bytes_of(block + 8, SIZE - 8), 3));
    cr_assert_eq(store_block_classify(block, SIZE, 3, 9, 5, &seen), STORE_BLOCK_CORRUPT);
    block[36] ^= 1;
    base_put_le64(block, base_hash_seeded(base_bytes_of(block + 8, SIZE - 8), 3));
    cr_assert_eq(store_block_classify(block, SIZE, 3, 9, 5, &seen), STORE_BLOCK_CURRENT);
}
