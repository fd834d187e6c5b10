#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/store/log/log_int.h"

/*
 * Reuse of segments. The log always frees its oldest live segment first. So the older of two
 * records of a replica disappears first, and a DROP record outlives the records that it cancels.
 *
 * Before the superblock drops a segment, the log appends copies of the records in it that are still
 * needed.
 */

/* Collects records to copy, and writes them as batches. */
struct copier {
    struct store_log *log;
    uint64_t segment;
    struct store_record *records;
    size_t count;
    size_t capacity;
    uint64_t length; /* Total size of the collected records. */
    /* Payloads of the collected records. Its size is that of the segment's needed records, or of
     * one batch. */
    uint8_t *payload;
    size_t payload_used, payload_max;
};

static enum torc_status copier_flush(struct copier *copier)
{
    if (copier->count == 0)
        return TORC_OK;
    enum torc_status status =
        store_log_write_batch(copier->log, copier->records, copier->count, copier->length);
    if (status == TORC_OK)
        copier->log->copied_records += copier->count;
    copier->count = 0;
    copier->length = 0;
    copier->payload_used = 0;
    return status;
}

/* Makes room for a record of `size` bytes. Writes the collected records first if necessary. */
static enum torc_status copier_reserve(struct copier *copier, uint64_t size)
{
    if (copier->length + size > copier->log->batch_size_max)
        return copier_flush(copier);
    return TORC_OK;
}

static void copier_put(struct copier *copier, const struct store_record *record)
{
    copier->records = base_array_reserve(copier->log->allocator, copier->records, &copier->capacity,
                                         copier->count + 1, sizeof *copier->records);
    copier->records[copier->count++] = *record;
    copier->length += store_record_size(record);
    copier->payload_used += record->payload.size;
}

static enum torc_status copy_plain(struct copier *copier, const struct store_record *record)
{
    enum torc_status status = copier_reserve(copier, STORE_RECORD_HEADER_SIZE);
    if (status == TORC_OK)
        copier_put(copier, record);
    return status;
}

/* Copies a record. If the record is corrupt, writes a DAMAGE record instead: otherwise the log
 * would silently lose it. */
static enum torc_status copy_location(struct copier *copier, const struct store_log_group *group,
                                      const struct store_log_location *at)
{
    struct store_log *log = copier->log;
    TORC_ASSERT(at->size <= log->batch_size_max);
    enum torc_status status = copier_reserve(copier, at->size);
    if (status != TORC_OK)
        return status;
    TORC_ASSERT(copier->payload_used + at->size <= copier->payload_max);
    struct store_record record;
    status = store_log_read_at(log, group, at, copier->payload + copier->payload_used, &record);
    if (status == TORC_DAMAGED)
        record = (struct store_record){.kind = STORE_RECORD_DAMAGE,
                                       .group = group->group,
                                       .replica = group->replica,
                                       .slot = at->slot};
    else if (status != TORC_OK)
        return store_log_note_failure(log, status);
    copier_put(copier, &record);
    return TORC_OK;
}

static enum torc_status copy_group(struct copier *copier, const struct store_log_group *group)
{
    struct store_record record = {.group = group->group, .replica = group->replica};
    enum torc_status status = TORC_OK;
    if (group->replica_at.segment == copier->segment)
        status = copy_location(copier, group, &group->replica_at);
    if (status == TORC_OK && group->promise_segment == copier->segment &&
        !TORC_MUTANT(RECYCLED_UNCOPIED)) {
        record.kind = STORE_RECORD_PROMISE;
        record.generation = group->promise;
        status = copy_plain(copier, &record);
    }
    for (size_t i = 0; status == TORC_OK && i < group->count; i++) {
        const struct store_log_location *at = &group->entries[group->first + i];
        if (at->segment == copier->segment)
            status = copy_location(copier, group, at);
    }
    /* The mark must come after the entries that it covers. */
    if (status == TORC_OK && group->mark_segment == copier->segment) {
        record.kind = STORE_RECORD_MARK;
        record.generation = (struct base_generation){0};
        record.slot = group->mark;
        status = copy_plain(copier, &record);
    }
    return status;
}

static enum torc_status copy_segment(struct store_log *log, const struct store_log_segment *from)
{
    uint64_t needed = from->needed_bytes, batch = log->batch_size_max;
    struct copier copier = {.log = log,
                            .segment = from->segment,
                            .payload_max = (size_t)(needed < batch ? needed : batch)};
    if (copier.payload_max > 0)
        copier.payload = base_alloc(log->allocator, copier.payload_max);
    enum torc_status status = TORC_OK;
    for (size_t g = 0; status == TORC_OK && g < log->index.group_count; g++)
        status = copy_group(&copier, &log->index.groups[g]);
    if (status == TORC_OK)
        status = copier_flush(&copier);
    base_array_free(log->allocator, copier.records, &copier.capacity, sizeof *copier.records);
    base_free(log->allocator, copier.payload, copier.payload_max);
    return status;
}

/*
 * Copying pays if few records of the segment are needed, or if less than half of the log is needed.
 * In the second case, one pass over the whole log frees at least half of it. So the log stays below
 * twice the size of its needed records plus the slack, even if one group never trims its entries.
 */
static bool copying_pays(const struct store_log *log, size_t freed)
{
    uint64_t size = log->geometry.segment_size, needed = log->index.segments[freed].needed_bytes;
    return (needed <= size / STORE_LOG_COPY_CHEAP && needed <= STORE_LOG_COPY_CHEAP_SIZE) ||
           (log->index.segment_count - freed) * size >
               2 * log->index.needed_bytes + log->config.slack_segments * size;
}

static enum torc_status remove_spares(struct store_log *log)
{
    size_t kept = (size_t)log->config.spare_segments + STORE_LOG_SPARE_SLACK + log->extra_spares;
    while (log->spare_count > kept) {
        if (log->device->remove(log->device->context, log->spares[log->spare_count - 1]) != TORC_OK)
            return store_log_note_failure(log, TORC_IO);
        log->spare_count--;
    }
    return TORC_OK;
}

/* Saves the new oldest segment in both copies of the superblock first. Only then may the old
 * segments be reused. */
static enum torc_status free_segments(struct store_log *log, size_t count)
{
    enum torc_status status = store_log_save(log, log->index.segments[count].segment);
    if (status != TORC_OK)
        return status;
    for (size_t i = 0; i < count; i++)
        store_log_spare_add(log, log->index.segments[i].segment);
    store_log_index_drop_segments(&log->index, count);
    return remove_spares(log);
}

enum torc_status store_log_keep_spares(struct store_log *log, uint32_t count)
{
    log->extra_spares = count;
    return log->failed ? TORC_IO : remove_spares(log);
}

void store_log_drop(struct store_log *log, uint32_t group, uint64_t slot)
{
    store_log_index_trim(&log->index, group, slot);
}

enum torc_status store_log_trim(struct store_log *log, uint32_t group, uint64_t slot)
{
    if (log->failed)
        return TORC_IO;
    store_log_index_trim(&log->index, group, slot);
    /* Copy at most one segment's worth of records, since appends have to wait; the next trim
     * continues. Visit each segment at most once: the copies go to the end of the log. */
    size_t round = log->index.segment_count - 1;
    size_t freed = 0;
    uint64_t copied = 0;
    enum torc_status status = TORC_OK;
    while (freed < round && copied < log->geometry.segment_size && copying_pays(log, freed)) {
        copied += log->index.segments[freed].needed_bytes;
        status = copy_segment(log, &log->index.segments[freed]);
        if (status != TORC_OK)
            break;
        freed++;
    }
    if (freed == 0 || log->failed)
        return status;
    enum torc_status released = free_segments(log, freed);
    return released == TORC_OK ? status : released;
}
