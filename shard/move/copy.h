/*
 * shard/move/copy -- names for copies of a vnode. To move a vnode, its owner copies it to another group
 * while clients go on using it. If a copy fails, the next one begins with the first row again. Each
 * copy has its own name, so a late message about an old copy is never mistaken for one about the
 * current copy.
 */
#ifndef TORC_SHARD_MOVE_COPY_H
#define TORC_SHARD_MOVE_COPY_H

#include <stdint.h>

#include "lib/base/generation.h"
#include "lib/base/mutant.h"

/* The fields are compared in this order. */
struct move_copy {
    uint64_t order; /* Number of the map's order to move the vnode. 0: no copy. */
    uint64_t epoch; /* Epoch at which the source owns the vnode. */
    struct base_generation generation; /* Generation of the source's leader that makes the copy. */
    uint64_t number;                   /* Counts the copies of that leader, from 1. */
};

/* Returns a negative number if a is lower than b, 0 if both are the same, else a positive one. */
static inline int move_copy_compare(const struct move_copy *a, const struct move_copy *b)
{
    if (a->order != b->order || TORC_MUTANT(MOVE_COPIES_ALIKE))
        return a->order < b->order ? -1 : a->order > b->order;
    if (a->epoch != b->epoch)
        return a->epoch < b->epoch ? -1 : 1;
    int generations = base_generation_compare(a->generation, b->generation);
    if (generations != 0)
        return generations;
    return a->number < b->number ? -1 : a->number > b->number;
}

static inline bool move_copy_equal(const struct move_copy *a, const struct move_copy *b)
{
    return move_copy_compare(a, b) == 0;
}

#endif /* TORC_SHARD_MOVE_COPY_H */
