/* Starts a node's storage in the order of shard/driver/storage.c, and decides which outcomes are
 * right on a disk that lost something. */
#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "tests/sim/disk.h"
#include "tests/sim/faults.h"
#include "tests/sim/ledger.h"
#include "tests/sim/sim.h"
#include "tests/sim/witness.h"

enum { DISK_RECOVERY_CRASHES_MAX = 3, DISK_DOWN_US_MIN = 1000 };

struct visit {
    struct sim *sim;
    struct sim_host *host;
};

static void visit_record(void *context, const struct store_record *record)
{
    const struct visit *visit = context;
    witness_found(visit->sim, visit->host, record);
    shard_recovery_record(visit->host->recovery, record);
}

static void visit_damage(void *context, uint32_t group, uint64_t replica, uint64_t slot)
{
    struct sim_host *host = ((const struct visit *)context)->host;
    shard_recovery_damaged(host->recovery, group, replica, slot);
    if (group < SIM_GROUPS_MAX && slot > host->damaged_slot[group])
        host->damaged_slot[group] = slot;
}

static uint64_t visit_flushed(void *context, uint32_t group)
{
    return shard_recovery_flushed(((const struct visit *)context)->host->recovery, group);
}

void disk_set_capacity(struct sim *sim, struct sim_host *host)
{
    bool full = !sim->healed && sim->now_us < host->log_full_until_us;
    store_sim_device_resize(host->device, full ? 0 : DISK_CAPACITY_MAX);
}

static enum torc_status open_log(struct sim *sim, struct sim_host *host,
                                 struct store_log_damage *ret_damage)
{
    bool repaired;
    disk_set_capacity(sim, host);
    enum torc_status status = store_superblock_load(&host->interface, &host->superblock, &repaired);
    if (status != TORC_OK)
        return status;
    struct store_log_config config = {
        .batch_size_max = sim->options.batch_size_max, .spare_segments = 1, .slack_segments = 2};
    host->recovery = shard_recovery_new(host->kv, &host->pool, sim->allocator);
    struct visit visit = {.sim = sim, .host = host};
    struct store_log_visitor visitor = {.context = &visit,
                                        .record = visit_record,
                                        .damaged = visit_damage,
                                        .flushed = visit_flushed};
    witness_opening(sim);
    return store_log_open(&config, &host->interface, sim->allocator, &host->superblock, &visitor,
                          ret_damage, &host->log);
}

static void note_loadable(struct sim *sim, struct sim_host *host)
{
    for (size_t i = 0; i < shard_recovery_count(host->recovery); i++) {
        const struct shard_recovered *replica = shard_recovery_at(host->recovery, i);
        uint64_t first = store_log_unbroken_from(host->log, replica->group, replica->flushed);
        shard_recovery_loadable(host->recovery, replica->group, first);
        /* The slot before the first one is absent or corrupt, so this reads nothing from the disk. */
        struct store_record record;
        if (store_log_read(host->log, replica->group, first - 1, NULL, SIZE_MAX, &record) !=
            TORC_DAMAGED)
            continue;
        uint64_t *unreadable = &sim->ledger->groups[replica->group].unreadable;
        *unreadable = first - 1 > *unreadable ? first - 1 : *unreadable;
    }
}

struct fates {
    struct sim *sim;
    bool tears;
};

static enum store_sim_fate draw_fate(void *context)
{
    struct fates *fates = context;
    uint64_t drawn = sim_draw(fates->sim, 0, 9);
    if (fates->tears && drawn == 9) {
        sim_happened(fates->sim, SIM_FAULT_torn);
        return STORE_SIM_TORN;
    }
    fates->sim->coverage->sectors_lost += drawn < 4;
    return drawn < 4 ? STORE_SIM_LOST : STORE_SIM_KEPT;
}

/* A torn sector, which the log's format does not expect, may make the log report damage
 * (docs/adr/0001-log-format.md). */
void disk_lose_power(struct sim *sim, struct sim_host *host)
{
    uint64_t lost = sim->coverage->sectors_lost;
    size_t pending = store_sim_device_pending(host->device);
    struct fates fates = {.sim = sim};
    fates.tears = pending > 0 && sim_has(sim, SIM_FAULT_torn) && sim_chance(sim, 300) &&
                  faults_may_forget(sim, host);
    host->log_harmed |= fates.tears || host->ignored_syncs;
    store_sim_device_power_loss(host->device, draw_fate, &fates);
    lost = sim->coverage->sectors_lost - lost;
    sim->coverage->sectors_torn += lost > 0 && lost < pending;
}

static bool dies_again(struct sim *sim, struct sim_host *host)
{
    bool wanted = sim->born && !sim->healed && sim_has(sim, SIM_FAULT_recovery) &&
                  host->identity == SIM_GENUINE && host->disk_fault == SIM_FAULT_COUNT &&
                  host->recovery_crashes < DISK_RECOVERY_CRASHES_MAX && sim_chance(sim, 250);
    host->recovery_crashes = wanted ? host->recovery_crashes + 1 : 0;
    if (wanted)
        store_sim_device_inject(host->device, STORE_SIM_STOP,
                                sim_draw(sim, 0, DISK_OPERATIONS_MAX));
    return wanted;
}

static void close_log(struct sim_host *host)
{
    shard_recovery_free(host->recovery);
    host->recovery = NULL;
    store_log_close(host->log);
    host->log = NULL;
}

void disk_note_errors(struct sim *sim, struct sim_host *host, enum torc_status status)
{
    enum sim_fault injected = host->disk_fault;
    faults_note_disk(sim, host);
    bool error = injected == SIM_FAULT_write_errors || injected == SIM_FAULT_sync_errors;
    host->disk_failed = status == TORC_IO && error && host->disk_fault != injected;
}

void disk_start_later(struct sim *sim, const struct sim_host *host, uint64_t us)
{
    sim_push(sim, (struct sim_event){
                      .at_us = sim->now_us + us, .type = SIM_RESTART, .place = host->index});
}

static void crash_again(struct sim *sim, struct sim_host *host)
{
    sim_trace(sim, "crash again", host->index, host->life, 0, 0);
    sim_happened(sim, SIM_FAULT_recovery);
    close_log(host);
    if (sim_has(sim, SIM_FAULT_power) && sim_chance(sim, 500))
        disk_lose_power(sim, host);
    else
        store_sim_device_process_crash(host->device);
    disk_start_later(sim, host, DISK_DOWN_US_MIN);
}

/* The log does not open. A node whose disk has lost data stays away for good; after other errors it
 * tries again. */
static void refuse(struct sim *sim, struct sim_host *host, enum torc_status status,
                   const struct store_log_damage *damage)
{
    faults_note_disk(sim, host);
    close_log(host);
    store_sim_device_process_crash(host->device);
    if (status == TORC_DAMAGED && host->log_harmed && host->identity == SIM_GENUINE) {
        host->lost = true;
        sim->coverage->damaged_logs++;
        sim_trace(sim, "refuses", host->index, host->life, damage->segment, damage->batch);
        return;
    }
    /* A copy holds the damage that its original had. The node is right to refuse such a copy, and waits for its own disk. */
    if (status == TORC_DAMAGED && host->is_copy_harmed && host->identity == SIM_OLD_COPY) {
        host->fatal = "the log of the old copy is damaged";
        sim_trace(sim, "refuses", host->index, host->life, damage->segment, damage->batch);
        return;
    }
    if (status == TORC_DAMAGED)
        sim_fail(sim, "recovery", "node %u's log is damaged after a crash: %s, segment %llu",
                 host->id, store_log_flaw_text(damage->flaw), (unsigned long long)damage->segment);
    bool full = status == TORC_FULL && sim->now_us < host->log_full_until_us;
    bool failed = status == TORC_IO && host->disk_failed;
    if (!full && !failed)
        sim_fail(sim, "recovery", "node %u does not open its log: %s", host->id,
                 torc_status_text(status));
    if (full)
        sim_happened(sim, SIM_FAULT_log_full);
    host->disk_failed = false;
    sim_trace(sim, "refuses", host->index, host->life, (uint64_t)status, 0);
    disk_start_later(sim, host, DISK_RETRY_US);
}

/* Returns true if a damaged replica is whole again. That needs the damaged slot as a decided value,
 * either in the flushed state or as a learned record in the log. The value is decided, so no
 * promise of the replica was lost with it. A REPLICA record holds no promise either, and the node
 * writes it again if its map shows the id as unused. Any other damage must stay known
 * (docs/adr/0001-log-format.md). */
static bool is_whole_again(const struct sim_host *host, const struct shard_recovered *replica)
{
    uint64_t slot = host->damaged_slot[replica->group];
    bool learned = false;
    for (size_t i = 0; i < replica->entry_count; i++)
        learned |= replica->entries[i].slot == slot;
    return replica->birth.size > 0 && (learned || replica->flushed >= slot);
}

/* `batch` is the last one of the log. A lost tail may take the damaged record with it; has_all_durable judges that. */
static void note_damage(struct sim *sim, struct sim_host *host, uint64_t batch)
{
    uint32_t damaged = 0, whole_again = 0;
    for (size_t i = 0; i < shard_recovery_count(host->recovery); i++) {
        const struct shard_recovered *replica = shard_recovery_at(host->recovery, i);
        damaged |= (uint32_t)replica->damaged << replica->group;
        whole_again |= (uint32_t)is_whole_again(host, replica) << replica->group;
    }
    if (host->identity != SIM_GENUINE)
        return;
    if (damaged != 0 && !host->log_harmed)
        sim_fail(sim, "recovery", "node %u finds a replica damaged after a crash", host->id);
    if (batch >= host->durable_batch && (host->damaged_groups & ~damaged & ~whole_again) != 0)
        sim_fail(sim, "amnesiac", "node %u has forgotten that a replica is damaged", host->id);
    sim->coverage->damaged_replicas += (damaged & ~host->damaged_groups) != 0;
    host->damaged_groups = damaged;
}

/* Returns true if the log has everything that the disk ever called durable. The numbers of batches
 * and incarnations tell. */
static bool has_all_durable(struct sim *sim, struct sim_host *host, uint64_t batch)
{
    if (host->identity != SIM_GENUINE)
        return true;
    /* With this planted bug the incarnation proves nothing. Other checkers have to notice the
     * bug. */
    bool newer =
        host->superblock.incarnation > host->incarnation || TORC_MUTANT(INCARNATION_REUSED);
    bool whole = batch >= host->durable_batch && newer;
    if (!whole && !host->tail_may_be_lost)
        sim_fail(sim, "recovery", "node %u's log ends at batch %llu after %llu was durable",
                 host->id, (unsigned long long)batch, (unsigned long long)host->durable_batch);
    if (!whole)
        faults_tail_lost(sim, host, batch);
    host->incarnation = host->superblock.incarnation;
    host->durable_batch = batch;
    return !host->lost;
}

bool disk_open(struct sim *sim, struct sim_host *host, uint64_t *ret_batch)
{
    bool dies = dies_again(sim, host);
    struct store_log_damage damage = {0};
    enum torc_status status = open_log(sim, host, &damage);
    if (status == TORC_OK) {
        if (host->superblock.incarnation < host->taken_incarnation)
            host->superblock.incarnation = host->taken_incarnation;
        if (host->superblock.incarnation == 0 || !TORC_MUTANT(INCARNATION_REUSED))
            host->superblock.incarnation++;
        status = store_superblock_update(&host->interface, &host->superblock);
    }
    if (dies) {
        crash_again(sim, host);
        return false;
    }
    disk_note_errors(sim, host, status);
    if (status != TORC_OK) {
        refuse(sim, host, status, &damage);
        return false;
    }
    note_loadable(sim, host);
    store_log_check(host->log);
    struct store_log_stats stats;
    store_log_stats(host->log, &stats);
    note_damage(sim, host, stats.position.batch);
    host->oldest_segment = stats.oldest;
    sim->coverage->torn_batches += stats.torn_batches;
    *ret_batch = stats.position.batch;
    host->taken_incarnation = 0;
    shard_lineage_extend(&host->files.lineage, *ret_batch, host->life /* never the same twice */);
    if (has_all_durable(sim, host, *ret_batch)) {
        witness_recovered(sim, host, *ret_batch);
        return true;
    }
    close_log(host);
    return false;
}
