/*
 * shard/move/entry -- the log entries about vnodes that move between groups. An entry is the value of the
 * operation MOVE (lib/wire/op.h), packed, little-endian.
 *
 * The source's leader also makes the entries for the destination's log, which takes them unchanged.
 * An entry may come from any leader, so reading checks everything. The result borrows from the
 * bytes.
 *
 *      0  u8   kind (enum move_entry_kind)   2  u16  expired_ms   4  u32  vnode   8  the copy's name, 40 bytes
 *     48  the fields that the kind has: sender 16, number 8, clock 8, deleted 8, to 4, sizes of
 *         rows and records 4 each; then the rows, then the request records
 *
 * A row:     u8 present, u8 1 for the head of a collection,
 *            u16 key size, u32 value size, u64 version, u64 expiry, key, value
 * A record:  u64 client high, u64 low, u64 number, u64 last time, u32 answer size, answer
 */
#ifndef TORC_SHARD_MOVE_ENTRY_H
#define TORC_SHARD_MOVE_ENTRY_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "shard/move/copy.h"

enum move_entry_kind {
    /* Entries of the destination's log, with the fields that they have. */
    MOVE_ENTRY_CHUNK = 1, /* number, rows. */
    MOVE_ENTRY_FINAL,     /* sender, number, rows, records. */
    MOVE_ENTRY_ACTIVATE,  /* sender, number (count of final chunks), clock, deleted. */
    MOVE_ENTRY_GIVE_UP,
    /* Entries of the source's log. */
    MOVE_ENTRY_SEAL, /* to, rows: the keys that the destination still lacks, without values. */
    MOVE_ENTRY_ACTIVATED,
    MOVE_ENTRY_REFUSED,
    /* In both logs: deletes some rows of a vnode that leaves the group. */
    MOVE_ENTRY_DELETE,
};

enum {
    MOVE_COPY_SIZE = 40,
    MOVE_ENTRY_HEAD_SIZE = 48, /* The same for all kinds. */
    MOVE_ROW_HEAD_SIZE = 24,
    MOVE_RECORD_HEAD_SIZE = 36,
};

struct move_entry {
    enum move_entry_kind kind;
    uint32_t vnode;
    struct move_copy copy; /* Not for DELETE. */
    /* FINAL, ACTIVATE: the leader of the source that made the entry. */
    struct base_generation sender;
    /* FINAL, ACTIVATE: the final chunks also have all records that expired so long before `clock`. Level 24. */
    uint16_t expired_ms;
    uint64_t number;
    uint32_t to;               /* SEAL: the destination. */
    uint64_t clock;            /* ACTIVATE: the source's clock, read at the seal or later. */
    uint64_t deleted;          /* ACTIVATE: the version of the vnode's absent keys. */
    struct base_bytes rows;    /* Walk with move_row_next. */
    struct base_bytes records; /* FINAL: walk with move_record_next. */
};

/* A key with its value, as the source has it. */
struct move_row {
    struct base_bytes key;
    bool present;       /* False: the key was deleted, or SEAL only names it. */
    bool is_head;       /* The value is the head of a collection. */
    uint64_t version;   /* 0 if the key is not present. */
    uint64_t expiry_ms; /* 0: the key does not expire. */
    struct base_bytes value;
};

/* The answer to a request that wrote to the vnode. The new owner gives it to a client that repeats
 * the request. */
struct move_record {
    uint64_t client_high, client_low, number;
    uint64_t last_time;
    struct base_bytes answer;
};

/* Returns the size of an entry. Without rows and records, that is the offset at which its rows
 * begin. */
size_t move_entry_size(const struct move_entry *entry);
/* Writes move_entry_size bytes. Does not copy rows or records that are already in their place. */
void move_entry_write(const struct move_entry *entry, uint8_t *at);
/* TORC_MALFORMED: this is not a valid entry. Checks all rows and records, but only the sizes of the
 * answers. */
enum torc_status move_entry_read(struct base_bytes bytes,
                                 struct move_entry *ret_entry) TORC_MUST_CHECK;

/* Write and read the name of a copy. TORC_MALFORMED: no map and no leader makes such a name. */
void move_copy_write(const struct move_copy *copy, uint8_t at[MOVE_COPY_SIZE]);
enum torc_status move_copy_read(const uint8_t at[MOVE_COPY_SIZE],
                                struct move_copy *ret_copy) TORC_MUST_CHECK;

size_t move_row_size(const struct move_row *row);
void move_row_write(const struct move_row *row, uint8_t *at);
size_t move_record_size(const struct move_record *record);
void move_record_write(const struct move_record *record, uint8_t *at);
/* Gets the row at *cursor, which starts as 0, of an entry that was read. Returns false at the
 * end. */
bool move_row_next(struct base_bytes rows, size_t *cursor, struct move_row *ret_row);
bool move_record_next(struct base_bytes records, size_t *cursor, struct move_record *ret_record);

#endif /* TORC_SHARD_MOVE_ENTRY_H */
