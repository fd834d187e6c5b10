/*
 * admin/data/history/check/check -- reads every object that some point needs, and finds the points that can be restored.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_CHECK_CHECK_H
#define TORC_ADMIN_DATA_HISTORY_CHECK_CHECK_H

#include "admin/data/history/check/ranges.h"
#include "admin/data/history/read/reader.h"
#include "admin/data/redis/sorter.h"

struct admin_history_check {
    /* The caller sets these. */
    struct admin_history_reader *reader;
    struct admin_history_span span;
    const struct admin_workspace *space; /* NULL: images are not compared. */
    bool is_quiet;                       /* It shows no progress. */
    /* Takes a sentence without a full stop. `culprit` is NULL if images differ. */
    void (*problem)(void *context, const struct admin_history_object *culprit, const char *text);
    void (*reach)(void *context, uint64_t number); /* May be NULL. Takes each restorable point. */
    void *context;
    /* An earlier check has found the oldest point of the span restorable, so its images are not read again. The
     * caller then also sets `last_lost` and `sound_from_ms` to the values of that moment. */
    bool resumes;
    /* The results. The caller frees the ranges. */
    uint64_t points, images, compared_images, bytes;
    struct admin_ranges restorable;
    uint64_t last_lost; /* The last point that a bad object keeps from being restored. 0: none. */
    uint64_t
        sound_from_ms; /* The time of the first restorable point behind it. 0: there is none. */
};

/* Shows its progress. It goes on after damage, and then still returns TORC_OK. TORC_CLOSED: it has printed what is
 * wrong. Any other status is the reader's. */
enum torc_status admin_history_check_run(struct admin_history_check *check) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_DATA_HISTORY_CHECK_CHECK_H */
