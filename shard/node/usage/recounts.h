/*
 * shard/node/usage/recounts -- has the replicas that do not know the bytes of their vnodes count them
 * (shard/machine/state/bytes.h): one replica at a time, leaders first, and slowly enough for the clients.
 */
#ifndef TORC_SHARD_NODE_USAGE_RECOUNTS_H
#define TORC_SHARD_NODE_USAGE_RECOUNTS_H

#include "shard/node/core/core.h"

struct node_recounts { /* Start with all zero. */
    uint32_t group;    /* The group whose replica counts. 0: none. */
    uint64_t at_ms;    /* The time of the next step, or of the next search for such a replica. */
};

/* Returns when it is due again. */
uint64_t node_recounts_turn(struct node_recounts *recounts, const struct node_core *node);

#endif /* TORC_SHARD_NODE_USAGE_RECOUNTS_H */
