/*
 * admin/data/points/names -- the names of an archive's objects. Pure.
 *
 *     points/000000081/000000081234                                     point 81,234
 *     rows/000000081/000000081234-CUT-STREAM-OFFSET                     rows from the view of that point
 *     kept/000000081234-000000080000                                    older points were pruned
 *
 * Names sort as the numbers of their points do, and a folder has those of 1,000 points.
 */
#ifndef TORC_ADMIN_DATA_POINTS_NAMES_H
#define TORC_ADMIN_DATA_POINTS_NAMES_H

#include "admin/data/points/stream.h"

#define ADMIN_HISTORY_POINTS     "points/"
#define ADMIN_HISTORY_ROWS       "rows/"
#define ADMIN_HISTORY_KEPT       "kept/"
#define ADMIN_HISTORY_NUMBER_MAX UINT64_C(999999999999)

/* A point whose number is a multiple of this is whole: it has all of the state. */
enum { ADMIN_HISTORY_WHOLE_EVERY = 200 };

struct admin_history_name {
    char text[96];
};

/* An empty object says how far pruning may have come. If there are several, the last one counts. */
struct admin_history_kept {
    uint64_t oldest; /* Earlier points cannot be restored. */
    uint64_t floor;  /* All objects of this point and of later ones stay. At most `oldest`. */
};

/* Points stay from the floor on, and from the whole point that the oldest one's state needs. */
static inline uint64_t admin_history_first_point(struct admin_history_kept kept)
{
    uint64_t whole = kept.oldest - kept.oldest % ADMIN_HISTORY_WHOLE_EVERY;
    return kept.floor < whole ? kept.floor : whole > 0 ? whole : 1;
}

/* Whether pruning may have deleted the object. One of size 0 stands for its point. */
static inline bool admin_history_is_pruned(struct admin_history_kept kept,
                                           const struct admin_history_object *object)
{
    return object->point < (object->size > 0 ? kept.floor : admin_history_first_point(kept));
}

struct admin_history_name admin_history_point_name(uint64_t number);
struct admin_history_name admin_history_object_name(const struct admin_history_object *object);
struct admin_history_name admin_history_kept_name(struct admin_history_kept kept);

/* False: the functions above make no such name. An object gets no size and no checksum. */
bool admin_history_point_name_read(const char *name, uint64_t *ret_number);
bool admin_history_object_name_read(const char *name, struct admin_history_object *ret_object);
bool admin_history_kept_name_read(const char *name, struct admin_history_kept *ret_kept);
/* Takes a folder of points with its last slash, and gets the lowest number that it could have. */
bool admin_history_folder_name_read(const char *name, uint64_t *ret_first);

#endif /* TORC_ADMIN_DATA_POINTS_NAMES_H */
