/*
 * admin/history/read/reader -- finds points in an archive, and reads their states, changes and images. It checks
 * every byte before it gives it out. The calls block, and print nothing. One thread at a time may use a reader.
 *
 * After any status but TORC_OK, admin_history_reader_failure says what is wrong, and names the object:
 *
 *     TORC_NOT_FOUND  an object is missing            TORC_NEWER   a later version of torc wrote it
 *     TORC_DAMAGED    it is damaged or truncated      TORC_CLOSED  a function of the caller returned false
 *     any other       the store has failed, and a later call may succeed
 */
#ifndef TORC_ADMIN_HISTORY_READ_READER_H
#define TORC_ADMIN_HISTORY_READ_READER_H

#include "admin/history/format/names.h"
#include "admin/history/format/point.h"

struct admin_objects;
struct admin_history_reader;

enum { ADMIN_HISTORY_THREADS = 8 };

/* Borrows `objects`. So many threads fetch objects ahead, within a fixed amount of memory. 0: none does. */
struct admin_history_reader *admin_history_reader_new(struct admin_objects *objects,
                                                      unsigned threads);
void admin_history_reader_free(struct admin_history_reader *reader); /* NULL is a no-op. */
/* Valid until the next call. */
const char *admin_history_reader_failure(const struct admin_history_reader *reader);

/* ---- Finding points ---- */

struct admin_history_span {
    struct admin_history_kept kept; /* Both 1 if nothing was pruned. */
    uint64_t newest;                /* 0: the archive has no point. */
};

/* Takes a few requests, however many points there are. */
enum torc_status admin_history_read_span(struct admin_history_reader *reader,
                                         struct admin_history_span *ret_span) TORC_MUST_CHECK;
/* Gets the newest point, or `known` if none is later. It usually takes one request, so it is the way to poll. */
enum torc_status admin_history_read_newest(struct admin_history_reader *reader, uint64_t known,
                                           uint64_t *ret_newest) TORC_MUST_CHECK;
enum torc_status admin_history_read_head(struct admin_history_reader *reader, uint64_t number,
                                         struct admin_history_head *ret_head) TORC_MUST_CHECK;

/* ---- Reading ---- */

/* Makes `state` that of the point. It goes on from the given state if that saves requests, and reads at most
 * ADMIN_HISTORY_WHOLE_EVERY points. After a failure the state is empty, or that of some other point. */
enum torc_status admin_history_read_state(struct admin_history_reader *reader, uint64_t number,
                                          struct admin_history_state *state) TORC_MUST_CHECK;

/* All is borrowed for the call. Each function may be NULL, and ends the walk by returning false. It must not use
 * the same reader. */
struct admin_history_visitor {
    bool (*begin)(void *context, const struct admin_history_point *point); /* Only for changes. */
    bool (*row)(void *context, uint32_t vnode, const struct move_row *row);
    bool (*end)(void *context, const struct admin_history_point *point); /* Only for changes. */
    void *context;
};

/* Walks over the changes of the points from `first` to `last`, and checks that each point follows the one before.
 * If `row` is NULL, it fetches only the points. */
enum torc_status
admin_history_read_changes(struct admin_history_reader *reader, uint64_t first, uint64_t last,
                           const struct admin_history_visitor *visitor) TORC_MUST_CHECK;

/* Walks over the images of the vnodes v with wanted[v], or of all if that is NULL. The rows of a vnode follow each
 * other. The vnodes come in the order of their objects, so that each object is fetched once. */
enum torc_status
admin_history_read_images(struct admin_history_reader *reader,
                          const struct admin_history_state *state, const bool *wanted,
                          const struct admin_history_visitor *visitor) TORC_MUST_CHECK;

/* Checks that the objects of those images are there with their sizes. It lists them, and fetches none. */
enum torc_status admin_history_find_images(struct admin_history_reader *reader,
                                           const struct admin_history_state *state,
                                           const bool *wanted) TORC_MUST_CHECK;

/* Walks over all that makes a complete point: first the images, and then each vnode's changes from the point of its
 * image on. The last row that comes for a key counts. */
enum torc_status
admin_history_read_rows(struct admin_history_reader *reader,
                        const struct admin_history_state *state, const bool *wanted,
                        const struct admin_history_visitor *visitor) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_HISTORY_READ_READER_H */
