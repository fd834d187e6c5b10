#include "shard/store/state/cache.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hash_table.h"
#include "lib/base/prefetch.h"
#include "shard/store/state/kv_int.h"
#include "shard/store/state/piece_cache.h"

enum {
    ROW_ALIGNMENT = 16,
    ROW_SHARE =
        8, /* The cache's size divided by this is the largest row or piece that is cached. */
    /* Larger rows are not cached either: making room for one would block the loop thread. */
    ROW_SIZE_MAX = 64 << 10,
    /* Pieces may push out other rows until they have this share of the cache. Beyond that they only use
     * memory that the ring leaves free. */
    PIECES_SHARE = 4,
    /* A segment of the ring has about this share of the cache, but room for the largest row. */
    SEGMENT_SHARE = 64,
    SEGMENT_SIZE_MAX = 256 << 10,
    /* The table has room for rows of twice this size on average, so it need not grow. */
    ROW_SIZE_USUAL = 128,
    COUNT_MAX_MIN = 32,
    SHRINK_SIZE_MIN = 8 << 20, /* Fewer bytes of deleted rows are not worth emptying the cache. */
    PREFIX_BITS = 12,          /* Bits of the hash of a prefix. A collision only costs a search. */
    EXPECTED_MAX = 128,
    UPDATED_TOGETHER = 32,
    EXPECTED_SIZE = 384, /* The processor loads so many bytes of an expected row. */
};

/* A row in the ring. key_size 0: unused space up to the end of its segment. */
struct row {
    uint64_t hash;
    uint32_t key_size, value_size;
    uint8_t bytes[]; /* The key, then the value. */
};

/*
 * Positions count all bytes ever written to the ring. The ring has memory only for the segments between
 * tail and head, so that the pieces can have the rest. No row crosses the end of a segment.
 *
 * Invariants: tail <= positions of rows < head, and head - tail + pieces.size <= size_max. The row at
 * each position in the table exists and has the hash under which it is there.
 */
struct cache {
    struct store_kv kv; /* First. */
    const struct base_allocator *allocator;
    struct store_kv *below;
    size_t size_max, row_size_max;
    uint8_t **segments; /* By their number modulo segment_count. NULL: not in use. */
    size_t segment_count, segment_size; /* Powers of two. */
    unsigned segment_bits;
    uint64_t head, tail;
    struct store_piece_cache pieces; /* Their clock is `head`. */
    /* Bytes of the rows in the table, and of the cached rows that were deleted since the ring was emptied. */
    uint64_t live_size, deleted_size;
    struct base_hash_table table; /* The position of the newest row of each cached key. */
    size_t count_max;
    /* The rows in the table, by the prefix of their keys. The table is far larger than the processor's
     * cache, and a write need not search it if no cached key has its prefix. */
    uint32_t prefix_counts[1 << PREFIX_BITS];
    /* Values in the ring that callers still hold. While there are any, no byte of the ring may change. */
    size_t values_out;
    /* NULL: written rows are not cached. */
    bool (*should_keep)(void *context, struct base_bytes key);
    void *should_keep_context;
    uint64_t seed; /* Seed of the hash. */
    uint64_t hits, misses;
    /* The hashes of the expected keys, whose slots in the table the processor is loading. */
    uint64_t expected[EXPECTED_MAX];
    size_t expected_count;
};

static struct cache *cache_of(struct store_kv *kv)
{
    return (struct cache *)kv;
}

/* ---- The ring ---- */

static uint8_t **segment_at(const struct cache *cache, uint64_t position)
{
    return &cache->segments[position >> cache->segment_bits & (cache->segment_count - 1)];
}

static size_t offset_of(const struct cache *cache, uint64_t position)
{
    return (size_t)position & (cache->segment_size - 1);
}

static struct row *row_at(const struct cache *cache, uint64_t position)
{
    return (struct row *)(void *)(*segment_at(cache, position) + offset_of(cache, position));
}

static void segment_free(struct cache *cache, uint8_t **segment)
{
    base_free(cache->allocator, *segment, cache->segment_size);
    *segment = NULL;
}

static void segments_free(struct cache *cache)
{
    for (size_t i = 0; i < cache->segment_count; i++)
        segment_free(cache, &cache->segments[i]);
}

static size_t row_size(size_t key_size, size_t value_size)
{
    size_t size = sizeof(struct row) + key_size + value_size;
    return (size + ROW_ALIGNMENT - 1) / ROW_ALIGNMENT * ROW_ALIGNMENT;
}

static bool row_is(const struct row *row, uint64_t hash, struct base_bytes key)
{
    return row->hash == hash && row->key_size == key.size &&
           memcmp(row->bytes, key.data, key.size) == 0;
}

/* ---- The table ---- */

static uint32_t *prefix_count(struct cache *cache, struct base_bytes key)
{
    uint64_t prefix = 0;
    for (size_t i = 0; i < STORE_CACHE_PREFIX_SIZE && i < key.size; i++)
        prefix = prefix << 8 | key.data[i];
    return &cache->prefix_counts[prefix * UINT64_C(0x9e3779b97f4a7c15) >> (64 - PREFIX_BITS)];
}

/* Finds the position of the key's row. Returns false if the key is not cached. */
static bool table_find(const struct cache *cache, uint64_t hash, struct base_bytes key,
                       uint64_t *ret_position)
{
    struct base_hash_search search = base_hash_table_search(&cache->table, hash);
    while (base_hash_search_next(&search)) {
        if (row_is(row_at(cache, search.item.number), hash, key)) {
            *ret_position = search.item.number;
            return true;
        }
    }
    return false;
}

/* Does nothing if the table does not have the position. */
static void table_remove(struct cache *cache, uint64_t position)
{
    const struct row *row = row_at(cache, position);
    if (!base_hash_table_remove(&cache->table, row->hash, base_hash_number(position)))
        return;
    uint32_t *count = prefix_count(cache, base_bytes_of(row->bytes, row->key_size));
    TORC_ASSERT(*count > 0);
    --*count;
    cache->live_size -= row_size(row->key_size, row->value_size);
}

/* ---- Adding and evicting rows ---- */

/* Evicts the oldest row. The table may lack its key already, or have a newer row of it. */
static void row_pop(struct cache *cache)
{
    TORC_ASSERT(cache->tail < cache->head && cache->values_out == 0);
    uint8_t **segment = segment_at(cache, cache->tail);
    const struct row *row = row_at(cache, cache->tail);
    if (row->key_size > 0)
        table_remove(cache, cache->tail);
    cache->tail += row_size(row->key_size, row->value_size);
    if (offset_of(cache, cache->tail) == 0)
        segment_free(cache, segment);
}

static bool has_room(const struct cache *cache, size_t size)
{
    return cache->head - cache->tail + cache->pieces.size + size <= cache->size_max;
}

/* The ring takes back what pieces have beyond their share. It also takes the memory of pieces that were
 * last used before its oldest row came, or one burst of large values would keep that share for ever. */
static void ring_make_room(struct cache *cache, size_t size)
{
    while (!has_room(cache, size)) {
        if (cache->pieces.size > cache->size_max / PIECES_SHARE ||
            store_piece_cache_oldest_use(&cache->pieces) <= cache->tail)
            store_piece_cache_evict(&cache->pieces);
        else
            row_pop(cache);
    }
}

/* Makes room for a new row at the head, and returns it. */
static struct row *row_push(struct cache *cache, size_t size)
{
    size_t left = cache->segment_size - offset_of(cache, cache->head);
    size_t skipped = left < size ? left : 0;
    ring_make_room(cache, skipped + size);
    if (skipped > 0) {
        *row_at(cache, cache->head) =
            (struct row){.value_size = (uint32_t)(skipped - sizeof(struct row))};
        cache->head += skipped;
    }
    if (offset_of(cache, cache->head) == 0) {
        TORC_ASSERT(*segment_at(cache, cache->head) == NULL);
        *segment_at(cache, cache->head) = base_alloc(cache->allocator, cache->segment_size);
    }
    struct row *row = row_at(cache, cache->head);
    cache->head += size;
    return row;
}

static void row_keep(struct cache *cache, uint64_t hash, struct base_bytes key,
                     struct base_bytes value)
{
    size_t size = row_size(key.size, value.size);
    if (cache->values_out > 0 || size > cache->row_size_max)
        return;
    while (cache->table.count >= cache->count_max)
        row_pop(cache);
    struct row *row = row_push(cache, size);
    *row = (struct row){
        .hash = hash, .key_size = (uint32_t)key.size, .value_size = (uint32_t)value.size};
    memcpy(row->bytes, key.data, key.size);
    if (value.size > 0)
        memcpy(row->bytes + key.size, value.data, value.size);
    base_hash_table_add(&cache->table, hash, base_hash_number(cache->head - size));
    ++*prefix_count(cache, key);
    cache->live_size += size;
}

/* ---- Pieces ---- */

static bool is_piece(struct base_bytes key)
{
    return key.size > 0 && key.data[0] == STORE_CACHE_PIECE_SPACE;
}

static void piece_keep(struct cache *cache, struct base_bytes key, struct base_bytes value)
{
    size_t size = store_piece_size(key, value);
    if (size > cache->size_max / ROW_SHARE)
        return;
    while (!has_room(cache, size)) {
        if (cache->pieces.size + size > cache->size_max / PIECES_SHARE)
            store_piece_cache_evict(&cache->pieces);
        else if (cache->values_out == 0)
            row_pop(cache);
        else
            return;
    }
    store_piece_cache_add(&cache->pieces, key, value, cache->head);
}

static enum torc_status piece_try_get(struct cache *cache, struct store_hold *hold,
                                      struct base_bytes key, struct store_value *ret_value)
{
    if (store_piece_cache_get(&cache->pieces, key, cache->head, ret_value)) {
        cache->hits++;
        return TORC_OK;
    }
    cache->misses++;
    enum torc_status status = store_kv_try_get(cache->below, hold, key, ret_value);
    if (status == TORC_OK)
        piece_keep(cache, key, ret_value->bytes);
    return status;
}

/* ---- The store ---- */

static void value_give_back(void *handle)
{
    struct cache *cache = handle;
    TORC_ASSERT(cache->values_out > 0);
    cache->values_out--;
}

static void cache_expect(struct store_kv *kv, struct base_bytes key)
{
    struct cache *cache = cache_of(kv);
    if (cache->expected_count == EXPECTED_MAX)
        return;
    uint64_t hash = base_hash_seeded(key, cache->seed);
    base_hash_table_prefetch(&cache->table, hash);
    cache->expected[cache->expected_count++] = hash;
}

/* Only its slot tells where a row is. So the rows are loaded later than the slots, at the first read. */
static void expected_load(struct cache *cache)
{
    for (size_t i = 0; i < cache->expected_count; i++) {
        struct base_hash_search search = base_hash_table_search(&cache->table, cache->expected[i]);
        if (!base_hash_search_next(&search))
            continue;
        size_t rest = cache->segment_size - offset_of(cache, search.item.number);
        base_prefetch(row_at(cache, search.item.number),
                      rest < EXPECTED_SIZE ? rest : EXPECTED_SIZE);
    }
    cache->expected_count = 0;
}

static enum torc_status cache_try_get(struct store_kv *kv, struct store_hold *hold,
                                      struct base_bytes key, struct store_value *ret_value)
{
    struct cache *cache = cache_of(kv);
    if (hold != NULL && hold->reads_later) /* Only the fetcher keeps a row for certain. */
        return store_kv_try_get(cache->below, hold, key, ret_value);
    if (is_piece(key))
        return piece_try_get(cache, hold, key, ret_value);
    uint64_t hash = base_hash_seeded(key, cache->seed);
    uint64_t position;
    expected_load(cache);
    if (table_find(cache, hash, key, &position)) {
        const struct row *row = row_at(cache, position);
        cache->hits++;
        cache->values_out++;
        *ret_value = (struct store_value){base_bytes_of(row->bytes + key.size, row->value_size),
                                          value_give_back, cache};
        return TORC_OK;
    }
    cache->misses++;
    enum torc_status status = store_kv_try_get(cache->below, hold, key, ret_value);
    if (status == TORC_OK)
        row_keep(cache, hash, key, ret_value->bytes);
    return status;
}

static enum torc_status cache_get(struct store_kv *kv, const struct store_snapshot *snapshot,
                                  struct base_bytes key, struct store_value *ret_value)
{
    return snapshot != NULL ? store_kv_get(cache_of(kv)->below, snapshot, key, ret_value)
                            : cache_try_get(kv, NULL /* hold */, key, ret_value);
}

static enum torc_status cache_get_flushed(struct store_kv *kv, struct base_bytes key,
                                          struct store_value *ret_value)
{
    return store_kv_get_flushed(cache_of(kv)->below, key, ret_value);
}

/* Updates a cached row after a write. Overwrites the value in place if the size is the same and no
 * caller holds a value. */
static void row_update(struct cache *cache, struct base_bytes key, struct base_bytes value)
{
    uint64_t position;
    if (is_piece(key)) {
        if (store_piece_cache_write(&cache->pieces, key, value))
            piece_keep(cache, key, value);
        return;
    }
    if (*prefix_count(cache, key) > 0 &&
        table_find(cache, base_hash_seeded(key, cache->seed), key, &position)) {
        struct row *row = row_at(cache, position);
        /* A value that grows by a few bytes often still fits. A new row would push another one out. */
        if (value.data != NULL && cache->values_out == 0 &&
            row_size(key.size, value.size) == row_size(key.size, row->value_size)) {
            row->value_size = (uint32_t)value.size;
            memcpy(row->bytes + key.size, value.data, value.size);
            return;
        }
        cache->deleted_size += value.data == NULL ? row_size(key.size, row->value_size) : 0;
        table_remove(cache, position);
    }
    if (value.data != NULL && cache->should_keep != NULL &&
        cache->should_keep(cache->should_keep_context, key))
        row_keep(cache, base_hash_seeded(key, cache->seed), key, value);
}

static enum torc_status cache_write(struct store_kv *kv, const struct store_batch *batch)
{
    struct cache *cache = cache_of(kv);
    enum torc_status status = store_kv_write(cache->below, batch);
    if (status != TORC_OK)
        return status;
    struct base_bytes key, value;
    /* Loaded together, the rows arrive from memory in about the time of a few. */
    for (size_t ahead = 0, cursor = 0; cursor < store_batch_count(batch);) {
        for (int i = 0; i < UPDATED_TOGETHER && store_batch_next(batch, &ahead, &key, &value);
             i++) {
            if (*prefix_count(cache, key) > 0)
                cache_expect(kv, key);
        }
        expected_load(cache);
        while (cursor < ahead && store_batch_next(batch, &cursor, &key, &value))
            row_update(cache, key, value);
    }
    return TORC_OK;
}

static struct store_snapshot *cache_snapshot(struct store_kv *kv)
{
    return store_kv_snapshot(cache_of(kv)->below);
}

static void cache_snapshot_release(struct store_kv *kv, struct store_snapshot *snapshot)
{
    store_snapshot_release(cache_of(kv)->below, snapshot);
}

/* Returns an iterator of the store below, which then works without the cache. */
static struct store_iterator *cache_iterate(struct store_kv *kv,
                                            const struct store_snapshot *snapshot,
                                            struct base_bytes first, struct base_bytes end)
{
    return store_kv_iterate(cache_of(kv)->below, snapshot, first, end);
}

/* A load writes only keys without a row, and the cache does not remember that a key has none. */
static struct store_load *cache_load(struct store_kv *kv)
{
    return store_kv_load(cache_of(kv)->below);
}

static void cache_flush(struct store_kv *kv)
{
    store_kv_flush(cache_of(kv)->below);
}

static size_t cache_unflushed_size(struct store_kv *kv)
{
    return store_kv_unflushed_size(cache_of(kv)->below);
}

static void cache_close(struct store_kv *kv)
{
    struct cache *cache = cache_of(kv);
    TORC_ASSERT(cache->values_out == 0);
    base_hash_table_fini(&cache->table);
    store_piece_cache_fini(&cache->pieces);
    segments_free(cache);
    base_free(cache->allocator, cache->segments, cache->segment_count * sizeof(*cache->segments));
    base_free(cache->allocator, cache, sizeof(*cache));
}

static const struct store_kv_table cache_table = {
    .get = cache_get,
    .try_get = cache_try_get,
    .expect = cache_expect,
    .get_flushed = cache_get_flushed,
    .write = cache_write,
    .snapshot = cache_snapshot,
    .snapshot_release = cache_snapshot_release,
    .iterate = cache_iterate,
    .load = cache_load,
    .flush = cache_flush,
    .unflushed_size = cache_unflushed_size,
    .close = cache_close,
};

static void ring_init(struct cache *cache)
{
    size_t share = cache->size_max / ROW_SHARE;
    cache->row_size_max = share < ROW_SIZE_MAX ? share : ROW_SIZE_MAX;
    cache->segment_size = cache->segment_count = 1;
    while (cache->segment_size < cache->row_size_max ||
           (cache->segment_size < SEGMENT_SIZE_MAX &&
            cache->segment_size < cache->size_max / SEGMENT_SHARE)) {
        cache->segment_size *= 2;
        cache->segment_bits++;
    }
    /* The first and the last segment are used only in part. */
    while (cache->segment_count < cache->size_max / cache->segment_size + 2)
        cache->segment_count *= 2;
    cache->segments =
        base_alloc_zero(cache->allocator, cache->segment_count * sizeof(*cache->segments));
}

struct store_kv *store_cache_new(const struct base_allocator *allocator, struct store_kv *below,
                                 size_t size_max, uint64_t seed)
{
    TORC_ASSERT(size_max >= STORE_CACHE_SIZE_MIN);
    struct cache *cache = base_alloc_zero(allocator, sizeof(*cache));
    cache->kv.table = &cache_table;
    cache->kv.filter = below->filter;
    cache->allocator = allocator;
    cache->below = below;
    cache->seed = seed;
    cache->size_max = size_max;
    ring_init(cache);
    cache->pieces = store_piece_cache_empty(allocator, seed);
    cache->count_max = COUNT_MAX_MIN;
    while (2 * cache->count_max < size_max / ROW_SIZE_USUAL)
        cache->count_max *= 2;
    cache->table = base_hash_table_empty(allocator);
    base_hash_table_reserve(&cache->table, cache->count_max);
    return &cache->kv;
}

void store_cache_shrink(struct store_kv *kv)
{
    struct cache *cache = cache_of(kv);
    TORC_ASSERT(kv->table == &cache_table);
    uint64_t used_size = cache->head - cache->tail;
    if (cache->values_out > 0 || cache->deleted_size < SHRINK_SIZE_MIN ||
        cache->deleted_size < used_size / 2 || cache->live_size > used_size / 4)
        return;
    /* To move the remaining rows together would block the loop thread. */
    segments_free(cache);
    base_hash_table_fini(&cache->table); /* It grows again with the rows. */
    memset(cache->prefix_counts, 0, sizeof(cache->prefix_counts));
    cache->head = cache->tail = (cache->head | (cache->segment_size - 1)) + 1;
    cache->live_size = cache->deleted_size = 0;
}

void store_cache_keep_written(struct store_kv *kv,
                              bool (*should_keep)(void *context, struct base_bytes key),
                              void *context)
{
    struct cache *cache = cache_of(kv);
    TORC_ASSERT(kv->table == &cache_table);
    cache->should_keep = should_keep;
    cache->should_keep_context = context;
}

void store_cache_stats(const struct store_kv *kv, struct store_cache_stats *ret_stats)
{
    const struct cache *cache = (const struct cache *)kv;
    TORC_ASSERT(kv->table == &cache_table);
    *ret_stats = (struct store_cache_stats){cache->hits, cache->misses,
                                            cache->table.count + cache->pieces.table.count,
                                            cache->head - cache->tail + cache->pieces.size};
}
