/*
 * router/transaction/commit/commit -- the operations with which a commit checks and writes one row of a workspace.
 *
 * A commit checks each row that its run has observed: the row must still have its version, or still be absent. So the
 * run counts as if it had happened at the moment of the commit.
 */
#ifndef TORC_ROUTER_TRANSACTION_COMMIT_COMMIT_H
#define TORC_ROUTER_TRANSACTION_COMMIT_COMMIT_H

#include "router/transaction/state/pages.h"
#include "router/transaction/state/workspace.h"

/* The operations of a commit or of one of its parts, while they are being encoded. */
struct router_commit {
    struct base_builder *ops;
    size_t op_count;
    uint8_t adding_flags; /* For operations that add data. */
    bool expires_later;   /* The event `expired` is on, so no key may expire before it is stored. */
    size_t pages_size_max; /* Bytes of pages in one operation. */
    size_t patched_size;   /* The sum of the sizes of the strings whose ranges it writes. */
    struct router_pages_cursor cursor; /* Not all zero: a collection is written only so far. */
};

static inline bool router_commit_is_in_row(const struct router_commit *commit)
{
    return commit->cursor.pages > 0 || commit->cursor.garbage > 0;
}

void router_commit_add(struct router_commit *commit, const struct wire_op *op);

/* Both append what the row needs, which may be nothing. While router_commit_is_in_row, the next write
 * must be of the same row. */
void router_commit_check(struct router_commit *commit, const struct router_row *row);
void router_commit_write(struct router_commit *commit, const struct router_row *row);

/* Returns true if a shard has answered an error for one of the operations. */
bool router_commit_has_error(const struct wire_answer *answer);

#endif /* TORC_ROUTER_TRANSACTION_COMMIT_COMMIT_H */
