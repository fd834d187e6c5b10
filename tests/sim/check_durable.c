/* Checks that everything a message promises was synced before the message left (S4), and that the
 * slots it calls durable are (S8). Otherwise a power loss makes the sender forget what others rely
 * on. shard/group/turn.c holds such messages back until the log is synced. */
#include "paxos/multipaxos/paxos.h"
#include "tests/sim/checks.h"
#include "tests/sim/ledger.h"
#include "tests/sim/sim.h"

void check_durable_envelope(struct sim *sim, const struct sim_host *host,
                            const struct wire_envelope *envelope)
{
    if (envelope->durable_batch > sim->ledger->batches[host->index])
        sim_fail(sim, "durable",
                 "S4: node %u says that batch %llu of its log is synced, and it is not", host->id,
                 (unsigned long long)envelope->durable_batch);
    if (envelope->incarnation != host->superblock.incarnation)
        sim_fail(sim, "durable",
                 "S4: node %u sends a message with incarnation %u, which is not its own", host->id,
                 envelope->incarnation);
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
        bool synced = held != 0 && base_ballot_compare(ledger_proposal(ledger, held)->ballot,
                                                       message->ballot) >= 0;
        if (!synced && slot->chosen == 0)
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
        uint32_t proposal = ledger_find(ledger, slot, entry->ballot);
        bool own = base_ballot_equal(entry->ballot, message->ballot);
        if (s <= message->chosen)
            check_chosen_value(sim, host, group, s, entry->value, "reports as chosen");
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
        ledger_ballot(ledger, group, message->ballot)->promises |= 1u << host->index;
}

/* Logs drop old entries because of the slots that senders call synced. */
static void check_synced(struct sim *sim, const struct sim_host *host, uint32_t group,
                         const struct consensus_message *message)
{
    struct ledger *ledger = sim->ledger;
    if (!ledger_has_synced(ledger, group, host->index, message->durable))
        sim_fail(sim, "durable",
                 "S8: group %u: node %u says that slots up to %llu are synced, and they are not",
                 group, host->id, (unsigned long long)message->durable);
    check_floors(sim, host, group, message);
}

/* Returns true if the message says that its sender has promised the message's ballot. */
static bool vouches(uint8_t type)
{
    return type == PAXOS_PREPARE || type == PAXOS_PROMISE || type == PAXOS_ACCEPT ||
           type == PAXOS_ACCEPTED || type == REPLICA_HEARTBEAT || type == PAXOS_LEARNED ||
           type == REPLICA_TRANSFER;
}

void check_durable_message(struct sim *sim, const struct sim_host *host, uint32_t group,
                           const struct consensus_message *message,
                           const struct ledger_entry *entries)
{
    const struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (replica == NULL || replica->id != message->from || !replica->birth_synced)
        sim_fail(sim, "durable",
                 "S4: group %u: node %u speaks for replica %llu, which it does not have", group,
                 host->id, (unsigned long long)message->from);
    if (vouches(message->type) && base_ballot_compare(replica->promise_synced, message->ballot) < 0)
        sim_fail(sim, "durable", "S4: group %u: node %u sends a ballot above its synced promise",
                 group, host->id);
    check_synced(sim, host, group, message);
    if (message->type == PAXOS_PREPARE)
        ledger_ballot(sim->ledger, group, message->ballot)->promises |= 1u << host->index;
    else if (message->type == PAXOS_PROMISE)
        check_report(sim, host, group, message, entries);
    else if (message->type == PAXOS_ACCEPTED)
        check_accepted(sim, host, group, message);
}
