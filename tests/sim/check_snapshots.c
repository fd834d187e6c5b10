/*
 * Checks that a state has the rows of its slot when a snapshot is asked for, when one is written, and
 * after a crash; and that a replica relies on a snapshot only when it is flushed. The running hash
 * cannot show this, since a snapshot copies it. shard/snapshot/ keeps these rules.
 */
#include "shard/machine/format/flushed.h"
#include "tests/sim/checks.h"
#include "tests/sim/protocol.h"

bool check_row_is_local(struct base_bytes key)
{
    if (shard_key_is_of_bytes(key))
        return true;
    return key.size == SHARD_KEY_STATE_SIZE && key.data[0] == 'g' &&
           (key.data[SHARD_KEY_SPACE_SIZE] == 'i' || key.data[SHARD_KEY_SPACE_SIZE] == 'n');
}

static uint64_t hash_rows(struct store_kv *kv, uint32_t group)
{
    uint64_t hash = 1;
    for (const char *space = SHARD_KEY_SPACES; *space != '\0'; space++) {
        uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
        struct base_bytes key, value;
        shard_key_space_write(first, *space, group);
        shard_key_space_end_write(end, *space, group);
        struct store_iterator *rows = store_kv_iterate(
            kv, NULL, base_bytes_of(first, sizeof(first)), base_bytes_of(end, sizeof(end)));
        while (store_iterator_next(rows, &key, &value) == TORC_OK)
            hash = check_row_is_local(key) ? hash
                                           : base_hash_seeded(value, base_hash_seeded(key, hash));
        store_iterator_free(rows);
    }
    return hash;
}

static struct snapshot_start start_of(struct sim *sim, struct store_kv *kv, uint32_t group)
{
    struct snapshot_start start;
    if (snapshot_start_read(kv, group, &start) != TORC_OK)
        sim_fail(sim, "snapshots", "group %u: the rows of its start do not decode", group);
    return start;
}

/* Compares the rows with those that a replica had at the same slot. `notes`: this may be the first. */
static void compare_rows(struct sim *sim, const struct sim_host *host, struct store_kv *kv,
                         uint32_t group, bool notes)
{
    struct shard_state state = start_of(sim, kv, group).state;
    if (state.installing || state.slot == 0 || state.slot >= sim->states_capacity[group] ||
        host->corrupt_groups != 0 || !ledger_follows(sim, group))
        return;
    uint64_t *known = &sim->states[group][state.slot].rows;
    if (*known == 0 && notes)
        *known = hash_rows(kv, group);
    else if (*known != 0 && *known != hash_rows(kv, group))
        sim_fail(sim, "snapshots", "group %u: node %u has other rows than belong to slot %llu",
                 group, host->id, (unsigned long long)state.slot);
}

void check_snapshot_received(struct sim *sim, struct sim_host *host,
                             const struct wire_envelope *envelope)
{
    const ProtobufCMessage *body;
    if (host->identity != SIM_GENUINE || wire_body_read(sim->arena, envelope, &body) != TORC_OK)
        return;
    const Torc__Wire__Snapshot *message = (const Torc__Wire__Snapshot *)body;
    if (message->type == SNAPSHOT_ROWS && message->group < SIM_GROUPS_MAX)
        host->snapshot_slots[message->group] = message->slot;
    if ((message->type == SNAPSHOT_WANT || message->type == SNAPSHOT_OFFER) &&
        shard_node_members(host->node, message->group) != NULL)
        compare_rows(sim, host, host->gather, message->group, true /* notes */);
}

static void note_installed(struct ledger_replica *replica, uint64_t slot)
{
    replica->tail_in_doubt |= slot > replica->installed;
    replica->installed = slot;
    if (replica->applied < slot)
        replica->applied = slot;
    if (replica->decided_synced < slot)
        replica->decided_synced = slot;
}

void check_snapshot_stage(struct sim *sim, struct sim_host *host, uint32_t group,
                          enum snapshot_stage stage)
{
    struct consensus_info info;
    if (!ledger_follows(sim, group))
        return;
    if (stage == SNAPSHOT_FLUSHING)
        compare_rows(sim, host, host->gather, group, false /* notes */);
    if (!shard_node_replica_info(host->node, group, &info)) {
        /* The map may end a replica in the turn in which it has installed its snapshot. */
        if (ledger_replica(sim->ledger, group, host->index) != NULL)
            check_snapshot_dropped(sim, host, group);
        return;
    }
    if (info.installing)
        return;
    uint64_t slot = start_of(sim, host->gather, group).installed;
    if (shard_state_flushed_slot(host->kv, group) < slot)
        sim_fail(sim, "snapshots", "group %u: node %u relies on a snapshot that is not flushed",
                 group, host->id);
    struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (sim_protocol_of(sim, group)->installed != NULL)
        sim_protocol_of(sim, group)->installed(sim, host, group, &info);
    sim->coverage->snapshots_installed++;
    sim->coverage->snapshots_with_stages += check_stages_stored(host, host->gather, group);
    sim->coverage->states_overwritten += replica->applied > 0;
    sim_trace(sim, "installs", host->index, group, slot, 0);
    /* A full disk has made this snapshot necessary. If the replica leads next, its log begins behind the snapshot. */
    uint64_t *dropped = &sim->ledger->groups[group].dropped_for_room;
    if (replica->decided_synced < *dropped && slot > *dropped)
        *dropped = slot;
    note_installed(replica, slot);
}

void check_snapshot_last_turn(struct sim *sim, struct sim_host *host)
{
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        if (host->stages[g] != SNAPSHOT_NO_STAGE)
            check_snapshot_stage(sim, host, g, SNAPSHOT_NO_STAGE);
    }
}

void check_snapshot_dropped(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    if (!ledger_follows(sim, group) || (host->damaged_groups >> group & 1) != 0)
        return;
    struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    struct snapshot_start start;
    if (snapshot_start_read(host->gather, group, &start) == TORC_OK &&
        start.installed > replica->installed &&
        shard_state_flushed_slot(host->kv, group) >= start.installed)
        note_installed(replica, start.installed);
}

void check_snapshot_recovered(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    struct snapshot_start start = start_of(sim, host->kv, group);
    if (start.state.slot > 0 && !replica->has_begun && !replica->damaged)
        sim_fail(sim, "snapshots", "group %u: a new replica on node %u finds the state of another",
                 group, host->id);
    compare_rows(sim, host, host->kv, group, false /* notes */);
    sim->coverage->restarts_with_stages += check_stages_stored(host, host->kv, group);
    note_installed(replica, start.installed);
}

/* Below a snapshot, the log may have accepted entries that were never decided. */
void check_snapshot_hides_log(struct sim *sim, const struct sim_host *host, uint32_t group,
                              const struct consensus_info *info)
{
    if (info->compacted < sim->ledger->groups[group].replicas[host->index].installed)
        sim_fail(sim, "snapshots", "group %u: node %u would teach entries from below its snapshot",
                 group, host->id);
}
