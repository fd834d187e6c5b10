/*
 * Counts the rows of vnodes that have changed hands, so that the two groups can compare them.
 */
#include "lib/base/assert.h"
#include "shard/move/mover_int.h"

enum {
    /* Finished counts that are kept until their source asks. A source whose count was dropped hears
     * that the rows were not counted. */
    COUNTS_KEPT_MAX = 256,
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

size_t mover_count_rows(struct move_mover *mover, struct mover_count *count, size_t bytes_max,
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
