/*
 * admin/data/history/read/reader -- finds points in an archive, and reads their states, changes and images. It checks
 * every byte before it gives it out. The calls block, and print nothing. One thread at a time may use a reader.
 *
 * After any status but TORC_OK and TORC_CLOSED, admin_history_reader_failure says what is wrong, and names the object:
 *
 *     TORC_NOT_FOUND  an object is missing            TORC_NEWER   a later version of torc wrote it
 *     TORC_DAMAGED    it is damaged or truncated      TORC_CLOSED  a function of the caller returned false
 *     any other       the store has failed, and a later call may succeed
 */
#ifndef TORC_ADMIN_DATA_HISTORY_READ_READER_H
#define TORC_ADMIN_DATA_HISTORY_READ_READER_H

#include "admin/data/points/names.h"
#include "admin/data/points/point.h"

struct admin_objects;
struct admin_history_reader;

enum { ADMIN_HISTORY_THREADS = 64 };

/* Whether the status says that the archive itself is at fault, so that another try would not help. */
static inline bool admin_history_is_damage(enum torc_status status)
{
    return status == TORC_NOT_FOUND || status == TORC_DAMAGED;
}

/* Borrows `objects`. So many threads fetch objects ahead, within a fixed amount of memory. 0: none does. */
struct admin_history_reader *admin_history_reader_new(struct admin_objects *objects,
                                                      unsigned threads);
void admin_history_reader_free(struct admin_history_reader *reader); /* NULL is a no-op. */
/* Valid until the next call. */
const char *admin_history_reader_failure(const struct admin_history_reader *reader);

/* After TORC_NOT_FOUND, TORC_DAMAGED or TORC_NEWER: the object at fault. If that is a point, only `point` is set. */
struct admin_history_object admin_history_reader_culprit(const struct admin_history_reader *reader);

/* Whether that object is an intact point which does not follow the one before. Either may be the wrong one. */
bool admin_history_reader_met_foreign(const struct admin_history_reader *reader);

/* ---- Finding points ---- */

struct admin_history_span {
    struct admin_history_kept kept; /* Both 1 if nothing was pruned. */
    uint64_t newest;                /* 0: the archive has no point. */
};

enum torc_status admin_history_read_kept(struct admin_history_reader *reader,
                                         struct admin_history_kept *ret_kept) TORC_MUST_CHECK;
/* Takes a few requests, however many points there are. */
enum torc_status admin_history_read_span(struct admin_history_reader *reader,
                                         struct admin_history_span *ret_span) TORC_MUST_CHECK;
/* Gets the newest point, or `known` if none is later. It usually takes one LIST. */
enum torc_status admin_history_read_newest(struct admin_history_reader *reader, uint64_t known,
                                           uint64_t *ret_newest) TORC_MUST_CHECK;
/* The same for a caller that asks all the time. It fetches the next points, and lists only if there are many. A lost
 * point hides the later ones from it, so call one of the functions above now and then. */
enum torc_status admin_history_poll_newest(struct admin_history_reader *reader, uint64_t known,
                                           uint64_t *ret_newest) TORC_MUST_CHECK;
/* Gets the first point behind `number` that has an object, good or bad. 0: there is none. */
enum torc_status admin_history_read_next(struct admin_history_reader *reader, uint64_t number,
                                         uint64_t *ret_next) TORC_MUST_CHECK;
enum torc_status admin_history_read_head(struct admin_history_reader *reader, uint64_t number,
                                         struct admin_history_head *ret_head) TORC_MUST_CHECK;

/* Gets the heads of the last point at or before the time, and of the point after it. A head has the number 0 if the
 * span has no such point. Damage matters only if it hides the answer. */
enum torc_status admin_history_find_time(struct admin_history_reader *reader,
                                         const struct admin_history_span *span, uint64_t time_ms,
                                         struct admin_history_head *ret_before,
                                         struct admin_history_head *ret_after) TORC_MUST_CHECK;

/* False ends the walk. `summary` is NULL if the point is missing or damaged; the reader's failure then says so. */
typedef bool (*admin_history_summary_taker)(void *context, uint64_t number,
                                            const struct admin_history_summary *summary);
/* Walks over the points from `first` to `last`, with one request for ADMIN_HISTORY_WHOLE_EVERY of them. Only the
 * points behind the span's last whole one take a request each. So it does not notice most damage. */
enum torc_status admin_history_read_summaries(struct admin_history_reader *reader,
                                              const struct admin_history_span *span, uint64_t first,
                                              uint64_t last, admin_history_summary_taker take,
                                              void *context) TORC_MUST_CHECK;

/* ---- Reading ---- */

/* Makes `state` that of the point. It goes on from the given state if that saves requests, and reads at most
 * ADMIN_HISTORY_WHOLE_EVERY points. After a failure the state is empty, or that of some other point. */
enum torc_status admin_history_read_state(struct admin_history_reader *reader, uint64_t number,
                                          struct admin_history_state *state) TORC_MUST_CHECK;

/* Fetches one object of rows, and only checks it. */
enum torc_status
admin_history_read_object(struct admin_history_reader *reader,
                          const struct admin_history_object *object) TORC_MUST_CHECK;

/* Does what admin_history_state_apply does, and sets the failure. It returns TORC_DAMAGED for TORC_FOREIGN. */
enum torc_status admin_history_read_apply(struct admin_history_reader *reader,
                                          struct admin_history_state *state,
                                          const struct admin_history_point *point) TORC_MUST_CHECK;

/* All is borrowed for the call. Each function may be NULL, and ends the walk by returning false. It may use the
 * same reader. */
struct admin_history_visitor {
    bool (*begin)(void *context, const struct admin_history_point *point); /* Only for changes. */
    bool (*row)(void *context, uint32_t vnode, const struct move_row *row);
    bool (*end)(void *context, const struct admin_history_point *point); /* Only for changes. */
    void *context;
    bool (*image_end)(void *context, uint32_t vnode); /* Also for an empty image. */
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

#endif /* TORC_ADMIN_DATA_HISTORY_READ_READER_H */
