/*
 * Learns which entries are chosen, catches up with the leader, and hands chosen entries out.
 *
 * The leader of ballot b sends its chosen index c (`leader_decided`). A follower marks slot s <= c
 * as chosen only if it accepted its own entry there at ballot b: the leader proposed just one value
 * in s at b, so that value is the chosen one. An entry of another ballot may be any value, so the
 * follower asks the leader for the right one (LEARN).
 *
 * A learned value is logged as chosen, no later than the mark that covers it (seal_batch in
 * shared/output.c). It counts as accepted at the promised ballot: every ballot from the one that chose the
 * value on can only propose this same value in the slot.
 */
#include "paxos/multipaxos/paxos_int.h"

/* True if the leader proposed this entry, which makes it the value that the leader calls chosen. */
static bool accepted_from_leader(const struct replica *replica, const struct replica_slot *slot)
{
    return base_generation_equal(slot->entry.generation, replica->highest) ||
           PAXOS_MUTANT(CHOSEN_BLIND);
}

void paxos_mark_chosen(struct replica *replica)
{
    for (;;) {
        uint64_t next = replica->decided + 1;
        const struct replica_slot *slot = replica_window_get(&replica->window, next);
        if (slot == NULL)
            return;
        if (!slot->learned &&
            (next > replica->leader_decided || !accepted_from_leader(replica, slot)))
            return;
        replica_decided_advance(replica);
        replica->behind_compaction = false;
    }
}

static bool is_missing(struct replica *replica, uint64_t s)
{
    const struct replica_slot *slot = replica_window_get(&replica->window, s);
    if (slot == NULL)
        return true;
    if (slot->learned || accepted_from_leader(replica, slot))
        return false;
    if (s > paxos_of(replica)->mismatch_counted) {
        paxos_of(replica)->mismatch_counted = s;
        replica->counters.generation_mismatch++;
    }
    return true;
}

/* Asks the leader for the first run of slots that are chosen and missing here. */
static void request_missing(struct replica *replica)
{
    if (replica->role != CONSENSUS_FOLLOWER || replica->leader == 0 || replica->installing ||
        replica->leader_decided <= replica->decided) {
        paxos_of(replica)->learn_at_ms = BASE_NEVER;
        return;
    }
    uint32_t leader = replica_member_of(replica, replica->leader);
    if (paxos_of(replica)->learn_at_ms != BASE_NEVER) {
        paxos_of(replica)->learn_at_ms =
            replica_repeat_at(replica, leader, paxos_of(replica)->learn_ms, 0 /* size */);
        if (replica->now_ms < paxos_of(replica)->learn_at_ms)
            return;
    }
    paxos_of(replica)->learn_at_ms = BASE_NEVER;
    uint64_t end = replica_slot_max(replica);
    if (end > replica->leader_decided)
        end = replica->leader_decided;
    uint64_t first = replica->decided + 1;
    while (first <= end && !is_missing(replica, first))
        first++;
    if (first > end)
        return;
    uint64_t last = first;
    while (last < end && is_missing(replica, last + 1))
        last++;
    struct consensus_message *message = replica_send(replica, leader, PAXOS_LEARN);
    message->generation = replica->highest;
    message->first = first;
    message->last = last;
    paxos_of(replica)->learn_first = first;
    paxos_of(replica)->learn_ms = replica->now_ms;
    paxos_of(replica)->learn_at_ms = replica->now_ms + replica->config.retransmit_timeout_ms;
}

void paxos_learn(struct replica *replica)
{
    paxos_mark_chosen(replica);
    request_missing(replica);
}

enum torc_status paxos_on_learned(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message)
{
    (void)from;
    if (replica->role != CONSENSUS_FOLLOWER || message->first == 0 ||
        !base_generation_equal(message->generation, replica->highest))
        return TORC_STALE;
    if ((message->flags & PAXOS_GONE) != 0) {
        replica->behind_compaction |= message->first > replica->decided;
        return TORC_OK;
    }
    for (uint32_t i = 0; i < message->entry_count; i++) {
        struct consensus_entry entry = message->entries[i];
        if (entry.kind == CONSENSUS_MEMBERS)
            paxos_mark_chosen(replica);
        if (entry.slot <= replica->decided)
            continue;
        if (entry.slot >
            (entry.kind == CONSENSUS_MEMBERS ? replica->decided + 1 : replica_slot_max(replica)))
            break;
        const struct replica_slot *slot = replica_window_get(&replica->window, entry.slot);
        if (slot != NULL && slot->learned)
            continue;
        entry.generation = replica->highest;
        replica_entry_put(replica, &entry, CONSENSUS_RECORD_DECIDED);
        replica->counters.caught_up++;
        /* Ask for more only when the first requested slot arrives. Otherwise each duplicate answer
         * would trigger another request, and the number of requests would double every time. */
        if (entry.slot == paxos_of(replica)->learn_first)
            paxos_of(replica)->learn_at_ms = BASE_NEVER;
    }
    paxos_learn(replica);
    return TORC_OK;
}

/* ---- Helping others to catch up (leader) ---- */

static void learned_send(struct replica *replica, uint32_t member, uint32_t place, uint64_t first,
                         uint64_t last, uint32_t flags)
{
    struct consensus_message *message = replica_send(replica, member, PAXOS_LEARNED);
    replica_send_carries(replica, place);
    message->generation = replica->generation;
    message->first = first;
    message->last = last;
    message->decided = replica->decided;
    message->flags = flags;
}

enum torc_status paxos_on_learn(struct replica *replica, uint32_t from,
                                const struct consensus_message *message)
{
    uint64_t first = message->first;
    if (first == 0)
        return TORC_MALFORMED;
    if (replica->role != CONSENSUS_LEADER ||
        !base_generation_equal(message->generation, replica->generation) ||
        first > replica->decided)
        return TORC_STALE;
    replica_rest_end(replica);
    uint64_t last = message->last < replica->decided ? message->last : replica->decided;
    if (first >= replica->window.first) {
        uint32_t place = replica_send_range(replica, first, last, &last);
        learned_send(replica, from, place, first, last, 0);
    } else if (first <= replica->compacted) {
        learned_send(replica, from, replica->output.entry_count, first, first, PAXOS_GONE);
    } else {
        /* If a load is running, the member repeats its LEARN later. */
        replica_load(replica, from, first, last);
    }
    return TORC_OK;
}

void paxos_loaded(struct replica *replica, uint32_t member, uint64_t first,
                  const struct consensus_entry *entries, uint32_t count)
{
    uint32_t place = replica->output.entry_count;
    uint32_t sent = replica_send_loaded(replica, entries, count, first);
    if (sent > 0)
        learned_send(replica, member, place, first, first + sent - 1, 0);
    else if (first <= replica->compacted)
        learned_send(replica, member, place, first, first, PAXOS_GONE);
}
