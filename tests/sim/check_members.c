/*
 * Checks changes of members: each follows only decided slots, every replica has the members that
 * the decided entries give, no node deletes a member, and logs keep what members need. Otherwise
 * two majorities may have no voter in common, or an entry is lost. Consensus and
 * shard/node/repair/member_step.c keep these rules.
 */
#include "paxos/shared/messages.h"
#include "tests/sim/checks.h"
#include "tests/sim/protocol.h"

uint32_t check_change_read(struct sim *sim, const struct store_record *record, uint64_t value)
{
    struct ledger_members change = {.slot = record->slot, .value = value};
    if (consensus_members_read(record->payload, &change.members) != TORC_OK)
        sim_fail(sim, "members", "group %u: a change does not decode", record->group);
    ledger_add_members(sim->ledger, record->group, &change);
    return (uint32_t)sim->ledger->groups[record->group].members_count - 1;
}

void check_change_proposed(struct sim *sim, const struct sim_host *host,
                           const struct store_record *record, uint32_t members)
{
    const struct ledger_group *in = &sim->ledger->groups[record->group];
    const struct consensus_members *after = &in->members[members].members;
    const char *flaw = NULL;
    if (in->decided + 1 < record->slot)
        flaw = "behind slots that are not decided";
    else if (after->order <
             ledger_decided_members(sim->ledger, record->group, record->slot - 1)->order)
        flaw = "by an older map than the last one";
    else if (shard_node_lease_holds(host->node, record->group, host_now_ms(sim, host)))
        flaw = "and keeps its lease";
    if (flaw != NULL)
        sim_fail(sim, "members", "group %u: node %u proposes a change %s", record->group, host->id,
                 flaw);
    sim->coverage->changes_proposed++;
    sim->coverage->changes_adopted += !base_generation_equal(record->origin, record->generation);
    sim_trace(sim, "changes members", host->index, record->group, record->slot,
              ledger_voters(after));
}

void check_change_logged(struct sim *sim, const struct sim_host *host,
                         const struct store_record *record)
{
    struct ledger *ledger = sim->ledger;
    const struct ledger_replica *replica = ledger_replica(ledger, record->group, host->index);
    for (uint64_t s = record->slot - 1; s > replica->applied; s--) {
        const struct ledger_slot *slot = ledger_slot(ledger, record->group, s);
        uint32_t held = slot->logged[host->index];
        if (held == 0 || ledger_proposal(ledger, held)->value != slot->decided)
            sim_fail(sim, "members", "group %u: node %u accepts a change, and lacks slot %llu",
                     record->group, host->id, (unsigned long long)s);
    }
}

void check_members(struct sim *sim, const struct sim_host *host, uint32_t group,
                   const struct consensus_info *info)
{
    if (info->changing || host->identity != SIM_GENUINE || !ledger_follows(sim, group))
        return;
    const struct consensus_members *has = shard_node_members(host->node, group);
    const struct consensus_members *decided =
        ledger_decided_members(sim->ledger, group, info->decided);
    bool same = has->count == decided->count && ledger_voters(has) == ledger_voters(decided);
    for (uint32_t i = 0; same && i < has->count; i++)
        same = has->list[i].replica == decided->list[i].replica;
    if (!same)
        sim_fail(sim, "members", "group %u: node %u has other members than slot %llu gives", group,
                 host->id, (unsigned long long)info->decided);
}

void check_rounds(struct sim *sim, struct sim_host *host, uint32_t group,
                  const struct consensus_info *info)
{
    if (info->round_max < host->own_rounds[group])
        sim_fail(sim, "ballots",
                 "group %u: the new replica on node %u may use a generation of the old one again",
                 group, host->id);
    if (info->role == CONSENSUS_LEADER)
        host->own_rounds[group] = info->generation.round;
}

bool check_is_member(struct sim *sim, uint32_t group, uint64_t replica)
{
    return consensus_members_find(ledger_decided_members(sim->ledger, group, UINT64_MAX),
                                  replica) != NULL;
}

/* Returns the members (bits of nodes) that never had the slots. A leader may still count one that has
 * been deleted since. */
static uint32_t lacking(struct sim *sim, uint32_t group, const struct consensus_members *members,
                        uint64_t slot)
{
    uint32_t nodes = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t node = members->list[i].node - 1;
        if (sim->ledger->groups[group].replicas[node].dropped < members->list[i].replica &&
            !ledger_has_synced(sim->ledger, group, node, slot))
            nodes |= 1u << node;
    }
    return nodes;
}

void check_floors(struct sim *sim, const struct sim_host *host, uint32_t group,
                  const struct consensus_message *message)
{
    struct ledger_group *in = &sim->ledger->groups[group];
    if (message->type == REPLICA_HEARTBEAT_REPLY && (message->flags & REPLICA_INSTALLING) != 0 &&
        message->durable > 0)
        sim_fail(sim, "durable", "S8: group %u: node %u has no state, and calls slots durable",
                 group, host->id);
    if (message->floor <= in->floor && message->majority_floor <= in->majority_floor)
        return;
    /* The leader has counted either before a change that it has proposed, or after it. */
    const struct consensus_members *before =
        ledger_decided_members(sim->ledger, group, message->decided);
    const struct consensus_members *after =
        &in->members[sim_protocol_of(sim, group)->members(sim->ledger, group, message)].members;
    if (message->floor > in->floor) {
        in->floor = message->floor;
        if (lacking(sim, group, before, in->floor) != 0 &&
            lacking(sim, group, after, in->floor) != 0)
            sim_fail(sim, "durable",
                     "S8: group %u: node %u says that all members have slot %llu, and one has not",
                     group, host->id, (unsigned long long)in->floor);
    }
    if (message->majority_floor > in->majority_floor) {
        in->majority_floor = message->majority_floor;
        if (!ledger_quorum(before, ~lacking(sim, group, before, in->majority_floor)) &&
            !ledger_quorum(after, ~lacking(sim, group, after, in->majority_floor)))
            sim_fail(sim, "durable",
                     "S8: group %u: node %u says that a majority has slot %llu, and none has",
                     group, host->id, (unsigned long long)in->majority_floor);
    }
}

/* A node may drop only slots that it knows a majority to have, even if it would guess right.
 * check_floors compares what nodes know with the truth. */
void check_trimmed(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t slot)
{
    const struct ledger_group *in = &sim->ledger->groups[group];
    struct consensus_info info;
    if (slot <= in->replicas[host->index].installed)
        return;
    if (shard_node_map(host->node)->feature_level >= CLUSTER_LEVEL_MEMBERS &&
        shard_node_replica_info(host->node, group, &info) && slot > info.floor &&
        slot > info.majority_floor)
        sim_fail(sim, "trimming",
                 "group %u: node %u drops slot %llu, and does not know that a majority has it",
                 group, host->id, (unsigned long long)slot);
    if (slot <= in->floor || slot <= in->majority_floor)
        return;
    const struct consensus_members *members =
        ledger_decided_members(sim->ledger, group, UINT64_MAX);
    if (!ledger_quorum(members, ~lacking(sim, group, members, slot)))
        sim_fail(sim, "trimming",
                 "group %u: node %u drops slot %llu, and no majority has all slots up to it", group,
                 host->id, (unsigned long long)slot);
}
