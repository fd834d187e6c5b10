/* The leader takes the answers to AppendEntries, and commits. */
#include "paxos/raft/raft_int.h"

/* The barrier is the paper's no-op. Members are expected to have the leader's log, so proposals can
 * follow the barrier without a round trip. */
void raft_become_leader(struct replica *replica)
{
    struct raft *raft = raft_of(replica);
    replica_lead(replica);
    replica->counters.adopted += replica->window.last - replica->decided;
    replica->barrier_slot = replica->window.last + 1;
    raft->own_match = replica->decided;
    raft->full = false;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        raft->progress[i] = (struct raft_progress){.retry_at_ms = BASE_NEVER};
        if ((replica->member_mask & replica_mask_of(i)) != 0)
            raft_rewind(&raft->progress[i], replica->barrier_slot, RAFT_STREAMING);
    }
    replica_propose_entry(replica, (struct consensus_entry){.slot = replica->barrier_slot,
                                                            .kind = CONSENSUS_BARRIER});
    replica_round_send(replica);
}

/* Only an entry of the own term is committed by counting its copies, and the earlier ones with it.
 * A later leader can still replace an entry of an earlier term that a majority has (figure 8). */
static void commit(struct replica *replica)
{
    const struct raft *raft = raft_of(replica);
    uint64_t match[REPLICA_PEERS_MAX];
    for (uint32_t i = 0; i < replica->peer_count; i++)
        match[i] = i == replica->self ? raft->own_match : raft->progress[i].match;
    uint64_t slot = replica_quorum_value(match, replica->quorum);
    if (slot < replica->barrier_slot && !PAXOS_MUTANT(OLD_TERM_COMMITTED))
        return;
    while (replica->decided < slot)
        replica_decided_advance(replica);
    if (replica_stands(replica) || PAXOS_MUTANT(REMOVED_LEADER_STAYS))
        replica_change_try(replica);
    else
        replica_transfer_and_leave(replica);
}

/* The leader counts its own copy only once it is durable, like every other voter's. */
void raft_count_own(struct replica *replica)
{
    struct raft *raft = raft_of(replica);
    if (raft->own_match < replica->decided)
        raft->own_match = replica->decided;
    for (; raft->own_match < replica->window.last; raft->own_match++) {
        const struct replica_slot *slot = replica_window_get(&replica->window, raft->own_match + 1);
        if (slot->seq > replica->seq_persisted && !PAXOS_MUTANT(OWN_ACCEPT_EARLY))
            break;
    }
    commit(replica);
}

static void match_raise(const struct replica *replica, struct raft_progress *progress,
                        uint64_t slot)
{
    if (slot > progress->match)
        progress->match = slot;
    if (slot < progress->base)
        return;
    progress->base = slot + 1;
    progress->sent_round = replica->round;
    raft_wait_begin(replica, progress);
    if (progress->next <= progress->base) {
        progress->next = progress->base;
        progress->retry_at_ms = BASE_NEVER;
    }
}

/* Notes what every answer says: the member is alive, and needs none of its decided slots. */
static struct raft_progress *note_answer(struct replica *replica, uint32_t from,
                                         const struct consensus_message *answer)
{
    struct raft_progress *progress = &raft_of(replica)->progress[from];
    if (progress->incarnation != answer->incarnation && progress->match > 0) {
        /* A restart may have cost the member entries, or the knowledge that they are this leader's. The
         * leader sends the last acknowledged one again, and the answer tells. */
        uint64_t match = progress->match;
        progress->match = 0;
        raft_rewind(progress, match, RAFT_PROBING);
    }
    progress->incarnation = answer->incarnation;
    progress->timeouts = 0;
    if ((answer->flags & REPLICA_AMNESIAC) != 0)
        replica->peers[from].amnesiac = true;
    else
        replica->peers[from].heard_ms = replica->now_ms;
    if (progress->next != 0)
        match_raise(replica, progress,
                    answer->decided < replica->decided ? answer->decided : replica->decided);
    return progress;
}

/* If a heartbeat has overtaken entries, they are probably lost. The leader need not wait for its
 * timeout then. */
void raft_heartbeat_answered(struct replica *replica, uint32_t from,
                             const struct consensus_message *message)
{
    struct raft_progress *progress = note_answer(replica, from, message);
    if (progress->flow == RAFT_STREAMING && progress->next > progress->base &&
        message->echo > progress->sent_round && message->last < progress->base) {
        replica->counters.retransmitted += progress->next - progress->base;
        raft_rewind(progress, progress->base, RAFT_PROBING);
    }
}

/* TORC_OK: the answer is for this leadership, from a member that has been sent something. */
static enum torc_status check_answer(const struct replica *replica, uint32_t from,
                                     const struct consensus_message *answer, uint64_t slot)
{
    bool same = base_generation_equal(answer->generation, replica->generation);
    if (replica->role != CONSENSUS_LEADER || (!same && !PAXOS_MUTANT(OLD_REPLIES_COUNTED)))
        return TORC_STALE;
    if (slot > replica->window.last)
        return same ? TORC_MALFORMED : TORC_STALE;
    return raft_of_const(replica)->progress[from].next != 0 ? TORC_OK : TORC_STALE;
}

enum torc_status raft_on_appended(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message)
{
    enum torc_status status = check_answer(replica, from, message, message->last);
    if (status != TORC_OK)
        return status;
    struct raft_progress *progress = note_answer(replica, from, message);
    replica_peer_progress(&replica->peers[from], message);
    /* An amnesiac's copy must not help to decide an entry. */
    bool counts = !replica->peers[from].amnesiac || message->last <= replica->decided;
    match_raise(replica, progress, counts ? message->last : replica->decided);
    if ((message->flags & RAFT_FULL) != 0) {
        raft_rewind(progress, progress->base, RAFT_BLOCKED);
        raft_wait_begin(replica, progress);
    } else if (progress->flow == RAFT_BLOCKED) {
        raft_rewind(progress, progress->base, RAFT_STREAMING);
    } else if (progress->match >= progress->burst_first) {
        /* Only the probe's own entries end the probing. Otherwise each pair of a late MISMATCH and a late
         * APPENDED would send the whole window again, whose answers make many new pairs. */
        progress->flow = RAFT_STREAMING;
    }
    commit(replica);
    replica_transfer_try(replica);
    return TORC_OK;
}

/* The highest slot in which both logs may agree. If the leader's memory does not reach back that
 * far, it goes back to the member's decided slot. */
static uint64_t last_common(const struct replica *replica, const struct consensus_message *mismatch)
{
    uint64_t floor = replica->window.first - 1;
    if (mismatch->last >= floor) {
        uint64_t slot = raft_last_up_to_term(replica, floor, mismatch->last, mismatch->other.round);
        if (raft_origin_at(replica, slot).round <= mismatch->other.round)
            return slot;
    }
    return mismatch->decided;
}

enum torc_status raft_on_mismatch(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message)
{
    if (message->echo == 0 || message->decided > message->last)
        return TORC_MALFORMED;
    enum torc_status status = check_answer(replica, from, message, message->echo - 1);
    if (status != TORC_OK)
        return status;
    struct raft_progress *progress = note_answer(replica, from, message);
    /* All messages behind a lost one are refused. Only the first refusal rewinds. */
    bool awaited = progress->flow == RAFT_STREAMING ? message->echo >= progress->base
                                                    : message->echo == progress->base;
    /* No rewind helps a member that contradicts its own acknowledgement or decided entries. */
    if (!awaited || message->echo <= progress->match + 1 || message->last >= message->echo)
        return TORC_STALE;
    uint64_t common = last_common(replica, message);
    if (common + 1 >= message->echo)
        return TORC_STALE;
    replica_rest_end(replica);
    raft_rewind(progress, (common > progress->match ? common : progress->match) + 1, RAFT_PROBING);
    return TORC_OK;
}
