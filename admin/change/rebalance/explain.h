/*
 * admin/change/rebalance/explain -- `explain KEY`: shows which shard has a key, which shard should have it and why, and
 * what its move waits for.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_EXPLAIN_H
#define TORC_ADMIN_CHANGE_REBALANCE_EXPLAIN_H

#include <stdio.h>

#include "admin/change/rebalance/moves.h"
#include "lib/base/bytes.h"

struct admin_explanation {
    struct base_bytes key;
    const struct admin_move *move; /* State of the key's vnode. */
    uint32_t owner, target;        /* Group ids, as the map has them. */
    uint32_t others;               /* Number of other vnodes that the owner should give away. */
};

/* The result borrows from the key, the status and the moves. */
struct admin_explanation admin_explain(const struct admin_status *status,
                                       const struct admin_moves *moves, struct base_bytes key);
void admin_explain_print(const struct admin_explanation *explanation,
                         const struct admin_status *status, const struct admin_moves *moves,
                         FILE *out);

int admin_explain_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_EXPLAIN_H */
