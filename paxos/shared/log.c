/* The log in memory: stores entries, hands decided ones out, and drops or loads old ones. */
#include "paxos/shared/replica_int.h"

struct replica_slot *replica_entry_put(struct replica *replica, const struct consensus_entry *entry,
                                       enum consensus_record_kind kind)
{
    TORC_ASSERT(entry->slot > replica->decided);
    const struct replica_slot *old = replica_window_get(&replica->window, entry->slot);
    if (old != NULL)
        replica->undecided_bytes -= replica_value_size(&old->entry);
    struct replica_slot *slot = replica_window_put(&replica->window, entry);
    replica->undecided_bytes += replica_value_size(entry);
    slot->learned = kind == CONSENSUS_RECORD_DECIDED;
    if (!PAXOS_MUTANT(LEARNED_UNLOGGED)) {
        slot->seq = replica_seq_next(replica);
        replica_record(replica, kind, &slot->entry);
    }
    if (entry->slot == replica->decided + 1 &&
        (replica->change_pending || entry->kind == CONSENSUS_MEMBERS))
        replica_members_update(replica);
    return slot;
}

uint64_t replica_slot_max(const struct replica *replica)
{
    uint64_t window = replica->config.window_entries_max;
    uint64_t by_decided = replica->decided + window;
    uint64_t by_applied = replica->applied + 2 * window;
    return by_decided < by_applied ? by_decided : by_applied;
}

bool replica_has_room(const struct replica *replica, const struct consensus_entry *entry)
{
    if (entry->slot > replica_slot_max(replica))
        return false;
    /* The next slot to be decided always has room, so a full window cannot block it. */
    if (entry->slot == replica->decided + 1)
        return true;
    /* Neither can the windows of all groups together, which share the pool. */
    if (entry->value != NULL && base_pool_is_crowded(entry->value->pool))
        return false;
    return replica->undecided_bytes + replica_value_size(entry) <= replica->config.window_bytes_max;
}

void replica_decided_advance(struct replica *replica)
{
    struct replica_slot *slot = replica_window_get(&replica->window, ++replica->decided);
    TORC_ASSERT(slot != NULL);
    replica->undecided_bytes -= replica_value_size(&slot->entry);
    bool changes = replica_entry_members(&slot->entry, &replica->decided_members);
    if (changes)
        replica->change_slot = replica->decided;
    const struct replica_slot *next = replica_window_get(&replica->window, replica->decided + 1);
    if (changes || (next != NULL && next->entry.kind == CONSENSUS_MEMBERS))
        replica_members_update(replica);
}

/* ---- Applying ---- */

/* Hands out decided entries, each only when this replica's own record of it is durable, even if
 * other replicas' records already made it decided. So the state is never ahead of the log, and the
 * record of an applied slot always has the decided value. Otherwise a power loss could leave an
 * older proposal in the log below the applied slot, and this replica would send it to replicas that
 * catch up. */
void replica_apply_ready(struct replica *replica)
{
    while (replica->handed_out < replica->decided && !replica->installing) {
        const struct replica_slot *slot =
            replica_window_get(&replica->window, replica->handed_out + 1);
        TORC_ASSERT(slot != NULL);
        if (slot->seq > replica->seq_persisted && !PAXOS_MUTANT(APPLIED_UNLOGGED))
            return;
        const struct consensus_entry *entry = &slot->entry;
        int order = base_generation_compare(entry->origin, replica->barrier);
        bool value = entry->kind == CONSENSUS_VALUE;
        struct consensus_apply apply = {.entry = *entry,
                                        .changes_members = entry->kind == CONSENSUS_MEMBERS};
        apply.effective = value && (order >= 0 || PAXOS_MUTANT(NO_BARRIER_RULE));
        if (entry->kind == CONSENSUS_BARRIER && order > 0)
            replica->barrier = entry->origin;
        if (entry->kind == CONSENSUS_BARRIER)
            consensus_barriers_note(&replica->barriers, entry);
        if (value && !apply.effective)
            replica->counters.voided++;
        apply.barrier = replica->barrier;
        replica_apply_out(replica, &apply);
        replica->handed_out++;
    }
}

/* Drops applied entries from memory while they exceed `bytes_max`. */
static void evict(struct replica *replica, size_t bytes_max)
{
    struct replica_window *window = &replica->window;
    while (window->first <= replica->applied) {
        const struct replica_slot *slot = replica_window_get(window, window->first);
        bool fits = replica->cached_bytes <= bytes_max &&
                    window->last - window->first < REPLICA_SPAN_MAX / 2;
        if (fits)
            return;
        replica->cached_bytes -= replica_entry_cost(&slot->entry);
        replica_window_drop(window, window->first);
    }
}

void replica_applied(struct replica *replica, uint64_t slot)
{
    TORC_ASSERT(slot >= replica->applied);
    TORC_ASSERT(slot <= replica->handed_out);
    size_t cache_bytes_max = replica->config.cache_bytes_max;
    while (replica->applied < slot) {
        replica->applied++;
        const struct replica_slot *applied = replica_window_get(&replica->window, replica->applied);
        replica->cached_bytes += replica_entry_cost(&applied->entry);
        replica_entry_members(&applied->entry, &replica->applied_members);
        /* The caches of many groups would fill the pool, and no group could go on. */
        if (applied->entry.value != NULL && base_pool_is_busy(applied->entry.value->pool))
            cache_bytes_max = 0;
    }
    evict(replica, cache_bytes_max);
    replica_fresh_update(replica, 0);
}

void replica_durable_raise(struct replica *replica, uint64_t slot)
{
    if (slot > replica->durable)
        replica->durable = slot;
}

void replica_trimmed(struct replica *replica, uint64_t slot)
{
    TORC_ASSERT(slot <= replica->applied);
    if (slot > replica->compacted)
        replica->compacted = slot;
    replica_durable_raise(replica, slot); /* The flushed state has these entries. */
}

/* ---- Entries that have left the memory ---- */

void replica_load(struct replica *replica, uint32_t member, uint64_t first, uint64_t last)
{
    TORC_ASSERT(first > replica->compacted && first < replica->window.first);
    if (replica->load.peer != 0)
        return;
    uint64_t bound = first + replica->config.window_entries_max - 1;
    last = last < bound ? last : bound;
    replica->load.peer = replica->peers[member].replica;
    replica->load.first = first;
    replica->load.last = last < replica->window.first ? last : replica->window.first - 1;
    replica->load.asked = false;
}

void replica_loaded(struct replica *replica, const struct consensus_entry *entries, uint32_t count)
{
    if (replica->load.peer == 0 || !replica->load.asked)
        return; /* An earlier leadership asked for these entries. */
    uint32_t member = replica_member_of(replica, replica->load.peer);
    replica->load.peer = 0;
    replica->protocol->loaded(replica, member, replica->load.first, entries, count);
}
