/*
 * shard/node/pace/pace -- divides the rate of the node's store among its shards, and gives each shard that the
 * node leads the lowest of its limits (docs/understand/overload.md). It also measures the lags of their members.
 */
#ifndef TORC_SHARD_NODE_PACE_PACE_H
#define TORC_SHARD_NODE_PACE_PACE_H

#include "shard/node/core/core.h"

/* All zero at first. */
struct node_pace {
    uint64_t at_ms, turned_ms;
    uint64_t written_bytes; /* As in the store's facts at the last turn. */
    /* The bytes that the shards have stored lately, and those that the store has counted meanwhile. */
    uint64_t stored_size, written_size;
    /* The last minute or so since the writes last paused: what the shards have stored, and for how long the store has
     * compacted. */
    struct node_lasting {
        uint64_t passed_ms, stored_size, compacting_ms;
    } lasting;
    uint64_t
        quiet_ms; /* For so long the shards have stored next to nothing, and no write has waited. */
    struct shard_shared_log log;
};

/* Needs no timer, since every write causes a turn of the node. It wakes no replica. */
void node_pace_turn(struct node_pace *pace, struct node_core *node);
/* Call it before the core frees a replica. */
void node_pace_forget(const struct node_core *node, struct node_replica *replica);

#endif /* TORC_SHARD_NODE_PACE_PACE_H */
