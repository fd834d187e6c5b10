/*
 * Checks who proposes what (S2, S5, S6): each ballot has one value per slot; the ballot's owner
 * proposed it, in the life that the ballot names, after a majority had promised the ballot; and a
 * value that is proposed again was in that slot before.
 *
 * Without this two values can be chosen for one slot, and replicas diverge. paxos/election.c and
 * paxos/leader.c keep it.
 */
#include "paxos/multipaxos/paxos.h"
#include "tests/sim/checks.h"
#include "tests/sim/ledger.h"
#include "tests/sim/sim.h"

static bool owns(const struct sim_host *host, struct base_ballot ballot)
{
    return ballot.node == host->id && ballot.incarnation == host->superblock.incarnation;
}

/* A leader must have completed phase 1: a majority, itself included, has promised the ballot and
 * reported what it had accepted. */
static void check_leads(struct sim *sim, const struct sim_host *host, uint32_t group,
                        struct base_ballot ballot)
{
    if (!ledger_ballot(sim->ledger, group, ballot)->leads)
        sim_fail(sim, "ballots", "S2: group %u: node %u proposes without a quorum of promises",
                 group, host->id);
}

/* Returns true if somebody proposed the value for this slot at a lower ballot. */
static bool is_adopted(const struct ledger *ledger, const struct ledger_slot *slot,
                       const struct store_record *record, uint64_t value)
{
    for (uint32_t p = slot->proposals; p != 0; p = ledger->proposals[p].next) {
        if (ledger->proposals[p].value == value &&
            base_ballot_compare(ledger->proposals[p].ballot, record->ballot) < 0)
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
    for (uint32_t p = slot->chosen == 0 ? 0 : slot->proposals; p != 0;
         p = ledger->proposals[p].next) {
        if (ledger_quorum(
                &ledger->groups[record->group].members[ledger->proposals[p].members].members,
                ledger->proposals[p].acceptors) &&
            base_ballot_compare(ledger->proposals[p].ballot, record->ballot) < 0)
            return true;
    }
    return false;
}

/* This ballot fills this slot for the first time. */
static void check_proposed(struct sim *sim, const struct sim_host *host,
                           const struct ledger_slot *slot, const struct store_record *record,
                           uint64_t value, const struct consensus_members *members)
{
    sim->coverage->adopted_foreign +=
        record->origin.node != host->id && slot->logged[host->index] == 0;
    unsigned long long at = (unsigned long long)record->slot;
    if (!owns(host, record->ballot))
        sim_fail(sim, "ballots",
                 "S2: group %u, slot %llu: node %u accepts a value that nobody proposed",
                 record->group, at, host->id);
    struct ledger_ballot *ballot = ledger_ballot(sim->ledger, record->group, record->ballot);
    ballot->leads |= ledger_quorum(members, ballot->promises);
    check_leads(sim, host, record->group, record->ballot);
    if (record->tag == CONSENSUS_MEMBERS)
        check_change_proposed(sim, host, record, members);
    if (!base_ballot_equal(record->origin, record->ballot) &&
        !is_adopted(sim->ledger, slot, record, value))
        sim_fail(sim, "ballots",
                 "S2: group %u, slot %llu: node %u adopts a value that nobody proposed",
                 record->group, at, host->id);
    if (slot->chosen != value && was_chosen_below(sim, slot, record))
        sim_fail(sim, "chosen",
                 "S1: group %u, slot %llu: node %u proposes another value than the chosen one",
                 record->group, at, host->id);
}

static void check_same(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t slot,
                       uint32_t proposal, uint64_t value)
{
    if (ledger_proposal(sim->ledger, proposal)->value != value)
        sim_fail(sim, "ballots",
                 "S6: group %u, slot %llu: node %u has a second value for one ballot", group,
                 (unsigned long long)slot, host->id);
}

/* Returns the index of the members whose majority chooses a new proposal. */
static uint32_t members_of(struct sim *sim, const struct store_record *record, uint64_t value)
{
    struct ledger_members change = {.slot = record->slot, .value = value};
    if (record->tag != CONSENSUS_MEMBERS)
        return ledger_members_at(sim->ledger, record->group, record->slot - 1, record->ballot);
    if (consensus_members_read(record->payload, &change.members) != TORC_OK)
        sim_fail(sim, "members", "group %u: a change does not decode", record->group);
    ledger_add_members(sim->ledger, record->group, &change);
    return (uint32_t)sim->ledger->groups[record->group].members_count - 1;
}

uint32_t check_entry_given(struct sim *sim, const struct sim_host *host,
                           const struct store_record *record)
{
    uint64_t value =
        ledger_value((enum consensus_entry_kind)record->tag, record->origin, record->payload);
    struct ledger_slot *slot = ledger_slot(sim->ledger, record->group, record->slot);
    uint32_t proposal = ledger_find(sim->ledger, slot, record->ballot);
    if (proposal != 0) {
        check_same(sim, host, record->group, record->slot, proposal, value);
        return proposal;
    }
    uint32_t members = members_of(sim, record, value);
    if (record->kind == STORE_RECORD_LEARNED)
        check_chosen_value(sim, host, record->group, record->slot, value, "is taught");
    else
        check_proposed(sim, host, slot, record, value,
                       &sim->ledger->groups[record->group].members[members].members);
    struct ledger_proposal added = {.members = members,
                                    .ballot = record->ballot,
                                    .origin = record->origin,
                                    .kind = (enum consensus_entry_kind)record->tag,
                                    .value = value};
    check_effects_proposed(sim, record, &added);
    return ledger_add(sim->ledger, slot, &added);
}

void check_entry_sent(struct sim *sim, const struct sim_host *host, uint32_t group,
                      const struct ledger_entry *entry)
{
    const struct ledger_slot *slot = ledger_slot(sim->ledger, group, entry->slot);
    uint32_t proposal = ledger_find(sim->ledger, slot, entry->ballot);
    if (proposal == 0)
        sim_fail(sim, "ballots",
                 "S2: group %u, slot %llu: node %u sends a value that nobody proposed", group,
                 (unsigned long long)entry->slot, host->id);
    check_same(sim, host, group, entry->slot, proposal, entry->value);
}

void check_ballot_owner(struct sim *sim, const struct sim_host *host, uint32_t group,
                        const struct consensus_message *message)
{
    switch (message->type) {
    case PAXOS_PREPARE:
    case PAXOS_ACCEPT:
    case REPLICA_HEARTBEAT:
    case PAXOS_LEARNED:
    case REPLICA_TRANSFER:
        if (!owns(host, message->ballot))
            sim_fail(sim, "ballots", "S5: group %u: node %u uses a ballot of node %u, life %u",
                     group, host->id, message->ballot.node, message->ballot.incarnation);
        if (message->type != PAXOS_PREPARE)
            check_leads(sim, host, group, message->ballot);
        return;
    default:
        return;
    }
}
