/* The planted bugs of shard/node/, shard/snapshot/ and shard/store/ that need code of their own. lib/base/mutant.h says
 * what each does. */
#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "shard/machine/format/flushed.h"
#include "shard/machine/format/keys.h"
#include "shard/node/lifecycle/lifecycle.h"
#include "shard/node/lifecycle/recovery.h"
#include "shard/node/recover/recover_int.h"
#include "shard/snapshot/rows.h"
#include "shard/snapshot/sender.h"
#include "shard/snapshot/start.h"
#include "shard/store/state/bloom.h"
#include "tests/sim/planted/wrap.h"

/* ---- The recovery from the log ---- */

static bool has_slot(const struct shard_recovery *recovery, const struct store_record *record)
{
    for (size_t i = 0; i < shard_recovery_count(recovery); i++) {
        const struct shard_recovered *found = shard_recovery_at(recovery, i);
        if (found->group != record->group || found->replica != record->replica)
            continue;
        for (size_t at = 0; at < found->entry_count; at++) {
            if (found->entries[at].slot == record->slot)
                return true;
        }
    }
    return false;
}

WRAP(shard_recovery_record);
void wrapped_shard_recovery_record(struct shard_recovery *recovery,
                                   const struct store_record *record)
{
    struct store_record taken = *record;
    bool is_entry = record->kind == STORE_RECORD_ENTRY || record->kind == STORE_RECORD_LEARNED;
    if (TORC_MUTANT(OLDEST_RECORD_COUNTS) && is_entry && has_slot(recovery, record)) {
        if (record->kind == STORE_RECORD_LEARNED)
            return;
        taken.kind = STORE_RECORD_PROMISE; /* The promise that an accept implies still counts. */
    }
    real_shard_recovery_record(recovery, &taken);
}

/* ---- Removed replicas ---- */

static bool is_in_removals;

WRAP(node_removals_turn);
void wrapped_node_removals_turn(struct node_lifecycle *lifecycle)
{
    is_in_removals = true;
    real_node_removals_turn(lifecycle);
    is_in_removals = false;
}

WRAP(cluster_map_replica_on);
const struct cluster_map_replica *
wrapped_cluster_map_replica_on(const struct cluster_map_group *group, uint32_t node)
{
    const struct cluster_map_replica *here = real_cluster_map_replica_on(group, node);
    if (TORC_MUTANT(MEMBER_DELETED_EARLY) && is_in_removals && here != NULL &&
        here->fate != CLUSTER_STAYS)
        return NULL;
    return here;
}

/* ---- Forced replicas ---- */

static bool is_forcing;

WRAP(node_force);
struct node_outcome wrapped_node_force(struct node_core *node, struct node_lifecycle *lifecycle,
                                       const Torc__Wire__Recover *request)
{
    is_forcing = true;
    struct node_outcome outcome = real_node_force(node, lifecycle, request);
    is_forcing = false;
    return outcome;
}

WRAP(shard_state_flushed_slot);
uint64_t wrapped_shard_state_flushed_slot(struct store_kv *kv, uint32_t group)
{
    struct snapshot_start start;
    if (TORC_MUTANT(RECOVER_FORCE_UNFLUSHED) && is_forcing &&
        snapshot_start_read(kv, group, &start) == TORC_OK)
        return start.state.slot;
    return real_shard_state_flushed_slot(kv, group);
}

/* ---- The rows of a snapshot ---- */

static bool is_sending; /* Audits and deletions walk over the rows too. */

WRAP(snapshot_sender_chunk);
enum torc_status wrapped_snapshot_sender_chunk(struct snapshot_sender *sender, size_t size,
                                               struct snapshot_message *ret_message)
{
    is_sending = true;
    enum torc_status status = real_snapshot_sender_chunk(sender, size, ret_message);
    is_sending = false;
    return status;
}

static bool is_left_out(struct base_bytes key)
{
    int next = key.size > SHARD_KEY_SPACE_SIZE ? key.data[SHARD_KEY_SPACE_SIZE] : 0;
    switch (key.data[0]) {
    case 'd':
        return TORC_MUTANT(SNAPSHOT_ITERATION_SKIPS) && next >> 6 == 1;
    case 'e':
        return TORC_MUTANT(SNAPSHOT_WITHOUT_EXPIRY);
    case 'g':
        return (TORC_MUTANT(SNAPSHOT_WITHOUT_RECORDS) && next == 'r') ||
               (TORC_MUTANT(SNAPSHOT_WITHOUT_LOCKS) && next == SHARD_ATTEMPT_PREPARED);
    default:
        return false;
    }
}

WRAP(snapshot_walk_next);
enum torc_status wrapped_snapshot_walk_next(struct snapshot_walk *walk, struct base_bytes *ret_key,
                                            struct base_bytes *ret_value)
{
    enum torc_status status;
    do
        status = real_snapshot_walk_next(walk, ret_key, ret_value);
    while (status == TORC_OK && is_sending && is_left_out(*ret_key));
    return status;
}

/* ---- The filter of new keys ---- */

static bool
    has_hashed_index_row; /* The filter hashes a key right before it asks its Bloom filter. */

WRAP(base_hash_seeded);
uint64_t wrapped_base_hash_seeded(struct base_bytes bytes, uint64_t seed)
{
    has_hashed_index_row = bytes.size > 0 && bytes.data[0] == 'e';
    return real_base_hash_seeded(bytes, seed);
}

WRAP(store_bloom_may_have);
bool wrapped_store_bloom_may_have(const struct store_bloom *bloom, uint64_t hash)
{
    return !(TORC_MUTANT(FILTER_MISSES_INDEX) && has_hashed_index_row) &&
           real_store_bloom_may_have(bloom, hash);
}
