/* Raft's view of the log: no holes, terms that never fall, and a tail that may be cut off. */
#include "paxos/raft/raft_int.h"

struct base_generation raft_origin_at(const struct replica *replica, uint64_t slot)
{
    if (slot + 1 == replica->window.first)
        return replica->window.origin_before;
    const struct replica_slot *found = replica_window_get(&replica->window, slot);
    TORC_ASSERT(found != NULL);
    return found->entry.origin;
}

bool raft_entry_follows(struct base_generation before, const struct consensus_entry *entry)
{
    if (entry->kind == CONSENSUS_BARRIER)
        return entry->origin.round > before.round;
    return consensus_entry_has_value(entry->kind) && base_generation_equal(entry->origin, before);
}

uint64_t raft_last_up_to_term(const struct replica *replica, uint64_t floor, uint64_t slot,
                              uint64_t term)
{
    while (slot > floor && raft_origin_at(replica, slot).round > term)
        slot--;
    return slot > floor ? slot : floor;
}

void raft_truncate(struct replica *replica, uint64_t slot)
{
    TORC_ASSERT(slot >= replica->decided);
    replica->undecided_bytes -= replica_window_bytes_above(&replica->window, slot);
    replica_window_truncate(&replica->window, slot);
    replica_members_update(replica);
}

/*
 * The disk keeps the newest record of each slot, also of the slots above a truncation. But a
 * follower truncates only to store another entry, and that record has the generation of a later
 * leader than all records above it. So the log ends where the generations of its records fall. The
 * terms of the entries would not do: a leader may replace an entry by one of an earlier term.
 *
 * The first undecided record is not compared, since the record before it may be gone: a snapshot or
 * the state has replaced it. Its term shows whether it continues the decided entries, unless it is
 * a barrier. A stale barrier does no harm (docs/understand/consensus.md#truncating).
 */
void raft_log_recover(struct replica *replica)
{
    uint64_t last = replica->decided, stored_round = 0;
    const struct replica_slot *next;
    while ((next = replica_window_get(&replica->window, last + 1)) != NULL) {
        bool stale = next->entry.generation.round < stored_round ||
                     !raft_entry_follows(raft_origin_at(replica, last), &next->entry);
        if (stale && !PAXOS_MUTANT(TRUNCATION_FORGOTTEN))
            break;
        stored_round = next->entry.generation.round;
        last++;
    }
    raft_truncate(replica, last);
}

/* Recovery would keep all undecided entries, and only the first one may be a change. */
void raft_log_check(const struct replica *replica)
{
    uint64_t stored_round = 0;
    for (uint64_t s = replica->decided + 1; s <= replica->window.last; s++) {
        const struct replica_slot *slot = replica_window_get(&replica->window, s);
        TORC_ASSERT(slot != NULL);
        TORC_ASSERT(raft_entry_follows(raft_origin_at(replica, s - 1), &slot->entry));
        TORC_ASSERT(slot->entry.generation.round >= stored_round);
        TORC_ASSERT(slot->entry.kind != CONSENSUS_MEMBERS || s == replica->decided + 1);
        stored_round = slot->entry.generation.round;
    }
}
