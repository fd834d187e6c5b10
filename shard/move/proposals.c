/*
 * Proposes the mover's entries, and counts for each vnode those that are not applied yet.
 */
#include "shard/move/mover_int.h"

enum { MOVER_RETRY_MS = 5 };

uint32_t mover_proposed_of(const struct move_mover *mover, uint32_t vnode)
{
    return mover->proposed == NULL ? 0 : mover->proposed[vnode];
}

void mover_proposed_add(struct move_mover *mover, uint32_t vnode)
{
    if (mover->proposed == NULL)
        mover->proposed =
            base_alloc_zero(mover->allocator, mover->config.vnode_count * sizeof(*mover->proposed));
    mover->proposed[vnode]++;
}

bool mover_propose(struct move_mover *mover, const struct move_turn *turn, uint32_t vnode,
                   struct base_bytes entry)
{
    if (!turn->propose(turn->context, entry)) {
        mover_wake(mover, turn->now_ms + MOVER_RETRY_MS);
        return false;
    }
    mover_proposed_add(mover, vnode);
    return true;
}

bool mover_propose_own(struct move_mover *mover, const struct move_turn *turn,
                       const struct move_entry *entry)
{
    size_t size = move_entry_size(entry);
    mover->scratch =
        base_array_reserve(mover->allocator, mover->scratch, &mover->scratch_capacity, size, 1);
    move_entry_write(entry, mover->scratch);
    return mover_propose(mover, turn, entry->vnode, base_bytes_of(mover->scratch, size));
}
