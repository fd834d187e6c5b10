/*
 * Finds destinations that take nothing, because a disk is full or their leader does not answer. A group
 * makes only a few copies at once. Copies to such a destination would soon have all those places, and
 * stop the moves to all other groups. So they do not count, and no further copy to it begins. Those
 * that have begun go on asking, and notice when it takes vnodes again.
 *
 * Any number of destinations may stall. An offer costs little, but a copy that sends rows holds a
 * snapshot, chunks and written keys. So the number of those copies has limits of its own.
 */
#include <string.h>

#include "lib/base/search.h"
#include "shard/move/mover_int.h"

enum {
    STALL_REPEATS = 3,
    /* Copies with a snapshot to groups that take rows. As many may go to stalled groups, beside one
     * to each of those. */
    SNAPSHOTS_MAX = MOVE_OFFERS_MAX,
};

bool mover_is_stalled(const struct mover_copy *copy)
{
    if (copy->stage == MOVER_OFFER && copy->meets_full_disk)
        return true;
    bool asks = copy->stage == MOVER_COMPARE && copy->silent_from_ms != 0;
    return (copy->stage <= MOVER_FINISH || asks) && copy->repeats >= STALL_REPEATS;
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

/* A destination whose log takes no entries still answers repeated chunks, with its old count. */
static bool acknowledges_nothing(const struct mover_copy *copy, const struct move_message *answer)
{
    uint64_t taken = copy->stage == MOVER_FINISH ? answer->finals : answer->chunks;
    return answer->answer == MOVE_ANSWER_TAKING && copy->first != NULL &&
           taken <= copy->first->number;
}

void mover_stall_answered(struct move_mover *mover, struct mover_copy *copy,
                          const struct move_message *answer)
{
    bool was_stalled = mover_is_stalled(copy);
    if (!acknowledges_nothing(copy, answer))
        copy->repeats = 0;
    copy->meets_full_disk = answer->obstacle == MOVE_OBSTACLE_DISK_FULL;
    if (mover_is_stalled(copy) != was_stalled)
        look_again(mover);
}

/* Returns the index at which the group is among the stalled ones, or belongs. */
static size_t place_of(const struct move_mover *mover, uint32_t group)
{
    return BASE_LOWER_BOUND(i, mover->stalled_count, mover->stalled[i].group < group);
}

static struct mover_stall *stall_of(const struct move_mover *mover, uint32_t group)
{
    size_t at = place_of(mover, group);
    bool found = at < mover->stalled_count && mover->stalled[at].group == group;
    return found ? &mover->stalled[at] : NULL;
}

bool mover_stalls_include(const struct move_mover *mover, uint32_t group)
{
    return stall_of(mover, group) != NULL;
}

static void stalled_add(struct move_mover *mover, uint32_t group)
{
    size_t at = place_of(mover, group);
    mover->stalled = base_array_reserve(mover->allocator, mover->stalled, &mover->stalled_capacity,
                                        mover->stalled_count + 1, sizeof(*mover->stalled));
    memmove(mover->stalled + at + 1, mover->stalled + at,
            (mover->stalled_count - at) * sizeof(*mover->stalled));
    mover->stalled[at] = (struct mover_stall){.group = group};
    mover->stalled_count++;
}

void mover_stalls_find(struct move_mover *mover)
{
    mover->stalled_count = 0;
    for (const struct mover_copy *copy = mover_copies_at_work(mover); copy != NULL;
         copy = copy->next) {
        if (mover_is_stalled(copy) && !mover_stalls_include(mover, copy->to))
            stalled_add(mover, copy->to);
    }
}

/* A comparison waits a minute for its answer, and must not keep the place of a copy for so long. */
static void comparison_watch(struct move_mover *mover, struct mover_copy *copy, uint64_t now_ms)
{
    bool waits = !mover->postpones && !copy->heard && !copy->counted && !copy->uncounted;
    if (!waits || copy->repeats >= STALL_REPEATS ||
        now_ms - copy->silent_from_ms < (uint64_t)STALL_REPEATS * mover->config.resend_ms)
        return;
    copy->repeats = STALL_REPEATS;
    look_again(mover);
}

/* Each stalled group keeps one copy with rows, since only rows show whether it takes rows again. Of
 * the others the newest begin again, which lose least. Their vnodes stay the same: the destination
 * keeps a place for each, which only a new copy of that vnode takes over. */
static void snapshots_limit(struct move_mover *mover)
{
    uint32_t surplus = 0, others = 0;
    for (size_t i = 0; i < mover->stalled_count; i++)
        mover->stalled[i].has_snapshot = false;
    for (struct mover_copy *copy = mover_copies_at_work(mover); copy != NULL; copy = copy->next) {
        if (copy->stage != MOVER_COPY)
            continue;
        struct mover_stall *stall = stall_of(mover, copy->to);
        if (stall == NULL)
            others++;
        else if (!stall->has_snapshot)
            stall->has_snapshot = true;
        else if (++surplus > SNAPSHOTS_MAX)
            mover_copy_offer_again(mover, copy);
    }
    mover->snapshots_left = others < SNAPSHOTS_MAX ? SNAPSHOTS_MAX - others : 0;
}

void mover_stalls_turn(struct move_mover *mover, uint64_t now_ms)
{
    snapshots_limit(mover);
    for (struct mover_copy *copy = mover_copies_at_work(mover); copy != NULL; copy = copy->next) {
        if (copy->stage == MOVER_COMPARE)
            comparison_watch(mover, copy, now_ms);
        /* A group may accept offers and still take no rows. The offer is repeated until it does. */
        const struct mover_stall *stall = copy->accepted ? stall_of(mover, copy->to) : NULL;
        if (stall != NULL && stall->has_snapshot)
            copy->accepted = false;
    }
}

bool mover_stalls_grant_snapshot(struct move_mover *mover)
{
    if (mover->snapshots_left == 0)
        return false;
    mover->snapshots_left--;
    return true;
}
