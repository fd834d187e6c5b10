/*
 * shard/store/log/log -- the log of a node, shared by all its groups. It is the stable memory of the Paxos
 * acceptors. Pure: it runs on a store_device and has no clock, threads or files. The storage thread
 * owns the log and the device.
 *
 * Guarantees (docs/adr/0001-log-format.md has the format and the reasons):
 * - Records that store_log_append returned TORC_OK for survive until they are trimmed or their
 *   replica is dropped. If any are missing, store_log_open reports damage.
 * - A batch is recovered whole or not at all. Batch numbers rise by one. The number of a recovered
 *   batch is never reused.
 * - The caller may rely on recovered records only after store_log_open has returned TORC_OK. By
 *   then, the log has made them durable again.
 * - After a function that changes the log has returned TORC_IO or TORC_DAMAGED, only
 *   store_log_close is allowed.
 *
 * Order: the last record of a slot is the valid one. When the log reuses a segment, it first copies
 * the records that are still needed to the end of the log. So records of different slots, promises
 * and marks may be recovered in another order than they were written. For each slot, and among
 * promises and among marks, the newest record still comes last. If only accepted entries recorded a
 * promise, recovery reports the promise as well.
 */
#ifndef TORC_SHARD_STORE_LOG_LOG_H
#define TORC_SHARD_STORE_LOG_LOG_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/counters.h"
#include "lib/base/status.h"
#include "shard/store/log/device.h"
#include "shard/store/log/record.h"
#include "shard/store/log/superblock.h"

struct store_log;

/* The superblock has the block and segment sizes. */
struct store_log_config {
    /* Bytes of records in one batch. A larger append is split into several batches. */
    uint32_t batch_size_max;
    /* Unused segments that are kept ready, so that an append does not wait for a new one. At least
     * 1. */
    uint32_t spare_segments;
    /* How many segments the log may have beyond twice the size of the needed records. If it has
     * more, it copies records out of the oldest segment to free it. At least 1. */
    uint32_t slack_segments;
    /* The zeroes that one `prepare` of the device writes. While the log has no spare, each batch then
     * pays for its share of the next segment: at most twice its own size and one such piece. 0: the
     * device makes a segment in one step. */
    uint32_t piece_size;
};

/* Functions that store_log_open calls to report what it finds. */
struct store_log_visitor {
    void *context;
    /* Called for every surviving record, in log order. `record` and its payload are valid during
     * the call. */
    void (*record)(void *context, const struct store_record *record);
    /* The payload of a record of this replica is corrupt. slot 0: its REPLICA record. The replica
     * must never vote again. A later DROP of the replica cancels this report. */
    void (*damaged)(void *context, uint32_t group, uint64_t replica, uint64_t slot);
    /* Returns the group's applied slot in the flushed state, or 0 if it has no state. Entries up to
     * this slot are not needed, so damage to them does not matter. */
    uint64_t (*flushed)(void *context, uint32_t group);
};

enum store_log_flaw {
    STORE_LOG_SOUND = 0,
    STORE_LOG_SEGMENT_MISSING, /* A live segment does not exist, or has the wrong size. */
    STORE_LOG_HEADER_BAD,      /* The header block of a segment is damaged. */
    STORE_LOG_BLOCK_CORRUPT,   /* A block is corrupt and may have contained a record's header. */
    STORE_LOG_BLOCK_LOST,      /* A stale block is where a synced one must be. */
    STORE_LOG_RECORD_BAD,      /* Intact blocks contain an invalid record. */
    /* The log does not end where the superblock or the next segment's header says. */
    STORE_LOG_POSITION_BAD,
};

/* Where damage was found, for the message to the operator. */
struct store_log_damage {
    enum store_log_flaw flaw;
    uint64_t segment;
    uint32_t block;
    uint64_t batch; /* The batch that was expected there. */
};

/* clang-format off */
#define STORE_LOG_STATS(X)                                                                         \
    X(segments, NULL, GAUGE, "segments", "Live segments.")                                         \
    X(spares, NULL, GAUGE, "segments", "Unused segments that are ready.")                          \
    X(bytes, NULL, GAUGE, "bytes", "Total size of live and spare segments.")                       \
    X(needed_bytes, NULL, GAUGE, "bytes", "Size of the records above the trimmed slots.")          \
    X(oldest, NULL, GAUGE, "number", "The oldest live segment.")                                   \
    X(entries, NULL, GAUGE, "slots", "Slots in the index.")                                        \
    X(appends, NULL, TOTAL, "batches", "Batches written since open, including copied ones.")       \
    X(syncs, NULL, TOTAL, "syncs", "Syncs of segments since open.")                                \
    X(copied_records, NULL, TOTAL, "records", "Records copied to the end of the log since open.")  \
    X(torn_batches, NULL, TOTAL, "batches",                                                        \
      "Incomplete batches that open dropped, because they were never synced: 0 or 1.")
/* clang-format on */

struct store_log_stats {
    STORE_LOG_STATS(BASE_COUNTER_FIELD)
    struct store_position position;
};

/*
 * Recovers the log that `superblock` describes. Borrows `device`, `allocator` and `superblock`
 * until store_log_close. The log updates the superblock's `oldest` and `position` through
 * store_superblock_update, so the owner may change other fields only between calls of log
 * functions. TORC_INVALID: config does not fit the superblock's block and segment sizes.
 * TORC_DAMAGED: *ret_damage describes the damage, and the caller must discard everything that the
 * visitor got. TORC_FULL: no space for a segment. TORC_IO.
 */
enum torc_status store_log_open(const struct store_log_config *config,
                                const struct store_device *device,
                                const struct base_allocator *allocator,
                                struct store_superblock *superblock,
                                const struct store_log_visitor *visitor,
                                struct store_log_damage *ret_damage, struct store_log **ret_log);

/*
 * Begins an empty log on a device whose segments were all removed. Its batches get higher numbers
 * than any of the log that `superblock` describes. Otherwise peers would take the new log for an
 * older copy of that one. TORC_FULL, TORC_IO: `superblock` is invalid, and must be loaded again.
 */
enum torc_status store_log_begin_anew(const struct store_device *device,
                                      const struct base_allocator *allocator,
                                      struct store_superblock *superblock);

/* Frees the memory and writes nothing. NULL is a no-op. */
void store_log_close(struct store_log *log);

/* The largest payload of a record with this configuration. */
uint32_t store_log_payload_max(const struct store_log_config *config);

/* The configuration that the log was opened with. Valid until store_log_close. */
const struct store_log_config *store_log_config_of(const struct store_log *log);

/*
 * Writes the records and syncs them, so that they are durable on return. If they exceed
 * batch_size_max, they become several batches, each recovered whole or not at all. Put a MARK after
 * the records that it covers. `count` > 0. *ret_batch is the number of the last batch.
 *
 * Asserts these rules: the first record of a replica is its REPLICA record, and a DROP ends a
 * replica before the group gets another one.
 *
 * TORC_TOO_LARGE: a payload exceeds store_log_payload_max; nothing was written. TORC_FULL: no space
 * for a new segment; the first batches may have been written. TORC_IO.
 */
enum torc_status store_log_append(struct store_log *log, const struct store_record *records,
                                  size_t count, uint64_t *ret_batch);

/*
 * Reads the newest ENTRY or LEARNED record of a slot from the device and verifies it. `buffer` gets
 * its payload. Changes nothing. TORC_NOT_FOUND: the slot has no record, or was trimmed.
 * TORC_TOO_LARGE: the payload does not fit into the buffer. TORC_DAMAGED: the record is corrupt.
 * TORC_IO.
 */
enum torc_status store_log_read(struct store_log *log, uint32_t group, uint64_t slot, void *buffer,
                                size_t buffer_size, struct store_record *ret_record);

/* A place in the log. All zero: the beginning. */
struct store_log_cursor {
    uint64_t segment;
    uint32_t block;
};

/*
 * Reads at most `size_max` bytes, and at least one block, from the cursor on, and compares their
 * checksums. Moves the cursor behind them, or from the end of the log to its beginning. Skips the
 * segments up to the last one in which store_log_open has found damage. TORC_DAMAGED: the cursor is at a block that is
 * corrupt or cannot be read. Changes nothing.
 */
enum torc_status store_log_verify(struct store_log *log, struct store_log_cursor *cursor,
                                  size_t size_max);

/* The lowest slot from which all slots up to `last` can be read; last + 1 if that one cannot. After an open,
 * trimmed entries whose segments still exist are back, and there may be gaps between them. */
uint64_t store_log_unbroken_from(const struct store_log *log, uint32_t group, uint64_t last);

/*
 * Drops the group's entries up to `slot`. The flushed state must have them. Segments without needed
 * records become spares. If the log is much larger than its needed records, the log also copies
 * records out of the oldest segments to free them. An unknown group is a no-op. TORC_FULL: no space
 * for the copies, but the entries were dropped. TORC_IO.
 */
enum torc_status store_log_trim(struct store_log *log, uint32_t group, uint64_t slot);
/* Only drops the entries, and leaves their segments to the next store_log_trim. When several groups are
 * trimmed together, use it for all but the last. Otherwise the log would copy the entries of the last
 * groups, just before they are dropped too. */
void store_log_drop(struct store_log *log, uint32_t group, uint64_t slot);

/* Saves the log's position in the superblock if it has changed. The storage thread calls this after
 * 10 ms without a write. TORC_IO. */
enum torc_status store_log_save_position(struct store_log *log);
/* True if the superblock has the current position. */
bool store_log_position_is_saved(const struct store_log *log);

/*
 * Does one step of making spare segments. *ret_done: there are enough. Call it between batches.
 * TORC_FULL: no space; the log continues with the segments that it has. TORC_IO.
 */
enum torc_status store_log_prepare(struct store_log *log, bool *ret_done);

/*
 * Lets the log keep `count` more freed segments as spares than it does at first, and removes the spares
 * beyond that. A log whose length swings then reuses its segments, and need not fill new ones with
 * zeroes. TORC_IO.
 */
enum torc_status store_log_keep_spares(struct store_log *log, uint32_t count);

void store_log_stats(const struct store_log *log, struct store_log_stats *ret_stats);

/* Aborts if an invariant is broken. The cost is linear in the size of the index. */
void store_log_check(const struct store_log *log);

/* A text for the flaw, such as "a live segment is missing". Static memory. */
const char *store_log_flaw_text(enum store_log_flaw flaw);

#endif /* TORC_SHARD_STORE_LOG_LOG_H */
