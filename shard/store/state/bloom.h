/*
 * shard/store/state/bloom -- a Bloom filter of a fixed size, for shard/store/state/filter.c.
 *
 * All bits of a hash are in one block of 64 bytes, one in each of its words. So a search costs one miss of
 * the CPU's cache. With 10 bits for each hash, about 1 % of the other hashes seem to be present.
 */
#ifndef TORC_SHARD_STORE_STATE_BLOOM_H
#define TORC_SHARD_STORE_STATE_BLOOM_H

#include <stdint.h>

#include "lib/base/alloc.h"

enum { STORE_BLOOM_BLOCK_SIZE = 64 };

/* Open, so that it can be embedded. Only bloom.c changes the fields. */
struct store_bloom {
    const struct base_allocator *allocator;
    uint64_t *words; /* NULL: the filter is empty. */
    /* A bit for each 4 KiB of `words`, which are zeroed at their first use. To zero hundreds of MiB at once
     * would block the loop thread. */
    uint8_t *zeroed;
    uint64_t block_count;
    uint64_t bit_count, set_count;
};

/* Takes no memory until the first hash is added. `size` must be at least one block. */
struct store_bloom store_bloom_empty(const struct base_allocator *allocator, size_t size);
/* Forgets all hashes, and frees the memory. The filter may be used again. */
void store_bloom_clear(struct store_bloom *bloom);

/* The blocks of several hashes arrive from memory in about the time of one. */
void store_bloom_add(struct store_bloom *bloom, const uint64_t *hashes, size_t count);
/* False: the hash was not added since the filter was last empty. */
bool store_bloom_may_have(const struct store_bloom *bloom, uint64_t hash);

#endif /* TORC_SHARD_STORE_STATE_BLOOM_H */
