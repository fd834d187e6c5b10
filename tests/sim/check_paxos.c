/*
 * Checks the rules that only Multi-Paxos has: a value that is proposed again was in that slot
 * before, no leader proposes against a chosen value, and promises and accepts report exactly what
 * is synced (S1, S2, S4, S6). Otherwise two values can be chosen for one slot.
 */
#include "paxos/multipaxos/paxos.h"
#include "tests/sim/checks.h"
#include "tests/sim/protocol.h"

/* ---- Proposals ---- */

/* Returns true if somebody proposed the value for this slot at a lower ballot. */
static bool is_adopted(const struct ledger *ledger, const struct ledger_slot *slot,
                       const struct store_record *record, uint64_t value)
{
    for (uint32_t p = slot->proposals; p != 0; p = ledger->proposals[p].next) {
        if (ledger->proposals[p].value == value &&
            base_generation_compare(ledger->proposals[p].generation, record->generation) < 0)
            return true;
    }
    return false;
}

/* Returns true if a value was chosen at a lower ballot. Phase 1 of this ballot must have found that
 * value. (A leader that has not learned yet that it was deposed proposes at a lower ballot: that is
 * allowed.) */
static bool was_chosen_below(const struct sim *sim, const struct ledger_slot *slot,
                             const struct store_record *record)
{
    const struct ledger *ledger = sim->ledger;
    for (uint32_t p = slot->decided == 0 ? 0 : slot->proposals; p != 0;
         p = ledger->proposals[p].next) {
        if (ledger_quorum(
                &ledger->groups[record->group].members[ledger->proposals[p].members].members,
                ledger->proposals[p].acceptors) &&
            base_generation_compare(ledger->proposals[p].generation, record->generation) < 0)
            return true;
    }
    return false;
}

static void proposed(struct sim *sim, const struct sim_host *host,
                     const struct store_record *record, struct ledger_proposal *proposal)
{
    proposal->members =
        record->tag == CONSENSUS_MEMBERS
            ? check_change_read(sim, record, proposal->value)
            : ledger_members_at(sim->ledger, record->group, record->slot - 1, record->generation);
    if (record->kind == STORE_RECORD_LEARNED)
        return;
    const struct ledger_slot *slot = ledger_slot(sim->ledger, record->group, record->slot);
    unsigned long long at = (unsigned long long)record->slot;
    sim->coverage->adopted_foreign +=
        record->origin.node != host->id && slot->logged[host->index] == 0;
    /* A majority has promised the ballot, and has reported what it had accepted. */
    check_proposer(sim, host, record, proposal->members);
    if (record->tag == CONSENSUS_MEMBERS)
        check_change_proposed(sim, host, record, proposal->members);
    if (!base_generation_equal(record->origin, record->generation) &&
        !is_adopted(sim->ledger, slot, record, proposal->value))
        sim_fail(sim, "ballots",
                 "S2: group %u, slot %llu: node %u adopts a value that nobody proposed",
                 record->group, at, host->id);
    if (slot->decided != proposal->value && was_chosen_below(sim, slot, record))
        sim_fail(sim, "chosen",
                 "S1: group %u, slot %llu: node %u proposes another value than the chosen one",
                 record->group, at, host->id);
}

/* ---- Messages ---- */

static void check_entry_sent(struct sim *sim, const struct sim_host *host, uint32_t group,
                             const struct ledger_entry *entry)
{
    const struct ledger_slot *slot = ledger_slot(sim->ledger, group, entry->slot);
    uint32_t proposal = ledger_find(sim->ledger, slot, entry->generation);
    if (proposal == 0)
        sim_fail(sim, "ballots",
                 "S2: group %u, slot %llu: node %u sends a value that nobody proposed", group,
                 (unsigned long long)entry->slot, host->id);
    check_same_value(sim, host, group, proposal, entry->value);
}

/* An ACCEPTED may name a slot only if the sender's synced record there has at least that ballot, or
 * if the slot is chosen. In a chosen slot, later ballots can only propose the chosen value. */
static void check_accepted(struct sim *sim, const struct sim_host *host, uint32_t group,
                           const struct consensus_message *message)
{
    struct ledger *ledger = sim->ledger;
    for (uint64_t s = message->first; s <= message->last; s++) {
        const struct ledger_slot *slot = ledger_slot(ledger, group, s);
        uint32_t held = slot->synced[host->index];
        bool synced =
            held != 0 && base_generation_compare(ledger_proposal(ledger, held)->generation,
                                                 message->generation) >= 0;
        if (!synced && slot->decided == 0)
            sim_fail(sim, "durable",
                     "S4: group %u: node %u acknowledges slot %llu, which is not synced", group,
                     host->id, (unsigned long long)s);
    }
}

/* A PROMISE must report every entry that its sender has accepted in the slots that it covers, and
 * nothing else. A new leader keeps only what is reported. */
static void check_report(struct sim *sim, const struct sim_host *host, uint32_t group,
                         const struct consensus_message *message,
                         const struct ledger_entry *entries)
{
    struct ledger *ledger = sim->ledger;
    const struct ledger_replica *replica = ledger_replica(ledger, group, host->index);
    bool end = (message->flags & PAXOS_END) != 0;
    uint64_t last = end && replica->last > message->last ? replica->last : message->last;
    uint32_t next = 0;
    for (uint64_t s = message->first; s <= last; s++) {
        const struct ledger_slot *slot = ledger_slot(ledger, group, s);
        uint32_t held = slot->synced[host->index];
        if (next == message->entry_count || entries[next].slot != s) {
            if (held != 0)
                sim_fail(sim, "durable",
                         "S4: group %u: node %u promises, and does not report slot %llu", group,
                         host->id, (unsigned long long)s);
            continue;
        }
        const struct ledger_entry *entry = &entries[next++];
        uint32_t proposal = ledger_find(ledger, slot, entry->generation);
        bool own = base_generation_equal(entry->generation, message->generation);
        if (s <= message->decided)
            check_decided_value(sim, host, group, s, entry->value, "reports as chosen");
        else if (proposal == 0 || ledger_proposal(ledger, proposal)->value != entry->value)
            sim_fail(sim, "durable",
                     "S6: group %u: node %u promises, and reports a value that nobody proposed in "
                     "slot %llu",
                     group, host->id, (unsigned long long)s);
        else if (proposal != held && !own)
            sim_fail(sim, "durable", "S4: group %u: node %u reports slot %llu, which is not synced",
                     group, host->id, (unsigned long long)s);
    }
    if (end)
        ledger_generation(ledger, group, message->generation)->promises |= 1u << host->index;
}

static void sent(struct sim *sim, const struct sim_host *host, uint32_t group,
                 const struct consensus_message *message, const struct ledger_entry *entries)
{
    switch (message->type) {
    case PAXOS_PREPARE:
        ledger_generation(sim->ledger, group, message->generation)->promises |= 1u << host->index;
        return;
    case PAXOS_PROMISE:
        check_report(sim, host, group, message, entries);
        return;
    case PAXOS_ACCEPT:
        for (uint32_t i = 0; i < message->entry_count; i++)
            check_entry_sent(sim, host, group, &entries[i]);
        return;
    case PAXOS_ACCEPTED:
        check_accepted(sim, host, group, message);
        return;
    case PAXOS_LEARNED:
        for (uint32_t i = 0; i < message->entry_count; i++)
            check_decided_value(sim, host, group, entries[i].slot, entries[i].value, "teaches");
        return;
    default:
        return;
    }
}

static uint32_t traits(uint8_t type)
{
    switch (type) {
    case PAXOS_PREPARE:
        return SIM_STANDS | SIM_VOUCHES | SIM_VOTES;
    case PAXOS_PROMISE:
    case PAXOS_ACCEPTED:
        return SIM_VOUCHES | SIM_VOTES;
    case PAXOS_ACCEPT:
    case PAXOS_LEARNED:
        return SIM_LEADS | SIM_VOUCHES;
    default:
        return 0;
    }
}

/* A change follows only chosen slots, so an unchosen one is in the first slot after them. */
static uint32_t members(struct ledger *ledger, uint32_t group,
                        const struct consensus_message *message)
{
    return ledger_members_at(ledger, group, message->decided + 1, message->generation);
}

/* An acceptor keeps everything that it has accepted. */
static void installed(struct sim *sim, const struct sim_host *host, uint32_t group,
                      const struct consensus_info *info)
{
    const struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (replica->last > info->last &&
        ledger_slot(sim->ledger, group, replica->last)->logged[host->index] != 0 &&
        !replica->damaged)
        sim_fail(sim, "snapshots", "group %u: node %u forgets entries above its snapshot", group,
                 host->id);
}

const struct sim_protocol sim_paxos = {.traits = traits,
                                       .compare = base_generation_compare,
                                       .proposed = proposed,
                                       .sent = sent,
                                       .members = members,
                                       .installed = installed};
