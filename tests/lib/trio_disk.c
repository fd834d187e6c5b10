/* The disks of the trio's nodes, and their faults. */
#include <string.h>

#include "lib/base/assert.h"
#include "tests/lib/trio_internal.h"
#include "tests/sim/store/sim_kv.h"

static void disk_write(struct trio *trio, struct trio_host *host, struct shard_log_batch *log)
{
    for (size_t i = 0; i < log->record_count; i++) {
        host->disk = base_array_reserve(trio->allocator, host->disk, &host->disk_capacity,
                                        host->disk_count + 1, sizeof(*host->disk));
        struct trio_record *kept = &host->disk[host->disk_count++];
        *kept = (struct trio_record){.record = log->records[i]};
        if (log->records[i].payload.size == 0)
            continue;
        kept->payload = base_alloc(trio->allocator, log->records[i].payload.size);
        memcpy(kept->payload, log->records[i].payload.data, log->records[i].payload.size);
        kept->record.payload.data = kept->payload;
    }
    host->batch++;
    trio->syncs++;
}

void trio_host_store(struct trio *trio, struct trio_host *host, struct shard_log_batch *log)
{
    disk_write(trio, host, log);
    shard_node_stored(host->node, log, host->batch, trio->now_ms);
}

void trio_host_mark(struct trio *trio, struct trio_host *host, uint32_t level)
{
    host->level = level;
    shard_node_level_stored(host->node, level, trio->now_ms);
}

void trio_disk_hold(struct trio *trio, uint32_t node, bool holds)
{
    struct trio_host *host = &trio->hosts[node - 1];
    host->holds = holds;
    for (uint32_t i = 0; i < host->held_count; i++)
        trio_host_store(trio, host, host->held[i]);
    host->held_count = 0;
    if (host->held_level != 0)
        trio_host_mark(trio, host, host->held_level);
    host->held_level = 0;
}

bool trio_host_keeps(const struct trio_host *host, const struct store_record *record)
{
    bool entry = record->kind == STORE_RECORD_ENTRY || record->kind == STORE_RECORD_LEARNED;
    return !entry || record->slot > host->trimmed[record->group];
}

uint64_t trio_trimmed(const struct trio *trio, uint32_t node, uint32_t group)
{
    return trio->hosts[node - 1].trimmed[group];
}

uint64_t trio_log_bytes(const struct trio *trio, uint32_t id)
{
    const struct trio_host *host = &trio->hosts[id - 1];
    uint64_t bytes = 0;
    for (size_t i = 0; i < host->disk_count; i++) {
        if (trio_host_keeps(host, &host->disk[i].record))
            bytes += host->disk[i].record.payload.size;
    }
    return bytes;
}

void trio_delay_loads(struct trio *trio, uint32_t interval_ms)
{
    trio->load_interval_ms = interval_ms;
}

static void disk_cut(struct trio *trio, struct trio_host *host, size_t count)
{
    TORC_ASSERT(host->node == NULL);
    while (host->disk_count > count) {
        struct trio_record *last = &host->disk[--host->disk_count];
        base_free(trio->allocator, last->payload, last->record.payload.size);
    }
}

void trio_disk_save(struct trio *trio, uint32_t id)
{
    struct trio_host *host = &trio->hosts[id - 1];
    host->saved_count = host->disk_count;
    host->saved_batch = host->batch;
    host->saved_incarnation = host->incarnation;
    base_builder_clear(&host->saved_lineage);
    base_builder_append(&host->saved_lineage, base_builder_bytes(&host->lineage));
}

void trio_disk_restore(struct trio *trio, uint32_t id)
{
    struct trio_host *host = &trio->hosts[id - 1];
    disk_cut(trio, host, host->saved_count);
    host->batch = host->saved_batch;
    host->incarnation = host->saved_incarnation;
    base_builder_clear(&host->lineage);
    base_builder_append(&host->lineage, base_builder_bytes(&host->saved_lineage));
}

void trio_disk_grow(struct trio *trio, uint32_t id, uint64_t batch_count, bool is_recorded)
{
    struct trio_host *host = &trio->hosts[id - 1];
    TORC_ASSERT(host->node == NULL);
    host->incarnation++;
    if (is_recorded)
        shard_lineage_extend(&host->lineage, host->batch, ++host->start_count);
    host->batch += batch_count;
}

void trio_disk_keep_seen(struct trio *trio, uint32_t id)
{
    struct trio_host *host = &trio->hosts[id - 1];
    base_builder_clear(&host->seen);
    shard_node_encode_seen(host->node, &host->seen);
}

void trio_disk_empty(struct trio *trio, uint32_t id)
{
    disk_cut(trio, &trio->hosts[id - 1], 0);
}

void trio_format(struct trio *trio, uint32_t id)
{
    struct trio_host *host = &trio->hosts[id - 1];
    trio_disk_empty(trio, id);
    store_kv_close(host->kv);
    host->kv = store_sim_kv_new(trio->allocator, id);
    host->incarnation = 0;
    host->level = trio->level;
    base_builder_clear(&host->note);
    trio_storage_change(trio, id);
}

void trio_disk_append(struct trio *trio, uint32_t id, struct store_record record)
{
    TORC_ASSERT(trio->hosts[id - 1].node == NULL);
    disk_write(trio, &trio->hosts[id - 1],
               &(struct shard_log_batch){.records = &record, .record_count = 1});
}

void trio_disk_note(struct trio *trio, uint32_t id, struct base_bytes note)
{
    base_builder_clear(&trio->hosts[id - 1].note);
    base_builder_append(&trio->hosts[id - 1].note, note);
}

void trio_disk_rot(struct trio *trio, uint32_t id, uint32_t group)
{
    struct trio_host *host = &trio->hosts[id - 1];
    TORC_ASSERT(host->node == NULL);
    for (size_t i = 0; i < host->disk_count; i++) {
        struct trio_record *kept = &host->disk[i];
        if (kept->record.kind != STORE_RECORD_REPLICA || kept->record.group != group)
            continue;
        base_free(trio->allocator, kept->payload, kept->record.payload.size);
        kept->payload = NULL;
        kept->record.payload = base_bytes_of(NULL, 0);
        /* The log reports a record that it cannot read as this kind. */
        kept->record.kind = STORE_RECORD_DAMAGE;
    }
}

void trio_disk_damage(struct trio *trio, uint32_t id, uint32_t group)
{
    struct trio_host *host = &trio->hosts[id - 1];
    TORC_ASSERT(host->node == NULL);
    for (size_t i = host->disk_count; i-- > 0;) {
        struct store_record *record = &host->disk[i].record;
        if (record->kind != STORE_RECORD_ENTRY || record->group != group)
            continue;
        record->kind = STORE_RECORD_DAMAGE;
        return;
    }
}

struct base_bytes trio_disk_birth(struct trio *trio, uint32_t id, uint32_t group)
{
    const struct trio_host *host = &trio->hosts[id - 1];
    for (size_t i = 0; i < host->disk_count; i++) {
        const struct store_record *record = &host->disk[i].record;
        if (record->kind == STORE_RECORD_REPLICA && record->group == group)
            return record->payload;
    }
    return base_bytes_of(NULL, 0);
}

void trio_storage_change(struct trio *trio, uint32_t id)
{
    TORC_ASSERT(trio->hosts[id - 1].node == NULL);
    trio->hosts[id - 1].storage.bytes[0] ^= 0x80;
}

/* Loads the newest record of each slot from load->first on. Ends before the first missing slot. */
void trio_host_load(struct trio *trio, struct trio_host *host, const struct shard_load *load)
{
    struct consensus_entry entries[64] = {0};
    uint32_t count = 0;
    for (uint64_t slot = load->first; slot <= load->last && count < 64; slot++) {
        const struct store_record *found = NULL;
        for (size_t i = 0; i < host->disk_count; i++) {
            const struct store_record *record = &host->disk[i].record;
            bool entry = record->kind == STORE_RECORD_ENTRY || record->kind == STORE_RECORD_LEARNED;
            if (entry && record->group == load->group && record->slot == slot &&
                trio_host_keeps(host, record))
                found = record;
        }
        if (found == NULL)
            break;
        entries[count] = (struct consensus_entry){.slot = slot,
                                                  .generation = found->generation,
                                                  .origin = found->origin,
                                                  .kind = (enum consensus_entry_kind)found->tag};
        if (consensus_entry_has_value(entries[count].kind))
            entries[count].value = base_buffer_copy(&host->pool, found->payload);
        count++;
    }
    trio->loads += count > 0;
    shard_node_loaded(host->node, load->group, entries, count, trio->now_ms);
    for (uint32_t i = 0; i < count; i++)
        base_buffer_unref(entries[i].value);
}

void trio_change_cluster(struct trio *trio)
{
    TORC_ASSERT(trio->map.version == 0);
    trio->cluster.bytes[1]++;
}
