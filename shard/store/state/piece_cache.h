/*
 * shard/store/state/piece_cache -- the part of the row cache (cache.h) that keeps the pieces of split values.
 *
 * Each piece is an allocation of its own, and they are in a list by their last use. So a piece gives its
 * memory back as soon as it is deleted, and a caller may hold a piece while others come and go. cache.c
 * decides how much memory the pieces get.
 */
#ifndef TORC_SHARD_STORE_STATE_PIECE_CACHE_H
#define TORC_SHARD_STORE_STATE_PIECE_CACHE_H

#include "lib/base/hash_table.h"
#include "shard/store/state/kv.h"

/* Open, so that it can be embedded. Only piece_cache.c changes the fields. */
struct store_piece_cache {
    struct base_hash_table table;
    struct store_piece *oldest, *newest;
    uint64_t seed;
    size_t size; /* The sum of store_piece_size over the cached pieces. */
};

struct store_piece_cache store_piece_cache_empty(const struct base_allocator *allocator,
                                                 uint64_t seed);
/* Pieces that callers hold stay valid until they are released. */
void store_piece_cache_fini(struct store_piece_cache *cache);

/* The memory that a cached piece takes, with the allocator's rounding and its share of the table. */
size_t store_piece_size(struct base_bytes key, struct base_bytes value);

/* Returns false if the piece is not cached. `now` is any clock that never falls. */
bool store_piece_cache_get(struct store_piece_cache *cache, struct base_bytes key, uint64_t now,
                           struct store_value *ret_value);
/* The piece must not be cached. */
void store_piece_cache_add(struct store_piece_cache *cache, struct base_bytes key,
                           struct base_bytes value, uint64_t now);
/* Call it for each write of a piece. value.data NULL: the piece is deleted. Returns true if the cache had
 * the piece and has dropped it, because the new value does not fit in its place. */
bool store_piece_cache_write(struct store_piece_cache *cache, struct base_bytes key,
                             struct base_bytes value);

/* When the oldest piece was last used. UINT64_MAX: the cache is empty. */
uint64_t store_piece_cache_oldest_use(const struct store_piece_cache *cache);
/* Drops the oldest piece. There must be one. */
void store_piece_cache_evict(struct store_piece_cache *cache);

#endif /* TORC_SHARD_STORE_STATE_PIECE_CACHE_H */
