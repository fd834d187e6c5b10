/*
 * shard/machine/memory/records -- the request records of one group. A record has the answer to a request
 * that wrote. If the request comes again, it gets that answer and does not run a second time. The
 * record is kept until the request's last time has passed: no copy can run after that.
 *
 * The records of one entry form a block, which is stored as one value. The block in memory is that
 * same encoded value. It is deleted when the last times of all its records have passed. A record
 * whose own last time has passed is no longer found, even if its block still exists. So it does not
 * matter when exactly a block is deleted.
 *
 * After a stall, a sender may ask for the outcome of a request whose last time has passed. So the newest deleted
 * blocks stay in memory as *expired* blocks, up to a size. They differ between replicas, and so must never
 * decide what an entry does: only a leader looks at them, to answer a late copy or to send a vnode.
 *
 * A block's value: u8 version, 3 zero, u32 count, then for each record u64 client high, u64 low,
 * u64 number, u64 last time, u32 vnode, u32 answer size, answer.
 */
#ifndef TORC_SHARD_MACHINE_MEMORY_RECORDS_H
#define TORC_SHARD_MACHINE_MEMORY_RECORDS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/hash_table.h"
#include "lib/base/status.h"
#include "shard/machine/memory/chunks.h"
#include "lib/wire/op.h"

/* The vnode of a record that belongs to the group as a whole (CLEAR). */
#define SHARD_RECORD_VNODE_NONE UINT32_MAX

struct shard_record {
    struct wire_client_id client;
    uint64_t number;
    uint64_t last_time;
    uint32_t vnode;           /* The record moves to another group together with this vnode. */
    struct base_bytes answer; /* When found: borrowed until the next change of the records. */
};

struct shard_record_block;

/* The memory for records that all groups of a node share. Sizes count as in shard_records.bytes. */
struct shard_records_budget {
    uint64_t bytes_max;
    uint64_t bytes, groups; /* Sums over the records that use it. Only records.c changes them. */
};

/* With their index and the unused ends of their chunks, small records take so many times their size. */
enum { SHARD_RECORDS_MEMORY_FACTOR = 2 };

/* Defined here so that it can be embedded. Only records.c may change the fields. */
struct shard_records {
    const struct base_allocator *allocator;
    struct shard_records_budget *budget; /* May be NULL. */
    struct shard_chunks chunks;
    struct base_hash_table table;     /* The node of each record, by request id. */
    struct shard_record_block **heap; /* Closed blocks. The first one expires first. */
    size_t heap_count, heap_capacity;
    struct shard_record_block *open; /* Block of the current entry. NULL: it has no record yet. */
    uint32_t open_count_max;
    uint64_t count; /* Number of records. */
    uint64_t bytes; /* Size of the values of all blocks. */
    /* The expired blocks, by their last times. `count` and `bytes` do not include them, but the table does. */
    struct shard_record_block **expired;
    size_t expired_first, expired_end, expired_capacity;
    uint64_t expired_bytes;
    uint64_t forgotten_time; /* No record with a later last time is missing from the table. */
};

/* `allocator` is borrowed for its life. */
void shard_records_init(struct shard_records *records, const struct base_allocator *allocator);
void shard_records_fini(struct shard_records *records);

/* Frees memory that expired records have left, where a kind of it is more than keep_max bytes. No block
 * may be open. */
void shard_records_trim(struct shard_records *records, size_t keep_max);

/* Counts the records, which must be empty, in `budget` from now on. Borrows it. NULL is a no-op. */
void shard_records_share(struct shard_records *records, struct shard_records_budget *budget);
/* The most that `bytes` may be now, by the budget: what the other groups leave, and at least an equal
 * share, so that one busy group cannot stop the others. */
uint64_t shard_records_allowance(const struct shard_records *records);

/* Finds the record of a request. Returns false if there is none, or if its last time is before
 * `clock`. */
bool shard_records_find(const struct shard_records *records, struct wire_client_id client,
                        uint64_t number, uint64_t clock, struct shard_record *ret_record);
/* For a request whose last time has passed. TORC_OK: this is its record. TORC_NOT_FOUND: it never had one here.
 * TORC_UNKNOWN: its record may have been forgotten. */
enum torc_status shard_records_recall(const struct shard_records *records,
                                      const struct wire_request *request,
                                      struct shard_record *ret_record) TORC_MUST_CHECK;
/* Records with later last times are in the `count` newest expired blocks, or have not expired. */
uint64_t shard_records_recent_time(const struct shard_records *records, size_t count);
/* Notes that records with last times up to this clock may be missing, as after a restart. */
void shard_records_note_forgotten(struct shard_records *records, uint64_t clock);
/* Has the processor load what a search will read, while the caller does something else. */
void shard_records_prefetch(const struct shard_records *records, struct wire_client_id client,
                            uint64_t number);

/* Collect the records of one entry: open, then add at most `count_max` records, then close. Each
 * record is copied, and can be found at once. shard_records_close returns the value to be stored
 * under the entry's slot, borrowed until the block is deleted. Size 0: the entry has no records. */
void shard_records_open(struct shard_records *records, uint32_t count_max);
void shard_records_add(struct shard_records *records, const struct shard_record *record);
struct base_bytes shard_records_close(struct shard_records *records, uint64_t slot);
/* The size of the value that the current entry has so far. */
size_t shard_records_open_size(const struct shard_records *records);
/* The most that a record with such an answer adds to `bytes`. */
uint64_t shard_record_size_max(uint64_t answer_size);

/* Iterates over the records of a vnode whose last times are not before `clock`, expired ones too. *cursor starts as
 * 0. Returns false at the end. The records must not change during the iteration. */
bool shard_records_next_of(const struct shard_records *records, uint32_t vnode, uint64_t clock,
                           size_t *cursor, struct shard_record *ret_record);

/* Deletes the block that expired first, if all its last times are before `clock`. *ret_slot is the
 * slot under which it was stored. Returns false if no block has expired. */
bool shard_records_expire(struct shard_records *records, uint64_t clock, uint64_t *ret_slot);

/* The clock after which the first block expires. 0: there is no block. */
uint64_t shard_records_first_time(const struct shard_records *records);
/* Returns true if a block has expired. */
bool shard_records_due(const struct shard_records *records, uint64_t clock);

/* Adds a stored block. TORC_DAMAGED and TORC_NEWER change nothing. */
enum torc_status shard_records_load(struct shard_records *records, uint64_t slot,
                                    struct base_bytes value) TORC_MUST_CHECK;

/* Aborts if an invariant is broken. Linear cost. */
void shard_records_check(const struct shard_records *records);

#endif /* TORC_SHARD_MACHINE_MEMORY_RECORDS_H */
