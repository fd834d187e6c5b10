/*
 * The oracle sees all nodes and true time, and checks the invariants. Their numbers (S1, S2, ...)
 * are those in docs/understand/consensus.md.
 */
#include "tests/sim/harness/harness.h"

#include <string.h>

#include "lib/base/assert.h"
#include "paxos/shared/messages.h"

#define GROW(harness, array, capacity, count)                                                      \
    ((array) = base_array_reserve((harness)->allocator, (array), &(capacity), (count),             \
                                  sizeof(*(array))))

void oracle_fini(struct oracle *oracle, const struct base_allocator *allocator)
{
    for (size_t s = 0; s < oracle->slot_capacity; s++)
        base_array_free(allocator, oracle->slots[s].proposals, &oracle->slots[s].proposal_capacity,
                        sizeof(*oracle->slots[s].proposals));
    base_array_free(allocator, oracle->slots, &oracle->slot_capacity, sizeof(*oracle->slots));
    base_array_free(allocator, oracle->values, &oracle->value_capacity, sizeof(*oracle->values));
    base_array_free(allocator, oracle->leaders, &oracle->leader_capacity, sizeof(*oracle->leaders));
    base_array_free(allocator, oracle->seen, &oracle->seen_capacity, sizeof(*oracle->seen));
}

struct oracle_slot *oracle_slot_at(struct harness *harness, uint64_t slot)
{
    struct oracle *oracle = &harness->oracle;
    size_t old = oracle->slot_capacity;
    GROW(harness, oracle->slots, oracle->slot_capacity, slot + 1);
    memset(oracle->slots + old, 0, (oracle->slot_capacity - old) * sizeof(*oracle->slots));
    return &oracle->slots[slot];
}

struct oracle_identity oracle_identity_of(const struct consensus_entry *entry)
{
    return (struct oracle_identity){
        .kind = entry->kind,
        .origin = entry->origin,
        .value = entry->value == NULL ? 0 : base_get_le64(entry->value->data),
    };
}

bool oracle_same(struct oracle_identity a, struct oracle_identity b)
{
    return a.kind == b.kind && base_generation_equal(a.origin, b.origin) && a.value == b.value;
}

/* ---- Values, and what clients have seen ---- */

uint64_t oracle_propose(struct harness *harness, const struct harness_node *node)
{
    struct oracle *oracle = &harness->oracle;
    if (oracle->value_count == 0)
        oracle->value_count = 1; /* 0 means no value. */
    GROW(harness, oracle->values, oracle->value_capacity, oracle->value_count + 1);
    oracle->values[oracle->value_count] =
        (struct oracle_value){.node = node->index, .life = node->life};
    return oracle->value_count++;
}

void oracle_proposed(struct harness *harness, uint64_t value, uint64_t slot)
{
    harness->oracle.values[value].slot = slot;
}

uint64_t oracle_seen_now(const struct harness *harness)
{
    const struct oracle *oracle = &harness->oracle;
    return oracle->seen_count == 0 ? 0 : oracle->seen[oracle->seen_count - 1].slot;
}

void oracle_seen(struct harness *harness, uint64_t slot)
{
    struct oracle *oracle = &harness->oracle;
    if (slot <= oracle_seen_now(harness))
        return;
    GROW(harness, oracle->seen, oracle->seen_capacity, oracle->seen_count + 1);
    oracle->seen[oracle->seen_count++] =
        (struct oracle_seen){.at_us = harness->now_us, .slot = slot};
}

/* Returns the highest slot whose effects a client had seen strictly before `at_us`. */
static uint64_t seen_before(const struct oracle *oracle, uint64_t at_us)
{
    size_t low = 0, high = oracle->seen_count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (oracle->seen[middle].at_us < at_us)
            low = middle + 1;
        else
            high = middle;
    }
    return low == 0 ? 0 : oracle->seen[low - 1].slot;
}

void oracle_read(struct harness *harness, const struct harness_node *node, uint64_t applied,
                 uint64_t must_hold)
{
    if (applied < must_hold)
        harness_fail(
            harness,
            "stale read at replica %u: it shows slot %llu, but a client had seen slot %llu",
            node->index + 1, (unsigned long long)applied, (unsigned long long)must_hold);
    oracle_seen(harness, applied);
}

/* ---- Messages ---- */

void oracle_check_voter(struct harness *harness, const struct harness_node *node,
                        const struct consensus_message *message)
{
    if (node->amnesiac && (message->flags & REPLICA_AMNESIAC) == 0)
        harness_fail(harness, "S10: the amnesiac replica %u sends a %s", node->index + 1,
                     harness->type->message_name(message->type));
}

struct oracle_proposal *oracle_proposal_of(struct harness *harness,
                                           const struct consensus_entry *entry)
{
    struct oracle_slot *slot = oracle_slot_at(harness, entry->slot);
    struct oracle_identity identity = oracle_identity_of(entry);
    uint32_t p = slot->proposal_count;
    while (p > 0 && !base_generation_equal(slot->proposals[p - 1].generation, entry->generation))
        p--;
    if (p > 0 && !oracle_same(slot->proposals[p - 1].identity, identity))
        harness_fail(harness, "S6: two values in slot %llu at one generation of node %u",
                     (unsigned long long)entry->slot, entry->generation.node);
    if (p > 0)
        return &slot->proposals[p - 1];
    GROW(harness, slot->proposals, slot->proposal_capacity, slot->proposal_count + 1);
    slot->proposals[slot->proposal_count] =
        (struct oracle_proposal){.generation = entry->generation, .identity = identity};
    return &slot->proposals[slot->proposal_count++];
}

void oracle_durable(struct harness *harness, const struct harness_node *node,
                    const struct consensus_entry *entry)
{
    if (entry->slot != 0)
        oracle_proposal_of(harness, entry)->holders |= 1u << node->index;
}

void oracle_send(struct harness *harness, struct harness_node *node,
                 const struct consensus_message *message)
{
    harness_hash_add(harness, message->type | message->from << 8 | message->to << 16);
    harness_hash_add(harness, message->generation.round << 16 | message->first);
    harness_hash_add(harness, message->last << 32 ^ message->decided << 16 ^ message->round);
    harness_hash_add(harness, (uint64_t)message->flags << 32 | message->entry_count);
    if (message->type == REPLICA_CANVASS_REPLY || message->type == REPLICA_HEARTBEAT_REPLY)
        oracle_check_voter(harness, node, message);
    else if (message->type == REPLICA_REFUSED)
        harness->coverage->refused_behind += (message->flags & REPLICA_BEHIND) != 0;
    else
        harness->checks->send(harness, node, message);
}

void oracle_record(struct harness *harness, struct harness_node *node,
                   const struct consensus_record *record)
{
    const struct consensus_entry *entry = &record->entry;
    harness_hash_add(harness, (uint64_t)record->kind << 56 | entry->slot << 8 | node->index);
    if (record->kind != CONSENSUS_RECORD_DECIDED || !oracle_slot_at(harness, entry->slot)->decided)
        return;
    if (!oracle_same(harness->oracle.slots[entry->slot].identity, oracle_identity_of(entry)))
        harness_fail(harness, "S1: replica %u learns another value in slot %llu", node->index + 1,
                     (unsigned long long)entry->slot);
}

/* ---- Decided values ---- */

bool oracle_is_majority(const struct harness *harness, uint32_t nodes)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < harness->options.voters; i++)
        count += nodes >> i & 1;
    return 2 * count > harness->options.voters;
}

static void check_decided(struct harness *harness, const struct consensus_apply *apply)
{
    struct oracle *oracle = &harness->oracle;
    uint64_t s = apply->entry.slot;
    struct oracle_identity identity = oracle_identity_of(&apply->entry);
    if (s != oracle->last + 1)
        harness_fail(harness, "S8: slot %llu is applied before slot %llu", (unsigned long long)s,
                     (unsigned long long)oracle->last + 1);
    if (!harness->checks->is_decided(harness, s, identity))
        harness_fail(harness, "S3: slot %llu is decided, and no quorum has accepted it durably",
                     (unsigned long long)s);
    if (identity.kind == CONSENSUS_VALUE) {
        bool known = identity.value > 0 && identity.value < oracle->value_count;
        if (!known || oracle->values[identity.value].slot != s)
            harness_fail(harness, "S2: slot %llu holds a value that nobody proposed there",
                         (unsigned long long)s);
    }
    struct oracle_slot *slot = &oracle->slots[s];
    struct base_generation barrier = oracle->slots[s - 1].barrier;
    slot->decided = true;
    slot->identity = identity;
    slot->effective =
        identity.kind == CONSENSUS_VALUE && base_generation_compare(identity.origin, barrier) >= 0;
    bool raises =
        identity.kind == CONSENSUS_BARRIER && base_generation_compare(identity.origin, barrier) > 0;
    slot->barrier = raises ? identity.origin : barrier;
    oracle->last = s;
}

void oracle_apply(struct harness *harness, struct harness_node *node,
                  const struct consensus_apply *apply)
{
    struct oracle *oracle = &harness->oracle;
    uint64_t s = apply->entry.slot;
    if (s != node->applied + 1)
        harness_fail(harness, "S8: replica %u applies slot %llu after slot %llu", node->index + 1,
                     (unsigned long long)s, (unsigned long long)node->applied);
    if (!oracle_slot_at(harness, s)->decided)
        check_decided(harness, apply);
    const struct oracle_slot *slot = &oracle->slots[s];
    if (!oracle_same(slot->identity, oracle_identity_of(&apply->entry)))
        harness_fail(harness, "S1: replica %u applies another value in slot %llu", node->index + 1,
                     (unsigned long long)s);
    if (slot->effective != apply->effective ||
        !base_generation_equal(slot->barrier, apply->barrier))
        harness_fail(harness, "S7: replica %u applies slot %llu with another effect",
                     node->index + 1, (unsigned long long)s);
    const struct consensus_entry *own = disk_entry(&node->disk, s);
    if (own == NULL || !oracle_same(oracle_identity_of(own), slot->identity))
        harness_fail(harness, "replica %u applies slot %llu, which its log does not hold",
                     node->index + 1, (unsigned long long)s);
    node->applied = s;
    harness_hash_add(harness, s << 8 | node->index);
    const struct oracle_value *value = &oracle->values[slot->identity.value];
    if (slot->identity.kind == CONSENSUS_VALUE && slot->effective && value->node == node->index &&
        value->life == node->life) {
        harness->coverage->acknowledged++;
        oracle_seen(harness, s);
        if (harness->healed)
            harness->healed_slot = s;
    }
}

/* ---- After each step ---- */

/* S11: at any true time at most one replica holds a lease, and no replica leads under a higher
 * generation. The reason: a quorum granted the lease, and none of these voters promises another
 * generation until the lease has expired. */
static void check_leases(struct harness *harness)
{
    struct base_generation leader = {.round = 0}, holder = {.round = UINT64_MAX};
    uint32_t holders = 0;
    for (uint32_t i = 0; i < harness->node_count; i++) {
        const struct harness_node *node = &harness->nodes[i];
        if (node->machine == NULL)
            continue;
        struct consensus_info info;
        node_info(node, &info);
        if (info.role == CONSENSUS_LEADER && base_generation_compare(info.generation, leader) > 0)
            leader = info.generation;
        if (consensus_lease_holds(node->machine, node_clock_ms(harness, node))) {
            holder = info.generation;
            holders++;
        }
    }
    if (holders > 1)
        harness_fail(harness, "S11: %u replicas hold a lease", holders);
    if (base_generation_compare(holder, leader) < 0)
        harness_fail(harness, "S11: a lease of node %u outlives the election of node %u",
                     holder.node, leader.node);
}

static void check_fresh(struct harness *harness, struct harness_node *node,
                        const struct consensus_info *info)
{
    if (info->fresh_at_ms == node->checked_fresh_ms)
        return;
    if (info->fresh_at_ms < node->checked_fresh_ms)
        harness_fail(harness, "replica %u: fresh_at_ms went back", node->index + 1);
    node->checked_fresh_ms = info->fresh_at_ms;
    harness->coverage->stale_reads_checked++;
    uint64_t at_us = node_true_us(node, info->fresh_at_ms);
    uint64_t needed = seen_before(&harness->oracle, at_us);
    if (info->applied < needed)
        harness_fail(harness,
                     "replica %u says that its state at slot %llu was current at its %llu ms, but "
                     "a client had already seen slot %llu",
                     node->index + 1, (unsigned long long)info->applied,
                     (unsigned long long)info->fresh_at_ms, (unsigned long long)needed);
}

void oracle_check(struct harness *harness, struct harness_node *node)
{
    consensus_check(node->machine);
    struct consensus_info info;
    node_info(node, &info);
    if (info.applied != node->applied || info.decided < info.applied)
        harness_fail(harness, "S8: replica %u has applied more than is decided", node->index + 1);
    check_fresh(harness, node, &info);
    if (harness->checks->stepped != NULL)
        harness->checks->stepped(harness, node, &info);
    if (harness->options.config.lease_ms > 0)
        check_leases(harness);
}
