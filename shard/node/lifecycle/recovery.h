/*
 * shard/node/lifecycle/recovery -- gathers the records that the log reads back when it is opened, group by
 * group: the replicas of this node, their promises, and the newest entry of every slot that the
 * flushed state does not have yet (docs/understand/consensus.md, rules 4 and 10).
 */
#ifndef TORC_SHARD_NODE_LIFECYCLE_RECOVERY_H
#define TORC_SHARD_NODE_LIFECYCLE_RECOVERY_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/buffer.h"
#include "paxos/consensus.h"
#include "shard/store/state/kv.h"
#include "shard/store/log/record.h"

struct shard_recovery; /* Opaque. */

struct shard_recovered { /* One replica. Arrays belong to the recovery. */
    uint32_t group;
    uint64_t replica;
    struct base_bytes birth; /* The payload of its REPLICA record; empty if that is damaged. */
    struct base_generation promised;
    uint64_t decided;   /* The highest slot that the log says is decided. */
    uint64_t flushed;   /* The slot up to which the state had applied when it was opened. */
    uint64_t compacted; /* Entries at or below cannot be loaded from the log. */
    struct consensus_entry *entries; /* Above flushed, ascending; each holds a reference. */
    size_t entry_count, entries_capacity;
    struct consensus_barriers barriers; /* Up to flushed. */
    bool damaged; /* One of its records is damaged: it never votes again under this id. */
    uint64_t damaged_slot;
};

/* kv, pool and allocator are borrowed. */
struct shard_recovery *shard_recovery_new(struct store_kv *kv, struct base_pool *pool,
                                          const struct base_allocator *allocator);
/* Also releases the entries. NULL is a no-op. */
void shard_recovery_free(struct shard_recovery *recovery);

/* The three calls of a store_log_visitor, in the order in which the log makes them. */
void shard_recovery_record(struct shard_recovery *recovery, const struct store_record *record);
void shard_recovery_damaged(struct shard_recovery *recovery, uint32_t group, uint64_t replica,
                            uint64_t slot);
uint64_t shard_recovery_flushed(struct shard_recovery *recovery, uint32_t group);

/* Notes that the log can still read the group's entries from `first_slot` on. Without this call, no
 * entry up to `flushed` counts as readable. */
void shard_recovery_loadable(struct shard_recovery *recovery, uint32_t group, uint64_t first_slot);

/* The replicas found, ascending by group. */
size_t shard_recovery_count(const struct shard_recovery *recovery);
const struct shard_recovered *shard_recovery_at(const struct shard_recovery *recovery,
                                                size_t index);

#endif /* TORC_SHARD_NODE_LIFECYCLE_RECOVERY_H */
