/* The oracle's checks of promises and accepts. */
#include "paxos/multipaxos/paxos.h"
#include "tests/sim/harness/harness.h"

/* S4: for each slot that the message acknowledges, the node has a synced record with at least this
 * ballot, or the slot is chosen. */
static void check_accepted(struct harness *harness, struct harness_node *node,
                           const struct consensus_message *message)
{
    struct consensus_info info;
    node_info(node, &info);
    for (uint64_t s = message->first; s <= message->last; s++) {
        const struct consensus_entry *entry = disk_entry(&node->disk, s);
        bool synced =
            entry != NULL && base_generation_compare(entry->generation, message->generation) >= 0;
        bool known = s < harness->oracle.slot_capacity && harness->oracle.slots[s].decided;
        if (!synced && s > info.decided && !known)
            harness_fail(harness, "S4: replica %u acknowledges slot %llu, which is not durable",
                         node->index + 1, (unsigned long long)s);
    }
}

static void check_promise(struct harness *harness, struct harness_node *node,
                          const struct consensus_message *message)
{
    harness->coverage->promise_chunks += (message->flags & PAXOS_END) == 0;
    for (uint32_t i = 0; i < message->entry_count; i++) {
        const struct consensus_entry *entry = &message->entries[i];
        const struct consensus_entry *synced = disk_entry(&node->disk, entry->slot);
        bool durable =
            synced != NULL && oracle_same(oracle_identity_of(synced), oracle_identity_of(entry));
        bool own = base_generation_equal(entry->generation, message->generation);
        if (!durable && !own && entry->slot > message->decided)
            harness_fail(harness, "S4: replica %u reports slot %llu, which is not durable",
                         node->index + 1, (unsigned long long)entry->slot);
    }
}

static void check_vote(struct harness *harness, struct harness_node *node,
                       const struct consensus_message *message)
{
    oracle_check_voter(harness, node, message);
    if (base_generation_compare(node->disk.promised, message->generation) < 0)
        harness_fail(harness, "S4: replica %u sends a %s above its durable promise",
                     node->index + 1, paxos_type.message_name(message->type));
    if (base_generation_compare(message->generation, node->highest_vote) < 0)
        harness_fail(harness, "S5: replica %u sends a %s below what it promised", node->index + 1,
                     paxos_type.message_name(message->type));
    node->highest_vote = message->generation;
}

static void check_send(struct harness *harness, struct harness_node *node,
                       const struct consensus_message *message)
{
    switch (message->type) {
    case PAXOS_PROMISE:
        check_vote(harness, node, message);
        check_promise(harness, node, message);
        break;
    case PAXOS_ACCEPTED:
        check_vote(harness, node, message);
        check_accepted(harness, node, message);
        break;
    case PAXOS_PREPARE:
        harness->coverage->handovers += (message->flags & REPLICA_HANDOVER) != 0;
        check_vote(harness, node, message);
        break;
    case PAXOS_ACCEPT:
        for (uint32_t i = 0; i < message->entry_count; i++)
            oracle_proposal_of(harness, &message->entries[i]);
        break;
    case PAXOS_LEARNED:
        harness->coverage->compacted_needed += (message->flags & PAXOS_GONE) != 0;
        break;
    default:
        break;
    }
}

/* S3: a quorum of voters has durably accepted the value at one ballot. A replica that lost the
 * entry later still counts: it had acknowledged it. */
static bool is_decided(struct harness *harness, uint64_t s, struct oracle_identity identity)
{
    const struct oracle_slot *slot = &harness->oracle.slots[s];
    for (uint32_t p = 0; p < slot->proposal_count; p++) {
        if (oracle_is_majority(harness, slot->proposals[p].holders) &&
            oracle_same(slot->proposals[p].identity, identity))
            return true;
    }
    return false;
}

const struct oracle_protocol oracle_paxos = {.send = check_send, .is_decided = is_decided};
