/*
 * shard/snapshot/start -- the three rows of a group from which its consensus starts:
 *
 *     'g' group32 'a'    applied slot and barrier, or the marker of an installation
 *     'g' group32 'n'    the applied members; absent: those of the replica's birth
 *     'g' group32 'i'    u64 slot of the last snapshot that this replica installed
 */
#ifndef TORC_SHARD_SNAPSHOT_START_H
#define TORC_SHARD_SNAPSHOT_START_H

#include "paxos/consensus.h"
#include "shard/machine/format/keys.h"
#include "shard/store/state/kv.h"

struct snapshot_start { /* A field is zero if its row is absent. */
    struct shard_state state;
    struct consensus_members members;
    /* Up to this slot the log may have entries that were never decided. Nobody must learn them. */
    uint64_t installed;
};

/* TORC_DAMAGED, TORC_NEWER: a row does not decode. */
enum torc_status snapshot_start_read(struct store_kv *kv, uint32_t group,
                                     struct snapshot_start *ret_start) TORC_MUST_CHECK;
/* Puts the state row, and each of the others unless it is zero. */
void snapshot_start_put(struct store_batch *batch, uint32_t group,
                        const struct snapshot_start *start);

#endif /* TORC_SHARD_SNAPSHOT_START_H */
