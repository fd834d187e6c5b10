#include "shard/store/state/piece_cache.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"

enum {
    CLASSES_PER_DOUBLING = 4, /* jemalloc rounds a size up to one of these classes. */
    SLOTS_PER_PIECE = 4,      /* The table is at least a quarter full when it has grown. */
};

struct store_piece {
    const struct base_allocator *allocator;
    struct store_piece *older, *newer;
    uint64_t hash, used_at;
    uint32_t references; /* The cache, and the values that callers hold. */
    uint32_t key_size, value_size;
    uint8_t bytes[]; /* The key, then the value. */
};

static struct base_bytes key_of(const struct store_piece *piece)
{
    return base_bytes_of(piece->bytes, piece->key_size);
}

static struct base_bytes value_of(const struct store_piece *piece)
{
    return base_bytes_of(piece->bytes + piece->key_size, piece->value_size);
}

size_t store_piece_size(struct base_bytes key, struct base_bytes value)
{
    size_t size = sizeof(struct store_piece) + key.size + value.size, step = 1;
    while (step * 2 * CLASSES_PER_DOUBLING < size)
        step *= 2;
    return (size + step - 1) / step * step + SLOTS_PER_PIECE * sizeof(struct base_hash_slot);
}

static void piece_release(void *handle)
{
    struct store_piece *piece = handle;
    TORC_ASSERT(piece->references > 0);
    if (--piece->references == 0)
        base_free(piece->allocator, piece, sizeof(*piece) + piece->key_size + piece->value_size);
}

static void list_remove(struct store_piece_cache *cache, const struct store_piece *piece)
{
    *(piece->older != NULL ? &piece->older->newer : &cache->oldest) = piece->newer;
    *(piece->newer != NULL ? &piece->newer->older : &cache->newest) = piece->older;
}

static void list_append(struct store_piece_cache *cache, struct store_piece *piece, uint64_t now)
{
    piece->used_at = now;
    piece->older = cache->newest;
    piece->newer = NULL;
    *(cache->newest != NULL ? &cache->newest->newer : &cache->oldest) = piece;
    cache->newest = piece;
}

static struct store_piece *piece_find(const struct store_piece_cache *cache, struct base_bytes key)
{
    if (cache->table.count == 0)
        return NULL;
    struct base_hash_search search =
        base_hash_table_search(&cache->table, base_hash_seeded(key, cache->seed));
    while (base_hash_search_next(&search)) {
        if (base_bytes_equal(key_of(search.item.pointer), key))
            return search.item.pointer;
    }
    return NULL;
}

static void piece_drop(struct store_piece_cache *cache, struct store_piece *piece)
{
    bool removed = base_hash_table_remove(&cache->table, piece->hash, base_hash_pointer(piece));
    TORC_ASSERT(removed);
    list_remove(cache, piece);
    cache->size -= store_piece_size(key_of(piece), value_of(piece));
    piece_release(piece);
}

struct store_piece_cache store_piece_cache_empty(const struct base_allocator *allocator,
                                                 uint64_t seed)
{
    return (struct store_piece_cache){.table = base_hash_table_empty(allocator), .seed = seed};
}

void store_piece_cache_fini(struct store_piece_cache *cache)
{
    while (cache->oldest != NULL)
        store_piece_cache_evict(cache);
    TORC_ASSERT(cache->size == 0);
    base_hash_table_fini(&cache->table);
}

bool store_piece_cache_get(struct store_piece_cache *cache, struct base_bytes key, uint64_t now,
                           struct store_value *ret_value)
{
    struct store_piece *piece = piece_find(cache, key);
    if (piece == NULL)
        return false;
    list_remove(cache, piece);
    list_append(cache, piece, now);
    piece->references++;
    *ret_value = (struct store_value){value_of(piece), piece_release, piece};
    return true;
}

void store_piece_cache_add(struct store_piece_cache *cache, struct base_bytes key,
                           struct base_bytes value, uint64_t now)
{
    const struct base_allocator *allocator = cache->table.allocator;
    TORC_ASSERT(key.size <= UINT32_MAX && value.size <= UINT32_MAX);
    struct store_piece *piece = base_alloc(allocator, sizeof(*piece) + key.size + value.size);
    *piece = (struct store_piece){.allocator = allocator,
                                  .hash = base_hash_seeded(key, cache->seed),
                                  .references = 1,
                                  .key_size = (uint32_t)key.size,
                                  .value_size = (uint32_t)value.size};
    memcpy(piece->bytes, key.data, key.size);
    if (value.size > 0)
        memcpy(piece->bytes + key.size, value.data, value.size);
    base_hash_table_add(&cache->table, piece->hash, base_hash_pointer(piece));
    list_append(cache, piece, now);
    cache->size += store_piece_size(key, value);
}

bool store_piece_cache_write(struct store_piece_cache *cache, struct base_bytes key,
                             struct base_bytes value)
{
    struct store_piece *piece = piece_find(cache, key);
    if (piece == NULL)
        return false;
    if (value.data != NULL && value.size == piece->value_size && piece->references == 1) {
        memcpy(piece->bytes + key.size, value.data, value.size);
        return false;
    }
    piece_drop(cache, piece);
    return value.data != NULL;
}

uint64_t store_piece_cache_oldest_use(const struct store_piece_cache *cache)
{
    return cache->oldest != NULL ? cache->oldest->used_at : UINT64_MAX;
}

void store_piece_cache_evict(struct store_piece_cache *cache)
{
    TORC_ASSERT(cache->oldest != NULL);
    piece_drop(cache, cache->oldest);
}
