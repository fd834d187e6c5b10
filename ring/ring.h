/*
 * ring -- which group owns which vnode, as an immutable snapshot.
 *
 * The placement group orders all changes. Everyone else has a copy, which may be old. A copy is
 * never changed: a newer table, or a hint about one vnode, is merged into a new snapshot. For each
 * vnode, the owner with the higher epoch wins, so merging never loses newer information. Lookups
 * read one snapshot without locks. The holder of a snapshot frees it after replacing it.
 */
#ifndef TORC_RING_RING_H
#define TORC_RING_RING_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/status.h"
#include "ring/token.h"

/* One row of the cluster map's ring. */
struct ring_owner {
    uint64_t epoch; /* Number of the vnode's last ordered move. 1 for the first owner, never 0. */
    uint32_t group; /* Never 0, since the placement group owns no keys. */
};

/* Defined here so that a lookup is one shift and one load. Only ring.c writes the fields. */
struct ring {
    const struct base_allocator *allocator;
    uint64_t epoch; /* The newest version of the map's ring in this snapshot. */
    /* One per vnode. Kept apart from `groups`, so that lookups use a small table. */
    uint64_t *epochs;
    uint32_t vnode_bits; /* Invariant: vnode_count == 1 << vnode_bits. */
    uint32_t vnode_count;
    uint32_t groups[]; /* One per vnode. */
};

/*
 * Makes a snapshot from `owners`, one per vnode, which are copied and may come from outside.
 * Borrows `allocator` until ring_free. TORC_INVALID: vnode_count is not a power of two in [1,
 * RING_VNODE_COUNT_MAX]. TORC_MALFORMED: the ring's epoch, or an owner's epoch or group, is 0.
 */
enum torc_status ring_new(const struct base_allocator *allocator, uint64_t epoch,
                          const struct ring_owner *owners, size_t vnode_count,
                          struct ring **ret_ring) TORC_MUST_CHECK;
/* NULL is a no-op. */
void ring_free(struct ring *ring);

/* The group that owns the token, according to this snapshot. */
static inline uint32_t ring_lookup(const struct ring *ring, uint64_t token)
{
    return ring->groups[ring_vnode(token, ring->vnode_bits)];
}

/* Owner and epoch of a vnode. Asserts vnode < vnode_count. */
struct ring_owner ring_owner_at(const struct ring *ring, uint32_t vnode);

/*
 * Merges two snapshots into a new one: each vnode gets the owner with the higher epoch. Leaves both
 * arguments unchanged. The order and number of merges do not matter. TORC_INVALID: the numbers of
 * vnodes differ. A cluster never changes that number, so these are two clusters. TORC_MALFORMED: a
 * vnode has two owners at the same epoch.
 */
enum torc_status ring_merge(const struct ring *a, const struct ring *b,
                            struct ring **ret_ring) TORC_MUST_CHECK;

/*
 * Merges the owner of one vnode, as a "moved" hint names it. An older hint gives an equal snapshot.
 * TORC_INVALID: there is no such vnode. TORC_MALFORMED: as for ring_new and ring_merge.
 */
enum torc_status ring_merge_owner(const struct ring *ring, uint32_t vnode, struct ring_owner owner,
                                  struct ring **ret_ring) TORC_MUST_CHECK;

/* Aborts if an invariant is broken. O(vnodes), for tests and the simulator. */
void ring_check(const struct ring *ring);

#endif /* TORC_RING_RING_H */
