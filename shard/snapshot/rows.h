/*
 * shard/snapshot/rows -- walks over the rows of one group in the order of their keys, and deletes
 * them in batches of bounded size.
 */
#ifndef TORC_SHARD_SNAPSHOT_ROWS_H
#define TORC_SHARD_SNAPSHOT_ROWS_H

#include <stdint.h>

#include "shard/store/state/kv.h"

/* Whether the key is in one of the group's key spaces. */
bool snapshot_key_is_of(struct base_bytes key, uint32_t group);
/* Whether a key of the group is one of the three that shard/snapshot/start.h describes. The stream
 * of a snapshot has none of them. */
bool snapshot_key_is_start(struct base_bytes key);

struct snapshot_key { /* A copy of a key. All zero: none. */
    uint8_t *data;
    size_t size, capacity;
};
void snapshot_key_set(struct snapshot_key *key, const struct base_allocator *allocator,
                      struct base_bytes bytes);
void snapshot_key_fini(struct snapshot_key *key, const struct base_allocator *allocator);

/* Writes `size` bytes of a packed row (shard/store/state/kv.h) to `at`, beginning with the byte at `offset`. */
void snapshot_row_pack(struct base_bytes key, struct base_bytes value, size_t offset, size_t size,
                       uint8_t *at);

/* ---- Walking ---- */

struct snapshot_walk { /* The caller sets the first four fields, and all others to zero. */
    const struct base_allocator *allocator;
    struct store_kv *kv;
    const struct store_snapshot *view; /* NULL: the newest state. */
    uint32_t group;

    struct snapshot_key last; /* The walk goes on after this key. */
    size_t space;
    struct store_iterator *iterator;
    size_t iterator_size; /* Bytes of rows that the iterator has returned. */
};

/* An iterator keeps old files and memory of the store alive. So a long walk opens a new one after so
 * many bytes. */
enum { SNAPSHOT_ITERATOR_SIZE_MAX = 64 << 20 };

/* Returns the next row, which is valid until the next call of this function or the next one. Never waits
 * for the disk. TORC_IO: the row is on its way. TORC_NOT_FOUND: the end. TORC_DAMAGED. */
enum torc_status snapshot_walk_next(struct snapshot_walk *walk, struct base_bytes *ret_key,
                                    struct base_bytes *ret_value) TORC_MUST_CHECK;
/* Whether the walk still waits for the row for which it has returned TORC_IO. */
bool snapshot_walk_is_waiting(const struct snapshot_walk *walk);
/* Goes on after `key`, which is of the group. Empty: from the beginning. */
void snapshot_walk_seek(struct snapshot_walk *walk, struct base_bytes key);
void snapshot_walk_fini(struct snapshot_walk *walk);

/* ---- Deleting ---- */

/* Deletes the next rows of a walk over the newest state.
 * TORC_OK: call it again. TORC_BUSY: the store took nothing; call it again later. TORC_NOT_FOUND:
 * no row is left. TORC_IO: call it again when the walk no longer waits. TORC_DAMAGED. */
enum torc_status snapshot_walk_delete(struct snapshot_walk *walk, bool keep_start) TORC_MUST_CHECK;

#endif /* TORC_SHARD_SNAPSHOT_ROWS_H */
