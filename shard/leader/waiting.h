/*
 * shard/leader/waiting -- queue of admitted writes that are not in an entry yet. The encoded
 * requests follow each other without gaps.
 *
 * Writes wait while an earlier entry is being decided, and then share the next one. So a busy group
 * needs one log record, one sync and one message to each follower for many writes, and an idle
 * group does not delay any. A second queue holds writes that wait for a lock or a moving vnode.
 */
#ifndef TORC_SHARD_LEADER_WAITING_H
#define TORC_SHARD_LEADER_WAITING_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"

enum { SHARD_WAITING_MAX = 4 << 20 }; /* Size in bytes that nodes use. */

/* The fields are public so that the service can embed the struct. */
struct shard_waiting {
    const struct base_allocator *allocator;
    uint8_t *bytes;
    size_t first, end, capacity;
    size_t size_max; /* Limit in bytes. A single request may exceed it. */
};

static inline struct shard_waiting shard_waiting_empty(const struct base_allocator *allocator,
                                                       size_t size_max)
{
    return (struct shard_waiting){.allocator = allocator, .size_max = size_max};
}

void shard_waiting_fini(struct shard_waiting *waiting);
/* Returns all requests in the queue, borrowed until the next change. */
static inline struct base_bytes shard_waiting_bytes(const struct shard_waiting *waiting)
{
    return base_bytes_of(waiting->bytes + waiting->first, waiting->end - waiting->first);
}
bool shard_waiting_has_room(const struct shard_waiting *waiting, size_t size);
/* Appends a request. False: the queue has no room for it. */
bool shard_waiting_add(struct shard_waiting *waiting, struct base_bytes request);
/* Removes the first `size` bytes. An empty queue gives back the memory that a burst needed. */
void shard_waiting_drop(struct shard_waiting *waiting, size_t size);
/* Frees the memory of an empty queue if it is more than keep_max bytes. */
void shard_waiting_trim(struct shard_waiting *waiting, size_t keep_max);

#endif /* TORC_SHARD_LEADER_WAITING_H */
