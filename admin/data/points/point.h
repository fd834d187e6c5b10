/*
 * admin/data/points/point -- a point of a history. ../history/README.md has the bytes. Pure.
 *
 * A point is stored as the difference between two states. The recorder copies its state, changes the copy,
 * writes the point, and stores it. From then on the copy is its state. A reader gets the same state by
 * applying the points from the last *whole* one on.
 */
#ifndef TORC_ADMIN_DATA_POINTS_POINT_H
#define TORC_ADMIN_DATA_POINTS_POINT_H

#include "admin/data/points/state.h"

enum {
    ADMIN_HISTORY_FORMAT = 1,
    /* The head and the summaries lie within so many bytes. */
    ADMIN_HISTORY_FRONT_SIZE_MAX = 16 << 10,
};

/* ---- Writing ---- */

/*
 * Replaces the bytes of `out` by the point that leads from `before` to `after`, and completes `after`: the derived
 * fields of its head, its checksum, its objects and its summaries.
 *
 * `after` has the next number. But if `before` is empty, any number will do: so a recorder can go on behind a
 * damaged point. `changes` is the packer of stream 0, or NULL if no row has changed. It has each key at most once.
 * The objects that were taken from it must be durable. The bytes that it still holds go into the point, and may be
 * at most ADMIN_HISTORY_INLINE_SIZE_MAX. To make any point whole, set its `last_whole` to its number.
 */
void admin_history_point_write(const struct admin_history_state *before,
                               struct admin_history_state *after,
                               const struct admin_history_packer *changes,
                               struct base_builder *out);

/* ---- Reading. TORC_DAMAGED: the bytes are no point. TORC_NEWER: a later version of torc wrote them. ---- */

struct admin_history_point { /* Borrows from the bytes. */
    struct admin_history_head head;
    uint64_t checksum;
    struct base_bytes summaries; /* For admin_history_summary_next. */
    /* The changed rows are the bytes of these objects, and then `last_rows`. Give them to an unpacker. */
    struct base_bytes objects; /* For admin_history_object_next. */
    struct base_bytes last_rows;
    struct base_bytes difference; /* For admin_history_state_apply. */
};

enum torc_status admin_history_point_read(struct base_bytes bytes,
                                          struct admin_history_point *ret_point) TORC_MUST_CHECK;
/* Gets only `head` and `summaries`, for which the first ADMIN_HISTORY_FRONT_SIZE_MAX bytes are enough. */
enum torc_status admin_history_front_read(struct base_bytes bytes,
                                          struct admin_history_point *ret_point) TORC_MUST_CHECK;

/* These walk from *cursor = 0 on, and return false at the end. A whole point has the summaries of the points just
 * before it, ascending. Other points have none. */
bool admin_history_summary_next(const struct admin_history_point *point, size_t *cursor,
                                struct admin_history_summary *ret_summary);
bool admin_history_object_next(const struct admin_history_point *point, size_t *cursor,
                               struct admin_history_object *ret_object);

/* Makes `state` that of the point. A whole point applies to any state, another one only to that of the point
 * before. TORC_FOREIGN: the point follows another one, and the state is unchanged. After TORC_DAMAGED the state
 * is empty. */
enum torc_status admin_history_state_apply(struct admin_history_state *state,
                                           const struct admin_history_point *point) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_DATA_POINTS_POINT_H */
