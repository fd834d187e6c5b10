/*
 * shard/store/state/cache -- a store_kv in front of another one that keeps recently read and written rows in
 * memory.
 *
 * RocksDB caches blocks of its files, but each compaction replaces files. On a node with many
 * writes, most cached blocks become useless every few seconds. A read then costs a copy from the
 * page cache, a checksum and the decompression of an LZ4 block. Rows in this cache survive
 * compactions.
 *
 * The guarantees of shard/store/state/kv.h hold. Only reads of the newest state use the cache. A write first
 * goes to the store below and then updates or removes the changed rows here. Snapshots, iterators
 * and flushes are those of the store below.
 *
 * The cache evicts rows in the order in which they were added. They are in a ring buffer, with a
 * hash table as index (Lim et al., MICA, NSDI 2014, section 4.3: circular log).
 *
 * The pieces of split values are kept apart (piece_cache.h), because a few large values would turn the
 * ring over. They may take a quarter of the memory from the ring, and use whatever the ring leaves free.
 * Only a read adds a piece. A write needs no old piece, so it only keeps the cached ones up to date.
 */
#ifndef TORC_SHARD_STORE_STATE_CACHE_H
#define TORC_SHARD_STORE_STATE_CACHE_H

#include "lib/base/counters.h"
#include "shard/store/state/kv.h"

/* Makes a cache in front of `below`. Close the cache before `below`, and write to `below` only
 * through the cache.
 *
 * `seed` is the seed of the hash table, so that clients cannot choose keys that collide. Rows and pieces take
 * at most size_max bytes, which must be at least STORE_CACHE_SIZE_MIN. The table takes up to a
 * quarter of that in addition, and the unused ends of the ring up to 512 KiB.
 *
 * Nothing larger than an eighth of size_max is cached, and only pieces may be larger than 64 KiB.
 * RocksDB's block cache serves such rows, and evicting enough rows for one of them would block the
 * loop thread. */
struct store_kv *store_cache_new(const struct base_allocator *allocator, struct store_kv *below,
                                 size_t size_max, uint64_t seed);

enum {
    STORE_CACHE_SIZE_MIN = 4096,
    /* A write costs less if no cached key begins with the same bytes. In a node's keys they name the
     * group, so this spares followers the search. */
    STORE_CACHE_PREFIX_SIZE = 5,
    STORE_CACHE_PIECE_SPACE = 'b', /* The first byte of a piece's key. */
};

/* Empties the cache and gives its memory back to the allocator, if most of its rows were deleted. Call
 * it about once a second. */
void store_cache_shrink(struct store_kv *kv);

/* From now on, also caches rows when they are written, if `should_keep` returns true for the key.
 * Before this call, only reads add rows. The function is never asked about a piece. It is called at most once per put, during the
 * write, and must not call the store. Borrows `context` until the last write. */
void store_cache_keep_written(struct store_kv *kv,
                              bool (*should_keep)(void *context, struct base_bytes key),
                              void *context);

/* clang-format off */
#define STORE_CACHE_STATS(X)                                                                       \
    X(hits, NULL, TOTAL, "reads", "Reads of the newest state that the cache answered.")            \
    X(misses, NULL, TOTAL, "reads", "Reads of the newest state that it did not answer.")           \
    X(rows, NULL, GAUGE, "rows", "Rows in the cache.")                                             \
    X(bytes, NULL, GAUGE, "bytes", "Memory of its rows, also of outdated ones, without its index.")
/* clang-format on */

struct store_cache_stats {
    STORE_CACHE_STATS(BASE_COUNTER_FIELD)
};
void store_cache_stats(const struct store_kv *kv, struct store_cache_stats *ret_stats);

#endif /* TORC_SHARD_STORE_STATE_CACHE_H */
