/* Phase 1 and 2 on the acceptor's side: what this replica promises and accepts. */
#include "paxos/multipaxos/paxos_int.h"

/* Sends one part of a promise: the accepted entries from slot reply->first on. */
static void promise_report(struct replica *replica, uint32_t member,
                           const struct consensus_message *reply)
{
    uint64_t first = reply->first;
    if (!base_generation_equal(reply->generation, replica->highest)) {
        replica_refuse(replica, member, reply, 0);
        return;
    }
    if (first < replica->window.first && !PAXOS_MUTANT(PROMISE_FORGETS_CHOSEN)) {
        /* Slots left the window after the first part of the report was sent. */
        replica_refuse(replica, member, reply, REPLICA_BEHIND);
        return;
    }
    bool has_entries = replica->window.last >= first && !PAXOS_MUTANT(PROMISE_FORGETS_CHOSEN);
    uint64_t end = has_entries ? replica->window.last : first - 1;
    uint64_t last;
    uint32_t place = replica_send_range(replica, first, end, &last);
    struct consensus_message *message = replica_send(replica, member, PAXOS_PROMISE);
    replica_send_carries(replica, place);
    message->generation = reply->generation;
    message->first = reply->first;
    message->last = last;
    message->decided = replica->decided;
    message->flags = last == end ? PAXOS_END : 0;
}

enum torc_status paxos_on_prepare(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message)
{
    if (message->first == 0)
        return TORC_MALFORMED;
    if (replica->amnesiac)
        return TORC_STALE;
    int order = base_generation_compare(message->generation, replica->highest);
    if (order < 0) {
        replica_refuse(replica, from, message, 0);
        return TORC_OK;
    }
    if (message->first < replica->window.first && !PAXOS_MUTANT(PROMISE_FORGETS_CHOSEN)) {
        /* Slots below the window are chosen, but this replica can no longer report their values. If
         * it promised without them, the candidate could propose other values there. */
        replica_refuse(replica, from, message, REPLICA_BEHIND);
        replica_election_now(replica);
        return TORC_OK;
    }
    struct base_generation handover = {.round = 0};
    if ((message->flags & REPLICA_HANDOVER) != 0)
        handover = message->other;
    if (replica_lease_forbids(replica, message->from, handover)) {
        replica_count_lease_wait(replica);
        replica_refuse(replica, from, message, 0);
        return TORC_OK;
    }
    if (order > 0)
        replica_generation_raise(replica, message->generation);
    replica_await_candidate(replica, from, message);
    struct consensus_message reply = {
        .type = PAXOS_PROMISE,
        .to = message->from,
        .generation = message->generation,
        .first = message->first,
    };
    replica_send_after(replica, replica->highest_seq, &reply);
    return TORC_OK;
}

/* Accepts one entry at the promised ballot. Returns false if it cannot yet. Otherwise the entry
 * may be acknowledged once batch *ret_seq is durable. */
static bool accept(struct replica *replica, const struct consensus_entry *entry, uint64_t *ret_seq)
{
    struct replica_slot *slot = replica_window_get(&replica->window, entry->slot);
    *ret_seq = replica->highest_seq;
    if (entry->slot <= replica->decided)
        return true; /* A ballot at or above the promise can only propose the chosen value here. */
    if (slot != NULL &&
        (slot->learned || base_generation_equal(slot->entry.generation, entry->generation))) {
        /* A repeated message: acknowledge it when the first record is durable. */
        if (slot->seq > *ret_seq)
            *ret_seq = slot->seq;
        return true;
    }
    if (!replica_has_room(replica, entry))
        return false;
    if (entry->kind == CONSENSUS_MEMBERS && entry->slot != replica->decided + 1 &&
        !PAXOS_MUTANT(CHANGE_OVER_HOLE))
        return false;
    *ret_seq = replica_entry_put(replica, entry, CONSENSUS_RECORD_ENTRY)->seq;
    return true;
}

static void accept_all(struct replica *replica, const struct consensus_message *message)
{
    for (uint32_t i = 0; i < message->entry_count; i++) {
        uint64_t seq;
        if (!accept(replica, &message->entries[i], &seq) || replica->amnesiac)
            continue;
        uint64_t slot = message->entries[i].slot;
        struct consensus_message reply = {
            .type = PAXOS_ACCEPTED,
            .to = message->from,
            .generation = message->generation,
            .first = slot,
            .last = slot,
        };
        replica_send_after(replica, seq, &reply);
    }
}

enum torc_status paxos_on_accept(struct replica *replica, uint32_t from,
                                 const struct consensus_message *message)
{
    if (message->entry_count == 0)
        return TORC_MALFORMED;
    for (uint32_t i = 0; i < message->entry_count; i++) {
        if (!base_generation_equal(message->entries[i].generation, message->generation))
            return TORC_MALFORMED;
    }
    if (base_generation_compare(message->generation, replica->highest) < 0 &&
        !PAXOS_MUTANT(OLD_ACCEPT_TAKEN)) {
        replica_refuse(replica, from, message, 0);
        return TORC_OK;
    }
    replica_follow(replica, from, message->generation);
    /* Raise the chosen index first: that makes room in the window for the new entries. */
    if (message->decided > replica->leader_decided)
        replica->leader_decided = message->decided;
    paxos_mark_chosen(replica);
    if (!replica->amnesiac)
        accept_all(replica, message);
    paxos_learn(replica);
    return TORC_OK;
}

void paxos_send_reply(struct replica *replica, uint32_t member,
                      const struct consensus_message *reply)
{
    if (reply->type == PAXOS_PROMISE) {
        promise_report(replica, member, reply);
        return;
    }
    struct consensus_message *message = replica_send(replica, member, PAXOS_ACCEPTED);
    message->generation = reply->generation;
    message->first = reply->first;
    message->last = reply->last;
    message->decided = replica->decided;
    message->durable = replica_durable_reported(replica);
}

/* Extends an acknowledgement that is still queued to cover the next slots. A promise also stands for its repeats, each
 * of which would carry the same entries. False: the two replies do not fit together. */
bool paxos_merge_replies(struct consensus_message *old, const struct consensus_message *message)
{
    if (old->type != message->type || old->to != message->to ||
        !base_generation_equal(old->generation, message->generation))
        return false;
    if (old->type == PAXOS_PROMISE)
        return old->first == message->first;
    if (old->type != PAXOS_ACCEPTED || old->last + 1 != message->first)
        return false;
    old->last = message->last;
    return true;
}
