/*
 * Finds destinations that take nothing, because a disk is full or their leader does not answer. A group
 * makes only a few copies at once. Copies to such a destination would soon have all those places, and
 * stop the moves to all other groups. So they do not count, and no further copy to it begins. Those
 * that have begun go on asking, and notice when it takes vnodes again.
 */
#include "move/mover_int.h"

enum { STALL_REPEATS = 3 };

bool mover_is_stalled(const struct mover_copy *copy)
{
    if (copy->stage == MOVER_OFFER && copy->meets_full_disk)
        return true;
    return copy->stage <= MOVER_FINISH && copy->repeats >= STALL_REPEATS;
}

static void look_again(struct move_mover *mover)
{
    mover->look_at_all = true;
    mover_wake(mover, 0);
}

void mover_stall_repeated(struct move_mover *mover, struct mover_copy *copy)
{
    if (copy->repeats < STALL_REPEATS && ++copy->repeats == STALL_REPEATS)
        look_again(mover);
}

void mover_stall_answered(struct move_mover *mover, struct mover_copy *copy,
                          const struct move_message *answer)
{
    bool was_stalled = mover_is_stalled(copy);
    copy->repeats = 0;
    copy->meets_full_disk = answer->obstacle == MOVE_OBSTACLE_DISK_FULL;
    if (mover_is_stalled(copy) != was_stalled)
        look_again(mover);
}

bool mover_stalls_include(const struct move_mover *mover, uint32_t group)
{
    for (uint32_t i = 0; i < mover->stalled_count; i++) {
        if (mover->stalled[i] == group)
            return true;
    }
    return false;
}

void mover_stalls_find(struct move_mover *mover)
{
    mover->stalled_count = 0;
    for (const struct mover_copy *copy = mover_copies_at_work(mover);
         copy != NULL && mover->stalled_count < MOVE_OFFERS_MAX; copy = copy->next) {
        if (mover_is_stalled(copy) && !mover_stalls_include(mover, copy->to))
            mover->stalled[mover->stalled_count++] = copy->to;
    }
}
