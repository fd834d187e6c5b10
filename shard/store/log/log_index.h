/*
 * shard/store/log/log_index -- the log's index in memory. Private to shard/store/log/log.
 *
 * For each group it has the newest promise, mark and replica record, and the location of the newest
 * record of each slot that was not trimmed. For each live segment it counts the bytes of records
 * that are still needed.
 *
 * The log adds records in log order: during recovery as it reads them, and later as it writes them.
 */
#ifndef TORC_SHARD_STORE_LOG_LOG_INDEX_H
#define TORC_SHARD_STORE_LOG_LOG_INDEX_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "shard/store/log/record.h"

/* Location of a record. */
struct store_log_location {
    uint64_t slot;
    uint64_t segment; /* 0: there is no record. */
    uint32_t block;   /* First block of the record's batch. */
    uint32_t offset;  /* Offset of the record's header in the batch. */
    uint32_t size;    /* Size of header and payload. */
    bool damaged;     /* The record is a DAMAGE record, or its payload is corrupt. */
};

struct store_log_group {
    uint32_t group;
    uint64_t replica;
    struct base_generation promise; /* The highest generation of all PROMISE and ENTRY records. */
    uint64_t promise_segment;       /* Segment of the newest record with that generation. */
    uint64_t mark;                  /* The highest MARK record. 0: none. */
    uint64_t mark_segment;
    struct store_log_location replica_at;
    uint64_t trimmed; /* `entries` has no slots up to this one. */
    /* Ascending by slot. Entries [first, first + count) are in use. */
    struct store_log_location *entries;
    size_t first;
    size_t count;
    size_t capacity;
};

struct store_log_segment {
    uint64_t segment;
    uint64_t needed_bytes; /* Invariant: the sum of the sizes of all locations in this segment. */
};

struct store_log_index {
    const struct base_allocator *allocator;
    struct store_log_group *groups; /* Ascending by group number. */
    size_t group_count;
    size_t group_capacity;
    /* Live segments, oldest first. The log writes to the last one. */
    struct store_log_segment *segments;
    size_t segment_count;
    size_t segment_capacity;
    uint64_t needed_bytes; /* Sum over all segments. */
    uint64_t entry_count;  /* Sum over all groups. */
};

void store_log_index_init(struct store_log_index *index, const struct base_allocator *allocator);
void store_log_index_fini(struct store_log_index *index);

/* Adds a live segment, whose number must be above all others. */
void store_log_index_add_segment(struct store_log_index *index, uint64_t segment);
/* Removes the `count` oldest live segments, which must have no needed records. */
void store_log_index_drop_segments(struct store_log_index *index, size_t count);

/* NULL if there is none. Valid until the next apply or trim. */
struct store_log_group *store_log_index_find(const struct store_log_index *index, uint32_t group);
/* Location of a slot's newest record. NULL if there is none or the slot was trimmed. Valid until
 * the next apply or trim. */
struct store_log_location *store_log_index_entry(const struct store_log_group *group,
                                                 uint64_t slot);

/*
 * Adds a record that is located at `at`. `at` must name the record's slot and a live segment.
 * TORC_MALFORMED: the group has another live replica; nothing changed.
 */
enum torc_status store_log_index_apply(struct store_log_index *index,
                                       const struct store_record *record,
                                       const struct store_log_location *at);
/* Drops a group's entries up to `slot`. An unknown group is a no-op. */
void store_log_index_trim(struct store_log_index *index, uint32_t group, uint64_t slot);

/* Aborts if an invariant is broken. The cost is linear in the size of the index. */
void store_log_index_check(const struct store_log_index *index);

#endif /* TORC_SHARD_STORE_LOG_LOG_INDEX_H */
