#include "tests/sim/witness.h"

#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/protocol.h"

/* ---- The log ---- */

/* A replica of a data group logs something for the first time. By then the map must have marked its
 * id as used, by the life of the node that wrote the replica's first record: nobody may build a
 * replica twice, since the first one may have promised something. */
static void check_birth(struct sim *sim, const struct sim_host *host, uint32_t group_id)
{
    const struct ledger_replica *taken = ledger_replica(sim->ledger, group_id, host->index);
    const struct cluster_map_group *group =
        cluster_map_find_group(shard_node_map(host->node), group_id);
    const struct cluster_map_replica *replica =
        group == NULL ? NULL : cluster_map_replica_on(group, host->id);
    if (taken->id <= taken->dropped)
        sim_fail(sim, "durable", "S10: group %u: node %u uses the id of a replica that it deleted",
                 group_id, host->id);
    if ((group_id == CLUSTER_PLACEMENT_GROUP && taken->id < sim->map.next_replica) ||
        taken->has_begun)
        return;
    /* A group or replica that was removed has taken its mark along. */
    if ((replica == NULL || replica->id > taken->id) &&
        taken->id < shard_node_map(host->node)->next_replica)
        return;
    if (replica == NULL || replica->id != taken->id || !replica->used ||
        replica->used_by != taken->birth_incarnation)
        sim_fail(sim, "durable",
                 "S10: group %u: node %u uses a replica that the map has not marked as its own",
                 group_id, host->id);
}

/* A node deletes its replica. If that is still a member and can vote, the map must say that the group is closed, and no
 * vnode may be left there, by the newest stored state of the group. */
static void check_drop(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    replica->drop_logged = true;
    bool closed = cluster_map_has_closed(shard_node_map(host->node), group);
    for (uint32_t vnode = 0; vnode < 1u << sim->options.vnode_bits; vnode++)
        closed &= sim->moves.vnodes[group][vnode].state == MOVE_AWAY;
    if (!closed && !replica->damaged && check_is_member(sim, group, replica->id))
        sim_fail(sim, "ownership", "group %u: node %u deletes a replica that is still needed",
                 group, host->id);
}

static void note_drop(struct sim *sim, struct sim_host *host, uint32_t group)
{
    check_snapshot_dropped(sim, host, group);
    host->applied[group] = host->damaged_slot[group] = 0;
    host->damaged_groups &= ~(1u << group); /* The damage goes with the replica. */
    sim->coverage->replicas_dropped++;
    sim_trace(sim, "drops replica", host->index, group, 0, 0);
}

static void note_logged(struct sim *sim, const struct sim_host *host,
                        const struct store_record *record)
{
    struct ledger *ledger = sim->ledger;
    uint32_t node = host->index;
    struct ledger_replica *replica = ledger_replica(ledger, record->group, node);
    if (record->kind == STORE_RECORD_REPLICA &&
        (replica == NULL || replica->drop_synced || !replica->birth_logged)) {
        sim->coverage->successors_in_place += replica != NULL && replica->drop_synced;
        ledger_new_replica(ledger, record->group, node, record->replica);
        replica = ledger_replica(ledger, record->group, node);
    }
    if (replica == NULL || replica->id != record->replica)
        sim_fail(sim, "durable",
                 "node %u logs a record of replica %llu of group %u, which it does not have",
                 host->id, (unsigned long long)record->replica, record->group);
    if (record->kind != STORE_RECORD_REPLICA && record->kind != STORE_RECORD_DROP) {
        check_birth(sim, host, record->group);
        replica->has_begun = true;
    }
    switch (record->kind) {
    case STORE_RECORD_REPLICA:
        replica->birth_logged = true;
        replica->birth_incarnation = host->superblock.incarnation;
        return;
    case STORE_RECORD_PROMISE:
        check_promise_given(sim, host, record->group, record->generation);
        return;
    case STORE_RECORD_ENTRY:
    case STORE_RECORD_LEARNED: {
        bool learned = record->kind == STORE_RECORD_LEARNED;
        if (!learned)
            check_promise_kept(sim, host, record->group, record->generation);
        uint32_t proposal = check_entry_given(sim, host, record);
        if (record->tag == CONSENSUS_MEMBERS)
            check_change_logged(sim, host, record);
        struct ledger_slot *slot = ledger_slot(ledger, record->group, record->slot);
        sim->coverage->learned_over_another +=
            learned && slot->logged[node] != 0 && slot->logged[node] != proposal;
        slot->logged[node] = replica->tail_logged = proposal;
        if (record->slot > replica->last)
            replica->last = record->slot;
        return;
    }
    case STORE_RECORD_MARK:
        check_marked(sim, host, record->group, record->slot);
        return;
    case STORE_RECORD_DROP:
        check_drop(sim, host, record->group);
        return;
    case STORE_RECORD_DAMAGE:
        return;
    }
}

void witness_given(struct sim *sim, const struct sim_host *host,
                   const struct shard_log_batch *batch)
{
    if (host->identity != SIM_GENUINE)
        return;
    for (size_t i = 0; i < batch->record_count; i++) {
        const struct store_record *record = &batch->records[i];
        if (ledger_follows(sim, record->group))
            note_logged(sim, host, record);
        if (record->kind == STORE_RECORD_DROP)
            note_drop(sim, &sim->hosts[host->index], record->group);
    }
}

static void note_synced(struct sim *sim, const struct sim_host *host,
                        const struct store_record *record)
{
    struct ledger *ledger = sim->ledger;
    uint32_t node = host->index;
    struct ledger_replica *replica = ledger_replica(ledger, record->group, node);
    if (record->kind == STORE_RECORD_REPLICA)
        replica->birth_synced = true;
    if (record->kind == STORE_RECORD_DROP)
        replica->drop_synced = true;
    if (record->kind == STORE_RECORD_MARK && record->slot > replica->mark_synced)
        replica->mark_synced = record->slot;
    if ((record->kind == STORE_RECORD_PROMISE || record->kind == STORE_RECORD_ENTRY) &&
        base_generation_compare(record->generation, replica->promise_synced) > 0)
        replica->promise_synced = record->generation;
    /* A candidate's own promise counts once it is synced. It may be the only one that is needed. */
    if (record->kind == STORE_RECORD_PROMISE && record->generation.node == host->id)
        ledger_generation(ledger, record->group, record->generation)->promises |= 1u << node;
    if (record->kind != STORE_RECORD_ENTRY && record->kind != STORE_RECORD_LEARNED)
        return;
    struct ledger_slot *slot = ledger_slot(ledger, record->group, record->slot);
    uint32_t proposal = ledger_find(ledger, slot, record->generation);
    slot->synced[node] = replica->tail_synced = proposal;
    if (record->kind == STORE_RECORD_ENTRY &&
        !ledger_accepted(ledger, record->group, record->slot, proposal, node))
        sim_fail(sim, "chosen", "S1: group %u: two values are decided in slot %llu", record->group,
                 (unsigned long long)record->slot);
}

void witness_stored(struct sim *sim, const struct sim_host *host,
                    const struct shard_log_batch *batch, uint64_t number)
{
    if (host->identity != SIM_GENUINE)
        return;
    for (size_t i = 0; i < batch->record_count; i++) {
        if (ledger_follows(sim, batch->records[i].group))
            note_synced(sim, host, &batch->records[i]);
    }
    sim->ledger->batches[host->index] = number;
}

void witness_trimmed(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t slot)
{
    struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (host->identity == SIM_GENUINE && ledger_follows(sim, group) && slot > replica->trimmed) {
        check_trimmed(sim, host, group, slot);
        replica->trimmed = slot;
    }
}

/* ---- Recovery ---- */

void witness_opening(struct sim *sim)
{
    sim->ledger->found_count = 0;
}

void witness_found(struct sim *sim, const struct sim_host *host, const struct store_record *record)
{
    if (host->identity == SIM_GENUINE && ledger_follows(sim, record->group))
        check_found(sim, host, record);
}

void witness_recovered(struct sim *sim, const struct sim_host *host, uint64_t batch)
{
    if (host->identity != SIM_GENUINE)
        return;
    struct ledger *ledger = sim->ledger;
    check_recovered(sim, host);
    if (batch < ledger->batches[host->index])
        sim_fail(sim, "recovery", "S4: node %u finds %llu as its last batch, and %llu was synced",
                 host->id, (unsigned long long)batch,
                 (unsigned long long)ledger->batches[host->index]);
    ledger->batches[host->index] = batch;
    if (host->superblock.incarnation <= ledger->incarnations[host->index])
        sim_fail(sim, "ballots", "S5: node %u uses incarnation %u again", host->id,
                 host->superblock.incarnation);
    ledger->incarnations[host->index] = host->superblock.incarnation;
}

/* ---- Messages ---- */

static struct base_generation generation_of(const Torc__Wire__Generation *generation)
{
    if (generation == NULL)
        return (struct base_generation){0};
    return (struct base_generation){.round = generation->round,
                                    .node = generation->node,
                                    .incarnation = generation->incarnation};
}

/* Returns the entries of a message as the ledger knows them. */
static const struct ledger_entry *entries_of(struct sim *sim,
                                             const Torc__Wire__GroupMessage *message,
                                             struct base_bytes payload, size_t *payload_at)
{
    struct ledger *ledger = sim->ledger;
    ledger->entries = base_array_reserve(sim->allocator, ledger->entries, &ledger->entries_capacity,
                                         message->n_entries + 1, sizeof(*ledger->entries));
    for (size_t i = 0; i < message->n_entries; i++) {
        const Torc__Wire__Entry *entry = message->entries[i];
        if (entry->value_size > payload.size - *payload_at)
            sim_fail(sim, "codec", "a message of group %u lacks a part of its entries",
                     message->group);
        struct base_bytes value = base_bytes_of(payload.data + *payload_at, entry->value_size);
        ledger->entries[i] =
            (struct ledger_entry){.slot = entry->slot,
                                  .generation = generation_of(entry->generation),
                                  .value = ledger_value((enum consensus_entry_kind)entry->kind,
                                                        generation_of(entry->origin), value)};
        *payload_at += entry->value_size;
    }
    return ledger->entries;
}

static void check_message(struct sim *sim, const struct sim_host *host, uint32_t group,
                          const struct consensus_message *message,
                          const struct ledger_entry *entries)
{
    uint32_t traits = sim_protocol_traits(sim, group, message->type);
    sim->coverage->group_messages++;
    faults_note_message(sim, host->id, group, message->type);
    check_durable_message(sim, host, group, message, traits);
    sim_protocol_of(sim, group)->sent(sim, host, group, message, entries);
    check_decided_claim(sim, host, group, message->decided, "tells of decided slots");
    check_generation_owner(sim, host, group, message, traits);
    if ((traits & (SIM_VOTES | SIM_REPORTS)) != 0)
        check_generation_vote(sim, host, group, message, traits);
}

static void consensus_sent(struct sim *sim, const struct sim_host *host,
                           const struct wire_envelope *envelope)
{
    const ProtobufCMessage *body;
    if (wire_body_read(sim->arena, envelope, &body) != TORC_OK)
        sim_fail(sim, "codec", "node %u sends a body that does not decode", host->id);
    const Torc__Wire__Consensus *messages = (const Torc__Wire__Consensus *)body;
    size_t payload_at = 0;
    for (size_t i = 0; i < messages->n_messages; i++) {
        const Torc__Wire__GroupMessage *from = messages->messages[i];
        const struct ledger_entry *entries = entries_of(sim, from, envelope->payload, &payload_at);
        if (!ledger_follows(sim, from->group))
            continue;
        if (ledger_replica(sim->ledger, from->group, host->index) == NULL)
            sim_fail(sim, "durable", "node %u sends a message of group %u, where it has no replica",
                     host->id, from->group);
        struct consensus_message message = {.type = (uint8_t)from->type,
                                            .from = from->from,
                                            .to = from->to,
                                            .generation = generation_of(from->generation),
                                            .other = generation_of(from->other),
                                            .first = from->first,
                                            .last = from->last,
                                            .decided = from->decided,
                                            .durable = from->durable,
                                            .floor = from->floor,
                                            .majority_floor = from->majority_floor,
                                            .flags = from->flags,
                                            .entry_count = (uint32_t)from->n_entries};
        check_message(sim, host, from->group, &message, entries);
    }
    if (payload_at != envelope->payload.size)
        sim_fail(sim, "codec", "node %u sends a longer payload than its messages say", host->id);
}

void witness_sent(struct sim *sim, const struct sim_host *host,
                  const struct wire_envelope *envelope)
{
    if (host->identity != SIM_GENUINE)
        return;
    check_durable_envelope(sim, host, envelope);
    if (envelope->type == WIRE_TYPE_CONSENSUS)
        consensus_sent(sim, host, envelope);
    if (envelope->type == WIRE_TYPE_MOVE && !recover_is_under_way(sim))
        check_move_message(sim, host, envelope);
}
