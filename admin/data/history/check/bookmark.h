/*
 * admin/data/history/check/bookmark -- the object in which a scrubber leaves its progress and findings for the next
 * recorder. No restore needs that object, and a scrubber without it begins again.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_CHECK_BOOKMARK_H
#define TORC_ADMIN_DATA_HISTORY_CHECK_BOOKMARK_H

#include "admin/data/history/check/finding.h"
#include "admin/data/objects/objects.h"

#define ADMIN_HISTORY_BOOKMARK "verified"

struct admin_bookmark { /* All zero: nothing is known. */
    struct admin_history_verdict verdict;
    /* The unfinished round over all points. */
    struct admin_bookmark_round {
        uint64_t reached; /* The round has found this point restorable. 0: there is no round. */
        uint64_t newest;  /* The round ends with this point. */
        uint64_t cost_us, damaged_count;
        uint64_t last_lost, sound_from_ms; /* As in check.h. */
    } round;
};

/* `head` is that of the newest point. Returns whether the store has taken the bookmark. */
bool admin_bookmark_put(struct admin_objects *objects, const struct admin_history_head *head,
                        struct admin_bookmark bookmark) TORC_MUST_CHECK;
/* Returns all zero if the object cannot be read, is damaged, or is about other points than those up to `head`. */
struct admin_bookmark admin_bookmark_get(struct admin_objects *objects,
                                         const struct admin_history_head *head);

#endif /* TORC_ADMIN_DATA_HISTORY_CHECK_BOOKMARK_H */
