/* Phase 1 on the side of the candidate: asks for promises, and collects what they report. */
#include "paxos/multipaxos/paxos_int.h"

void paxos_phase_1_begin(struct replica *replica)
{
    struct paxos *paxos = paxos_of(replica);
    paxos->change_reported = false;
    replica_window_fini(&paxos->reported);
    replica_window_init(&paxos->reported, replica->allocator, replica->decided + 1);
    for (uint32_t i = 0; i < replica->peer_count; i++)
        paxos->promise_next[i] = replica->decided + 1;
}

void paxos_prepare_send(struct replica *replica, uint32_t member)
{
    struct consensus_message *message = replica_send(replica, member, PAXOS_PREPARE);
    message->generation = replica->generation;
    message->first = paxos_of(replica)->promise_next[member];
    message->last = message->first;
    message->decided = replica->decided;
    if (!base_generation_is_none(replica->handover)) {
        message->flags = REPLICA_HANDOVER;
        message->other = replica->handover;
    }
}

bool paxos_has_won(const struct replica *replica)
{
    bool majority = replica_quorum_reached(replica->yes_votes, replica->quorum);
    /* Only the promises tell whether a change that is not chosen will stay, so either majority will
     * do for a canvass. */
    if (replica->stage == REPLICA_CANVASSING)
        return majority || replica_quorum_reached(replica->yes_votes, replica->decided_quorum);
    return majority && (replica->voters & replica_mask_of(replica->self)) != 0;
}

/* Keeps the better of two reports for one slot: a chosen entry, or the one with the higher
 * ballot. */
static void keep_better(struct replica *replica, const struct consensus_entry *entry, bool chosen)
{
    if (entry->slot < paxos_of(replica)->reported.first)
        return;
    struct replica_slot *best = replica_window_get(&paxos_of(replica)->reported, entry->slot);
    if (best != NULL) {
        if (best->learned)
            return; /* A chosen value beats every ballot. */
        int order = base_generation_compare(entry->generation, best->entry.generation);
        if (!chosen && (order <= 0 || PAXOS_MUTANT(LOWEST_BALLOT)))
            return;
    }
    replica_window_put(&paxos_of(replica)->reported, entry)->learned = chosen;
    paxos_of(replica)->change_reported |= entry->kind == CONSENSUS_MEMBERS;
}

/* Learns the reported entries that are chosen, and so which members count. Without a change there is
 * no need: the leader proposes them again. False: this replica has turned out to be no voter. */
static bool follow_reported_members(struct replica *replica)
{
    if (!paxos_of(replica)->change_reported && !replica->change_pending)
        return true;
    uint32_t asked = replica->voters | replica->decided_voters;
    const struct replica_slot *next;
    while ((next = replica_window_get(&paxos_of(replica)->reported, replica->decided + 1)) !=
               NULL &&
           next->learned) {
        struct consensus_entry entry = next->entry;
        entry.generation = replica->highest;
        replica_entry_put(replica, &entry, CONSENSUS_RECORD_DECIDED);
        replica_decided_advance(replica);
    }
    replica_members_update(replica);
    if (((replica->voters | replica->decided_voters) & ~asked) != 0)
        replica->resend_at_ms = replica->now_ms;
    return replica_stands(replica);
}

enum torc_status paxos_on_promise(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message)
{
    bool same = base_generation_equal(message->generation, replica->generation);
    uint64_t *next = &paxos_of(replica)->promise_next[from];
    if (replica->role != CONSENSUS_CANDIDATE || replica->stage != REPLICA_REQUESTING ||
        (!same && !PAXOS_MUTANT(OLD_REPLIES_COUNTED)) || message->first != *next)
        return TORC_STALE;
    if (message->last >= paxos_of(replica)->reported.first + REPLICA_SPAN_MAX)
        return TORC_MALFORMED;
    bool end = (message->flags & PAXOS_END) != 0;
    if (!end && message->last < message->first)
        return TORC_MALFORMED; /* The candidate would ask for the same empty part again, forever. */
    for (uint32_t i = 0; i < message->entry_count; i++) {
        const struct consensus_entry *entry = &message->entries[i];
        bool chosen = entry->slot <= message->decided;
        keep_better(replica, entry, chosen);
    }
    *next = message->last + 1;
    if (!follow_reported_members(replica)) {
        replica_step_down(replica);
        return TORC_OK;
    }
    from = replica_member_of(replica, message->from); /* New members may have taken its place. */
    if (from == REPLICA_PEERS_MAX)
        return TORC_OK;
    if (!end && !PAXOS_MUTANT(PROMISE_PART_COUNTS)) {
        /* A long report takes many messages. The candidate gives up only when none arrives for a
         * while. */
        replica->election_at_ms = replica_vote_deadline(replica);
        replica->asked_ms = replica->now_ms;
        paxos_prepare_send(replica, from);
        return TORC_OK;
    }
    replica_count_vote(replica, from);
    return TORC_OK;
}
