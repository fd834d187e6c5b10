/* The storage thread of a node on a simulated disk: what storage_thread.c and disk.c in
 * shard/driver and shard/store/driver do. */
#include "tests/sim/disk.h"

#include <string.h>

#include "lib/base/assert.h"
#include "tests/sim/faults.h"
#include "tests/sim/sim.h"
#include "tests/sim/witness.h"

enum {
    DISK_LOW_SEEDS = 10,
    DISK_LOW_SEED = 8,
    DISK_LOW_US = 5000000,
    DISK_LOAD_ENTRIES_MAX = 64,
    DISK_PREPARES_MAX = 64,
    /* An append that a crash interrupts may leave up to so many batches. */
    DISK_BATCHES_TORN_MAX = 8,
};

/* ---- New and copied disks ---- */

static void new_store(struct sim *sim, struct sim_host *host)
{
    struct store_sim_config config = {.sector_size = sim->options.sector_size,
                                      .capacity_max = DISK_CAPACITY_MAX};
    host->device = store_sim_device_new(&config, sim->allocator);
    host->interface = store_sim_device_of(host->device);
    host->kv = store_sim_kv_new(sim->allocator, sim_draw(sim, 0, UINT64_MAX - 1));
    host->files = (struct sim_lineage_files){.lineage = base_builder_empty(sim->allocator),
                                             .seen = base_builder_empty(sim->allocator)};
}

void disk_files_free(struct sim_lineage_files *files)
{
    base_builder_fini(&files->lineage);
    base_builder_fini(&files->seen);
}

static struct sim_lineage_files copy_files(struct sim *sim, const struct sim_lineage_files *files)
{
    struct sim_lineage_files copy = *files;
    copy.lineage = copy.seen = base_builder_empty(sim->allocator);
    base_builder_append(&copy.lineage, base_builder_bytes(&files->lineage));
    base_builder_append(&copy.seen, base_builder_bytes(&files->seen));
    return copy;
}

static uint64_t end_batch_of(const struct store_log *log)
{
    struct store_log_stats stats;
    store_log_stats(log, &stats);
    return stats.position.batch + DISK_BATCHES_TORN_MAX;
}

void disk_format(struct sim *sim, struct sim_host *host)
{
    new_store(sim, host);
    host->superblock = (struct store_superblock){.node = host->id,
                                                 .feature_level = 1,
                                                 .block_size = sim->options.sector_size,
                                                 .segment_size = sim->options.segment_size};
    for (size_t i = 0; i < STORE_ID_SIZE; i++)
        host->superblock.storage_id[i] = (uint8_t)sim_draw(sim, 0, 255);
    memcpy(host->superblock.cluster_id, sim->cluster.bytes, STORE_ID_SIZE);
    enum torc_status status = store_superblock_format(&host->interface, &host->superblock);
    TORC_ASSERT(status == TORC_OK);
}

/* The copy has the whole state in one flushed batch. That of a running node is like a snapshot of its volume. */
void disk_copy(struct sim *sim, const struct sim_host *host, struct sim_disk_copy *ret_copy)
{
    disk_copy_free(ret_copy);
    ret_copy->device = store_sim_device_clone(host->device);
    if (host->node != NULL) {
        store_sim_device_process_crash(ret_copy->device);
        /* The next turn sets the faults again. */
        store_sim_kv_faults_set(host->kv, (struct store_sim_kv_faults){0});
    }
    ret_copy->files = copy_files(sim, &host->files);
    ret_copy->kv = store_sim_kv_new(sim->allocator, sim->options.seed);
    struct store_batch *batch = store_batch_new(sim->allocator);
    struct store_iterator *iterator =
        store_kv_iterate(host->kv, NULL, base_bytes_of("\0", 1), base_bytes_of(NULL, 0));
    struct base_bytes key, value;
    while (store_iterator_next(iterator, &key, &value) == TORC_OK)
        store_batch_put(batch, key, value);
    store_iterator_free(iterator);
    if (store_batch_count(batch) > 0) {
        enum torc_status status = store_kv_write(ret_copy->kv, batch);
        TORC_ASSERT(status == TORC_OK);
    }
    store_batch_free(batch);
    store_kv_flush(ret_copy->kv);
    ret_copy->batch = host->node != NULL ? end_batch_of(host->log) : host->end_batch;
    ret_copy->is_harmed = host->log_harmed;
}

void disk_copy_free(struct sim_disk_copy *copy)
{
    if (copy->device == NULL)
        return;
    store_sim_device_free(copy->device);
    store_kv_close(copy->kv);
    disk_files_free(&copy->files);
    *copy = (struct sim_disk_copy){0};
}

/* ---- The storage thread ---- */

void disk_drop(struct sim *sim, struct shard_log_batch *batch)
{
    if (batch == NULL)
        return;
    shard_log_batch_free(batch, sim->allocator);
    base_free(sim->allocator, batch, sizeof(*batch));
}

static void job_clear(struct sim *sim, struct sim_job *job)
{
    for (size_t i = 0; i < job->write_count; i++)
        disk_drop(sim, job->writes[i]);
    base_array_free(sim->allocator, job->writes, &job->writes_capacity, sizeof(*job->writes));
    base_array_free(sim->allocator, job->trims, &job->trims_capacity, sizeof(*job->trims));
    base_array_free(sim->allocator, job->loads, &job->loads_capacity, sizeof(*job->loads));
    *job = (struct sim_job){0};
}

static uint64_t batch_size(const struct shard_log_batch *batch)
{
    uint64_t size = 0;
    for (size_t i = 0; i < batch->record_count; i++)
        size += STORE_RECORD_HEADER_SIZE + batch->records[i].payload.size;
    return size;
}

/* As in the driver, one append has about half a second of the volume's time. Later writes wait for the next job. */
static void limit_append(struct sim *sim, struct sim_host *host)
{
    struct sim_job *job = &host->current_job, *next = &host->next_job;
    uint64_t size_max = host->volume.config.disk_rate / 2, size = 0;
    size_t count = 0;
    while (count < job->write_count && size < size_max)
        size += batch_size(job->writes[count++]);
    if (size_max == 0 || count == job->write_count)
        return;
    next->write_count = job->write_count - count;
    next->writes = base_array_reserve(sim->allocator, next->writes, &next->writes_capacity,
                                      next->write_count, sizeof(*next->writes));
    memcpy(next->writes, job->writes + count, next->write_count * sizeof(*next->writes));
    job->write_count = count;
}

static uint64_t job_size(const struct sim_job *job)
{
    uint64_t size = 0;
    for (size_t i = 0; i < job->write_count; i++)
        size += batch_size(job->writes[i]);
    return size;
}

uint64_t disk_waiting_size(const struct sim_host *host)
{
    return job_size(&host->next_job);
}

/* Returns how long the node's volume takes for the current job's records. */
static uint64_t volume_wait_us(const struct sim *sim, struct sim_host *host)
{
    const struct sim_job *job = &host->current_job;
    if (host->volume.config.disk_rate == 0 || job->write_count == 0)
        return 0;
    volume_advance(&host->volume, sim->now_us);
    return volume_append(&host->volume, job_size(job), sim->now_us) - sim->now_us;
}

/* Gives the storage thread all work that waits. It is done after a drawn time. */
static void start_job(struct sim *sim, struct sim_host *host)
{
    const struct sim_job *job = &host->next_job;
    bool any =
        job->write_count + job->trim_count + job->load_count > 0 || job->facts || job->level != 0;
    if (host->storing || !any)
        return;
    struct sim_job taken = host->next_job;
    host->next_job = host->current_job; /* Reuses its memory. */
    host->current_job = taken;
    host->storing = true;
    limit_append(sim, host);
    uint64_t took_us = sim_draw(sim, sim->options.sync_us_min, sim->options.sync_us_max);
    took_us += volume_wait_us(sim, host) + partial_fault_sync_us(sim, host);
    if (sim->now_us < host->slow_disk_until_us) {
        sim_happened(sim, SIM_FAULT_slow_disks);
        took_us *= host->slow_factor;
    }
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + took_us,
                                     .type = SIM_DISK,
                                     .place = host->index,
                                     .life = host->life});
}

static void note_records(struct sim *sim, const struct shard_log_batch *batch)
{
    for (size_t i = 0; i < batch->record_count; i++) {
        sim->coverage->learned_values += batch->records[i].kind == STORE_RECORD_LEARNED;
        const struct store_record *record = &batch->records[i];
        const uint64_t numbers[] = {record->kind,
                                    record->tag,
                                    record->group,
                                    record->replica,
                                    record->slot,
                                    record->generation.round,
                                    record->generation.node,
                                    record->generation.incarnation,
                                    record->origin.round,
                                    record->origin.node};
        sim_note(sim, base_hash_seeded(record->payload,
                                       base_hash(base_bytes_of(numbers, sizeof(numbers)))));
    }
}

void disk_submit(struct sim *sim, struct sim_host *host, const struct shard_node_ready *ready)
{
    struct sim_job *job = &host->next_job;
    if (ready->log != NULL) {
        job->writes = base_array_reserve(sim->allocator, job->writes, &job->writes_capacity,
                                         job->write_count + 1, sizeof(*job->writes));
        job->writes[job->write_count++] = ready->log;
        note_records(sim, ready->log);
        witness_given(sim, host, ready->log);
    }
    for (size_t i = 0; i < ready->trim_count; i++) {
        job->trims = base_array_reserve(sim->allocator, job->trims, &job->trims_capacity,
                                        job->trim_count + 1, sizeof(*job->trims));
        job->trims[job->trim_count++] = ready->trims[i];
        witness_trimmed(sim, host, ready->trims[i].group, ready->trims[i].slot);
    }
    for (size_t i = 0; i < ready->load_count; i++) {
        job->loads = base_array_reserve(sim->allocator, job->loads, &job->loads_capacity,
                                        job->load_count + 1, sizeof(*job->loads));
        job->loads[job->load_count++] = ready->loads[i];
    }
    if (ready->level != 0)
        job->level = ready->level;
    start_job(sim, host);
}

/* In some runs, a disk that was full stays nearly full for a while afterwards. */
static void tell_free_space(struct sim *sim, struct sim_host *host)
{
    if (sim->options.seed % DISK_LOW_SEEDS != DISK_LOW_SEED && !sim->options.narrowing.overload)
        return;
    bool low = !sim->healed && host->state_full_until_us > 0 &&
               sim->now_us < host->state_full_until_us + DISK_LOW_US;
    host->is_disk_low = low;
    bool spent = host->state_full_until_us % 2 == 0;
    shard_node_disk_facts(host->node, UINT64_C(2) * UINT32_MAX /* size */, host->id,
                          sim->options.segment_size /* step */);
    shard_node_disk_room(host->node, !low ? UINT32_MAX : spent ? 10 : 900, 1000 /* needed */);
    host_turn_soon(sim, host);
}

static void keep_seen(struct sim_host *host)
{
    struct sim_lineage_files *files = &host->files;
    base_builder_clear(&files->seen);
    shard_node_encode_seen(host->node, &files->seen);
    memcpy(files->told, host->seen, sizeof(files->told));
    files->birth = shard_node_map(host->node)->birth.hash;
}

void disk_ask_facts(struct sim *sim, struct sim_host *host)
{
    keep_seen(host);
    tell_free_space(sim, host);
    host->next_job.facts = true;
    start_job(sim, host);
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + 1000000,
                                     .type = SIM_FACTS,
                                     .place = host->index,
                                     .life = host->life});
}

static enum torc_status unless_full(enum torc_status status)
{
    return status == TORC_FULL ? TORC_OK : status;
}

/* Does a job as the driver does: one append for all writes, then trims, then parts of a spare
 * segment. Only an append can fail for lack of room: trims and spare segments are tried again.
 * After any other error nothing more is done. */
static enum torc_status write_all(struct sim *sim, struct sim_host *host)
{
    const struct sim_job *job = &host->current_job;
    size_t count = 0;
    for (size_t i = 0; i < job->write_count; i++) {
        const struct shard_log_batch *batch = job->writes[i];
        host->records = base_array_reserve(sim->allocator, host->records, &host->records_capacity,
                                           count + batch->record_count, sizeof(*host->records));
        for (size_t r = 0; r < batch->record_count; r++)
            host->records[count++] = batch->records[r];
    }
    disk_set_capacity(sim, host);
    uint64_t batch;
    enum torc_status status = TORC_OK;
    if (count > 0)
        status = store_log_append(host->log, host->records, count, &batch);
    for (size_t i = 0; i < job->trim_count && status == TORC_OK; i++)
        status = unless_full(store_log_trim(host->log, job->trims[i].group, job->trims[i].slot));
    bool done = false;
    enum torc_status prepared = TORC_OK;
    for (int i = 0; i < DISK_PREPARES_MAX && status == TORC_OK && prepared == TORC_OK && !done; i++)
        prepared = store_log_prepare(host->log, &done);
    if (status == TORC_OK)
        status = unless_full(prepared);
    if (status == TORC_OK && sim_chance(sim, 50))
        status = store_log_save_position(host->log);
    if (status == TORC_OK && job->level != 0) {
        host->superblock.feature_level = job->level;
        status = store_superblock_update(&host->interface, &host->superblock);
    }
    return status;
}

/* Reads entries back for the node. Returns false if the log is damaged there. */
static bool load(struct sim *sim, struct sim_host *host, const struct shard_load *wanted)
{
    struct consensus_entry entries[DISK_LOAD_ENTRIES_MAX];
    uint32_t count = 0, size = sim->options.batch_size_max;
    if (host->buffer == NULL)
        host->buffer = base_alloc(sim->allocator, size);
    for (uint64_t slot = wanted->first; slot <= wanted->last && count < DISK_LOAD_ENTRIES_MAX;
         slot++) {
        struct store_record record;
        enum torc_status status =
            store_log_read(host->log, wanted->group, slot, host->buffer, size, &record);
        if (status != TORC_OK && status != TORC_NOT_FOUND && !host->log_harmed)
            sim_fail(sim, "log", "node %u cannot read slot %llu: %s", host->id,
                     (unsigned long long)slot, torc_status_text(status));
        if (status != TORC_OK && status != TORC_NOT_FOUND && count == 0)
            return false;
        if (status != TORC_OK)
            break;
        entries[count] = (struct consensus_entry){.slot = slot,
                                                  .generation = record.generation,
                                                  .origin = record.origin,
                                                  .kind = (enum consensus_entry_kind)record.tag};
        if (consensus_entry_has_value(entries[count].kind))
            entries[count].value = base_buffer_copy(&host->pool, record.payload);
        if (consensus_entry_has_value(entries[count].kind) && entries[count].value == NULL)
            break; /* The pool is full: the node gets what was read so far. */
        count++;
    }
    sim->coverage->loads += count > 0;
    sim->coverage->load_entries += count;
    shard_node_loaded(host->node, wanted->group, entries, count, host_now_ms(sim, host));
    for (uint32_t i = 0; i < count; i++)
        base_buffer_unref(entries[i].value);
    return true;
}

/* Ends the process after a failed write or sync. It must not try again: after a failed sync the
 * kernel may have dropped the data, and a second sync would report success. */
static void end_after_error(struct sim *sim, struct sim_host *host, enum torc_status status)
{
    host->storing = false;
    if (faults_trip(sim, host, SIM_POINT_DISK))
        return;
    disk_note_errors(sim, host, status);
    bool full = status == TORC_FULL && sim->now_us < host->log_full_until_us;
    if (!full && !host->disk_failed && !host->log_harmed)
        sim_fail(sim, "log", "node %u cannot write: %s", host->id, torc_status_text(status));
    if (full)
        sim_happened(sim, SIM_FAULT_log_full);
    sim->coverage->ended_by_full_logs += full;
    sim->coverage->ended_by_disk_errors += !full;
    sim_trace(sim, "ends by its disk", host->index, host->life, (uint64_t)status, 0);
    host_crash(sim, host, false);
    disk_start_later(sim, host, DISK_RETRY_US);
}

void disk_done(struct sim *sim, struct sim_host *host)
{
    struct sim_job *job = &host->current_job;
    enum torc_status status = write_all(sim, host);
    if (status != TORC_OK) {
        end_after_error(sim, host, status);
        return;
    }
    disk_note_errors(sim, host, status);
    sim->coverage->trims += job->trim_count;
    struct store_log_stats stats;
    store_log_stats(host->log, &stats);
    sim->coverage->segments_recycled += stats.oldest != host->oldest_segment;
    host->oldest_segment = stats.oldest;
    if (host->identity == SIM_GENUINE)
        host->durable_batch = stats.position.batch;
    host->storing = false;
    if (faults_trip(sim, host, SIM_POINT_SYNCED))
        return;
    sim_trace(sim, "durable", host->index, stats.position.batch, job->write_count, stats.bytes);
    for (size_t i = 0; i < job->write_count; i++)
        witness_stored(sim, host, job->writes[i], stats.position.batch);
    for (size_t i = 0; i < job->write_count; i++)
        shard_node_stored(host->node, job->writes[i], stats.position.batch, host_now_ms(sim, host));
    job->write_count = 0;
    if (job->level != 0)
        shard_node_level_stored(host->node, job->level, host_now_ms(sim, host));
    job->level = 0;
    for (size_t i = 0; i < job->load_count; i++) {
        if (load(sim, host, &job->loads[i]))
            continue;
        end_after_error(sim, host, TORC_DAMAGED);
        return;
    }
    if (job->facts)
        shard_node_log_facts(host->node, stats.bytes, stats.appends, stats.syncs);
    job->trim_count = job->load_count = 0;
    job->facts = false;
    if (faults_trip(sim, host, SIM_POINT_TOLD))
        return;
    start_job(sim, host);
    host_turn_soon(sim, host);
}

void disk_crash(struct sim *sim, struct sim_host *host, bool power)
{
    if (host->storing && host->disk_fault == SIM_FAULT_COUNT) {
        store_sim_device_inject(host->device, STORE_SIM_STOP,
                                sim_draw(sim, 0, DISK_OPERATIONS_MAX));
        sim->coverage->crashes_in_a_write += write_all(sim, host) != TORC_OK;
    }
    host->end_batch = end_batch_of(host->log);
    host->storing = false;
    job_clear(sim, &host->next_job);
    job_clear(sim, &host->current_job);
    store_log_close(host->log);
    host->log = NULL;
    if (power)
        disk_lose_power(sim, host);
    else
        store_sim_device_process_crash(host->device);
}
