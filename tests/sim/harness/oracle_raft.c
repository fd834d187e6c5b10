/* The oracle's checks of Raft: votes, acknowledgements, and the properties of the paper's figure 3.
 * State machine safety is S1 in oracle.c. */
#include <string.h>

#include "paxos/raft/raft.h"
#include "tests/sim/harness/harness.h"

/* S4, S5: a vote is durable, and the only one of its term in all lives of the node. */
static void check_vote(struct harness *harness, struct harness_node *node,
                       const struct consensus_message *message)
{
    oracle_check_voter(harness, node, message);
    if (base_generation_compare(node->disk.promised, message->generation) < 0)
        harness_fail(harness, "S4: replica %u sends a %s above its durable vote", node->index + 1,
                     raft_type.message_name(message->type));
    bool repeated = base_generation_equal(message->generation, node->highest_vote);
    if ((!repeated && message->generation.round <= node->highest_vote.round) ||
        message->generation.round < node->acknowledged_term)
        harness_fail(harness, "S5: replica %u votes twice in a term, or in an earlier one",
                     node->index + 1);
    node->highest_vote = message->generation;
}

static void check_appended(struct harness *harness, struct harness_node *node,
                           const struct consensus_message *message)
{
    oracle_check_voter(harness, node, message);
    harness->coverage->followers_full += (message->flags & RAFT_FULL) != 0;
    if (node->amnesiac)
        return;
    uint64_t term = message->generation.round;
    if (term < node->highest_vote.round || term < node->acknowledged_term)
        harness_fail(harness, "S5: replica %u acknowledges entries of an earlier term",
                     node->index + 1);
    const struct consensus_entry *held = consensus_entry_at(node->machine, message->last);
    const struct consensus_entry *synced = disk_entry(&node->disk, message->last);
    bool durable =
        message->last <= node->applied ||
        (held != NULL && synced != NULL && base_generation_equal(held->origin, synced->origin));
    /* A ready may also have the entries of a later leader, which have replaced the acknowledged ones. */
    struct consensus_info info;
    node_info(node, &info);
    if (node->disk.promised.round < term || (!durable && info.generation.round == term))
        harness_fail(harness, "S4: replica %u acknowledges slot %llu, which is not durable",
                     node->index + 1, (unsigned long long)message->last);
    if (term > node->acknowledged_term || message->last > node->acknowledged_slot)
        node->acknowledged_slot = message->last;
    node->acknowledged_term = term;
}

/* Log matching: entries with the same slot and term are the same, and so are those before them. */
static void check_matching(struct harness *harness, const struct harness_node *node,
                           const struct consensus_entry *entry, struct base_generation before)
{
    struct oracle_proposal *own = oracle_proposal_of(harness, entry);
    const struct oracle_slot *slot = &harness->oracle.slots[entry->slot];
    for (uint32_t p = 0; p < slot->proposal_count; p++) {
        const struct oracle_proposal *other = &slot->proposals[p];
        if (other->identity.origin.round != entry->origin.round)
            continue;
        bool both_known =
            !base_generation_is_none(before) && !base_generation_is_none(other->origin_before);
        if (!oracle_same(other->identity, own->identity) ||
            (both_known && !base_generation_equal(before, other->origin_before)))
            harness_fail(harness, "log matching: replica %u has another log up to slot %llu",
                         node->index + 1, (unsigned long long)entry->slot);
    }
    if (!base_generation_is_none(before))
        own->origin_before = before;
}

static void check_send(struct harness *harness, struct harness_node *node,
                       const struct consensus_message *message)
{
    switch (message->type) {
    case RAFT_REQUEST_VOTE:
        harness->coverage->handovers += (message->flags & REPLICA_HANDOVER) != 0;
        check_vote(harness, node, message);
        break;
    case RAFT_VOTE:
        check_vote(harness, node, message);
        break;
    case RAFT_APPEND:
        for (uint32_t i = 0; i < message->entry_count; i++)
            check_matching(harness, node, &message->entries[i],
                           i == 0 ? message->other : message->entries[i - 1].origin);
        break;
    case RAFT_APPENDED:
        check_appended(harness, node, message);
        break;
    default:
        harness->coverage->mismatches += message->type == RAFT_MISMATCH;
        harness->coverage->compacted_needed += message->type == RAFT_SNAPSHOT;
    }
}

/* The first term from `term` on whose leader has an own entry at or above slot `s` on a majority.
 * 0: there is none. */
static uint64_t committing_term(const struct harness *harness, uint64_t s, uint64_t term)
{
    const struct oracle *oracle = &harness->oracle;
    for (; s < oracle->slot_capacity && oracle->slots[s].proposal_count > 0; s++) {
        for (uint32_t p = 0; p < oracle->slots[s].proposal_count; p++) {
            const struct oracle_proposal *proposal = &oracle->slots[s].proposals[p];
            if (base_generation_equal(proposal->generation, proposal->identity.origin) &&
                proposal->generation.round >= term &&
                oracle_is_majority(harness, proposal->holders))
                return proposal->generation.round;
        }
    }
    return 0;
}

/* S3: a majority has the entry durably, and also an entry at or above it that they got from the
 * leader that created it. */
static bool is_decided(struct harness *harness, uint64_t s, struct oracle_identity identity)
{
    struct oracle *oracle = &harness->oracle;
    uint32_t holders = 0;
    for (uint32_t p = 0; p < oracle->slots[s].proposal_count; p++) {
        if (oracle_same(oracle->slots[s].proposals[p].identity, identity))
            holders |= oracle->slots[s].proposals[p].holders;
    }
    uint64_t term = committing_term(harness, s, identity.origin.round);
    if (term > oracle->last_term)
        oracle->last_term = term;
    return term != 0 && oracle_is_majority(harness, holders);
}

/* S4: only a later leader may take away entries that the node has acknowledged. */
static void check_recovered(struct harness *harness, const struct harness_node *node)
{
    struct consensus_info info;
    node_info(node, &info);
    if (node->amnesiac)
        return;
    harness->coverage->stale_records_cut += info.last < node->disk.last;
    if (info.generation.round == node->acknowledged_term && info.last < node->acknowledged_slot)
        harness_fail(harness, "S4: replica %u has lost slot %llu, which it acknowledged",
                     node->index + 1, (unsigned long long)node->acknowledged_slot);
}

/* Election safety: a term has one leader. Leader completeness: it has all entries that earlier terms
 * have committed. By log matching, the last one of them shows that. */
static void check_leader(struct harness *harness, const struct harness_node *node,
                         const struct consensus_info *info)
{
    struct oracle *oracle = &harness->oracle;
    if (info->role != CONSENSUS_LEADER)
        return;
    size_t old = oracle->leader_capacity;
    oracle->leaders =
        base_array_reserve(harness->allocator, oracle->leaders, &oracle->leader_capacity,
                           info->generation.round + 1, sizeof(*oracle->leaders));
    memset(oracle->leaders + old, 0, (oracle->leader_capacity - old) * sizeof(*oracle->leaders));
    struct base_generation *leader = &oracle->leaders[info->generation.round];
    if (!base_generation_is_none(*leader) && !base_generation_equal(*leader, info->generation))
        harness_fail(harness, "election safety: term %llu has two leaders",
                     (unsigned long long)leader->round);
    *leader = info->generation;
    if (info->generation.round <= oracle->last_term || oracle->last <= info->applied)
        return;
    const struct consensus_entry *entry = consensus_entry_at(node->machine, oracle->last);
    if (entry == NULL ||
        !oracle_same(oracle_identity_of(entry), oracle->slots[oracle->last].identity))
        harness_fail(harness, "leader completeness: replica %u leads without slot %llu",
                     node->index + 1, (unsigned long long)oracle->last);
}

const struct oracle_protocol oracle_raft = {.send = check_send,
                                            .is_decided = is_decided,
                                            .started = check_recovered,
                                            .stepped = check_leader};
