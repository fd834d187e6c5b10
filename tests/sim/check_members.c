/*
 * Checks changes of members: each follows only decided slots, every replica has the members that
 * the decided entries give, no node deletes a member, and logs keep what members need. Otherwise
 * two majorities may have no voter in common, or an entry is lost. And no step of a replacement lets
 * the loss of a node, host or zone stop a group that survives this loss before and afterwards.
 * Consensus and shard/node/repair/member_step.c keep these rules.
 */
#include <string.h>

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

/* Returns the nodes (bits) that have the same host as `node`, or the same zone. */
static uint32_t place_of(const struct cluster_map *map, const struct cluster_map_node *node,
                         bool is_zone)
{
    uint32_t nodes = 0;
    for (const struct cluster_map_node *other = map->nodes; other < map->nodes + map->node_count;
         other++) {
        const char *label = is_zone ? node->zone : node->host;
        if (other == node ||
            (label[0] != '\0' && strcmp(label, is_zone ? other->zone : other->host) == 0))
            nodes |= 1U << (other->id - 1);
    }
    return nodes;
}

/* Returns the voters (bits of nodes) that the map wants in the end, or 0 if the group does more than replace voters on
 * other nodes: it then rebuilds a replica on its own node, grows back, or has a voter too many from a lower level. */
static uint32_t last_voters(const struct cluster_map *map, uint32_t group,
                            const struct consensus_members *members)
{
    const struct cluster_map_group *wanted = cluster_map_find_group(map, group);
    uint32_t nodes = 0;
    for (uint32_t i = 0; wanted != NULL && i < wanted->replica_count; i++) {
        const struct cluster_map_replica *replica = &wanted->replicas[i];
        if (replica->fate == CLUSTER_REBUILDS || cluster_map_is_place(map, replica))
            return 0;
        nodes |= (uint32_t)(replica->fate == CLUSTER_STAYS) << (replica->node - 1);
    }
    int count = __builtin_popcount(ledger_voters(members)) - consensus_members_are_joint(members);
    return __builtin_popcount(nodes) == count ? nodes : 0;
}

static void check_survival(struct sim *sim, const struct sim_host *host, uint32_t group,
                           const struct consensus_members *before,
                           const struct consensus_members *after)
{
    const struct cluster_map *map = shard_node_map(host->node);
    const struct cluster_map_group *wanted = cluster_map_find_group(map, group);
    uint32_t last = last_voters(map, group, before);
    if (last == 0 || wanted->order != after->order)
        return;
    for (uint32_t i = 0; i < 2 * map->node_count; i++) {
        uint32_t lost = place_of(map, &map->nodes[i / 2], i % 2 == 1);
        bool last_survive = 2 * __builtin_popcount(last & ~lost) > __builtin_popcount(last);
        if (last_survive && ledger_quorum(before, ~lost) && !ledger_quorum(after, ~lost))
            sim_fail(sim, "survival",
                     "group %u: node %u proposes voters that do not survive the loss of the nodes "
                     "%#x, which the old and the wanted voters survive",
                     group, host->id, lost);
    }
}

static void note_swap(struct sim *sim, const struct consensus_members *before,
                      const struct consensus_members *after)
{
    bool was_joint = consensus_members_are_joint(before),
         is_joint = consensus_members_are_joint(after);
    sim->coverage->swaps_begun += !was_joint && is_joint;
    sim->coverage->swaps_undone += was_joint && !is_joint && after->count == before->count;
}

void check_change_proposed(struct sim *sim, const struct sim_host *host,
                           const struct store_record *record, uint32_t members)
{
    const struct ledger_group *in = &sim->ledger->groups[record->group];
    const struct consensus_members *after = &in->members[members].members;
    const struct consensus_members *before =
        ledger_decided_members(sim->ledger, record->group, record->slot - 1);
    const char *flaw = NULL;
    if (in->decided + 1 < record->slot)
        flaw = "behind slots that are not decided";
    else if (after->order < before->order)
        flaw = "by an older map than the last one";
    else if (shard_node_lease_holds(host->node, record->group, host_now_ms(sim, host)))
        flaw = "and keeps its lease";
    if (flaw != NULL)
        sim_fail(sim, "members", "group %u: node %u proposes a change %s", record->group, host->id,
                 flaw);
    if (base_generation_equal(record->origin, record->generation)) {
        check_survival(sim, host, record->group, before, after);
        note_swap(sim, before, after);
    }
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
    bool same = has->count == decided->count && ledger_voters(has) == ledger_voters(decided) &&
                has->swap.joining == decided->swap.joining &&
                has->swap.leaving == decided->swap.leaving;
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

/* A node whose disk is nearly full keeps no entries for a member that it has not heard for replace_after
 * (docs/understand/replicas.md#room-for-copies). Otherwise a repair that waits for room would let the log fill that disk. */
static bool may_drop_for_room(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    uint64_t now_ms = host_now_ms(sim, host), wait_ms = host->replace_after_ms;
    if (!host->is_disk_low || wait_ms == 0 || now_ms - host->started_ms < wait_ms)
        return false;
    const struct consensus_members *members =
        ledger_decided_members(sim->ledger, group, UINT64_MAX);
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t node = members->list[i].node;
        if (node != host->id && now_ms - host->stop.heard_ms[node - 1] >= wait_ms)
            return true;
    }
    return false;
}

/* A node may drop only slots that it knows a majority to have, even if it would guess right.
 * check_floors compares what nodes know with the truth. */
void check_trimmed(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t slot)
{
    struct ledger_group *in = &sim->ledger->groups[group];
    struct consensus_info info;
    if (slot <= in->replicas[host->index].installed)
        return;
    if (slot > in->floor && slot > in->dropped_for_room && may_drop_for_room(sim, host, group))
        in->dropped_for_room = slot;
    if (shard_node_replica_info(host->node, group, &info) && slot > info.floor &&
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
