/*
 * shard/machine/rows/rows_int -- reads and writes the row of a key, with all that a write brings with it:
 * its row in the expiry index, the list of deleted keys, and the notes for the leader.
 */
#ifndef TORC_SHARD_MACHINE_ROWS_ROWS_INT_H
#define TORC_SHARD_MACHINE_ROWS_ROWS_INT_H

#include "lib/collection/head.h"
#include "shard/machine/state/state_int.h"
#include "lib/value/cost.h"
#include "lib/value/op.h"

/* ---- rows.c ---- */

/* A key's row, as an operation sees it. */
struct shard_row {
    bool stored;           /* A row is stored. It may have expired, or be flushed. */
    bool live;             /* A row is stored and has not expired: the key exists. */
    bool ended_by_fields;  /* It has expired with its last field, and `expiry_ms` is that time. */
    uint32_t fields_count; /* The stored fields with an expiry, if the key is a hash. */
    uint64_t flushed;      /* Not 0: the row is flushed, by a mark with this version. */
    uint64_t fields_ms;    /* The first of these expiries, or 0. */
    /* Version of the key. If the key does not exist: the newest deletion or expiry in its vnode. */
    uint64_t version;
    uint64_t stored_version, expiry_ms; /* As stored, even if the row has expired. */
    /* Empty if the key does not exist. Borrowed until the row is released or the batch changes. */
    struct base_bytes value;
    /* The stored head if the value is split, even if it has expired. Otherwise all zero. Of such a
     * value `value` has only the size, until shard_row_load gives it bytes from value_at on. */
    struct shard_data split;
    size_t value_at;
    /* The stored head if the key is a collection, even if it has expired. Borrowed as `value` is. */
    struct base_bytes head;
    struct store_value held;
    enum shard_draft_state
        draft; /* The state of the row's draft. HEAD: `value` may have only a size. */
};
/* While a client's request runs, a large row may come from a draft, or stay in one.
 * TORC_DAMAGED. TORC_STALE, TORC_IO: see shard_machine_read. */
enum torc_status shard_row_read(struct shard_run *run, uint64_t token, struct base_bytes key,
                                struct shard_row *ret_row) TORC_MUST_CHECK;
/* The same, but reads the row again only if its draft lacks what `use` needs. */
enum torc_status shard_row_read_for(struct shard_run *run, uint64_t token, struct base_bytes key,
                                    enum value_use use, struct shard_row *ret_row) TORC_MUST_CHECK;
/* If the value is split, gets the pieces that the operation needs. TORC_DAMAGED, TORC_IO: the row
 * is released. */
enum torc_status shard_row_load(struct shard_run *run, uint64_t token, const struct wire_op *op,
                                struct shard_row *row) TORC_MUST_CHECK;
void shard_row_release(struct shard_row *row);
/* Number of rows that were deleted in the last one to two minutes of the group's clock. */
uint64_t shard_rows_deleted_lately(const struct shard_machine *machine);
/* Returns room for a new value of `size` bytes. Fill it, then call shard_row_put. */
uint8_t *shard_row_value(struct shard_run *run, size_t size);
/* Writes a row with the value from shard_row_value. `old` is the row that it replaces. NULL: that
 * row was not read (a blind write), so its row in the expiry index stays behind. */
void shard_row_put(struct shard_run *run, uint64_t token, struct base_bytes key,
                   const struct shard_row *old, uint64_t expiry_ms, size_t value_size);
/* The same for the head of a collection. */
void shard_row_put_head(struct shard_run *run, uint64_t token, struct base_bytes key,
                        const struct shard_row *old, uint64_t expiry_ms, size_t head_size);

/* Writes the row whose value an operation has patched. A large one is only changed in its draft. */
void shard_row_patch(struct shard_run *run, uint64_t token, struct base_bytes key,
                     const struct shard_row *old, const struct value_change *value);
/* Writes the changed drafts, and drops all. Only clients' operations on keys see drafts, so this must
 * come before anything else reads or writes rows. */
void shard_rows_settle(struct shard_run *run);
/* Deletes a row at the operation's tick. `old` as above. */
void shard_row_delete(struct shard_run *run, uint64_t token, struct base_bytes key,
                      const struct shard_row *old);
/* Deletes an expired or flushed row. The deletion counts as of shard_row_ended. */
void shard_row_expire(struct shard_run *run, uint64_t token, struct base_bytes key,
                      const struct shard_row *old);
/* Removes a row of a vnode that this group does not own. This is no deletion by a client, so the
 * vnode's deletion clock stays. */
void shard_row_drop(struct shard_run *run, uint64_t token, struct base_bytes key,
                    const struct shard_row *old);

/* ---- index.c ---- */

static inline bool shard_expired(uint64_t expiry_ms, uint64_t clock)
{
    return expiry_ms != 0 && expiry_ms <= base_hlc_to_ms(clock);
}

/* Returns the time that decides whether the key has expired. While the key is locked, that is the
 * time of its lock: the key must not disappear before the transaction that has read it ends
 * (docs/understand/time.md, "Expiry"). It is 0 while the group keeps expired keys. */
uint64_t shard_expiry_clock(const struct shard_run *run, struct base_bytes key, uint64_t clock);

/* The group as it was when a walk began. */
struct shard_walk_time {
    uint64_t slot, clock;
    uint64_t locked_since; /* The clock at which the oldest lock was taken, or else `clock`. */
};

/* The same for a walk. Once the group has changed, the walk no longer knows which keys were locked at its beginning,
 * and takes all of them for locked. */
uint64_t shard_walk_expiry_clock(struct shard_machine *machine, const struct shard_walk_time *time,
                                 struct base_bytes key);

void shard_index_put(struct shard_run *run, uint64_t expiry_ms, uint64_t token,
                     struct base_bytes key);
void shard_index_delete(struct shard_run *run, uint64_t expiry_ms, uint64_t token,
                        struct base_bytes key);
/* A row of the index, and an item in the value of REMOVE_EXPIRED. */
struct shard_index_row {
    uint64_t version, expiry_ms;
    struct base_bytes key;
};
enum { SHARD_REMOVAL_HEAD_SIZE = 18 }; /* An item without its key. */
void shard_removal_item_write(uint8_t *at, const struct shard_index_row *row);
/* Reads the item at *cursor. Returns false at the end, and if the rest is not a whole item. */
bool shard_removal_item_next(struct base_bytes value, size_t *cursor,
                             struct shard_index_row *ret_item);

/* Returns the earlier of two expiries, where 0 is none. */
static inline uint64_t shard_earlier_ms(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms == 0 || (b_ms != 0 && b_ms < a_ms) ? b_ms : a_ms;
}

/* Returns the time of the row's place in the index. 0: it has none. */
static inline uint64_t shard_row_due_ms(const struct shard_row *row)
{
    return row->fields_ms == 0 ? row->expiry_ms : shard_earlier_ms(row->expiry_ms, row->fields_ms);
}

/* The same for a stored row, and the time from which on its key is absent. Both need the bytes of a head. */
static inline uint64_t shard_data_due_ms(const struct shard_data *data)
{
    return data->is_head && collection_head_is_timed(data->value)
               ? shard_earlier_ms(data->expiry_ms, collection_head_times(data->value).first_ms)
               : data->expiry_ms;
}

static inline uint64_t shard_data_end_ms(const struct shard_data *data)
{
    return data->is_head && collection_head_is_timed(data->value)
               ? shard_earlier_ms(data->expiry_ms, collection_head_times(data->value).last_ms)
               : data->expiry_ms;
}

/* Returns the clock at which a stored row has expired, or was flushed. A commit or a restore may write a hash after the
 * expiry of its last field. */
static inline uint64_t shard_row_ended(const struct shard_row *row)
{
    uint64_t expired = row->flushed != 0 ? row->flushed : base_hlc_from_ms(row->expiry_ms);
    return expired > row->stored_version ? expired : row->stored_version;
}

/* The first bytes of a key of the index, up to its expiry. */
enum { SHARD_INDEX_POSITION_SIZE = SHARD_KEY_SPACE_SIZE + sizeof(uint64_t) };
struct base_bytes shard_index_position_write(uint8_t at[SHARD_INDEX_POSITION_SIZE],
                                             const struct shard_machine *machine,
                                             uint64_t expiry_ms);
/* Set and get the expiry at which the next search of a queue begins. */
void shard_queue_seek(const struct shard_machine *machine, struct shard_removal_queue *queue,
                      uint64_t expiry_ms);
uint64_t shard_queue_position_ms(const struct shard_removal_queue *queue);
/* The next search of a kind begins at this row, or after it. */
void shard_removal_seek_row(struct shard_machine *machine, enum shard_removal_kind kind,
                            const struct shard_index_row *row, bool is_after);
/* A lock was released, or a vnode has changed its state: the next searches look again at the rows
 * that this may have blocked. */
void shard_index_unblock(struct shard_machine *machine, enum shard_blocker blocker);
/* False: no key has an expiry, and there is no garbage. */
bool shard_index_may_have_rows(const struct shard_machine *machine);

/* ---- deleted_keys.c ---- */

/* Remembers that a key was deleted, or expired, at `clock`. Call it before shard_vnode_deleted. */
void shard_deleted_keys_add(struct shard_run *run, struct base_bytes key, uint64_t clock);
/* A vnode has come from another group: any of its keys may have been deleted up to its deletion
 * clock. */
void shard_deleted_keys_add_vnode(struct shard_run *run, uint32_t vnode);
/* Names the pages of the list that one more deletion of the entry will write or drop. */
void shard_deleted_keys_name(struct shard_needs *needs);
/* Returns a clock after which the key was certainly not deleted. */
uint64_t shard_deleted_keys_last(const struct shard_machine *machine, uint32_t vnode,
                                 struct base_bytes key);
/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_deleted_keys_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_deleted_keys_close(struct shard_machine *machine);

/* ---- changes.c ---- */

/* Says which request the next changes are of. */
void shard_changes_origin(const struct shard_machine *machine, const struct wire_request *request);
/* A row is written or deleted. `old` may be NULL. */
void shard_changes_row(const struct shard_machine *machine, uint64_t token, struct base_bytes key,
                       const struct shard_row *old, bool is_deleted);
/* Fields of a hash that stays have expired, and are no longer stored. */
void shard_changes_fields(const struct shard_machine *machine, struct base_bytes key);
/* The request has locked the keys of machine->tentative. */
void shard_changes_prepared(const struct shard_machine *machine,
                            const struct wire_request *request);
/* A round has locked the key, and may write it. */
void shard_changes_may_write(const struct shard_machine *machine, struct base_bytes key);
/* The writing of such keys begins or ends. */
void shard_changes_commit(const struct shard_machine *machine, bool begins);
/* The group has given a vnode away. */
void shard_changes_vnode(const struct shard_machine *machine, uint32_t vnode);
void shard_changes_all(const struct shard_machine *machine);

/* Reports a written or deleted row if its vnode is watched. Call it only while a vnode is. */
void shard_vnode_written(const struct shard_machine *machine, uint64_t token,
                         struct base_bytes key);

/* ---- key_needs.c ---- */

struct shard_named_key {
    struct base_bytes key;
    uint64_t token;
    /* The key in the state. Valid until another row of a key is named. */
    struct base_bytes state_key;
    struct shard_data stored; /* Without the bytes. All zero if the row is missing or absent. */
    uint64_t due_ms;          /* The place of the stored row in the index. */
};

/* Names no row, and leaves `stored` zero. */
struct shard_named_key shard_key_locate(struct shard_machine *machine, struct base_bytes key);
/* As shard_needs_find, for the row of a located key. Sets `stored`, whose bytes are borrowed from the row. */
bool shard_needs_key_find(struct shard_needs *needs, struct shard_named_key *named,
                          struct store_value *ret_row);
/* Locates a key, and names its row. */
struct shard_named_key shard_needs_key(struct shard_needs *needs, struct base_bytes key);
/* Names the key's row in the expiry index, unless `expiry_ms` is 0. */
void shard_needs_index(struct shard_needs *needs, const struct shard_named_key *named,
                       uint64_t expiry_ms);
/* A deletion writes the row of the key's vnode, and the list of deleted keys. */
void shard_needs_deletion_rows(struct shard_needs *needs, const struct shard_named_key *named);
/* Names all those rows for a key that the entry will delete. */
void shard_needs_deletion(struct shard_needs *needs, struct base_bytes key);

#endif /* TORC_SHARD_MACHINE_ROWS_ROWS_INT_H */
