/*
 * Lists moved vnodes whose new copy differs from the old one. The groups of this node keep the old
 * copies, and the process logs them.
 */
#include "shard/leader/moves.h"
#include "shard/node/status/status_int.h"

bool node_kept_copy(const struct node_core *node, size_t i, struct shard_kept_copy *ret_copy)
{
    for (size_t r = 0; r < node->replica_count; r++) {
        const struct node_replica *replica = node->replicas[r];
        struct move_status move;
        if (replica->state != NODE_REPLICA_RUNNING || replica->service == NULL)
            continue;
        const struct shard_moves *moves = shard_service_moves(replica->service);
        for (struct move_cursor cursor = {0}; shard_moves_status(moves, &cursor, &move);) {
            if (!move.differs || i-- > 0)
                continue;
            *ret_copy = (struct shard_kept_copy){move.from, move.to, move.vnode};
            return true;
        }
    }
    return false;
}
