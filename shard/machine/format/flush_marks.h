/*
 * shard/machine/format/flush_marks -- the rows by which FLUSHDB and FLUSHALL delete keys at one instant
 * (docs/understand/keyspace.md#flushes).
 *
 * A mark is a row of its vnode, without a value (lib/base/key.h). It names a stored database, or all of them. A client's
 * row whose version is below that of such a mark is *flushed*: its key does not exist. The leader removes the flushed
 * rows, and then the mark. A mark has the vnode's first token, so readers in the order of tokens meet it first.
 *
 * This file has a set of marks, for readers of rows that have no state machine.
 */
#ifndef TORC_SHARD_MACHINE_FORMAT_FLUSH_MARKS_H
#define TORC_SHARD_MACHINE_FORMAT_FLUSH_MARKS_H

#include "lib/base/alloc.h"
#include "lib/base/key.h"

struct shard_flush_mark {
    uint32_t vnode;
    uint16_t database; /* A stored number, or BASE_ALL_DATABASES. */
    uint64_t version;
};

/* All zero except the allocator: no marks. */
struct shard_flush_marks {
    const struct base_allocator *allocator;
    struct shard_flush_mark *list; /* By vnode, then by database. */
    size_t count, capacity;
};

void shard_flush_marks_fini(struct shard_flush_marks *marks);
/* Keeps the later of two marks for one vnode and database. Marks that come in their order cost least. */
void shard_flush_marks_add(struct shard_flush_marks *marks, struct shard_flush_mark mark);
/* Returns the version of the mark for exactly this vnode and database, or 0. */
uint64_t shard_flush_marks_find(const struct shard_flush_marks *marks, uint32_t vnode,
                                uint16_t database);

/* Takes a stored row of a vnode, and adds it if it is a mark. Returns true if the row is no key for clients: it is a
 * mark, or one of the marks so far has flushed it. */
bool shard_flush_marks_take(struct shard_flush_marks *marks, uint32_t vnode, struct base_bytes key,
                            uint64_t version);
/* Returns true if one of the marks has flushed the row. */
bool shard_flush_marks_hide(const struct shard_flush_marks *marks, uint32_t vnode,
                            struct base_bytes key, uint64_t version);

#endif /* TORC_SHARD_MACHINE_FORMAT_FLUSH_MARKS_H */
