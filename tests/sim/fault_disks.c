/* Faults of disks: slow, full, failing, lying and forgetful ones. */
#include <string.h>

#include "lib/base/assert.h"
#include "shard/machine/format/keys.h"
#include "shard/store/log/block.h"
#include "tests/sim/faults.h"
#include "tests/sim/sim.h"

enum {
    DISKS_OPERATIONS_MAX = 60, /* A planned fault happens within so many disk operations. */
    DISKS_WHILE_US_MAX = 3000000,
    DISKS_FULL_US_MAX = 30000000, /* Long, since a segment lasts for a while. */
    DISKS_SLOW_MIN = 10,
    DISKS_SLOW_MAX = 100,
    DISKS_LAST_BLOCKS = 3, /* Blocks at the end of the log, which rot most often. */
    DISKS_KEYS_MAX = 3,    /* Neighbouring rows of the state that become unreadable together. */
};

/* ---- Which nodes may forget ---- */

bool faults_may_forget(struct sim *sim, struct sim_host *host)
{
    uint32_t doomed = 0;
    /* After the loss of a majority, a group may have only one replica. */
    if (host->identity != SIM_GENUINE || sim->recovery.lost_us != 0)
        return false;
    if (sim->options.narrowing.lost_disks && !lost_disks_can_spare(sim, host))
        return false;
    for (uint32_t i = 0; i < sim->options.nodes; i++)
        doomed += sim->hosts[i].may_forget;
    if (!host->may_forget && doomed >= (sim->options.replicas - 1) / 2)
        return false;
    host->may_forget = true;
    sim->lost_disks.harmed_life[host->index] = host->life;
    return true;
}

/* Returns a running node that may forget durable data, usually the one that already did, or
 * NULL. */
static struct sim_host *choose_victim(struct sim *sim)
{
    struct sim_host *host = fault_any_host(sim);
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if (sim->hosts[i].may_forget)
            host = &sim->hosts[i];
    }
    return host->node != NULL && faults_may_forget(sim, host) ? host : NULL;
}

/* ---- Faults of single operations on the log's disk ---- */

static void plan_fault(struct sim *sim, struct sim_host *host, enum sim_fault fault,
                       enum store_sim_fault how)
{
    if (host == NULL || host->node == NULL || host->identity != SIM_GENUINE ||
        host->trap.point == SIM_POINT_DISK || host->disk_fault != SIM_FAULT_COUNT)
        return;
    host->disk_fault = fault;
    store_sim_device_inject(host->device, how, sim_draw(sim, 0, DISKS_OPERATIONS_MAX));
    sim_trace(sim, "disk fault to come", host->index, fault, 0, 0);
}

void faults_note_disk(struct sim *sim, struct sim_host *host)
{
    struct store_sim_counters counters;
    store_sim_device_counters(host->device, &counters);
    if (host->disk_fault != SIM_FAULT_COUNT && counters.faults > host->disk_faults_met) {
        bool harmful =
            host->disk_fault == SIM_FAULT_misdirected || host->disk_fault == SIM_FAULT_lost_writes;
        host->tail_may_be_lost |= harmful;
        host->log_harmed |= harmful;
        sim->lost_disks.may_have_bad_spare[host->index] |= harmful;
        sim_happened(sim, host->disk_fault);
        sim_trace(sim, "disk fault", host->index, host->disk_fault, 0, 0);
        host->disk_fault = SIM_FAULT_COUNT;
    }
    host->disk_faults_met = counters.faults;
}

void fault_misdirected(struct sim *sim)
{
    plan_fault(sim, choose_victim(sim), SIM_FAULT_misdirected, STORE_SIM_MISDIRECTED);
}

void fault_lost_writes(struct sim *sim)
{
    plan_fault(sim, choose_victim(sim), SIM_FAULT_lost_writes, STORE_SIM_LOST_WRITE);
}

void fault_write_errors(struct sim *sim)
{
    plan_fault(sim, fault_some_host(sim), SIM_FAULT_write_errors, STORE_SIM_ERROR);
}

void fault_sync_errors(struct sim *sim)
{
    plan_fault(sim, fault_some_host(sim), SIM_FAULT_sync_errors, STORE_SIM_SYNC_ERROR);
}

/* ---- A disk that ignores syncs ---- */

void fault_lying(struct sim *sim)
{
    struct sim_host *host = choose_victim(sim);
    if (host == NULL || host->ignores_syncs)
        return;
    host->ignores_syncs = host->ignored_syncs = host->tail_may_be_lost = true;
    store_sim_device_ignore_syncs(host->device, true);
    sim_trace(sim, "lying disk", host->index, host->life, 0, 0);
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + sim_draw(sim, 1000, DISKS_WHILE_US_MAX),
                                     .type = SIM_LYING_DISK_POWER,
                                     .place = host->index});
}

/* The power fails at a node whose disk ignored syncs. From then on the disk works. */
void fault_lying_disk_power(struct sim *sim, struct sim_host *host)
{
    if (!host->ignores_syncs || host->identity != SIM_GENUINE)
        return;
    sim_happened(sim, SIM_FAULT_lying);
    if (host->node != NULL)
        (void)fault_crash(sim, host, true);
    else
        disk_lose_power(sim, host);
    host->ignores_syncs = false;
    store_sim_device_ignore_syncs(host->device, false);
}

void faults_tail_lost(struct sim *sim, struct sim_host *host, uint64_t batch)
{
    const struct sim_host *witness = fault_witness(sim, host, host->kv, batch);
    bool known = witness != NULL;
    host->identity = SIM_TAIL_LOST;
    host->lost = !known;
    sim_trace(sim, known ? "tail lost" : "tail lost, unknown", host->index, host->life, batch,
              host->durable_batch);
    sim->coverage->lost_tails_unknown += !known;
    if (!known)
        return;
    fault_plan_handshake(sim, host, witness);
    fault_stand_by(sim, host);
}

/* ---- Rot ---- */

/* Chooses a bit of the blocks that the log wrote last, often in the head of a block. */
static uint64_t draw_last_bit(struct sim *sim, const struct store_position *position)
{
    uint64_t size = sim->options.sector_size, bytes = position->block * size;
    uint64_t last = position->block < DISKS_LAST_BLOCKS ? position->block : DISKS_LAST_BLOCKS;
    if (last == 0 || sim_chance(sim, 500))
        return sim_draw(sim, 0, bytes * 8 - 1);
    uint64_t block = position->block - sim_draw(sim, 1, last);
    /* Often one of the low bits of a field: the changed number is then still plausible. */
    uint64_t bit = sim_draw(sim, 0, STORE_BLOCK_STAMP_SIZE * 8 - 1);
    return block * size * 8 + (sim_chance(sim, 600) ? bit / 64 * 64 + bit % 8 : bit);
}

/* Flips a bit of the log: often near its end, else anywhere. */
static void flip_log(struct sim *sim, struct sim_host *host)
{
    uint64_t segment = 0, size = 0, chosen = 0;
    for (uint64_t seen = 1;
         host->interface.next(host->interface.context, segment, &segment, &size) == TORC_OK; seen++)
        chosen = sim_draw(sim, 0, seen - 1) == 0 ? segment : chosen;
    struct store_log_stats stats;
    store_log_stats(host->log, &stats);
    bool last = stats.position.segment != 0 && sim_chance(sim, 600);
    if (chosen == 0 && !last)
        return;
    uint64_t bit = last ? draw_last_bit(sim, &stats.position)
                        : sim_draw(sim, 0, sim->options.segment_size * 8 - 1);
    chosen = last ? stats.position.segment : chosen;
    if (store_sim_device_flip(host->device, chosen, bit) != TORC_OK)
        return;
    host->log_harmed = sim->lost_disks.may_have_bad_spare[host->index] = true;
    sim_happened(sim, SIM_FAULT_rot);
    sim_trace(sim, "rot", host->index, host->life, chosen, bit);
}

/* Returns the position of a bit in a recent block that has nothing but the payload of a shard's entry, or 0. That is the
 * second block of a batch whose first entry is long enough. A read of the node's own device could meet a planned fault. */
static uint64_t find_entry_bit(const struct sim *sim, const struct sim_host *host,
                               struct store_position position)
{
    struct store_sim_device *copy = store_sim_device_clone(host->device);
    store_sim_device_cancel_faults(copy);
    const struct store_device device = store_sim_device_of(copy);
    uint64_t bit = 0, block_size = sim->options.sector_size;
    for (uint32_t block = position.block; block-- > 1 && bit == 0;) {
        uint8_t header[STORE_RECORD_HEADER_SIZE];
        uint64_t at = block * block_size + STORE_BLOCK_STAMP_SIZE, hash;
        struct store_record record;
        uint32_t size;
        if (device.read(device.context, position.segment, at, header, sizeof(header)) == TORC_OK &&
            store_record_decode(header, &record, &size, &hash) == TORC_OK &&
            record.kind == STORE_RECORD_ENTRY && record.group != CLUSTER_PLACEMENT_GROUP &&
            sizeof(header) + size >= 2 * (block_size - STORE_BLOCK_STAMP_SIZE))
            bit = (at + block_size) * 8;
    }
    store_sim_device_free(copy);
    return bit;
}

/* Most bits of a log hide a record's header, which ends the node. This one leaves a replica that runs on, and must
 * not vote. */
void fault_rot_entry(struct sim *sim, struct sim_host *host)
{
    struct store_log_stats stats;
    store_log_stats(host->log, &stats);
    uint64_t bit = host->damaged_groups == 0 ? find_entry_bit(sim, host, stats.position) : 0;
    if (bit == 0 || store_sim_device_flip(host->device, stats.position.segment, bit) != TORC_OK)
        return;
    host->log_harmed = true;
    sim_happened(sim, SIM_FAULT_rot);
    sim_trace(sim, "rot", host->index, host->life, stats.position.segment, bit);
    (void)fault_crash(sim, host, false /* power */);
}

void fault_rot(struct sim *sim)
{
    struct sim_host *host = choose_victim(sim);
    if (host == NULL)
        return;
    if (sim->options.narrowing.confirm) {
        fault_rot_entry(sim, host);
        return;
    }
    if (sim_chance(sim, 850)) {
        flip_log(sim, host);
        if (sim_chance(sim, 500)) /* Read it at once. */
            (void)fault_crash(sim, host, sim_chance(sim, 500));
        return;
    }
    unsigned copy = (unsigned)sim_draw(sim, 0, STORE_SUPERBLOCK_COPIES - 1);
    uint32_t bit = (uint32_t)sim_draw(sim, 0, STORE_SUPERBLOCK_SIZE * 8 - 1);
    if (store_sim_device_flip_superblock(host->device, copy, bit) != TORC_OK)
        return;
    host->log_harmed = true;
    sim_happened(sim, SIM_FAULT_rot);
    sim_trace(sim, "rot of the superblock", host->index, host->life, copy, bit);
}

static bool is_of_group(struct base_bytes key)
{
    return key.size > SHARD_KEY_SPACE_SIZE &&
           memchr(SHARD_KEY_SPACES, key.data[0], sizeof(SHARD_KEY_SPACES) - 1) != NULL;
}

/* Makes some neighbouring rows of one group unreadable, as a damaged block of a file would. */
void fault_state_rot(struct sim *sim)
{
    struct sim_host *host = choose_victim(sim);
    if (host == NULL || host->corrupt_groups != 0)
        return;
    uint8_t first[64], end[65];
    size_t first_size = 0, end_size = 0;
    struct store_iterator *iterator =
        store_kv_iterate(host->kv, NULL, base_bytes_of("\0", 1), base_bytes_of(NULL, 0));
    struct base_bytes key, value;
    uint64_t keys = sim_draw(sim, 1, DISKS_KEYS_MAX);
    for (uint64_t seen = 1, taken = 0; store_iterator_next(iterator, &key, &value) == TORC_OK;) {
        if (!is_of_group(key) || key.size > sizeof(first))
            continue;
        if (sim_draw(sim, 0, seen++ - 1) == 0) {
            memcpy(first, key.data, first_size = key.size);
            taken = 0;
        }
        if (taken++ < keys && memcmp(first, key.data, SHARD_KEY_SPACE_SIZE) == 0) {
            memcpy(end, key.data, key.size);
            end[key.size] = 0;
            end_size = key.size + 1;
        }
    }
    store_iterator_free(iterator);
    if (first_size == 0)
        return;
    store_sim_kv_corrupt(host->kv, base_bytes_of(first, first_size), base_bytes_of(end, end_size));
    uint32_t group = base_get_be32(first + 1);
    host->corrupt_groups |= 1u << group;
    sim_trace(sim, "rot of the state", host->index, group, first[0], end_size);
}

/* ---- Faults that last for a while ---- */

void fault_log_full(struct sim *sim)
{
    struct sim_host *host = fault_some_host(sim);
    host->log_full_until_us = sim->now_us + sim_draw(sim, 10000, DISKS_FULL_US_MAX);
    sim_trace(sim, "log full", host->index, host->life, 0, 0);
}

void fault_slow_disks(struct sim *sim)
{
    struct sim_host *host = fault_some_host(sim);
    host->slow_factor = (uint32_t)sim_draw(sim, DISKS_SLOW_MIN, DISKS_SLOW_MAX);
    host->slow_disk_until_us = sim->now_us + sim_draw(sim, 10000, DISKS_WHILE_US_MAX);
    sim_trace(sim, "slow disk", host->index, host->life, host->slow_factor, 0);
}

void fault_full(struct sim *sim)
{
    struct sim_host *host = fault_some_host(sim);
    host->state_full_until_us = sim->now_us + sim_draw(sim, 10000, 2000000);
    sim_trace(sim, "full", host->index, host->life, 0, 0);
}
