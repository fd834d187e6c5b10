#include "shard/store/state/filter.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hash_table.h"
#include "lib/base/mutant.h"
#include "shard/store/state/bloom.h"
#include "shard/store/state/kv_int.h"

enum {
    KEY_SIZE_MIN = STORE_FILTER_PREFIX_SIZE + 2, /* A shorter key is in no range. */
    RANGE_WORDS = STORE_FILTER_RANGES / 64,
    PREFIX_COST = 1344, /* A struct prefix in the allocator, and its slots in the table. */
    PREFIXES_SHARE = 8, /* The filter's memory divided by this is for prefixes. */
    /* With so many of its bits set, the Bloom filter passes a fifth of the new keys, and is full. */
    FULL_PERCENT = 80,
    DELETED_SHARE = 64, /* See clear_if_deleted. */
    DELETED_BITS_SHARE = 256,
    ADDED_TOGETHER = 32,
};

/* Each bitmap has a bit for each range of the prefix. */
struct prefix {
    uint64_t number; /* The prefix's bytes. */
    uint64_t covered[RANGE_WORDS];
    /* The covered ranges that have got a row since they were last noted as empty. The Bloom filter has the
     * keys of all their rows. The other covered ranges have no rows. */
    uint64_t filled[RANGE_WORDS];
    /* Part of the hash of the keys in each word's ranges. It changes when those have lost all their rows. So
     * deleted keys count as new again, as when the same file is imported a second time. */
    uint16_t salts[RANGE_WORDS];
};

struct filter {
    struct store_kv kv; /* First. */
    const struct base_allocator *allocator;
    struct store_kv *below;
    struct store_filter_config config;
    struct store_bloom bloom;
    struct base_hash_table prefixes;
    /* The filled ranges of all prefixes: now, and the most since the Bloom filter was last empty. */
    uint64_t filled_count, filled_most;
    uint64_t absent, overflows;
};

struct filter_load {
    struct store_load load; /* First. */
    struct filter *filter;
    struct store_load *below;
};

static struct filter *filter_of(struct store_kv *kv)
{
    return (struct filter *)kv;
}

/* ---- Ranges ---- */

static uint64_t prefix_number(const uint8_t *key)
{
    static_assert(STORE_FILTER_PREFIX_SIZE == 5, "a prefix is a byte and a u32");
    return (uint64_t)key[0] << 32 | base_get_be32(key + 1);
}

static uint64_t prefix_hash(uint64_t number)
{
    return number * UINT64_C(0x9e3779b97f4a7c15) >> 32;
}

/* Returns NULL if no range of the key's prefix was noted. */
static struct prefix *prefix_find(const struct filter *filter, const uint8_t *key)
{
    uint64_t number = prefix_number(key);
    struct base_hash_search search = base_hash_table_search(&filter->prefixes, prefix_hash(number));
    while (base_hash_search_next(&search)) {
        struct prefix *prefix = search.item.pointer;
        if (prefix->number == number)
            return prefix;
    }
    return NULL;
}

/* A range's bit in the bitmaps of its prefix. */
struct range {
    uint64_t *filled; /* The word with the bit. NULL: the range is not covered. */
    uint64_t bit;
    uint64_t seed; /* The seed of its keys' hashes. */
};

static struct range range_of(const struct filter *filter, struct base_bytes key)
{
    struct prefix *prefix = key.size < KEY_SIZE_MIN ? NULL : prefix_find(filter, key.data);
    if (prefix == NULL)
        return (struct range){0};
    const uint8_t *at = key.data + STORE_FILTER_PREFIX_SIZE;
    unsigned number = (unsigned)(at[0] << 8 | at[1]) >> (16 - STORE_FILTER_RANGE_BITS);
    uint64_t bit = UINT64_C(1) << number % 64;
    if ((prefix->covered[number / 64] & bit) == 0)
        return (struct range){0};
    return (struct range){&prefix->filled[number / 64], bit,
                          filter->config.seed + prefix->salts[number / 64]};
}

/* Empties the Bloom filter. Only ranges without rows can stay covered then. */
static void clear(struct filter *filter)
{
    union base_hash_item item;
    for (size_t cursor = 0; base_hash_table_next(&filter->prefixes, &cursor, &item);) {
        struct prefix *prefix = item.pointer;
        for (size_t i = 0; i < RANGE_WORDS; i++) {
            if (!TORC_MUTANT(FILTER_KEEPS_COVER))
                prefix->covered[i] &= ~prefix->filled[i];
            prefix->filled[i] = 0;
        }
    }
    store_bloom_clear(&filter->bloom);
    filter->filled_count = filter->filled_most = 0;
}

/* A Bloom filter cannot forget a deleted key. So it starts anew when nearly all ranges have lost their rows,
 * as after FLUSHALL. A few keys are not worth zeroing its memory again. */
static void clear_if_deleted(struct filter *filter)
{
    if (filter->filled_count <= filter->filled_most / DELETED_SHARE &&
        filter->bloom.set_count > filter->bloom.bit_count / DELETED_BITS_SHARE)
        clear(filter);
}

/* Covers ranges that have no rows. */
static void ranges_cover(struct filter *filter, struct prefix *prefix, uint32_t first, uint32_t end)
{
    while (first < end) {
        uint32_t word = first / 64, count = (end < word * 64 + 64 ? end : word * 64 + 64) - first;
        uint64_t bits = UINT64_MAX >> (64 - count) << first % 64;
        for (uint64_t filled = prefix->filled[word] & bits; filled != 0; filled &= filled - 1)
            filter->filled_count--;
        if (prefix->filled[word] != 0 && (prefix->filled[word] & ~bits) == 0)
            prefix->salts[word]++;
        prefix->filled[word] &= ~bits;
        prefix->covered[word] |= bits;
        first += count;
    }
}

/* The stores in front of the filter may still hold deletes of rows in these ranges. They answer all gets of
 * those keys themselves until they have written the deletes, so the filter is not asked for them. */
void store_filter_note_empty(struct store_kv *kv, const uint8_t prefix[STORE_FILTER_PREFIX_SIZE],
                             uint32_t first, uint32_t end)
{
    TORC_ASSERT(first <= end && end <= STORE_FILTER_RANGES);
    if (kv->filter == NULL)
        return;
    struct filter *filter = filter_of(kv->filter);
    struct prefix *found = prefix_find(filter, prefix);
    if (found == NULL && filter->prefixes.count == filter->config.prefixes_max)
        return;
    if (found == NULL) {
        found = base_alloc_zero(filter->allocator, sizeof(*found));
        found->number = prefix_number(prefix);
        base_hash_table_add(&filter->prefixes, prefix_hash(found->number),
                            base_hash_pointer(found));
    }
    ranges_cover(filter, found, first, end);
    clear_if_deleted(filter);
}

void store_filter_forget(struct store_kv *kv, const uint8_t prefix[STORE_FILTER_PREFIX_SIZE])
{
    struct filter *filter = filter_of(kv->filter);
    struct prefix *found = filter == NULL ? NULL : prefix_find(filter, prefix);
    if (found == NULL)
        return;
    ranges_cover(filter, found, 0, STORE_FILTER_RANGES); /* Takes them out of filled_count. */
    bool removed = base_hash_table_remove(&filter->prefixes, prefix_hash(found->number),
                                          base_hash_pointer(found));
    TORC_ASSERT(removed);
    base_free(filter->allocator, found, sizeof(*found));
    clear_if_deleted(filter);
}

/* ---- Reading ---- */

static bool is_absent(struct filter *filter, struct base_bytes key)
{
    struct range range = range_of(filter, key);
    if (range.filled == NULL ||
        ((*range.filled & range.bit) != 0 &&
         store_bloom_may_have(&filter->bloom, base_hash_seeded(key, range.seed))))
        return false;
    filter->absent++;
    return true;
}

static enum torc_status filter_get(struct store_kv *kv, const struct store_snapshot *snapshot,
                                   struct base_bytes key, struct store_value *ret_value)
{
    if (snapshot == NULL && is_absent(filter_of(kv), key))
        return TORC_NOT_FOUND;
    return store_kv_get(filter_of(kv)->below, snapshot, key, ret_value);
}

static enum torc_status filter_try_get(struct store_kv *kv, struct store_hold *hold,
                                       struct base_bytes key, struct store_value *ret_value)
{
    /* The cover may end before a later read. Only the fetcher keeps a row for certain. */
    if (!hold->reads_later && is_absent(filter_of(kv), key))
        return TORC_NOT_FOUND;
    return store_kv_try_get(filter_of(kv)->below, hold, key, ret_value);
}

/* ---- Writing ---- */

/* The hashes of put keys, on their way into the Bloom filter. */
struct puts {
    uint64_t hashes[ADDED_TOGETHER];
    size_t count;
};

static void put_add(struct filter *filter, struct puts *puts, struct base_bytes key)
{
    struct range range = range_of(filter, key);
    if (range.filled == NULL)
        return;
    filter->filled_count += (*range.filled & range.bit) == 0;
    *range.filled |= range.bit;
    puts->hashes[puts->count++] = base_hash_seeded(key, range.seed);
    if (puts->count == ADDED_TOGETHER) {
        store_bloom_add(&filter->bloom, puts->hashes, puts->count);
        puts->count = 0;
    }
}

static uint64_t used_percent(const struct filter *filter)
{
    return filter->bloom.set_count * 100 * 100 / (filter->bloom.bit_count * FULL_PERCENT);
}

static void puts_end(struct filter *filter, const struct puts *puts)
{
    store_bloom_add(&filter->bloom, puts->hashes, puts->count);
    if (filter->filled_most < filter->filled_count)
        filter->filled_most = filter->filled_count;
    if (used_percent(filter) >= 100) {
        filter->overflows++;
        clear(filter);
    }
}

static enum torc_status filter_write(struct store_kv *kv, const struct store_batch *batch)
{
    struct filter *filter = filter_of(kv);
    enum torc_status status = store_kv_write(filter->below, batch);
    if (status != TORC_OK)
        return status;
    struct puts puts = {.count = 0};
    struct base_bytes key, value;
    for (size_t cursor = 0; store_batch_next(batch, &cursor, &key, &value);) {
        if (value.data != NULL)
            put_add(filter, &puts, key);
    }
    puts_end(filter, &puts);
    return TORC_OK;
}

static struct store_load *filter_load(struct store_kv *kv)
{
    struct filter *filter = filter_of(kv);
    struct store_load *below = store_kv_load(filter->below);
    if (below == NULL)
        return NULL;
    struct filter_load *load = base_alloc(filter->allocator, sizeof(*load));
    *load = (struct filter_load){.load.table = kv->table, .filter = filter, .below = below};
    return &load->load;
}

/* The keys enter the filter even if the store refuses the rows: it may have written the first one. */
static enum torc_status filter_load_add(struct store_load *handle, struct base_bytes rows)
{
    struct filter_load *load = (struct filter_load *)handle;
    struct puts puts = {.count = 0};
    struct base_bytes key, value;
    for (struct base_bytes rest = rows; store_rows_next(&rest, &key, &value);)
        put_add(load->filter, &puts, key);
    puts_end(load->filter, &puts);
    return store_load_add(load->below, rows);
}

static enum torc_status filter_load_finish(struct store_load *handle)
{
    return store_load_finish(((struct filter_load *)handle)->below);
}

static void filter_load_free(struct store_load *handle)
{
    struct filter_load *load = (struct filter_load *)handle;
    store_load_free(load->below);
    base_free(load->filter->allocator, load, sizeof(*load));
}

/* ---- What only the store below does ---- */

static enum torc_status filter_get_flushed(struct store_kv *kv, struct base_bytes key,
                                           struct store_value *ret_value)
{
    return store_kv_get_flushed(filter_of(kv)->below, key, ret_value);
}

static struct store_snapshot *filter_snapshot(struct store_kv *kv)
{
    return store_kv_snapshot(filter_of(kv)->below);
}

static void filter_snapshot_release(struct store_kv *kv, struct store_snapshot *snapshot)
{
    store_snapshot_release(filter_of(kv)->below, snapshot);
}

static struct store_iterator *filter_iterate(struct store_kv *kv,
                                             const struct store_snapshot *snapshot,
                                             struct base_bytes first, struct base_bytes end)
{
    return store_kv_iterate(filter_of(kv)->below, snapshot, first, end);
}

static void filter_flush(struct store_kv *kv)
{
    store_kv_flush(filter_of(kv)->below);
}

static size_t filter_unflushed_size(struct store_kv *kv)
{
    return store_kv_unflushed_size(filter_of(kv)->below);
}

/* ---- Lifecycle ---- */

static void filter_close(struct store_kv *kv)
{
    struct filter *filter = filter_of(kv);
    union base_hash_item item;
    for (size_t cursor = 0; base_hash_table_next(&filter->prefixes, &cursor, &item);)
        base_free(filter->allocator, item.pointer, sizeof(struct prefix));
    base_hash_table_fini(&filter->prefixes);
    store_bloom_clear(&filter->bloom);
    base_free(filter->allocator, filter, sizeof(*filter));
}

static const struct store_kv_table filter_table = {
    .get = filter_get,
    .try_get = filter_try_get,
    .get_flushed = filter_get_flushed,
    .write = filter_write,
    .snapshot = filter_snapshot,
    .snapshot_release = filter_snapshot_release,
    .iterate = filter_iterate,
    .load = filter_load,
    .load_add = filter_load_add,
    .load_finish = filter_load_finish,
    .load_free = filter_load_free,
    .flush = filter_flush,
    .unflushed_size = filter_unflushed_size,
    .close = filter_close,
};

struct store_filter_config store_filter_config_for(size_t size_max, uint64_t seed)
{
    static_assert(sizeof(struct prefix) < PREFIX_COST, "the cost of a prefix includes its struct");
    size_t prefixes_size = size_max / PREFIXES_SHARE;
    return (struct store_filter_config){.bloom_size = size_max - prefixes_size,
                                        .prefixes_max = prefixes_size / PREFIX_COST,
                                        .seed = seed};
}

struct store_kv *store_filter_new(const struct base_allocator *allocator, struct store_kv *below,
                                  const struct store_filter_config *config)
{
    struct filter *filter = base_alloc(allocator, sizeof(*filter));
    *filter = (struct filter){.kv = {.table = &filter_table, .filter = &filter->kv},
                              .allocator = allocator,
                              .below = below,
                              .config = *config,
                              .bloom = store_bloom_empty(allocator, config->bloom_size),
                              .prefixes = base_hash_table_empty(allocator)};
    return &filter->kv;
}

struct store_filter_stats store_filter_stats(const struct store_kv *kv)
{
    const struct filter *filter = (const struct filter *)kv;
    TORC_ASSERT(kv->table == &filter_table);
    return (struct store_filter_stats){filter->absent, filter->overflows, used_percent(filter)};
}
