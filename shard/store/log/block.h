/*
 * shard/store/log/block -- the header of each block in the log, called its stamp. Recovery uses it to tell
 * whether a block is current (written since its segment was last reused), stale (written earlier,
 * or never), corrupt or misplaced.
 *
 * The device writes a block atomically, so a crash leaves it either current or stale. Anything else
 * was changed by something other than a crash, and is damage.
 */
#ifndef TORC_SHARD_STORE_LOG_BLOCK_H
#define TORC_SHARD_STORE_LOG_BLOCK_H

#include <stddef.h>
#include <stdint.h>

/* Size of the stamp at the front of each block. Records fill the rest. */
enum { STORE_BLOCK_STAMP_SIZE = 40 };

struct store_block_stamp {
    uint64_t generation; /* Number of the segment, which is never used twice. */
    uint64_t batch;
    uint32_t number; /* Index of the block in its segment. */
    uint32_t place;  /* Index of the block in its batch. */
    uint32_t length; /* Bytes of records in the whole batch. */
};

enum store_block_state {
    STORE_BLOCK_CURRENT,
    STORE_BLOCK_STALE,
    STORE_BLOCK_CORRUPT,   /* It may have been current or stale. */
    STORE_BLOCK_MISPLACED, /* It is whole and not from an earlier use, but belongs elsewhere. */
};

/* Writes the stamp over the first bytes of the block. The block's records must be in place, since
 * the checksum covers them. `seed` is the log's. */
void store_block_seal(uint8_t *block, size_t block_size, uint64_t seed,
                      const struct store_block_stamp *stamp);

/* Classifies the block found at index `number` of segment `generation`. Writes *ret_stamp only for
 * a current block; its generation and number are then the given ones. */
enum store_block_state store_block_classify(const uint8_t *block, size_t block_size, uint64_t seed,
                                            uint64_t generation, uint32_t number,
                                            struct store_block_stamp *ret_stamp);

#endif /* TORC_SHARD_STORE_LOG_BLOCK_H */
