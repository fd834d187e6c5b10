/*
 * A copy of shard/store/log/block.c without one of its checks. The log's crash test links it in place of the
 * original and must fail. UNCHECKED_HASH accepts a stamp whatever its hash. UNCHECKED_GENERATION
 * treats a block from an earlier use of the segment as current.
 */
#define store_block_classify store_block_classify_checked
#include "shard/store/log/block.c"
#undef store_block_classify

enum store_block_state store_block_classify(const uint8_t *block, size_t block_size, uint64_t seed,
                                            uint64_t generation, uint32_t number,
                                            struct store_block_stamp *ret_stamp);

enum store_block_state store_block_classify(const uint8_t *block, size_t block_size, uint64_t seed,
                                            uint64_t generation, uint32_t number,
                                            struct store_block_stamp *ret_stamp)
{
#ifdef UNCHECKED_HASH
    (void)seed;
    if (all_zero(block, block_size) || base_get_le64(block + AT_GENERATION) < generation)
        return STORE_BLOCK_STALE;
    (void)number;
#else
    enum store_block_state state =
        store_block_classify_checked(block, block_size, seed, generation, number, ret_stamp);
    if (state != STORE_BLOCK_STALE || all_zero(block, block_size))
        return state;
#endif
    *ret_stamp = (struct store_block_stamp){
        .generation = base_get_le64(block + AT_GENERATION),
        .batch = base_get_le64(block + AT_BATCH),
        .number = base_get_le32(block + AT_NUMBER),
        .place = base_get_le32(block + AT_PLACE),
        .length = base_get_le32(block + AT_LENGTH),
    };
    return STORE_BLOCK_CURRENT;
}
