/*
 * Checks who proposes what (S2, S5, S6): each generation has one value per slot, and only its owner
 * uses it, in the life that the generation names, after a majority has voted for it. Reports call
 * this checker "ballots".
 *
 * Without this two values can be decided for one slot, and replicas diverge. check_paxos.c and
 * check_raft.c check which values a leader may propose.
 */
#include "tests/sim/checks.h"
#include "tests/sim/protocol.h"

static bool owns(const struct sim_host *host, struct base_generation generation)
{
    return generation.node == host->id && generation.incarnation == host->superblock.incarnation;
}

static void check_leads(struct sim *sim, const struct sim_host *host, uint32_t group,
                        struct base_generation generation)
{
    if (!ledger_generation(sim->ledger, group, generation)->leads)
        sim_fail(sim, "ballots", "S2: group %u: node %u proposes without a quorum of promises",
                 group, host->id);
}

void check_proposer(struct sim *sim, const struct sim_host *host, const struct store_record *record,
                    uint32_t members)
{
    if (!owns(host, record->generation))
        sim_fail(sim, "ballots",
                 "S2: group %u, slot %llu: node %u accepts a value that nobody proposed",
                 record->group, (unsigned long long)record->slot, host->id);
    struct ledger_generation *generation =
        ledger_generation(sim->ledger, record->group, record->generation);
    generation->leads |= ledger_quorum(&sim->ledger->groups[record->group].members[members].members,
                                       generation->promises);
    check_leads(sim, host, record->group, record->generation);
}

void check_same_value(struct sim *sim, const struct sim_host *host, uint32_t group,
                      uint32_t proposal, uint64_t value)
{
    const struct ledger_proposal *known = ledger_proposal(sim->ledger, proposal);
    if (known->value != value)
        sim_fail(sim, "ballots",
                 "S6: group %u, slot %llu: node %u has a second value for one generation", group,
                 (unsigned long long)known->slot, host->id);
}

static uint32_t add_proposal(struct sim *sim, const struct sim_host *host,
                             const struct store_record *record, uint64_t value)
{
    struct ledger_proposal added = {.slot = record->slot,
                                    .generation = record->generation,
                                    .origin = record->origin,
                                    .kind = (enum consensus_entry_kind)record->tag,
                                    .value = value,
                                    .size = record->payload.size};
    if (record->kind == STORE_RECORD_LEARNED)
        check_decided_value(sim, host, record->group, record->slot, value, "is taught");
    sim_protocol_of(sim, record->group)->proposed(sim, host, record, &added);
    check_effects_proposed(sim, record, &added);
    check_level_proposed(sim, host, record);
    return ledger_add(sim->ledger, ledger_slot(sim->ledger, record->group, record->slot), &added);
}

uint32_t check_entry_given(struct sim *sim, const struct sim_host *host,
                           const struct store_record *record)
{
    const struct sim_protocol *protocol = sim_protocol_of(sim, record->group);
    uint64_t value =
        ledger_value((enum consensus_entry_kind)record->tag, record->origin, record->payload);
    uint32_t proposal = ledger_find(
        sim->ledger, ledger_slot(sim->ledger, record->group, record->slot), record->generation);
    if (proposal != 0)
        check_same_value(sim, host, record->group, proposal, value);
    else
        proposal = add_proposal(sim, host, record, value);
    if (protocol->logged != NULL)
        protocol->logged(sim, host, record, proposal);
    return proposal;
}

void check_generation_owner(struct sim *sim, const struct sim_host *host, uint32_t group,
                            const struct consensus_message *message, uint32_t traits)
{
    if ((traits & (SIM_STANDS | SIM_LEADS)) != 0 && !owns(host, message->generation))
        sim_fail(sim, "ballots", "S5: group %u: node %u uses a generation of node %u, life %u",
                 group, host->id, message->generation.node, message->generation.incarnation);
    if ((traits & SIM_LEADS) != 0)
        check_leads(sim, host, group, message->generation);
}
