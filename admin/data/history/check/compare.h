/*
 * admin/data/history/check/compare -- checks that a vnode's image and the changes since give its next image.
 *
 * It sorts a short digest of each row by key and point, and then follows each key through time. So it reads the
 * archive once, in any order, and needs 44 bytes of disk for a row.
 *
 * Functions that return false have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_CHECK_COMPARE_H
#define TORC_ADMIN_DATA_HISTORY_CHECK_COMPARE_H

#include "admin/data/redis/sorter.h"
#include "shard/move/entry.h"

struct admin_compared_image {
    uint64_t point;    /* That of its view. */
    uint64_t listed;   /* The point that lists it. */
    uint64_t previous; /* The point of the vnode's image before. 0: the two cannot be compared. */
    uint64_t differing_rows; /* The result. */
};

/* Adds a row of the image from that point, or of the point's changes. */
bool admin_compare_row(struct admin_sorter *sorter, uint32_t vnode, uint64_t point, bool is_change,
                       const struct move_row *row);
/* Says that all rows of the image were added. The rows of other images are ignored. */
bool admin_compare_image(struct admin_sorter *sorter, uint32_t vnode,
                         const struct admin_compared_image *image);

/* Gives `take` each image that has one before it, ascending by vnode. */
bool admin_compare_run(struct admin_sorter *sorter,
                       void (*take)(void *context, uint32_t vnode,
                                    const struct admin_compared_image *image),
                       void *context);

#endif /* TORC_ADMIN_DATA_HISTORY_CHECK_COMPARE_H */
