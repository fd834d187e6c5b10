/*
 * shard/node/core/previous_release -- what only the programs of 0.23 need from a node.
 */
#ifndef TORC_SHARD_NODE_CORE_PREVIOUS_RELEASE_H
#define TORC_SHARD_NODE_CORE_PREVIOUS_RELEASE_H

#include "lib/base/version.h"
#include "lib/wire/body.h"

/* Without it, the sender of a snapshot would put a whole row into one message, however large. */
static inline void node_sign_snapshot_for_previous_release(Torc__Wire__Snapshot *message)
{
    message->takes_pieces = true;
}

/* A router of the previous release names no level in its HELLO. */
static inline uint32_t node_level_or_previous_release(uint32_t named)
{
    return named != 0 ? named : TORC_LEVEL_SERVED;
}

#endif /* TORC_SHARD_NODE_CORE_PREVIOUS_RELEASE_H */
