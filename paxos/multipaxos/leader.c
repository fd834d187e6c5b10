/* Phase 2: proposes entries, counts accepts, and sends entries again. */
#include "paxos/multipaxos/paxos_int.h"

/* Raises the chosen index over the slots that a majority has accepted, in slot order. */
static void count_accepts(struct replica *replica)
{
    for (;;) {
        const struct replica_slot *slot =
            replica_window_get(&replica->window, replica->decided + 1);
        if (slot == NULL || !replica_quorum_reached(slot->acks, replica->quorum))
            break;
        replica_decided_advance(replica);
    }
    replica_change_try(replica);
}

/* The leader counts its own accept only once it is durable, like every other voter's. */
void paxos_count_own_accepts(struct replica *replica)
{
    if (paxos_of(replica)->own_acked < replica->decided)
        paxos_of(replica)->own_acked = replica->decided;
    while (paxos_of(replica)->own_acked < replica->window.last) {
        struct replica_slot *slot =
            replica_window_get(&replica->window, paxos_of(replica)->own_acked + 1);
        if (slot->seq > replica->seq_persisted && !PAXOS_MUTANT(OWN_ACCEPT_EARLY))
            break;
        slot->acks |= replica_mask_of(replica->self);
        paxos_of(replica)->own_acked++;
    }
    count_accepts(replica);
}

const struct replica_slot *paxos_best_slot(const struct replica *replica, uint64_t s)
{
    const struct replica_slot *own = replica_window_get(&replica->window, s);
    const struct replica_slot *found = replica_window_get(&paxos_of_const(replica)->reported, s);
    const struct replica_slot *best = own != NULL ? own : found;
    if (own != NULL && found != NULL && !own->learned) {
        int order = base_generation_compare(found->entry.generation, own->entry.generation);
        if (found->learned || (order > 0 && !PAXOS_MUTANT(LOWEST_BALLOT)))
            best = found;
    }
    return best;
}

/* Returns the entry that the new leader must propose in slot `s` after phase 1: the chosen value if
 * one was reported, else the value with the highest ballot. If nothing was reported, no value can
 * be chosen there, and the leader proposes a no-op. */
static struct consensus_entry adopt(struct replica *replica, uint64_t s)
{
    const struct replica_slot *best = paxos_best_slot(replica, s);
    if (best == NULL || PAXOS_MUTANT(ADOPTS_NOTHING)) {
        replica->counters.holes_filled++;
        return (struct consensus_entry){.slot = s, .kind = CONSENSUS_NOOP};
    }
    replica->counters.adopted++;
    return best->entry;
}

void paxos_become_leader(struct replica *replica)
{
    replica_lead(replica);
    paxos_of(replica)->sent = paxos_of(replica)->own_acked = replica->decided;
    paxos_of(replica)->resend_at_ms = BASE_NEVER;
    uint64_t last = replica->window.last;
    if (paxos_of(replica)->reported.last > last)
        last = paxos_of(replica)->reported.last;
    /* The barrier follows every entry that phase 1 reported. Proposals may follow the barrier at
     * once: clients get answers only when entries are applied, and that happens after the
     * barrier. */
    replica->barrier_slot = last + 1;
    for (uint64_t s = replica->decided + 1; s <= last; s++)
        replica_propose_entry(replica, adopt(replica, s));
    replica_propose_entry(replica,
                          (struct consensus_entry){.slot = last + 1, .kind = CONSENSUS_BARRIER});
    replica_window_drop(&paxos_of(replica)->reported, paxos_of(replica)->reported.last);
    replica_round_send(replica);
}

static bool gets_entries(const struct replica *replica, uint32_t member)
{
    const struct replica_peer *peer = &replica->peers[member];
    bool has_no_room =
        peer->installing && peer->decided + replica->config.window_entries_max <= replica->decided;
    return member != replica->self && (replica->member_mask & replica_mask_of(member)) != 0 &&
           !peer->amnesiac && !has_no_room;
}

static void accept_send(struct replica *replica, uint32_t member, uint32_t place, uint64_t first,
                        uint64_t last)
{
    struct consensus_message *message = replica_send(replica, member, PAXOS_ACCEPT);
    replica_send_carries(replica, place);
    message->generation = replica->generation;
    message->first = first;
    message->last = last;
    message->decided = replica_visible_slot(replica);
    message->floor = replica->floor;
}

void paxos_leader_flush(struct replica *replica)
{
    if (replica->role != CONSENSUS_LEADER)
        return;
    /* After an election, the leader may have more entries to propose again than a follower's window
     * can take. */
    uint64_t end = replica->decided + replica->config.window_entries_max;
    if (end > replica->window.last)
        end = replica->window.last;
    if (paxos_of(replica)->sent < replica->decided)
        paxos_of(replica)->sent = replica->decided;
    while (paxos_of(replica)->sent < end) {
        uint64_t first = paxos_of(replica)->sent + 1;
        uint32_t place = replica_send_range(replica, first, end, &paxos_of(replica)->sent);
        for (uint32_t i = 0; i < replica->peer_count; i++) {
            if (gets_entries(replica, i))
                accept_send(replica, i, place, first, paxos_of(replica)->sent);
        }
        for (uint64_t s = first; s <= paxos_of(replica)->sent; s++)
            replica_window_get(&replica->window, s)->sent_ms = replica->now_ms;
        if (paxos_of(replica)->resend_at_ms == BASE_NEVER)
            paxos_of(replica)->resend_at_ms =
                replica->now_ms + replica->config.retransmit_timeout_ms;
    }
}

/* Sends a member one message with entries that it has not acknowledged for a whole timeout, lowest
 * slots first. The rest waits for the next timeout, so an unreachable member costs little. */
static void resend_to(struct replica *replica, uint32_t member)
{
    uint32_t place = replica->output.entry_count;
    uint64_t first = 0, last = 0, *resent_ms = &paxos_of(replica)->resent_ms[member];
    size_t bytes = 0;
    for (uint64_t s = replica->decided + 1; s <= paxos_of(replica)->sent; s++) {
        const struct replica_slot *slot = replica_window_get(&replica->window, s);
        uint64_t sent_ms = slot->sent_ms > *resent_ms ? slot->sent_ms : *resent_ms;
        if ((slot->acks & replica_mask_of(member)) != 0 ||
            replica->now_ms < replica_repeat_at(replica, member, sent_ms, replica->undecided_bytes))
            continue;
        bytes += replica_entry_cost(&slot->entry);
        if (first != 0 && bytes > replica->config.message_bytes_max)
            break;
        replica_send_entry(replica, &slot->entry);
        first = first == 0 ? s : first;
        last = s;
        replica->counters.retransmitted++;
    }
    if (first == 0)
        return;
    *resent_ms = replica->now_ms;
    accept_send(replica, member, place, first, last);
}

void paxos_resend(struct replica *replica)
{
    paxos_of(replica)->resend_at_ms = BASE_NEVER;
    if (paxos_of(replica)->sent <= replica->decided)
        return;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        if (gets_entries(replica, i) && (replica->voters & replica_mask_of(i)) != 0)
            resend_to(replica, i);
    }
    paxos_of(replica)->resend_at_ms = replica->now_ms + replica->config.retransmit_timeout_ms;
}

enum torc_status paxos_on_accepted(struct replica *replica, uint32_t from,
                                   const struct consensus_message *message)
{
    bool same = base_generation_equal(message->generation, replica->generation);
    if (replica->role != CONSENSUS_LEADER || (!same && !PAXOS_MUTANT(OLD_REPLIES_COUNTED)))
        return TORC_STALE;
    if (message->first == 0 || message->last > replica->window.last)
        return same ? TORC_MALFORMED : TORC_STALE;
    struct replica_peer *peer = &replica->peers[from];
    peer->heard_ms = replica->now_ms;
    replica_peer_progress(peer, message);
    uint64_t s = message->first > replica->decided ? message->first : replica->decided + 1;
    for (; s <= message->last; s++)
        replica_window_get(&replica->window, s)->acks |= replica_mask_of(from);
    count_accepts(replica);
    replica_transfer_try(replica);
    return TORC_OK;
}
