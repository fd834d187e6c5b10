#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "shard/store/log/log_int.h"

/*
 * Recovery reads the live segments, from the oldest to the last one, which the superblock names.
 *
 * All batches before the superblock's position were synced, so they must be intact. The last
 * segment may have more batches after that position, and no one knows whether they were synced.
 * Recovery copies the complete ones to a new segment and syncs it, and only then do they count. The
 * very last batch may lack blocks: then its write never finished, and recovery drops it.
 *
 * The rest of the segment is left from an earlier use of its file, and may have rotted unread. So a
 * corrupt block is damage only where a synced batch may have been (store_log_write_at_end).
 */

/* A live segment, as the headers of the segments describe it. */
struct live_segment {
    uint64_t segment;
    uint64_t batch; /* The last batch before the segment. */
    /* The first unused block, from the next segment's header or the superblock's position. */
    uint32_t end;
};

struct recovery {
    struct store_log *log;
    const struct store_log_geometry *geometry;
    const struct store_log_visitor *visitor;
    struct store_log_damage *damage;
    /* Newest first: recovery follows the headers back to the oldest segment. */
    struct live_segment *live;
    size_t live_count;
    size_t live_capacity;
    uint8_t *image; /* The contents of the current segment, and the state of each of its blocks. */
    enum store_block_state *states;
    struct store_block_stamp *stamps;
    uint8_t *payload;
    size_t payload_capacity;
    uint8_t *fresh; /* The new segment for the batches after the superblock's position. */
    uint64_t fresh_segment;
    uint32_t fresh_block;
    uint64_t segment; /* The segment that is being read. */
    uint64_t batch;   /* The last valid batch so far. */
};

/* Records what is damaged and where, and returns TORC_DAMAGED. */
static enum torc_status report_flaw(struct recovery *r, enum store_log_flaw what, uint32_t block)
{
    *r->damage = (struct store_log_damage){
        .flaw = what, .segment = r->segment, .block = block, .batch = r->batch + 1};
    return TORC_DAMAGED;
}

static enum torc_status read_segment(struct recovery *r, uint32_t blocks)
{
    const struct store_device *device = r->log->device;
    enum torc_status status = device->read(device->context, r->segment, 0, r->image,
                                           (size_t)blocks * r->geometry->block_size);
    return status == TORC_NOT_FOUND ? report_flaw(r, STORE_LOG_SEGMENT_MISSING, 0) : status;
}

static uint8_t *image_block(const struct recovery *r, uint32_t block)
{
    return r->image + (size_t)block * r->geometry->block_size;
}

static void classify_blocks(struct recovery *r, uint32_t end)
{
    for (uint32_t block = 1; block < end; block++)
        r->states[block] =
            store_block_classify(image_block(r, block), r->geometry->block_size, r->geometry->seed,
                                 r->segment, block, &r->stamps[block]);
}

/* --- The chain of segments --- */

static bool take_from_spares(struct store_log *log, uint64_t segment)
{
    for (size_t i = 0; i < log->spare_count; i++) {
        if (log->spares[i] == segment) {
            log->spares[i] = log->spares[--log->spare_count];
            return true;
        }
    }
    return false;
}

/* Follows the headers from the segment that the superblock names back to the oldest one. */
static enum torc_status walk_chain(struct recovery *r)
{
    struct store_log *log = r->log;
    const struct store_superblock *superblock = log->superblock;
    uint64_t segment = superblock->position.segment;
    uint32_t end = superblock->position.block;
    for (;;) {
        r->segment = segment;
        struct live_segment live = {.segment = segment, .end = end};
        struct store_log_segment_header header;
        if (!take_from_spares(log, segment))
            return report_flaw(r, STORE_LOG_SEGMENT_MISSING, 0);
        enum torc_status status = read_segment(r, 1);
        if (status != TORC_OK)
            return status;
        /* If the header knows a later oldest segment than the superblock, the superblock is an old
         * copy. */
        if (!store_log_segment_header_read(r->geometry, r->image, segment, &live.batch, &header) ||
            header.oldest > superblock->oldest || header.previous >= segment ||
            header.previous_end > r->geometry->segment_blocks)
            return report_flaw(r, STORE_LOG_HEADER_BAD, 0);
        r->live = base_array_reserve(log->allocator, r->live, &r->live_capacity, r->live_count + 1,
                                     sizeof *r->live);
        r->live[r->live_count++] = live;
        if (segment == superblock->oldest)
            return TORC_OK;
        segment = header.previous;
        end = header.previous_end;
        if (segment < superblock->oldest || end == 0)
            return report_flaw(r, STORE_LOG_HEADER_BAD, 0);
    }
}

/* --- Records of one batch --- */

/* True if all blocks that contain the bytes [offset, offset + size) of the batch are intact. */
static bool span_good(const struct recovery *r, uint32_t first, uint64_t offset, uint64_t size)
{
    if (size == 0)
        return true;
    uint32_t from = first + (uint32_t)(offset / r->geometry->block_room);
    uint32_t to = first + (uint32_t)((offset + size - 1) / r->geometry->block_room);
    for (uint32_t block = from; block <= to; block++)
        if (r->states[block] != STORE_BLOCK_CURRENT)
            return false;
    return true;
}

/* Describes a record whose payload is lost: its slot, and the promise that an accepted entry
 * implies. */
static struct store_record damage_of(const struct store_record *record)
{
    struct store_record damage = {.kind = STORE_RECORD_DAMAGE,
                                  .group = record->group,
                                  .replica = record->replica,
                                  .slot = record->slot};
    if (record->kind == STORE_RECORD_ENTRY || record->kind == STORE_RECORD_DAMAGE)
        damage.generation = record->generation;
    return damage;
}

static void report_record(struct recovery *r, const struct store_record *record)
{
    const struct store_log_visitor *visitor = r->visitor;
    if (record->kind != STORE_RECORD_DAMAGE) {
        visitor->record(visitor->context, record);
        return;
    }
    if (record->slot == 0 || record->slot > visitor->flushed(visitor->context, record->group)) {
        visitor->damaged(visitor->context, record->group, record->replica, record->slot);
        return;
    }
    if (!base_generation_is_none(record->generation)) {
        const struct store_record promise = {.kind = STORE_RECORD_PROMISE,
                                             .group = record->group,
                                             .replica = record->replica,
                                             .generation = record->generation};
        visitor->record(visitor->context, &promise);
    }
}

/* Adds a valid record to the index, reports it to the visitor, and copies it to the new segment if
 * one is being written. */
static enum torc_status take_record(struct recovery *r, struct store_log_writer *writer,
                                    const struct store_record *record,
                                    const struct store_log_location *found)
{
    struct store_log *log = r->log;
    struct store_log_location at = *found;
    if (writer != NULL) {
        at.segment = r->fresh_segment;
        at.block = r->fresh_block;
        at.offset = writer->length;
        at.size = (uint32_t)store_record_size(record);
        store_log_writer_add(writer, record);
    }
    if (at.size > log->batch_size_max)
        log->batch_size_max = at.size;
    if (store_log_index_apply(&log->index, record, &at) != TORC_OK)
        return report_flaw(r, STORE_LOG_RECORD_BAD, found->block);
    report_record(r, record);
    return TORC_OK;
}

/* Reads the record at *offset and moves *offset past it. The blocks with its header must be
 * intact. */
static enum torc_status read_record(struct recovery *r, uint32_t first, uint32_t length,
                                    uint32_t *offset, struct store_log_writer *writer)
{
    const struct store_log_geometry *geometry = r->geometry;
    const uint8_t *blocks = image_block(r, first);
    uint8_t header[STORE_RECORD_HEADER_SIZE];
    struct store_record record;
    uint32_t payload_size;
    uint64_t payload_hash;
    if (length - *offset < sizeof header)
        return report_flaw(r, STORE_LOG_RECORD_BAD, first);
    if (!span_good(r, first, *offset, sizeof header))
        return report_flaw(r, STORE_LOG_BLOCK_CORRUPT, first);
    store_log_copy_out(geometry, blocks, *offset, header, sizeof header);
    if (store_record_decode(header, &record, &payload_size, &payload_hash) != TORC_OK ||
        payload_size > length - *offset - sizeof header)
        return report_flaw(r, STORE_LOG_RECORD_BAD, first);
    uint32_t payload_at = *offset + (uint32_t)sizeof header;
    struct store_log_location at = {.slot = record.slot,
                                    .segment = r->segment,
                                    .block = first,
                                    .offset = *offset,
                                    .size = (uint32_t)sizeof header + payload_size,
                                    .damaged = record.kind == STORE_RECORD_DAMAGE};
    r->payload =
        base_array_reserve(r->log->allocator, r->payload, &r->payload_capacity, payload_size, 1);
    store_log_copy_out(geometry, blocks, payload_at, r->payload, payload_size);
    record.payload = base_bytes_of(r->payload, payload_size);
    if (!span_good(r, first, payload_at, payload_size) ||
        base_hash(record.payload) != payload_hash) {
        record = damage_of(&record);
        r->log->damaged_segment = r->segment;
        at.damaged = true;
    }
    *offset = payload_at + payload_size;
    return take_record(r, writer, &record, &at);
}

/* Reads the batch that starts at block `first`. Each block that is not intact counts as damage. */
static enum torc_status read_batch(struct recovery *r, uint32_t first, uint32_t length)
{
    struct store_log_writer fresh = {.geometry = r->geometry};
    struct store_log_writer *writer = NULL;
    if (r->fresh != NULL) {
        fresh.blocks = r->fresh + (size_t)r->fresh_block * r->geometry->block_size;
        writer = &fresh;
    }
    uint32_t offset = 0;
    while (offset < length) {
        enum torc_status status = read_record(r, first, length, &offset, writer);
        if (status != TORC_OK)
            return status;
    }
    r->batch++;
    if (writer != NULL)
        r->fresh_block += store_log_writer_seal(writer, r->fresh_segment, r->fresh_block, r->batch);
    return TORC_OK;
}

/* Marks the blocks of a batch that do not match its first block as misplaced. True: some block is stale. */
static bool match_blocks(struct recovery *r, uint32_t first, uint32_t blocks)
{
    bool has_stale = false;
    const struct store_block_stamp *head = &r->stamps[first];
    for (uint32_t i = 1; i < blocks; i++) {
        const struct store_block_stamp *stamp = &r->stamps[first + i];
        enum store_block_state *state = &r->states[first + i];
        if (*state == STORE_BLOCK_CURRENT &&
            (stamp->batch != head->batch || stamp->place != i || stamp->length != head->length))
            *state = STORE_BLOCK_MISPLACED;
        has_stale |= *state == STORE_BLOCK_STALE;
    }
    return has_stale;
}

/* True if block `first` starts the next batch and the batch ends before `end`. Otherwise, *ret_flaw
 * says what is wrong. */
static bool begins_batch(const struct recovery *r, uint32_t first, uint32_t end,
                         uint32_t *ret_blocks, enum store_log_flaw *ret_flaw)
{
    const struct store_block_stamp *head = &r->stamps[first];
    *ret_flaw = STORE_LOG_BLOCK_CORRUPT;
    if (r->states[first] == STORE_BLOCK_STALE)
        *ret_flaw = STORE_LOG_BLOCK_LOST;
    if (r->states[first] != STORE_BLOCK_CURRENT || head->batch != r->batch + 1 ||
        head->place != 0 || head->length == 0)
        return false;
    *ret_flaw = STORE_LOG_POSITION_BAD;
    *ret_blocks = store_log_batch_blocks(r->geometry, head->length);
    return *ret_blocks <= end - first;
}

/* --- Batches that were synced --- */

/* Reads the blocks [1, end) of the current segment, in which all batches were synced. */
static enum torc_status read_synced(struct recovery *r, uint32_t end)
{
    uint32_t block = 1;
    while (block < end) {
        uint32_t blocks;
        enum store_log_flaw what;
        if (!begins_batch(r, block, end, &blocks, &what))
            return report_flaw(r, what, block);
        match_blocks(r, block, blocks);
        enum torc_status status = read_batch(r, block, r->stamps[block].length);
        if (status != TORC_OK)
            return status;
        block += blocks;
    }
    return TORC_OK;
}

static enum torc_status read_live_segment(struct recovery *r, const struct live_segment *live)
{
    r->segment = live->segment;
    /* The first batch number comes from the oldest segment's header. All later headers must agree
     * with the batches that were read. */
    if (r->batch != live->batch && live->segment != r->log->superblock->oldest)
        return report_flaw(r, STORE_LOG_POSITION_BAD, 0);
    r->batch = live->batch;
    const uint32_t blocks = live == r->live ? r->geometry->segment_blocks : live->end;
    enum torc_status status = read_segment(r, blocks);
    if (status != TORC_OK)
        return status;
    classify_blocks(r, blocks);
    store_log_index_add_segment(&r->log->index, live->segment);
    return read_synced(r, live->end);
}

/* --- Batches that may not have been synced --- */

/* Starts the new segment if any block after the superblock's position is not stale. */
static enum torc_status begin_fresh(struct recovery *r)
{
    struct store_log *log = r->log;
    uint32_t block = log->superblock->position.block;
    while (block < r->geometry->segment_blocks && r->states[block] == STORE_BLOCK_STALE)
        block++;
    if (block == r->geometry->segment_blocks)
        return TORC_OK;
    enum torc_status status = store_log_take_spare(log, &r->fresh_segment);
    if (status != TORC_OK)
        return status;
    r->fresh = base_alloc(log->allocator, r->geometry->segment_size);
    r->fresh_block = 1;
    const struct store_log_segment_header header = {.previous = r->segment,
                                                    .oldest = log->superblock->oldest,
                                                    .previous_end =
                                                        log->superblock->position.block};
    store_log_segment_header_seal(r->geometry, r->fresh, r->fresh_segment, r->batch, &header);
    store_log_index_add_segment(&log->index, r->fresh_segment);
    return TORC_OK;
}

/* Checks the blocks after the last valid batch. A stale block has shown that the next batch was never
 * synced, so corrupt ones hide nothing. But a whole block of this segment must belong to that batch, and be in its place. */
static enum torc_status check_rest(struct recovery *r, uint32_t block)
{
    for (uint32_t i = block; i < r->geometry->segment_blocks && !TORC_MUTANT(ROT_IS_TORN); i++) {
        const struct store_block_stamp *stamp = &r->stamps[i];
        if (r->states[i] == STORE_BLOCK_MISPLACED ||
            (r->states[i] == STORE_BLOCK_CURRENT &&
             (stamp->batch != r->batch + 1 || stamp->place != i - block)))
            return report_flaw(r, STORE_LOG_BLOCK_CORRUPT, i);
    }
    return TORC_OK;
}

static uint64_t highest_batch(const struct recovery *r, uint32_t from)
{
    uint64_t highest = 0;
    for (uint32_t i = from; i < r->geometry->segment_blocks; i++)
        if (r->states[i] == STORE_BLOCK_CURRENT && r->stamps[i].batch > highest)
            highest = r->stamps[i].batch;
    return highest;
}

/* Reads the batches after the superblock's position, up to the first incomplete one. */
static enum torc_status read_unsynced(struct recovery *r)
{
    uint32_t end = r->geometry->segment_blocks;
    uint32_t block = r->log->superblock->position.block;
    uint64_t highest = highest_batch(r, block);
    while (block < end) {
        uint32_t blocks;
        enum store_log_flaw what;
        bool last = highest <= r->batch + 1; /* No block of a later batch was ever written. */
        if (!begins_batch(r, block, end, &blocks, &what)) {
            if ((what == STORE_LOG_BLOCK_LOST && last) || TORC_MUTANT(ROT_IS_TORN))
                break;
            return report_flaw(r, what, block);
        }
        if (match_blocks(r, block, blocks) && last)
            break;
        enum torc_status status = read_batch(r, block, r->stamps[block].length);
        if (status != TORC_OK)
            return status;
        block += blocks;
    }
    r->log->torn_batches += highest > r->batch;
    return check_rest(r, block);
}

/* Makes the new segment durable, then saves it in the superblock. */
static enum torc_status finish_fresh(struct recovery *r)
{
    struct store_log *log = r->log;
    log->position = log->superblock->position;
    if (r->fresh == NULL)
        return TORC_OK;
    enum torc_status status = store_log_write_at_end(
        log, (struct store_log_cursor){r->fresh_segment, 0}, r->fresh, r->fresh_block);
    if (status != TORC_OK)
        return status;
    log->position = (struct store_position){
        .segment = r->fresh_segment, .batch = r->batch, .block = r->fresh_block};
    return store_log_save(log, log->superblock->oldest);
}

static enum torc_status recover(struct recovery *r)
{
    const struct store_position *position = &r->log->superblock->position;
    enum torc_status status = walk_chain(r);
    for (size_t i = r->live_count; status == TORC_OK && i-- > 0;)
        status = read_live_segment(r, &r->live[i]);
    if (status != TORC_OK)
        return status;
    if (r->batch != position->batch)
        return report_flaw(r, STORE_LOG_POSITION_BAD, position->block);
    status = begin_fresh(r);
    if (status == TORC_OK)
        status = read_unsynced(r);
    if (status == TORC_OK)
        status = finish_fresh(r);
    return status;
}

enum torc_status store_log_recover(struct store_log *log, const struct store_log_visitor *visitor,
                                   struct store_log_damage *ret_damage)
{
    const struct base_allocator *allocator = log->allocator;
    uint32_t blocks = log->geometry.segment_blocks;
    struct recovery r = {.log = log,
                         .geometry = &log->geometry,
                         .visitor = visitor,
                         .damage = ret_damage,
                         .image = base_alloc(allocator, log->geometry.segment_size),
                         .states = base_alloc_zero(allocator, blocks * sizeof *r.states),
                         .stamps = base_alloc_zero(allocator, blocks * sizeof *r.stamps)};
    enum torc_status status = recover(&r);
    base_free(allocator, r.image, log->geometry.segment_size);
    base_free(allocator, r.states, blocks * sizeof *r.states);
    base_free(allocator, r.stamps, blocks * sizeof *r.stamps);
    base_free(allocator, r.fresh, log->geometry.segment_size);
    base_array_free(allocator, r.live, &r.live_capacity, sizeof *r.live);
    base_array_free(allocator, r.payload, &r.payload_capacity, 1);
    return status;
}
