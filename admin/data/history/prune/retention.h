/*
 * admin/data/history/prune/retention -- how long an archive keeps its points. The archive itself stores that time, so
 * that every recorder prunes by the same one.
 *
 * Each change is an empty object `retention/CHANGE-MILLISECONDS`, and the last name counts. So a late write replaces
 * nothing, and of two changes at once the longer time wins.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_PRUNE_RETENTION_H
#define TORC_ADMIN_DATA_HISTORY_PRUNE_RETENTION_H

#include "admin/data/objects/objects.h"

enum { ADMIN_HISTORY_KEEP_MS = 7 * 24 * 3600 * 1000 }; /* If nobody has named a time. */

struct admin_history_retention { /* A time of UINT64_MAX means for ever. */
    /* The caller sets these two fields, and the others to zero. */
    uint64_t wish_ms; /* 0: none. A wish counts once, so that it never undoes a later change. */
    bool may_shorten;
    uint64_t keep_ms; /* The time to prune by. 0: not known. */
    uint64_t change;
};

/* Sets only `keep_ms` and `change`, which are 0 if the archive has no retention. False: objects->failure.text says why. */
bool admin_history_retention_read(struct admin_objects *objects,
                                  struct admin_history_retention *retention) TORC_MUST_CHECK;
/* Returns the retention after the wish. */
uint64_t admin_history_retention_choose(const struct admin_history_retention *retention);

enum admin_retention_outcome {
    ADMIN_RETENTION_STORED,   /* The archive has `keep_ms`. */
    ADMIN_RETENTION_UNSTORED, /* `keep_ms` counts, but the store has refused it. */
    ADMIN_RETENTION_UNREAD,   /* Prune nothing: another recorder may have raised the time. */
};

/* Reads the retention, and stores a wish that counts. If the archive has lost the retention of the last call, it gets
 * that one back. Call it before each run of a pruner. Unless STORED, objects->failure.text says what is wrong. */
enum admin_retention_outcome
admin_history_retention_settle(struct admin_objects *objects,
                               struct admin_history_retention *retention);

#endif /* TORC_ADMIN_DATA_HISTORY_PRUNE_RETENTION_H */
