/*
 * shard/move/changes -- remembers the keys of a vnode that were written since its copy began, until the
 * destination has their newest versions.
 *
 *                   sent                    taken
 *     written ─────────────▶ in a chunk ─────────────▶ forgotten
 *        ▲                        │
 *        └──────── written ───────┘
 *
 * The set has its own copies of the keys, and a limit in bytes.
 */
#ifndef TORC_SHARD_MOVE_CHANGES_H
#define TORC_SHARD_MOVE_CHANGES_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"

struct move_changes; /* Opaque. */

struct move_changes *move_changes_new(const struct base_allocator *allocator, size_t bytes_max);
void move_changes_free(struct move_changes *changes); /* NULL is a no-op. */

/* Notes that a key was written. Returns false if there is no room for another key: the set is then
 * no longer complete. */
bool move_changes_written(struct move_changes *changes, struct base_bytes key);

/* Gets the key that has waited longest for a chunk. Returns false if none waits. The key is
 * borrowed until the next change of the set. */
bool move_changes_next(const struct move_changes *changes, struct base_bytes *ret_key);
/* Notes that `chunk` has the current version of the key from move_changes_next. The numbers of
 * chunks never fall. */
void move_changes_sent(struct move_changes *changes, uint64_t chunk);
/* Notes that the destination has taken all chunks below `count`. */
void move_changes_taken(struct move_changes *changes, uint64_t count);

size_t move_changes_count(const struct move_changes *changes);
/* Returns at least the bytes that the keys take in an entry, as rows without values. */
size_t move_changes_bytes(const struct move_changes *changes);
/* Walks over all keys. *cursor starts as NULL. Returns false at the end. */
struct move_change;
bool move_changes_walk(const struct move_changes *changes, const struct move_change **cursor,
                       struct base_bytes *ret_key);
/* The same for the keys that wait for a chunk, in the order of move_changes_next. */
bool move_changes_walk_unsent(const struct move_changes *changes, const struct move_change **cursor,
                              struct base_bytes *ret_key);
/* Aborts if an invariant is broken. Takes linear time. */
void move_changes_check(const struct move_changes *changes);

#endif /* TORC_SHARD_MOVE_CHANGES_H */
