/*
 * shard/store/log/superblock -- the identity of a node and the position of its log, stored in two copies.
 *
 * An update writes and syncs one copy, then the other, and the node acts on it only after both. So
 * one copy is always intact, and falling back to the older copy forgets nothing that the node has
 * acted on. docs/adr/0001-log-format.md has the layout.
 */
#ifndef TORC_SHARD_STORE_LOG_SUPERBLOCK_H
#define TORC_SHARD_STORE_LOG_SUPERBLOCK_H

#include <stdint.h>

#include "lib/base/status.h"
#include "shard/store/log/device.h"

enum {
    STORE_ID_SIZE = 16,           /* Size of a storage id or cluster id in bytes. */
    STORE_SUPERBLOCK_VERSION = 1, /* Version of the layout. A higher one gives TORC_NEWER. */
    STORE_BLOCK_SIZE_MIN = 128,   /* Limits on the block and segment sizes in a superblock. */
    STORE_BLOCK_SIZE_MAX = 65536,
    STORE_SEGMENT_BLOCKS_MIN = 4,
};

/* A position between two batches of the log. Segment 0: the log is empty. */
struct store_position {
    uint64_t segment; /* Number of the segment, which is also its number on the device. */
    uint64_t batch;   /* The last batch before the position. */
    uint32_t block;   /* Index of the first block after that batch. */
};

struct store_superblock {
    uint8_t storage_id[STORE_ID_SIZE]; /* Random, made by `torc-shard format`, never used twice. */
    uint8_t cluster_id[STORE_ID_SIZE];
    uint32_t node;
    uint32_t incarnation;           /* Every start raises it before the node sends anything. */
    uint32_t feature_level;         /* Feature level of the stored data. */
    uint32_t block_size;            /* Bytes that the device writes atomically. A power of two. */
    uint64_t segment_size;          /* In bytes. A multiple of block_size. */
    uint64_t lease_max_ms;          /* The longest lease that the node has ever granted. */
    uint64_t oldest;                /* The oldest live segment. 0 if the log is empty. */
    struct store_position position; /* Everything before it is synced. */
    uint64_t sequence;              /* Every update raises it by one. */
};

/* True if block_size and segment_size are in range and fit together. */
bool store_superblock_geometry_valid(const struct store_superblock *superblock);

/* Writes STORE_SUPERBLOCK_SIZE bytes. */
void store_superblock_encode(const struct store_superblock *superblock, uint8_t *bytes);
/* TORC_MALFORMED: the bytes are not an intact superblock. TORC_NEWER: they are an intact one with a
 * newer layout. */
enum torc_status store_superblock_decode(const uint8_t *bytes, struct store_superblock *ret);

/*
 * Writes the first superblock of an empty device. `superblock` has the ids, the node and the sizes;
 * the function sets the other fields. TORC_EXISTS: the device has a segment or a superblock copy;
 * nothing changed. TORC_INVALID: the sizes are out of range. TORC_IO.
 */
enum torc_status store_superblock_format(const struct store_device *device,
                                         struct store_superblock *superblock);

/*
 * Reads both copies, chooses the newer intact one, and writes it to both copies again. That makes
 * it durable: the copy that was read may have been only in the page cache. *ret_repaired: a copy
 * was missing or damaged. TORC_NOT_FOUND: there is no copy. TORC_DAMAGED: no copy is intact.
 * TORC_NEWER, TORC_IO.
 */
enum torc_status store_superblock_load(const struct store_device *device,
                                       struct store_superblock *ret_superblock, bool *ret_repaired);

/* Raises the sequence and writes both copies durably. TORC_IO: the outcome is unknown, and the
 * caller must stop. */
enum torc_status store_superblock_update(const struct store_device *device,
                                         struct store_superblock *superblock);

#endif /* TORC_SHARD_STORE_LOG_SUPERBLOCK_H */
