/* The invariants of a replica, as code. */
#include "paxos/shared/replica_int.h"

/* first - 1 <= applied <= handed_out <= decided, and no slot between them is empty. */
static void check_order(const struct replica *replica)
{
    TORC_ASSERT(replica->window.first > 0);
    TORC_ASSERT(replica->window.first - 1 <= replica->applied);
    TORC_ASSERT(replica->compacted <= replica->applied);
    TORC_ASSERT(replica->applied <= replica->handed_out);
    TORC_ASSERT(replica->handed_out <= replica->decided);
    TORC_ASSERT(replica->durable <= replica->decided);
    TORC_ASSERT(replica->seq_persisted <= replica->seq_last);
    for (uint64_t s = replica->window.first; s <= replica->decided; s++)
        TORC_ASSERT(replica_window_get(&replica->window, s) != NULL);
}

static void check_slots(const struct replica *replica)
{
    size_t held = 0, cached = 0;
    for (uint64_t s = replica->window.first; s <= replica->window.last; s++) {
        const struct replica_slot *slot = replica_window_get(&replica->window, s);
        if (slot == NULL)
            continue;
        const struct consensus_entry *entry = &slot->entry;
        TORC_ASSERT(base_generation_compare(entry->generation, replica->highest) <= 0);
        TORC_ASSERT(base_generation_compare(entry->origin, entry->generation) <= 0);
        TORC_ASSERT(!base_generation_is_none(entry->origin));
        TORC_ASSERT(consensus_entry_has_value(entry->kind) == (entry->value != NULL));
        TORC_ASSERT(slot->seq <= replica_seq_next(replica));
        if (s > replica->decided)
            held += replica_value_size(entry);
        if (s <= replica->applied)
            cached += replica_entry_cost(entry);
    }
    TORC_ASSERT(held == replica->undecided_bytes);
    TORC_ASSERT(cached == replica->cached_bytes);
}

static void check_role(const struct replica *replica)
{
    if (replica->role != CONSENSUS_FOLLOWER)
        TORC_ASSERT(replica_may_stand(replica));
    if (replica->role != CONSENSUS_LEADER) {
        TORC_ASSERT(!replica->is_muted);
        TORC_ASSERT(replica->read_count == 0);
        TORC_ASSERT(replica->transfer_to == 0);
        TORC_ASSERT(replica->kept_change == NULL);
        return;
    }
    TORC_ASSERT(base_generation_equal(replica->generation, replica->highest));
    TORC_ASSERT(replica->leader == replica->config.replica);
    TORC_ASSERT(replica->confirmed <= replica->round);
}

void replica_check(const struct consensus *machine)
{
    const struct replica *replica = (const struct replica *)machine;
    TORC_ASSERT(replica->members.count > 0 || replica->installing);
    TORC_ASSERT((replica->voters & ~replica->member_mask) == 0);
    TORC_ASSERT(replica->round_max >= replica->highest.round);
    TORC_ASSERT(replica->read_count <= replica->config.reads_max);
    check_order(replica);
    check_slots(replica);
    check_role(replica);
    replica->protocol->check(replica);
    for (uint32_t i = 0; i < replica->pending_count; i++)
        TORC_ASSERT(replica->pending[i].seq > replica->seq_persisted);
}
