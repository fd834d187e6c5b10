/*
 * Counts the rows of vnodes that have changed hands, so that the two groups can compare them. This
 * runs in the loop that also serves clients. So each turn reads only a few rows, and the pace of
 * copies limits how many are read in a second.
 */
#include "base/assert.h"
#include "move/mover_int.h"

enum {
    /* Finished counts that are kept until their source asks. A source whose count was dropped hears
     * that the rows were not counted. */
    COUNTS_KEPT_MAX = 256,
};

struct mover_count *mover_count_of(const struct move_mover *mover, uint32_t vnode,
                                   const struct move_copy *name)
{
    struct mover_count *count = mover->counts;
    while (count != NULL && (count->vnode != vnode || !move_copy_equal(&count->name, name)))
        count = count->next;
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
    struct mover_count **at = &mover->counts;
    if (count == NULL)
        return;
    while (*at != count)
        at = &(*at)->next;
    *at = count->next;
    scan_end(mover, count);
    base_free(mover->allocator, count, sizeof(*count));
}

void mover_counts_fini(struct move_mover *mover)
{
    while (mover->counts != NULL)
        mover_count_end(mover, mover->counts);
}

/* Drops the oldest finished count if there are too many. */
static void make_room(struct move_mover *mover)
{
    struct mover_count *oldest = NULL;
    uint32_t done = 0;
    for (struct mover_count *count = mover->counts; count != NULL; count = count->next) {
        if (!count->done || count->source == 0)
            continue;
        done++;
        if (oldest == NULL)
            oldest = count;
    }
    if (done >= COUNTS_KEPT_MAX)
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
    struct mover_count **at = &mover->counts;
    while (*at != NULL)
        at = &(*at)->next;
    *at = count;
    mover_wake(mover, 0);
}

uint32_t mover_counts_open(const struct move_mover *mover)
{
    uint32_t open = 0;
    for (const struct mover_count *count = mover->counts; count != NULL; count = count->next)
        open += count->source != 0 && !count->done;
    return open;
}

/* Counts further rows, up to the end of the vnode or about `bytes_max` bytes. Returns the bytes
 * that were read. */
static size_t count_rows(struct move_mover *mover, struct mover_count *count, size_t bytes_max)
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
        if (status != TORC_NOT_FOUND)
            move_tally_spoil(&count->tally);
        count->done = true;
        scan_end(mover, count);
        break;
    }
    return bytes;
}

void mover_counts_turn(struct move_mover *mover, const struct move_turn *turn)
{
    size_t left = mover->config.chunk_bytes;
    if (mover->postpones)
        return;
    for (struct mover_count *count = mover->counts; count != NULL; count = count->next) {
        if (count->done)
            continue;
        if (left == 0 || !move_pace_allows(&mover->pace)) {
            mover_wake(mover, left == 0 ? turn->now_ms : move_pace_wake_at(&mover->pace));
            return;
        }
        size_t bytes = count_rows(mover, count, left);
        move_pace_spend(&mover->pace, bytes / MOVE_PACE_COUNT_SHARE);
        left -= bytes < left ? bytes : left;
        if (count->done && count->source != 0)
            mover_sink_answer(mover, count->vnode, count->source, &count->name, MOVE_OBSTACLE_NONE,
                              turn);
        else if (!count->done)
            mover_wake(mover, turn->now_ms);
    }
}
