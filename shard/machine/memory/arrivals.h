/*
 * shard/machine/memory/arrivals -- tells which rows of a vnode that is being received cannot be in the store
 * yet, so that the group writes them without looking for an older row first.
 *
 * A copy begins with an empty vnode, and its source sends each row a first time in the order of
 * tokens. So a row with a higher token than all that came before is new. This is only remembered in
 * memory: after a restart, or after a chunk that another replica has applied for this one, nothing is
 * known of the vnode, and all its rows are looked up.
 */
#ifndef TORC_SHARD_MACHINE_MEMORY_ARRIVALS_H
#define TORC_SHARD_MACHINE_MEMORY_ARRIVALS_H

#include <stdint.h>

#include "shard/move/vnode.h"

enum { SHARD_ARRIVALS_MAX = 32 }; /* Vnodes that are remembered at once. */

struct shard_arrival {
    uint32_t vnode;
    struct move_copy copy;
    uint64_t chunks; /* Chunks taken so far. 0: the entry is unused. */
    uint64_t token;  /* The highest token so far. */
};

/* All zero at first. */
struct shard_arrivals {
    struct shard_arrival all[SHARD_ARRIVALS_MAX];
    uint32_t next; /* The entry that is replaced next if all are used. */
};

/* Reports that chunk `number` of a copy is taken now. Returns NULL if nothing is known of the vnode's
 * rows; else what shard_arrival_is_new needs, until the next chunk. */
struct shard_arrival *shard_arrivals_chunk(struct shard_arrivals *arrivals, uint32_t vnode,
                                           const struct move_copy *copy, uint64_t number);
/* Returns a copy of what is known now, to tell which rows of a later chunk will probably be new. If
 * nothing is known, no row is new by the result. */
struct shard_arrival shard_arrivals_peek(struct shard_arrivals *arrivals, uint32_t vnode,
                                         const struct move_copy *copy);
/* Reports that no more chunks of the vnode's copy will be taken, which makes room for another one. */
void shard_arrivals_end(struct shard_arrivals *arrivals, uint32_t vnode);
/* True if no row with this token has come before. Call it for each row of the chunk, in order. */
bool shard_arrival_is_new(struct shard_arrival *arrival, uint64_t token);

#endif /* TORC_SHARD_MACHINE_MEMORY_ARRIVALS_H */
