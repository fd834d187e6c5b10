/*
 * admin/data/history/prune/prune -- deletes the objects of an archive that no kept point needs. ../README.md says why
 * that is safe at any instant, also while a recorder writes.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_PRUNE_PRUNE_H
#define TORC_ADMIN_DATA_HISTORY_PRUNE_PRUNE_H

#include <stdint.h>

#include "admin/data/history/prune/retention.h"
#include "admin/data/points/names.h"
#include "lib/base/status.h"

struct admin_history_pruner;

/* Borrows the handle, which no other thread may use. The archive stays restorable for `keep_ms` before its newest
 * point. With UINT64_MAX the pruner deletes only the leftovers of failed tries. */
struct admin_history_pruner *admin_history_pruner_new(struct admin_objects *objects,
                                                      uint64_t keep_ms);
void admin_history_pruner_free(struct admin_history_pruner *pruner); /* NULL is a no-op. */

struct admin_history_pruning {
    enum torc_status status; /* Not TORC_OK: `failure` says why. Call again later. */
    const char *failure;     /* Valid until the next call. */
    bool has_more;           /* Call again at once. Otherwise wait for more points. */
    uint64_t deleted;        /* So many objects were deleted by this call. */
    /* The oldest point that can be restored, and its time. 0: there is none, or it is not known yet. */
    uint64_t oldest, oldest_ms;
    uint64_t newest; /* The highest number of a point that the pruner has seen. */
    struct admin_history_kept
        kept; /* It may be ahead of the archive's marker. All zero: not known. */
};

/* Blocks for at most some hundred requests, and prints nothing. */
struct admin_history_pruning admin_history_prune(struct admin_history_pruner *pruner);
/* The same, but first it settles the archive's retention, which replaces the pruner's `keep_ms`. */
struct admin_history_pruning admin_history_prune_by(struct admin_history_pruner *pruner,
                                                    struct admin_history_retention *retention);

#endif /* TORC_ADMIN_DATA_HISTORY_PRUNE_PRUNE_H */
