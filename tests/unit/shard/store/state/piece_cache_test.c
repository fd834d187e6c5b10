#include "shard/store/state/piece_cache.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

static bool has(struct store_piece_cache *cache, const char *key, uint64_t now)
{
    struct store_value value;
    if (!store_piece_cache_get(cache, base_bytes_text(key), now, &value))
        return false;
    store_value_release(&value);
    return true;
}

/* A read counts as a use, and a write does not. An evicted piece lives until its caller releases it. */
Test(store, piece_cache_evicts_the_least_recently_used)
{
    struct counting counting;
    struct store_value held;
    struct store_piece_cache cache = store_piece_cache_empty(counting_init(&counting), 7);
    store_piece_cache_add(&cache, base_bytes_text("a"), base_bytes_text("one"), 1 /* now */);
    store_piece_cache_add(&cache, base_bytes_text("b"), base_bytes_text("two"), 2 /* now */);
    cr_assert(store_piece_cache_get(&cache, base_bytes_text("a"), 3 /* now */, &held));
    cr_assert_not(store_piece_cache_write(&cache, base_bytes_text("b"), base_bytes_text("six")));
    cr_assert_eq(store_piece_cache_oldest_use(&cache), 2);
    store_piece_cache_evict(&cache);
    cr_assert(has(&cache, "a", 4) && !has(&cache, "b", 4));
    store_piece_cache_evict(&cache);
    cr_assert(cache.size == 0 && store_piece_cache_oldest_use(&cache) == UINT64_MAX);
    cr_assert(base_bytes_equal(held.bytes, base_bytes_text("one")));
    store_value_release(&held);
    store_piece_cache_fini(&cache);
    counting_fini(&counting);
}

/* jemalloc gives 5 KiB for a little more than 4 KiB, and 80 KiB for a little more than 64 KiB. */
Test(store, piece_cache_counts_the_rounding_of_the_allocator)
{
    const struct base_bytes key = base_bytes_text("key");
    cr_assert_eq(store_piece_size(key, base_bytes_of(NULL, 4 << 10)) >> 10, 5);
    cr_assert_eq(store_piece_size(key, base_bytes_of(NULL, 64 << 10)) >> 10, 80);
}
