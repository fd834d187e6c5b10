/*
 * A replica whose state a snapshot overwrites. Its log is whole, so it goes on voting and storing
 * entries. But it can no longer show the entries that were only in its state.
 */
#include "paxos/shared/replica_int.h"

uint64_t replica_durable(const struct replica *replica)
{
    return replica->installing && !PAXOS_MUTANT(INSTALLING_IS_DURABLE) ? 0 : replica->durable;
}

/* A snapshot is durable without any write to the log. But a voter is of use only if its log takes writes, so a new
 * replica reports nothing that its log has not stored. */
uint64_t replica_durable_reported(const struct replica *replica)
{
    uint64_t durable = replica_durable(replica);
    bool needs_log = replica_is_new(replica) && !PAXOS_MUTANT(SNAPSHOT_PROVES_LOG);
    return needs_log && replica->marked < durable ? replica->marked : durable;
}

enum torc_status replica_install(struct replica *replica)
{
    if (replica->role == CONSENSUS_LEADER || replica->handed_out > replica->applied)
        return TORC_BUSY;
    if (replica->role == CONSENSUS_CANDIDATE)
        replica_step_down(replica);
    replica->installing = true;
    replica_catch_up_cancel(replica);
    /* Memory holds no applied entries from here on: candidates that lack one are refused. */
    replica_window_drop(&replica->window, replica->applied);
    replica->cached_bytes = 0;
    return TORC_OK;
}

void replica_installed(struct replica *replica, const struct consensus_event *event)
{
    struct replica_window *window = &replica->window;
    uint64_t slot = event->u.installed.slot;
    TORC_ASSERT(replica->installing);
    TORC_ASSERT(slot > replica->applied);
    if (replica->protocol->snapshot_arrives != NULL)
        replica->protocol->snapshot_arrives(replica, slot, event->u.installed.barrier);
    /* Entries above the snapshot stay: this replica's copy may be what decided them. */
    if (slot < window->last && !PAXOS_MUTANT(INSTALL_FORGETS_ABOVE)) {
        replica_window_drop(window, slot);
    } else {
        replica_window_fini(window);
        replica_window_init(window, replica->allocator, slot + 1);
    }
    window->origin_before = event->u.installed.barrier;
    if (!PAXOS_MUTANT(INSTALL_KEEPS_MEMBERS))
        replica->applied_members = *event->u.installed.members;
    if (replica->change_slot <= slot)
        replica->decided_members = replica->applied_members;
    if (replica->decided < slot)
        replica->decided = slot;
    replica->applied = replica->handed_out = replica->compacted = slot;
    replica->barrier = event->u.installed.barrier;
    replica->barriers = (struct consensus_barriers){.after = slot};
    replica->installing = replica->behind_compaction = false;
    replica->undecided_bytes = replica_window_bytes_above(window, replica->decided);
    replica_durable_raise(replica, slot);
    replica_members_update(replica);
    replica->protocol->catch_up(replica);
}
