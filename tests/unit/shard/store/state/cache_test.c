#include "shard/store/state/cache.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/prng.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/counting.h"
#include "tests/lib/kv_trace.h"

static const size_t sizes[] = {STORE_CACHE_SIZE_MIN, 5001, 20000, 1 << 20};
enum { SIZES = sizeof(sizes) / sizeof(sizes[0]) };

static bool is_even(void *context, struct base_bytes key)
{
    (void)context;
    return key.data[key.size - 1] % 2 == 0;
}

/* Gets, snapshots, iterators, held values and flushes agree with the model, for caches of any size
 * and while the store below is sometimes busy. Some reads hit the cache, and nothing leaks. */
Test(store, cache_agrees_with_the_model)
{
    uint64_t hits = 0;
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct counting counting;
        struct store_cache_stats stats;
        const struct base_allocator *allocator = counting_init(&counting);
        struct store_kv *below = store_sim_kv_new(allocator, seed);
        struct store_kv *kv = store_cache_new(allocator, below, sizes[seed % SIZES], 7 /* seed */);
        if (seed % 2 == 0)
            store_cache_keep_written(kv, is_even, NULL);
        struct kv_trace *trace = kv_trace_new(seed, 1000);
        kv_trace_run(trace, kv, 1500);
        kv_trace_free(trace);
        store_cache_stats(kv, &stats);
        hits += stats.hits;
        cr_assert(stats.bytes >= 16 * stats.rows && stats.bytes <= sizes[seed % SIZES]);
        store_kv_close(kv);
        store_kv_close(below);
        counting_fini(&counting);
    }
    cr_assert_gt(hits, 100, "%llu", (unsigned long long)hits);
}

static void put(struct store_kv *kv, const char *key, const char *value)
{
    struct store_batch *batch = store_batch_new(base_allocator_system());
    if (value == NULL)
        store_batch_delete(batch, base_bytes_text(key));
    else
        store_batch_put(batch, base_bytes_text(key), base_bytes_text(value));
    cr_assert_eq(store_kv_write(kv, batch), TORC_OK);
    store_batch_free(batch);
}

/* True if the cache answered the get. Also checks the value. */
static bool hit(struct store_kv *kv, const char *key, const char *expected)
{
    struct store_cache_stats before, after;
    struct store_value value;
    store_cache_stats(kv, &before);
    cr_assert_eq(store_kv_get(kv, NULL, base_bytes_text(key), &value), TORC_OK);
    cr_assert(base_bytes_equal(value.bytes, base_bytes_text(expected)));
    store_value_release(&value);
    store_cache_stats(kv, &after);
    return after.hits > before.hits;
}

/* The first read of a row caches it. A write of about the same size updates it, and another write or a
 * delete removes it. While a caller holds a value, no new rows are cached, and the held value does
 * not change. */
Test(store, cache_keeps_rows_that_were_read)
{
    struct store_value held, gone;
    struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
    struct store_kv *kv =
        store_cache_new(base_allocator_system(), below, STORE_CACHE_SIZE_MIN, 7 /* seed */);
    put(kv, "a", "one");
    cr_assert_not(hit(kv, "a", "one"));
    cr_assert(hit(kv, "a", "one"));
    put(kv, "a", "two");
    cr_assert(hit(kv, "a", "two"));
    put(kv, "a", "grown");
    cr_assert(hit(kv, "a", "grown"));
    put(kv, "a", "three, and much longer");
    cr_assert_not(hit(kv, "a", "three, and much longer"));
    cr_assert_eq(store_kv_get(kv, NULL, base_bytes_text("a"), &held), TORC_OK);
    put(kv, "a", "seven, and much longer");
    cr_assert(base_bytes_equal(held.bytes, base_bytes_text("three, and much longer")));
    cr_assert_not(hit(kv, "a", "seven, and much longer"));
    cr_assert_not(hit(kv, "a", "seven, and much longer"));
    store_value_release(&held);
    cr_assert_not(hit(kv, "a", "seven, and much longer"));
    cr_assert(hit(kv, "a", "seven, and much longer"));
    put(kv, "a", NULL);
    cr_assert_eq(store_kv_get(kv, NULL, base_bytes_text("a"), &gone), TORC_NOT_FOUND);
    store_kv_close(kv);
    store_kv_close(below);
}

static bool begins_with_w(void *context, struct base_bytes key)
{
    ++*(int *)context;
    return key.data[0] == 'w';
}

/* After store_cache_keep_written, a write caches the row if the callback accepts the key. Other
 * writes and deletes do not. */
Test(store, cache_keeps_rows_that_were_written)
{
    int asked = 0;
    struct store_value gone;
    struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
    struct store_kv *kv =
        store_cache_new(base_allocator_system(), below, STORE_CACHE_SIZE_MIN, 7 /* seed */);
    put(kv, "w-early", "one");
    store_cache_keep_written(kv, begins_with_w, &asked);
    cr_assert_not(hit(kv, "w-early", "one"), "written before the cache kept written rows");
    put(kv, "w", "one");
    put(kv, "other", "one");
    cr_assert_eq(asked, 2);
    cr_assert(hit(kv, "w", "one"));
    cr_assert_not(hit(kv, "other", "one"));
    put(kv, "w", "three, and much longer");
    cr_assert(hit(kv, "w", "three, and much longer"), "another size, kept anew");
    put(kv, "w", NULL);
    cr_assert_eq(store_kv_get(kv, NULL, base_bytes_text("w"), &gone), TORC_NOT_FOUND);
    put(kv, "w", "four");
    cr_assert(hit(kv, "w", "four"));
    store_kv_close(kv);
    store_kv_close(below);
}

/* The cache evicts the oldest row first. It does not cache rows larger than an eighth of its
 * size. */
Test(store, cache_is_bounded)
{
    enum { ROWS = 200 };
    char key[16], large[STORE_CACHE_SIZE_MIN / 8 + 1];
    struct store_cache_stats stats;
    struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
    struct store_kv *kv =
        store_cache_new(base_allocator_system(), below, STORE_CACHE_SIZE_MIN, 7 /* seed */);
    memset(large, 'x', sizeof(large) - 1);
    large[sizeof(large) - 1] = 0;
    for (int i = 0; i < ROWS; i++) {
        snprintf(key, sizeof(key), "k%d", i);
        put(kv, key, key);
        cr_assert_not(hit(kv, key, key));
        cr_assert(hit(kv, key, key));
    }
    store_cache_stats(kv, &stats);
    cr_assert_gt(stats.rows, 0);
    cr_assert_leq(stats.rows, STORE_CACHE_SIZE_MIN / 32);
    cr_assert(hit(kv, "k198", "k198"));
    cr_assert_not(hit(kv, "k0", "k0"));
    put(kv, "large", large);
    cr_assert_not(hit(kv, "large", large));
    cr_assert_not(hit(kv, "large", large));
    store_kv_close(kv);
    store_kv_close(below);
}

/* Rows larger than 64 KiB are not cached, even in a large cache. */
Test(store, cache_keeps_no_large_rows)
{
    enum { LARGE = 64 << 10 };
    static char large[LARGE + 1];
    memset(large, 'x', LARGE);
    struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
    struct store_kv *kv = store_cache_new(base_allocator_system(), below, 16 * LARGE, 7 /* seed */);
    put(kv, "a", large);
    cr_assert_not(hit(kv, "a", large));
    cr_assert_not(hit(kv, "a", large));
    large[LARGE - 64] = 0;
    put(kv, "a", large);
    cr_assert_not(hit(kv, "a", large));
    cr_assert(hit(kv, "a", large));
    store_kv_close(kv);
    store_kv_close(below);
}

static void read_rows(struct store_kv *kv, int first, int count)
{
    char key[16];
    for (int i = first; i < first + count; i++) {
        snprintf(key, sizeof(key), "k%d", i);
        put(kv, key, key);
        cr_assert_not(hit(kv, key, key));
    }
}

/* Evicting the old version of a row does not remove the newer one from the table. */
Test(store, cache_keeps_the_newer_version_of_a_row)
{
    enum { ROWS_MAX = 32 }; /* Half of the smallest table. */
    struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
    struct store_kv *kv =
        store_cache_new(base_allocator_system(), below, STORE_CACHE_SIZE_MIN, 7 /* seed */);
    put(kv, "a", "old");
    cr_assert_not(hit(kv, "a", "old"));
    read_rows(kv, 0, 5);
    put(kv, "a", "newer, and much longer");
    cr_assert_not(hit(kv, "a", "newer, and much longer"));
    read_rows(kv, 5, ROWS_MAX - 5);
    cr_assert_not(hit(kv, "k0", "k0"), "it was the oldest");
    cr_assert(hit(kv, "a", "newer, and much longer"));
    store_kv_close(kv);
    store_kv_close(below);
}

/* The cache gives its memory back once most of its rows were deleted, and works as before. */
Test(store, cache_shrinks_after_deletes)
{
    enum { ROWS = 1000 };
    static char value[16 << 10], key[16];
    struct store_cache_stats stats;
    struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
    struct store_kv *kv = store_cache_new(base_allocator_system(), below, 32 << 20, 7 /* seed */);
    memset(value, 'v', sizeof(value) - 1);
    store_cache_keep_written(kv, is_even, NULL);
    for (unsigned i = 0; i < 2 * ROWS; i++) {
        snprintf(key, sizeof(key), "%u-0", i % ROWS);
        put(kv, key, i < ROWS || i % 10 == 0 ? value : NULL);
        store_cache_shrink(kv);
        store_cache_stats(kv, &stats);
        cr_assert(i < ROWS || i > ROWS + ROWS / 2 || stats.rows >= ROWS / 2, "too early");
    }
    cr_assert(stats.rows > 0 && stats.rows < ROWS / 20, "only rows since it was emptied");
    store_kv_close(kv);
    store_kv_close(below);
}

/* ---- Pieces ---- */

enum { MIXED_SIZE = 1 << 20, PIECE = 8 << 10 };

struct mixed {
    struct counting counting;
    struct store_kv *below, *kv;
};

static void mixed_begin(struct mixed *mixed)
{
    mixed->below = store_sim_kv_new(base_allocator_system(), 1);
    mixed->kv = store_cache_new(counting_init(&mixed->counting), mixed->below, MIXED_SIZE, 7);
}

static void mixed_end(struct mixed *mixed)
{
    cr_assert_leq(mixed->counting.bytes_peak, MIXED_SIZE + MIXED_SIZE / 2);
    store_kv_close(mixed->kv);
    store_kv_close(mixed->below);
    counting_fini(&mixed->counting);
}

/* Reads rows whose keys begin with `space`, and writes those that do not exist. Returns the misses. */
static int misses(struct mixed *mixed, char space, int first, int count, size_t size)
{
    static char value[PIECE + 1];
    char key[16];
    int missed = 0;
    for (int i = first; i < first + count; i++) {
        struct store_value old;
        snprintf(key, sizeof(key), "%c%d", space, i);
        memset(value, 'a' + i % 26, size);
        value[size] = '\0';
        if (store_kv_get(mixed->below, NULL, base_bytes_text(key), &old) == TORC_OK)
            store_value_release(&old);
        else
            put(mixed->kv, key, value);
        missed += !hit(mixed->kv, key, value);
    }
    return missed;
}

/* Small rows that fill two thirds of the cache stay while twenty times its size of pieces is read. */
Test(store, cache_keeps_small_rows_beside_a_stream_of_pieces)
{
    enum { ROWS = 2700, SIZE = 220 };
    struct mixed mixed;
    mixed_begin(&mixed);
    cr_assert_eq(misses(&mixed, 'd', 0, ROWS, SIZE), ROWS);
    (void)misses(&mixed, STORE_CACHE_PIECE_SPACE, 0, 20 * MIXED_SIZE / PIECE, PIECE);
    cr_assert_eq(misses(&mixed, 'd', 0, ROWS, SIZE), 0);
    mixed_end(&mixed);
}

/* Pieces use what the ring leaves free, and keep their share of a full cache only while they are read. */
Test(store, cache_moves_memory_between_rows_and_pieces)
{
    enum { MANY = 90, FEW = 20, SIZE = 990, ALL_ROWS = 1000 };
    struct mixed mixed;
    mixed_begin(&mixed);
    cr_assert_eq(misses(&mixed, STORE_CACHE_PIECE_SPACE, 0, MANY, PIECE), MANY);
    cr_assert_eq(misses(&mixed, STORE_CACHE_PIECE_SPACE, 0, MANY, PIECE), 0);
    for (int i = 0; i < 30; i++) {
        cr_assert_eq(misses(&mixed, STORE_CACHE_PIECE_SPACE, 0, FEW, PIECE), 0);
        (void)misses(&mixed, 'd', 100 * i, 100, SIZE);
    }
    (void)misses(&mixed, 'd', 3000, 2 * ALL_ROWS, SIZE);
    cr_assert_eq(misses(&mixed, 'd', 3000 + ALL_ROWS, ALL_ROWS, SIZE), 0);
    cr_assert_eq(misses(&mixed, STORE_CACHE_PIECE_SPACE, 0, FEW, PIECE), FEW);
    cr_assert_eq(misses(&mixed, STORE_CACHE_PIECE_SPACE, 0, FEW, PIECE), 0);
    mixed_end(&mixed);
}

/* A write adds no piece, but a cached piece follows every write. A held piece does not change. */
Test(store, cache_keeps_pieces_up_to_date)
{
    struct mixed mixed;
    struct store_value held, gone;
    mixed_begin(&mixed);
    store_cache_keep_written(mixed.kv, is_even, NULL);
    put(mixed.kv, "b0", "one");
    cr_assert_not(hit(mixed.kv, "b0", "one"));
    put(mixed.kv, "b0", "two");
    cr_assert(hit(mixed.kv, "b0", "two"));
    put(mixed.kv, "b0", "three");
    cr_assert(hit(mixed.kv, "b0", "three"));
    cr_assert_eq(store_kv_get(mixed.kv, NULL, base_bytes_text("b0"), &held), TORC_OK);
    put(mixed.kv, "b0", "seven");
    cr_assert(hit(mixed.kv, "b0", "seven"));
    put(mixed.kv, "b0", NULL);
    cr_assert_eq(store_kv_get(mixed.kv, NULL, base_bytes_text("b0"), &gone), TORC_NOT_FOUND);
    cr_assert(base_bytes_equal(held.bytes, base_bytes_text("three")));
    store_value_release(&held);
    mixed_end(&mixed);
}

/* Rows and pieces of random sizes compete for the smallest cache, also while a value is held. */
Test(store, cache_of_rows_and_pieces_agrees_with_the_store_below)
{
    struct counting counting;
    struct base_prng prng = base_prng_seeded(3);
    struct store_value held = {0};
    struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
    struct store_kv *kv = store_cache_new(counting_init(&counting), below, STORE_CACHE_SIZE_MIN, 7);
    store_cache_keep_written(kv, is_even, NULL);
    for (int i = 0; i < 30000; i++) {
        char key[16], text[600] = {0};
        struct store_value cached, stored;
        snprintf(key, sizeof(key), "%c%d", base_prng_chance(&prng, 1, 2) ? 'b' : 'd',
                 (int)base_prng_range(&prng, 0, 30));
        memset(text, 'a' + i % 26, 1 + 70 * base_prng_range(&prng, 0, 8));
        if (base_prng_chance(&prng, 1, 4))
            put(kv, key, base_prng_chance(&prng, 1, 8) ? NULL : text);
        enum torc_status status = store_kv_get(below, NULL, base_bytes_text(key), &stored);
        cr_assert_eq(store_kv_get(kv, NULL, base_bytes_text(key), &cached), status);
        if (status != TORC_OK)
            continue;
        cr_assert(base_bytes_equal(cached.bytes, stored.bytes));
        store_value_release(&stored);
        if (i % 5 == 0 && held.handle != NULL)
            store_value_release(&held);
        if (i % 20 == 0)
            held = cached;
        else
            store_value_release(&cached);
    }
    if (held.handle != NULL)
        store_value_release(&held);
    store_kv_close(kv);
    store_kv_close(below);
    counting_fini(&counting);
}

/* More keys are expected than the cache remembers, and rows change or go before they are read. */
Test(store, cache_expecting_a_key_changes_nothing)
{
    struct store_cache_stats before, after;
    struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
    struct store_kv *kv = store_cache_new(base_allocator_system(), below, 20000, 7 /* seed */);
    put(kv, "changed", "old");
    put(kv, "deleted", "old");
    put(kv, "cold", "value");
    cr_assert_not(hit(kv, "changed", "old") || hit(kv, "deleted", "old"));
    store_cache_stats(kv, &before);
    const char *const keys[] = {"changed", "deleted", "cold", "absent"};
    for (int i = 0; i < 1000; i++)
        store_kv_expect(kv, base_bytes_text(keys[i % 4]));
    store_cache_stats(kv, &after);
    cr_assert(after.hits == before.hits && after.misses == before.misses);
    put(kv, "changed", "new");
    put(kv, "deleted", NULL);
    cr_assert(hit(kv, "changed", "new"));
    cr_assert_not(hit(kv, "cold", "value"));
    struct store_value gone;
    cr_assert_eq(store_kv_get(kv, NULL, base_bytes_text("deleted"), &gone), TORC_NOT_FOUND);
    store_kv_close(kv);
    store_kv_close(below);
}
