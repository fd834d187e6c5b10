/*
 * shard/node/lifecycle/untouched -- whether a data group has ever taken anything from a client.
 *
 * A cluster may get another first map only while this holds for all its groups. So a group counts
 * as touched when in doubt: by a row, a request record, or a trace of a transaction or of a deleted
 * key. Only the entries that a leader writes by itself do not count: GENESIS and TICK.
 */
#ifndef TORC_SHARD_NODE_LIFECYCLE_UNTOUCHED_H
#define TORC_SHARD_NODE_LIFECYCLE_UNTOUCHED_H

#include <stdint.h>

#include "paxos/consensus.h"
#include "shard/store/state/kv.h"

/* Whether an entry, decided or not, has nothing from clients. False if it does not decode. */
bool shard_untouched_by_entry(const struct consensus_entry *entry);

/* Whether the applied state of the group has nothing from clients. False if it does not decode or
 * cannot be read to its end. */
bool shard_untouched_state(struct store_kv *kv, uint32_t group);

#endif /* TORC_SHARD_NODE_LIFECYCLE_UNTOUCHED_H */
