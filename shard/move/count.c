/*
 * Counts the rows of vnodes that have changed hands, so that the two groups can compare them. This
 * runs in the loop that also serves clients. So each turn reads only a few rows, and the pace of
 * copies limits how many are read in a second.
 */
#include "lib/base/assert.h"
#include "shard/move/mover_int.h"

enum {
    /* Finished counts that are kept until their source asks. A source whose count was dropped hears
     * that the rows were not counted. */
    COUNTS_KEPT_MAX = 256,
    /* Finding a vnode's first row takes time too, so one turn counts no more vnodes than this. */
    COUNTS_IN_TURN_MAX = 64,
    COUNTS_READING_MAX = 8, /* Counts that wait for the disk at once. Each has rows in memory. */
};

struct mover_count *mover_count_of(const struct move_mover *mover, uint32_t vnode,
                                   const struct move_copy *name)
{
    struct mover_count *count = mover->counts_of == NULL ? NULL : mover->counts_of[vnode];
    while (count != NULL && !move_copy_equal(&count->name, name))
        count = count->next_of_vnode;
    return count;
}

static void scan_end(struct move_mover *mover, struct mover_count *count)
{
    if (count->scan != NULL)
        mover->group.scan_end(count->scan);
    count->scan = NULL;
}

void mover_count_end(struct move_mover *mover, struct mover_count *count)
{
    if (count == NULL)
        return;
    struct mover_count **at = &mover->counts_of[count->vnode];
    while (*at != count)
        at = &(*at)->next_of_vnode;
    *at = count->next_of_vnode;
    *(count->previous == NULL ? &mover->counts : &count->previous->next) = count->next;
    *(count->next == NULL ? &mover->counts_last : &count->next->previous) = count->previous;
    mover->counts_open -= count->source != 0 && !count->done;
    mover->counts_kept -= count->source != 0 && count->done;
    scan_end(mover, count);
    base_free(mover->allocator, count, sizeof(*count));
}

void mover_counts_fini(struct move_mover *mover)
{
    while (mover->counts != NULL)
        mover_count_end(mover, mover->counts);
    if (mover->counts_of != NULL)
        base_free(mover->allocator, mover->counts_of,
                  mover->config.vnode_count * sizeof(struct mover_count *));
}

/* Drops the oldest finished count if there are too many. */
static void make_room(struct move_mover *mover)
{
    if (mover->counts_kept < COUNTS_KEPT_MAX)
        return;
    struct mover_count *oldest = mover->counts;
    while (!oldest->done || oldest->source == 0)
        oldest = oldest->next;
    mover_count_end(mover, oldest);
}

void mover_count_begin(struct move_mover *mover, uint32_t vnode, const struct move_copy *name,
                       uint32_t source)
{
    make_room(mover);
    struct mover_count *count = base_alloc_zero(mover->allocator, sizeof(*count));
    count->vnode = vnode;
    count->name = *name;
    count->source = source;
    if (source != 0) /* Takes the snapshot at once, before clients write to the vnode. */
        count->scan = mover->group.scan(mover->group.context, vnode);
    if (mover->counts_of == NULL)
        mover->counts_of = base_alloc_zero(mover->allocator, mover->config.vnode_count *
                                                                 sizeof(struct mover_count *));
    count->next_of_vnode = mover->counts_of[vnode];
    mover->counts_of[vnode] = count;
    count->previous = mover->counts_last;
    *(count->previous == NULL ? &mover->counts : &count->previous->next) = count;
    mover->counts_last = count;
    mover->counts_open += source != 0;
    mover_wake(mover, 0);
}

/* Counts further rows, up to the end of the vnode or about `bytes_max` bytes. Returns the bytes
 * that were read. Sets *ret_waits if the next row is on its way from the disk. */
static size_t count_rows(struct move_mover *mover, struct mover_count *count, size_t bytes_max,
                         bool *ret_waits)
{
    size_t bytes = 0;
    if (count->scan == NULL)
        count->scan = mover->group.scan(mover->group.context, count->vnode);
    while (bytes < bytes_max) {
        struct move_row row;
        enum torc_status status = mover->group.scan_next(count->scan, &row);
        if (status == TORC_OK) {
            move_tally_add(&count->tally, &row);
            bytes += move_row_size(&row);
            continue;
        }
        *ret_waits = status == TORC_IO;
        if (*ret_waits)
            break;
        if (status != TORC_NOT_FOUND)
            move_tally_spoil(&count->tally);
        count->done = true;
        mover->counts_open -= count->source != 0;
        mover->counts_kept += count->source != 0;
        scan_end(mover, count);
        break;
    }
    return bytes;
}

void mover_counts_turn(struct move_mover *mover, const struct move_turn *turn)
{
    size_t left = mover->config.chunk_bytes, waiting = 0;
    if (mover->postpones)
        return;
    for (struct mover_count *count = mover->counts; count != NULL; count = count->next) {
        if (count->done)
            continue;
        if (left == 0 || !move_pace_allows(&mover->pace)) {
            mover_wake(mover, left == 0 ? turn->now_ms : move_pace_wake_at(&mover->pace));
            return;
        }
        bool waits = false;
        size_t bytes = count_rows(mover, count, left, &waits);
        move_pace_spend(&mover->pace, bytes / MOVE_PACE_COUNT_SHARE);
        bytes += mover->config.chunk_bytes / COUNTS_IN_TURN_MAX;
        left -= bytes < left ? bytes : left;
        if (count->done && count->source != 0)
            mover_sink_answer(mover, count->vnode, count->source, &count->name, MOVE_OBSTACLE_NONE,
                              turn);
        else if (!count->done && !waits)
            mover_wake(mover, turn->now_ms);
        if (waits && ++waiting == COUNTS_READING_MAX)
            return;
    }
}

/* The index and the totals must agree with the list. */
void mover_counts_check(const struct move_mover *mover)
{
    const struct mover_count *previous = NULL;
    uint32_t open = 0, kept = 0;
    for (const struct mover_count *count = mover->counts; count != NULL; count = count->next) {
        TORC_ASSERT(count->previous == previous);
        TORC_ASSERT(mover_count_of(mover, count->vnode, &count->name) != NULL);
        open += count->source != 0 && !count->done;
        kept += count->source != 0 && count->done;
        previous = count;
    }
    TORC_ASSERT(mover->counts_last == previous);
    TORC_ASSERT(mover->counts_open == open && mover->counts_kept == kept);
}
