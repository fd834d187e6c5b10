/*
 * shard/store/state/kv -- the interface to a replica's state: an ordered map from keys to values.
 *
 * Cores call it synchronously. It is the one exception to the rule that everything a core needs
 * comes in its events. There are two implementations: RocksDB (shard/store/driver/rocks.h) and the
 * simulator's (tests/sim/store/sim_kv.h). Tests run the same operations on both and compare the results.
 *
 * Writes are atomic batches. Later reads see them at once, but they stay in memory until a flush.
 * There is no write-ahead log: after a crash, the store has the first batches up to some point, at
 * least those that a flush had completed. The replicated log applies the lost ones again.
 *
 * One thread uses a store_kv, its snapshots and its iterators. If a read or write fails in a way
 * that the function does not list, the implementation ends the process, because the store can no
 * longer be trusted.
 */
#ifndef TORC_SHARD_STORE_STATE_KV_H
#define TORC_SHARD_STORE_STATE_KV_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/status.h"

struct store_kv;       /* Opaque. Its first member is the table of shard/store/state/kv_int.h. */
struct store_snapshot; /* A consistent view that later writes do not change. */
struct store_iterator;
struct store_batch;
struct store_load;

/* ---- Batches ---- */

struct store_batch *store_batch_new(const struct base_allocator *allocator);
void store_batch_free(struct store_batch *batch); /* NULL is a no-op. */
/* Removes all writes but keeps the memory, so that a steady load allocates nothing. */
void store_batch_clear(struct store_batch *batch);
/* Frees the memory of an empty batch if it is more than keep_max bytes. Leaves other batches alone. */
void store_batch_trim(struct store_batch *batch, size_t keep_max);
/* A later write of a key replaces an earlier one. Keys must not be empty. The batch copies key and
 * value, which must not be in its own memory. */
void store_batch_put(struct store_batch *batch, struct base_bytes key, struct base_bytes value);
void store_batch_delete(struct store_batch *batch, struct base_bytes key);
/* A put that promises that the key has no row now. If the row is deleted soon, gather.h then writes neither the
 * row nor a tombstone. After a false promise, that delete would bring the older row back. */
void store_batch_put_new(struct store_batch *batch, struct base_bytes key, struct base_bytes value);
/* Adds the writes of a later batch, with its promises. */
void store_batch_add_all(struct store_batch *batch, const struct store_batch *later);
typedef void store_key_visit(void *context, struct base_bytes key);
/* Removes the deletes of keys that by promise had no row before the batch, and shows each such key to `dropped`,
 * which may be NULL. Values from the batch stay valid. */
void store_batch_drop_needless(struct store_batch *batch, store_key_visit *dropped, void *context);
size_t store_batch_count(const struct store_batch *batch); /* Number of different keys. */
/* Bytes of keys and values. Replaced and deleted values count until the batch drops them, which it
 * does when they take more than 1 MiB and more than all else. */
size_t store_batch_size(const struct store_batch *batch);
/* The part of that size which values of 1 to 63 KiB take. Each has up to 127 bytes of room to grow. */
size_t store_batch_medium_size(const struct store_batch *batch);
/* Bytes of the keys and their newest values. */
size_t store_batch_live_size(const struct store_batch *batch);
/* Looks a key up in the batch. TORC_OK: the batch puts it; *ret_value is valid until the batch
 * changes. TORC_NOT_FOUND: the batch deletes it. TORC_STALE: the batch does not mention it, so ask
 * the store. */
enum torc_status store_batch_find(const struct store_batch *batch, struct base_bytes key,
                                  struct base_bytes *ret_value) TORC_MUST_CHECK;
/* Says that the key will be looked for in a moment. See store_kv_expect. */
void store_batch_expect(const struct store_batch *batch, struct base_bytes key);
/* Sorts the writes by key for store_batch_next, until another key is written. */
void store_batch_sort(struct store_batch *batch);
/* Returns the newest write of each key, in the order of first writes. `value.data` is NULL for a
 * delete. Returns false at the end. */
bool store_batch_next(const struct store_batch *batch, size_t *cursor, struct base_bytes *ret_key,
                      struct base_bytes *ret_value);

/* ---- The store ---- */

/* A value in the store's own memory. Release it soon, and before the store is closed. */
struct store_value {
    struct base_bytes bytes;
    void (*release)(void *handle); /* Set by the implementation, like the handle. */
    void *handle;
};

/* Reads a key, and may wait for the disk: TORC_OK or TORC_NOT_FOUND. `snapshot` NULL: reads the newest
 * state. */
enum torc_status store_kv_get(struct store_kv *kv, const struct store_snapshot *snapshot,
                              struct base_bytes key, struct store_value *ret_value) TORC_MUST_CHECK;
/* Must be called once for each value from a get. Its bytes are invalid afterwards. */
void store_value_release(struct store_value *value);

/* Writes the whole batch, or nothing. TORC_BUSY: the store would have had to wait, so nothing was
 * written; try again later. TORC_FULL: the disk is too full. */
enum torc_status store_kv_write(struct store_kv *kv,
                                const struct store_batch *batch) TORC_MUST_CHECK;

/* A snapshot of the current state. Release it before the store is closed. */
struct store_snapshot *store_kv_snapshot(struct store_kv *kv);
/* Free the iterators over the snapshot first. NULL is a no-op. */
void store_snapshot_release(struct store_kv *kv, struct store_snapshot *snapshot);

/* Iterates over the keys in [first, end) in order. Copies both keys; an empty `end` means no end. `snapshot` NULL: the
 * iterator has its own view of the current state. Free the iterator before its snapshot and the store. */
struct store_iterator *store_kv_iterate(struct store_kv *kv, const struct store_snapshot *snapshot,
                                        struct base_bytes first, struct base_bytes end);
/* Makes a new iterator over a snapshot return only the selected rows. Copies `keys`: packed rows (see below), which
 * ascend strictly and are in the iterator's range. A row without a value selects its key, which is looked up. A row with
 * a value selects the range [key, value), which costs a seek, and the iterator must then have an end. */
void store_iterator_select(struct store_iterator *iterator, struct base_bytes keys);
/* True: the next store_iterator_next will not wait for the disk. False: a thread reads ahead, and the
 * loop gets a turn when the thread has rows. The call ends the life of the last key and value.
 * A caller that may wait need not ask. */
bool store_iterator_is_ready(struct store_iterator *iterator);
/* Returns the next key and value, which are valid until the next call. TORC_NOT_FOUND: the end; all
 * keys were returned. TORC_DAMAGED: the iteration stopped early because of damage. */
enum torc_status store_iterator_next(struct store_iterator *iterator, struct base_bytes *ret_key,
                                     struct base_bytes *ret_value) TORC_MUST_CHECK;
void store_iterator_free(struct store_iterator *iterator); /* NULL is a no-op. */

/* Starts a flush of all writes so far to disk, without waiting for it. */
void store_kv_flush(struct store_kv *kv);
/* Reads the value that a crash now would leave. Nodes read the applied slot with it, to decide
 * which entries the log can drop. TORC_OK or TORC_NOT_FOUND. */
enum torc_status store_kv_get_flushed(struct store_kv *kv, struct base_bytes key,
                                      struct store_value *ret_value) TORC_MUST_CHECK;

/* Approximate number of bytes that are not flushed yet, to decide when to flush. */
size_t store_kv_unflushed_size(struct store_kv *kv);
/* May lose writes that were not flushed, as a crash would. NULL is a no-op. */
void store_kv_close(struct store_kv *kv);

/* ---- Gets that do not wait for the disk ---- */

/* Keeps the rows that were fetched for one request or entry in memory, up to date with all writes. All
 * zero, it has none. It may be moved. Release it before the store is closed. */
struct store_hold {
    /* Set by the caller: while too much is being fetched, the store need not begin with this hold. */
    bool is_optional;
    bool was_refused; /* For that reason a missing row is not on its way. */
    /* Set by the caller: it will ask for each row again, so the hold keeps even that a key has no row,
     * which no cache remembers. */
    bool asks_twice;
    /* Set by the caller: it will read the rows in a later turn without asking again. So the hold also keeps
     * the rows that are in memory now, which a cache may drop meanwhile. */
    bool reads_later;
    /* Set by the caller: it does not need the rows yet, so even one that is in memory may be fetched. */
    bool is_early;
    /* Set by the caller: no client waits for the rows, so they may take the time of a few reads. */
    bool is_patient;
    /* The rest is for shard/store/state/fetcher.c. */
    struct store_held_row **rows;
    size_t count, capacity, fetched_count;
    uint64_t id;
};

/* Reads a key from the newest state, as store_kv_get does. TORC_IO: the row is *missing*, that is, not
 * in memory. It is being fetched for `hold`, and the loop gets a turn when it has come. If `hold` is
 * NULL, or the store has no fetcher (shard/store/state/fetcher.h), the call waits for the disk instead. */
enum torc_status store_kv_try_get(struct store_kv *kv, struct store_hold *hold,
                                  struct base_bytes key,
                                  struct store_value *ret_value) TORC_MUST_CHECK;
/* Says that the key will be read in a moment. A cache then has the processor load the row from memory.
 * Rows that are loaded together arrive in about the time of a few. This changes no result. */
void store_kv_expect(struct store_kv *kv, struct base_bytes key);
/* True if all rows have come that were missing for the hold. They are not missing again until it is
 * released. Rows that a cache had may be. */
bool store_hold_is_ready(const struct store_hold *hold);
/* Lets go of the rows, also of those that are on their way. The hold is all zero afterwards. */
void store_hold_release(struct store_hold *hold);

/* ---- Loads ---- */

/*
 * A load fills an empty range of keys with ascending rows, at a fraction of the cost of batches.
 * Until the load is freed, no batch may write a key between its first row and its last, and no hold
 * may have one.
 *
 * The rows appear in order, at any time until store_load_finish returns TORC_OK. If a crash leaves
 * any of them, it leaves all batches from before the load began. If it leaves a batch from after the
 * finish, it leaves all of them. Each load costs a flush, so it pays only for megabytes.
 */

/* A packed row is: u32 size of the key, u32 size of the value, key, value. */
enum { STORE_ROW_HEAD_SIZE = 8 };
/* Takes the first packed row off *rows. False: *rows is empty, or its first row is cut short. */
bool store_rows_next(struct base_bytes *rows, struct base_bytes *ret_key,
                     struct base_bytes *ret_value);

/* Begins a load. NULL: the store takes no writes now. Free the load before the store is closed. */
struct store_load *store_kv_load(struct store_kv *kv);
/* Copies one or more packed rows. TORC_BUSY, TORC_FULL: it took none; try again later. TORC_IO: the
 * disk had no space for rows that were taken before, and the load can only be freed. */
enum torc_status store_load_add(struct store_load *load, struct base_bytes rows) TORC_MUST_CHECK;
/* Call it until it returns TORC_OK: then reads see all rows. Other statuses as above. More rows
 * may still be added, and need another finish. */
enum torc_status store_load_finish(struct store_load *load) TORC_MUST_CHECK;
/* Rows that have not appeared by now never will. NULL is a no-op. */
void store_load_free(struct store_load *load);

#endif /* TORC_SHARD_STORE_STATE_KV_H */
