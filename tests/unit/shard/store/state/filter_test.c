#include "shard/store/state/filter.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "shard/store/state/cache.h"
#include "shard/store/state/fetcher.h"
#include "shard/store/state/gather.h"
#include "tests/lib/counting.h"
#include "tests/lib/kv_trace.h"
#include "tests/sim/store/sim_kv.h"

enum { KEY_SIZE = STORE_FILTER_PREFIX_SIZE + 6 };

static struct counting counting;
static const struct base_allocator *allocator;
static struct store_kv *disk, *fetcher, *filter;

static void begin(struct store_filter_config config)
{
    allocator = counting_init(&counting);
    disk = store_sim_kv_new(allocator, 1);
    fetcher = store_fetcher_new(allocator, disk, STORE_FETCH_SIZE_MAX, 1 /* seed */);
    filter = store_filter_new(allocator, fetcher, &config);
}

static void end(void)
{
    store_kv_close(filter);
    store_kv_close(fetcher);
    store_kv_close(disk);
    counting_fini(&counting);
}

struct key {
    uint8_t bytes[KEY_SIZE];
};

static struct key key_of(uint32_t group, uint32_t range, uint32_t number)
{
    struct key key = {
        {'d', [5] = (uint8_t)(range >> 4), [6] = (uint8_t)(range << 4 | number % 16)}};
    base_put_be32(key.bytes + 1, group);
    base_put_be32(key.bytes + 7, number);
    return key;
}

static void note(struct store_kv *kv, uint32_t group, uint32_t first, uint32_t end)
{
    store_filter_note_empty(kv, key_of(group, 0, 0).bytes, first, end);
}

/* `value` NULL: deletes the row. */
static void write_row(struct store_kv *kv, struct key key, const char *value)
{
    struct store_batch *batch = store_batch_new(allocator);
    if (value == NULL)
        store_batch_delete(batch, base_bytes_of(key.bytes, KEY_SIZE));
    else
        store_batch_put(batch, base_bytes_of(key.bytes, KEY_SIZE), base_bytes_text(value));
    cr_assert_eq(store_kv_write(kv, batch), TORC_OK);
    store_batch_free(batch);
}

static bool has(struct store_kv *kv, struct key key)
{
    struct store_value value;
    if (store_kv_get(kv, NULL, base_bytes_of(key.bytes, KEY_SIZE), &value) != TORC_OK)
        return false;
    store_value_release(&value);
    return true;
}

/* Returns true if the key is found absent without a get of the disk. */
static bool is_filtered(struct key key)
{
    uint64_t gets = store_sim_kv_counters(disk).gets;
    return !has(filter, key) && store_sim_kv_counters(disk).gets == gets;
}

/* Gets, snapshots, iterators and flushes pass through the filter unchanged. */
Test(store_filter, agrees_with_the_model)
{
    begin(store_filter_config_for(1 << 20, 7 /* seed */));
    struct kv_trace *trace = kv_trace_new(1 /* seed */, 1000);
    kv_trace_run(trace, filter, 1500);
    kv_trace_free(trace);
    end();
}

/* The filter answers for exactly the noted ranges of the noted prefix, until it is told to forget them. */
Test(store_filter, covers_only_noted_ranges)
{
    begin((struct store_filter_config){.bloom_size = 4096, .prefixes_max = 2});
    note(filter, 1, 63, 193);
    note(filter, 2, STORE_FILTER_RANGES - 1, STORE_FILTER_RANGES);
    note(filter, 3, 0, STORE_FILTER_RANGES); /* There is no room for this prefix. */
    for (uint32_t range = 0; range < STORE_FILTER_RANGES; range++) {
        cr_assert_eq(is_filtered(key_of(1, range, range)), range >= 63 && range < 193);
        cr_assert_eq(is_filtered(key_of(2, range, range)), range == STORE_FILTER_RANGES - 1);
        cr_assert_not(is_filtered(key_of(3, range, range)));
    }
    cr_assert_eq(store_filter_stats(filter).absent, 131);
    store_filter_forget(filter, key_of(1, 0, 0).bytes);
    note(filter, 3, 0, STORE_FILTER_RANGES);
    cr_assert(!is_filtered(key_of(1, 100, 0)) && is_filtered(key_of(3, 100, 0)));
    end();
}

/* With 10 bits for each key, fewer than 2 % of the new keys reach the disk. The filter stays within its size. */
Test(store_filter, passes_few_new_keys)
{
    enum { SIZE = 16 << 10, KEYS = SIZE * 7 / 10 };
    uint32_t passed = 0;
    struct store_filter_config config = store_filter_config_for(SIZE, 7 /* seed */);
    cr_assert_leq(config.bloom_size + config.prefixes_max * STORE_FILTER_RANGES / 4, SIZE);
    begin(config);
    note(filter, 1, 0, STORE_FILTER_RANGES);
    for (uint32_t i = 0; i < KEYS; i++)
        write_row(filter, key_of(1, i % 100, i), "v");
    for (uint32_t i = 0; i < KEYS; i++) {
        cr_assert(has(filter, key_of(1, i % 100, i)));
        passed += !is_filtered(key_of(1, i % 100, KEYS + i));
    }
    cr_assert_lt(passed, KEYS / 50, "%u", passed);
    end();
}

/* A full filter gives up the ranges that have rows, and keeps those without. */
Test(store_filter, a_full_filter_ends_the_cover_of_rows)
{
    uint32_t count = 0;
    begin((struct store_filter_config){.bloom_size = 64, .prefixes_max = 1});
    note(filter, 1, 0, 2);
    for (; store_filter_stats(filter).overflows == 0; count++)
        write_row(filter, key_of(1, 0, count), "v");
    cr_assert(count > 50 && store_filter_stats(filter).used_percent == 0);
    write_row(filter, key_of(1, 1, 0), "v");
    for (uint32_t i = 0; i < count; i++)
        cr_assert(has(filter, key_of(1, 0, i)));
    cr_assert(has(filter, key_of(1, 1, 0)) && is_filtered(key_of(1, 1, 1)));
    cr_assert_not(is_filtered(key_of(1, 0, count)));
    end();
}

/* Keys that are loaded and deleted again and again never fill the filter, even if one range keeps a row. */
Test(store_filter, deleting_nearly_all_rows_empties_the_filter)
{
    enum { RANGES = 200 };
    begin((struct store_filter_config){.bloom_size = 512, .prefixes_max = 1});
    note(filter, 1, 0, RANGES + 1);
    write_row(filter, key_of(1, RANGES, 0), "stays");
    for (uint32_t round = 0; round < 20; round++) {
        for (uint32_t range = 0; range < RANGES; range++) {
            cr_assert(is_filtered(key_of(1, range, round)));
            write_row(filter, key_of(1, range, round), "v");
        }
        for (uint32_t range = 0; range < RANGES; range++) {
            write_row(filter, key_of(1, range, round), NULL);
            note(filter, 1, range, range + 1);
        }
    }
    cr_assert(store_filter_stats(filter).overflows == 0 && has(filter, key_of(1, RANGES, 0)));
    end();
}

/* Keys that were deleted with all their neighbours are new again, however few they were. */
Test(store_filter, deleted_keys_are_new_again)
{
    begin(store_filter_config_for(1 << 20, 7 /* seed */));
    for (int round = 0; round < 3; round++) {
        note(filter, 1, 0, 1);
        for (uint32_t i = 0; i < 10; i++) {
            cr_assert(is_filtered(key_of(1, 0, i)));
            write_row(filter, key_of(1, 0, i), "v");
        }
        for (uint32_t i = 0; i < 10; i++)
            write_row(filter, key_of(1, 0, i), NULL);
    }
    end();
}

/* The rows of a load enter the filter as those of batches do. */
Test(store_filter, loaded_rows_are_found)
{
    uint8_t row[STORE_ROW_HEAD_SIZE + KEY_SIZE + 1] = {KEY_SIZE, [4] = 1};
    begin(store_filter_config_for(1 << 20, 7 /* seed */));
    note(filter, 1, 0, STORE_FILTER_RANGES);
    memcpy(row + STORE_ROW_HEAD_SIZE, key_of(1, 5, 1).bytes, KEY_SIZE);
    struct store_load *load = store_kv_load(filter);
    cr_assert_eq(store_load_add(load, base_bytes_of(row, sizeof(row))), TORC_OK);
    cr_assert_eq(store_load_finish(load), TORC_OK);
    store_load_free(load);
    cr_assert(has(filter, key_of(1, 5, 1)) && is_filtered(key_of(1, 5, 2)));
    end();
}

/* A snapshot still shows a row whose range is empty now. A new key is never missing, even with a cold disk. */
Test(store_filter, only_the_newest_state_is_filtered)
{
    struct store_value value;
    struct store_hold hold = {0};
    struct key key = key_of(1, 0, 0);
    struct base_bytes bytes = base_bytes_of(key.bytes, KEY_SIZE);
    begin(store_filter_config_for(1 << 20, 7 /* seed */));
    write_row(filter, key, "old");
    struct store_snapshot *snapshot = store_kv_snapshot(filter);
    write_row(filter, key, NULL);
    note(filter, 1, 0, 1);
    cr_assert_eq(store_kv_get(filter, snapshot, bytes, &value), TORC_OK);
    store_value_release(&value);
    store_snapshot_release(filter, snapshot);
    store_sim_kv_faults_set(disk, (struct store_sim_kv_faults){.miss_ppm = 1000000});
    cr_assert_eq(store_kv_try_get(filter, &hold, bytes, &value), TORC_NOT_FOUND);
    end();
}

enum { MODEL_RANGES = 40, MODEL_KEYS = 6 };

static void random_step(struct store_kv *kv, struct base_prng *prng, uint8_t rows[MODEL_RANGES])
{
    uint32_t range = (uint32_t)base_prng_range(prng, 0, MODEL_RANGES - 1);
    uint32_t number = (uint32_t)base_prng_range(prng, 0, MODEL_KEYS - 1);
    bool puts = base_prng_chance(prng, 1, 2);
    cr_assert_eq(has(kv, key_of(1, range, number)), (rows[range] >> number & 1) != 0);
    write_row(kv, key_of(1, range, number), puts ? "v" : NULL);
    rows[range] = (uint8_t)((rows[range] & ~(1u << number)) | (unsigned)puts << number);
    if (!base_prng_chance(prng, 1, 20))
        return;
    for (number = 0; number < MODEL_KEYS; number++)
        write_row(kv, key_of(1, range, number), NULL);
    rows[range] = 0;
    note(kv, 1, range, range + 1);
}

/* No row is hidden behind a node's other layers, although notes overtake the deletes that those have gathered,
 * and the filter overflows. */
Test(store_filter, random_writes_and_notes_hide_no_row)
{
    uint8_t rows[MODEL_RANGES] = {0};
    struct base_prng prng = base_prng_seeded(1);
    begin((struct store_filter_config){.bloom_size = 64, .prefixes_max = 1});
    struct store_kv *cache = store_cache_new(allocator, filter, STORE_CACHE_SIZE_MIN, 7 /* seed */);
    struct store_kv *gather = store_gather_new(allocator, cache, 300);
    for (int i = 0; i < 20000; i++)
        random_step(gather, &prng, rows);
    cr_assert(store_filter_stats(filter).absent > 1000 && store_filter_stats(filter).overflows > 5);
    store_kv_close(gather);
    store_kv_close(cache);
    end();
}
