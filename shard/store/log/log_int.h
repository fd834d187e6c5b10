/*
 * shard/store/log/log_int -- what the source files of the log share: log.c (append, read), log_batch.c
 * (records in blocks), log_recover.c (open), log_recycle.c (trim, reuse of segments).
 */
#ifndef TORC_SHARD_STORE_LOG_LOG_INT_H
#define TORC_SHARD_STORE_LOG_LOG_INT_H

#include "shard/store/log/block.h"
#include "shard/store/log/log.h"
#include "shard/store/log/log_index.h"

/* Spare segments that the log keeps beyond the configured number. Starting a new segment takes a
 * spare, and freeing an old one adds a spare. Without this reserve, the log would remove a segment
 * and create another one each time. */
enum { STORE_LOG_SPARE_SLACK = 2 };

/* Copying the needed records out of a segment always pays if they are at most this fraction of
 * it, and at most so many bytes. Appends wait while the log reads them from the disk one by one. More
 * are mostly entries that the next flush lets go anyway. */
enum { STORE_LOG_COPY_CHEAP = 8, STORE_LOG_COPY_CHEAP_SIZE = 256 << 10 };

struct store_log_geometry {
    /* Seed of block checksums, derived from the storage id. So blocks of another node are corrupt
     * here. */
    uint64_t seed;
    uint64_t segment_size;
    uint32_t block_size;
    uint32_t block_room;     /* Bytes of records that fit into one block. */
    uint32_t segment_blocks; /* Includes block 0, the segment's header. */
};

struct store_log {
    struct store_log_config config;
    struct store_log_geometry geometry;
    const struct store_device *device;
    const struct base_allocator *allocator;
    struct store_superblock *superblock;
    struct store_log_index index;
    struct store_position position; /* Where the next batch goes. Everything before it is synced. */
    uint64_t *spares;               /* Segments on the device that are not live. */
    size_t spare_count;
    size_t spare_capacity;
    uint64_t next_segment;  /* Above all segment numbers that were ever on the device. */
    uint64_t preparing;     /* Number of the segment that is being made. 0: none. */
    uint64_t prepared_size; /* Bytes of it that exist. */
    bool lacks_room;        /* The last piece did not fit on the disk. */
    uint32_t extra_spares;  /* See store_log_keep_spares. */
    /* The configured maximum, or the largest recovered record if that is larger. */
    uint32_t batch_size_max;
    uint8_t *blocks; /* Aligned buffer of batch_blocks_max + 1 blocks, in which a batch is built. */
    uint8_t *blocks_memory; /* The allocated memory that contains `blocks`. */
    uint32_t batch_blocks_max;
    uint8_t *scratch; /* Blocks that were read back. */
    size_t scratch_capacity;
    uint64_t appends;
    uint64_t syncs;
    uint64_t copied_records;
    uint64_t torn_batches;
    uint64_t damaged_segment; /* The newest one in which recovery has found damage. 0: none. */
    bool failed;              /* A write or sync failed, so the contents of the disk are unknown. */
};

/* Contents of a segment's header block. The batch in its stamp is the last one before the
 * segment. */
struct store_log_segment_header {
    uint64_t previous;     /* The segment before this one. 0: none. */
    uint64_t oldest;       /* The oldest live segment when this one was started. */
    uint32_t previous_end; /* Index of the first unused block of the previous segment. */
};

/* --- log_batch.c: writes records into blocks and reads them back. --- */

/* Builds a batch in `blocks`, which must have room for it. */
struct store_log_writer {
    const struct store_log_geometry *geometry;
    uint8_t *blocks;
    uint32_t length; /* Bytes of records so far. */
};

uint32_t store_log_batch_blocks(const struct store_log_geometry *geometry, uint64_t length);
void store_log_writer_add(struct store_log_writer *writer, const struct store_record *record);
/* Pads the last block and stamps all blocks. Returns their number. */
uint32_t store_log_writer_seal(const struct store_log_writer *writer, uint64_t segment,
                               uint32_t number, uint64_t batch);
/* Copies the bytes [offset, offset + size) of a batch out of its blocks. */
void store_log_copy_out(const struct store_log_geometry *geometry, const uint8_t *blocks,
                        uint64_t offset, void *bytes, size_t size);
void store_log_segment_header_seal(const struct store_log_geometry *geometry, uint8_t *block,
                                   uint64_t segment, uint64_t batch,
                                   const struct store_log_segment_header *header);
/* Returns false if the block is not the header of this segment. */
bool store_log_segment_header_read(const struct store_log_geometry *geometry, const uint8_t *block,
                                   uint64_t segment, uint64_t *ret_batch,
                                   struct store_log_segment_header *ret_header);

/* --- log.c --- */

/* Marks the log as failed if `status` is neither TORC_OK nor TORC_FULL. Returns `status`. */
enum torc_status store_log_note_failure(struct store_log *log, enum torc_status status);
/* Writes `count` blocks durably as the new end of the log, with a block of zeroes behind them unless the segment ends
 * there. Recovery then finds that block stale, whatever the file had before. `blocks` must have room for it. TORC_IO. */
enum torc_status store_log_write_at_end(struct store_log *log, struct store_log_cursor at,
                                        uint8_t *blocks, uint32_t count);
/* Takes a spare segment, making one if necessary, and renames it durably to the next number,
 * *ret_segment. */
enum torc_status store_log_take_spare(struct store_log *log, uint64_t *ret_segment);
/* Saves the position and the oldest live segment in the superblock. */
enum torc_status store_log_save(struct store_log *log, uint64_t oldest);
void store_log_spare_add(struct store_log *log, uint64_t segment);
/* Appends records of `length` bytes in total, at most batch_size_max, as one batch. TORC_FULL,
 * TORC_IO. */
enum torc_status store_log_write_batch(struct store_log *log, const struct store_record *records,
                                       size_t count, uint64_t length);

/* Reads and verifies the record at a location. `buffer` gets its payload and must be large enough.
 * TORC_DAMAGED, TORC_IO. */
enum torc_status store_log_read_at(struct store_log *log, const struct store_log_group *group,
                                   const struct store_log_location *at, void *buffer,
                                   struct store_record *ret_record);

/* --- log_recover.c --- */
/* Recovers the log that the superblock names: fills the index, sets the position, reports to the
 * visitor, and makes batches after the superblock's position durable. Returns the statuses of
 * store_log_open. */

enum torc_status store_log_recover(struct store_log *log, const struct store_log_visitor *visitor,
                                   struct store_log_damage *ret_damage);

#endif /* TORC_SHARD_STORE_LOG_LOG_INT_H */
