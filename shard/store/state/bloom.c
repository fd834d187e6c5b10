#include "shard/store/state/bloom.h"

#include <string.h>

#include "lib/base/assert.h"

enum { BLOCK_WORDS = STORE_BLOOM_BLOCK_SIZE / 8, PAGE_BLOCKS = 4096 / STORE_BLOOM_BLOCK_SIZE };

struct store_bloom store_bloom_empty(const struct base_allocator *allocator, size_t size)
{
    uint64_t block_count = size / STORE_BLOOM_BLOCK_SIZE;
    TORC_ASSERT(block_count > 0 && block_count <= UINT32_MAX);
    return (struct store_bloom){.allocator = allocator,
                                .block_count = block_count,
                                .bit_count = block_count * STORE_BLOOM_BLOCK_SIZE * 8};
}

static size_t zeroed_size(const struct store_bloom *bloom)
{
    return bloom->block_count / PAGE_BLOCKS / 8 + 1;
}

void store_bloom_clear(struct store_bloom *bloom)
{
    base_free(bloom->allocator, bloom->words, bloom->block_count * STORE_BLOOM_BLOCK_SIZE);
    base_free(bloom->allocator, bloom->zeroed, zeroed_size(bloom));
    bloom->words = NULL;
    bloom->zeroed = NULL;
    bloom->set_count = 0;
}

static uint64_t block_of(const struct store_bloom *bloom, uint64_t hash)
{
    return (hash >> 32) * bloom->block_count >> 32;
}

/* The hashes of one block share their high bits. The multiplication mixes the low bits into those. */
static unsigned bit_of(uint64_t hash, unsigned word)
{
    return (unsigned)(hash * UINT64_C(0x9e3779b97f4a7c15) >> (58 - 6 * word)) & 63;
}

static bool is_zeroed(const struct store_bloom *bloom, uint64_t page)
{
    return (bloom->zeroed[page / 8] >> page % 8 & 1) != 0;
}

static void page_zero(struct store_bloom *bloom, uint64_t page)
{
    uint64_t first = page * PAGE_BLOCKS, rest = bloom->block_count - first;
    memset(bloom->words + first * BLOCK_WORDS, 0,
           (rest < PAGE_BLOCKS ? rest : PAGE_BLOCKS) * STORE_BLOOM_BLOCK_SIZE);
    bloom->zeroed[page / 8] |= (uint8_t)(1u << page % 8);
}

static void hash_add(struct store_bloom *bloom, uint64_t hash)
{
    uint64_t block = block_of(bloom, hash), set_count = 0;
    uint64_t *words = bloom->words + block * BLOCK_WORDS;
    if (!is_zeroed(bloom, block / PAGE_BLOCKS))
        page_zero(bloom, block / PAGE_BLOCKS);
    for (unsigned i = 0; i < BLOCK_WORDS; i++) {
        set_count += ~words[i] >> bit_of(hash, i) & 1;
        words[i] |= UINT64_C(1) << bit_of(hash, i);
    }
    bloom->set_count += set_count;
}

void store_bloom_add(struct store_bloom *bloom, const uint64_t *hashes, size_t count)
{
    if (count > 0 && bloom->words == NULL) {
        bloom->words = base_alloc(bloom->allocator, bloom->block_count * STORE_BLOOM_BLOCK_SIZE);
        bloom->zeroed = base_alloc_zero(bloom->allocator, zeroed_size(bloom));
    }
    for (size_t i = 0; i < count; i++)
        __builtin_prefetch(bloom->words + block_of(bloom, hashes[i]) * BLOCK_WORDS);
    for (size_t i = 0; i < count; i++)
        hash_add(bloom, hashes[i]);
}

bool store_bloom_may_have(const struct store_bloom *bloom, uint64_t hash)
{
    uint64_t block = block_of(bloom, hash);
    if (bloom->words == NULL || !is_zeroed(bloom, block / PAGE_BLOCKS))
        return false;
    for (unsigned i = 0; i < BLOCK_WORDS; i++) {
        if ((bloom->words[block * BLOCK_WORDS + i] >> bit_of(hash, i) & 1) == 0)
            return false;
    }
    return true;
}
