/*
 * The list of the copies that this group sends, and the memory of each.
 */
#include "shard/move/mover_int.h"

static size_t copy_of_size(const struct move_mover *mover)
{
    return mover->config.vnode_count * sizeof(struct mover_copy *);
}

struct mover_copy *mover_copy_of(const struct move_mover *mover, uint32_t vnode)
{
    return mover->copies == NULL ? NULL : mover->copy_of[vnode];
}

struct mover_copy *mover_copies_at_work(const struct move_mover *mover)
{
    return mover->postponed_last == NULL ? mover->copies : mover->postponed_last->next;
}

struct mover_copy **mover_copies_at_work_link(struct move_mover *mover)
{
    return mover->postponed_last == NULL ? &mover->copies : &mover->postponed_last->next;
}

/* Adds a copy behind the others. So neighbouring vnodes are read in the order of their rows, and what
 * the store reads ahead for one vnode serves the next. */
struct mover_copy *mover_copy_add(struct move_mover *mover, uint32_t vnode, uint32_t to,
                                  const struct move_copy *name, uint64_t now_ms)
{
    struct mover_copy *copy = base_alloc_zero(mover->allocator, sizeof(*copy));
    copy->vnode = vnode;
    copy->to = to;
    copy->name = *name;
    copy->since_ms = now_ms;
    copy->seal_deadline_ms = BASE_NEVER;
    if (mover->copies == NULL)
        mover->copy_of = base_alloc_zero(mover->allocator, copy_of_size(mover));
    struct mover_copy **at = mover_copies_at_work_link(mover);
    while (*at != NULL)
        at = &(*at)->next;
    *at = mover->copy_of[vnode] = copy;
    return copy;
}

void mover_copy_clear(struct move_mover *mover, struct mover_copy *copy)
{
    mover_rows_end(mover, copy);
    (void)mover_chunks_taken(mover, copy, UINT64_MAX);
}

void mover_copy_offer_again(struct move_mover *mover, struct mover_copy *copy)
{
    mover_copy_clear(mover, copy);
    *copy = (struct mover_copy){.next = copy->next,
                                .vnode = copy->vnode,
                                .to = copy->to,
                                .name = copy->name,
                                .stage = MOVER_OFFER,
                                .since_ms = copy->since_ms,
                                .seal_deadline_ms = BASE_NEVER,
                                .repeats = copy->repeats};
    copy->name.number = ++mover->copy_number;
}

/* Removes a copy, so that another vnode can begin. */
void mover_copy_end(struct move_mover *mover, struct mover_copy *copy)
{
    struct mover_copy **at = &mover->copies;
    while (*at != copy)
        at = &(*at)->next;
    *at = copy->next;
    mover->postponed_last = NULL;
    mover->copy_of[copy->vnode] = NULL;
    if (mover->copies == NULL) {
        base_free(mover->allocator, mover->copy_of, copy_of_size(mover));
        mover->copy_of = NULL;
    }
    mover_copy_clear(mover, copy);
    mover_count_end(mover, mover_count_of(mover, copy->vnode, &copy->name));
    base_free(mover->allocator, copy, sizeof(*copy));
    mover->look_at_all = true;
    mover_wake(mover, 0);
}
