#include "shard/store/state/bloom.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "tests/lib/counting.h"

enum { SIZE = 5 * 4096 + STORE_BLOOM_BLOCK_SIZE }; /* The last page is cut short. */

/* Adds random hashes, and returns how many of 10,000 others seem to be present. */
static unsigned false_hits(struct store_bloom *bloom, unsigned count)
{
    struct base_prng added = base_prng_seeded(1), again = added, others = base_prng_seeded(2);
    unsigned hits = 0;
    for (unsigned i = 0; i < count; i++)
        store_bloom_add(bloom, &(uint64_t){base_prng_next(&added)}, 1);
    for (unsigned i = 0; i < count; i++)
        cr_assert(store_bloom_may_have(bloom, base_prng_next(&again)));
    for (unsigned i = 0; i < 10000; i++)
        hits += store_bloom_may_have(bloom, base_prng_next(&others));
    return hits;
}

/* No added hash is missed. With 10 bits for each, about 1 % of the others seem to be present, and with 5 bits a
 * fifth. A cleared filter has none, although its new memory may hold the old bits. */
Test(store_bloom, false_hits_follow_the_bits_for_a_hash)
{
    struct counting counting;
    struct store_bloom bloom = store_bloom_empty(counting_init(&counting), SIZE);
    cr_assert_eq(false_hits(&bloom, 0), 0);
    cr_assert_lt(false_hits(&bloom, SIZE * 8 / 10), 150);
    cr_assert_lt(false_hits(&bloom, SIZE * 8 / 5), 2200);
    cr_assert(bloom.set_count > bloom.bit_count * 78 / 100 &&
              bloom.set_count < bloom.bit_count * 82 / 100);
    store_bloom_clear(&bloom);
    cr_assert(false_hits(&bloom, 1) == 0 && bloom.set_count == 8);
    store_bloom_clear(&bloom);
    counting_fini(&counting);
}
