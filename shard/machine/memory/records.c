#include "shard/machine/memory/records.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/minmax.h"
#include "lib/base/mutant.h"
#include "lib/base/sift.h"

enum {
    BLOCK_VERSION = 1,
    BLOCK_HEAD_SIZE = 8,
    RECORD_HEAD_SIZE = 40,
    TABLE_SPARSE_SHARE = 16, /* A table with fewer records for its slots is made anew. */
    /* The expired blocks of all groups take at most this share of the budget, and at most so many bytes. */
    EXPIRED_SHARE = 8,
    EXPIRED_SIZE_MAX = 32 << 20,
    ID_SIZE = 24, /* Client and number, the first bytes of a record. */
};

struct shard_record_node {
    uint64_t hash; /* Hash of the request id. */
    const struct shard_record_block *block;
    uint32_t at; /* Offset of the record in the block's bytes. */
    uint32_t vnode;
};

/* Invariants: `last_time` is the latest one of the block's records, or of those of earlier expired blocks too. All its
 * nodes are in the table. */
struct shard_record_block {
    uint64_t slot;
    uint64_t last_time;
    uint8_t *bytes; /* The stored value. */
    size_t size, capacity;
    size_t memory_size; /* Allocated size of this struct and its nodes. */
    uint32_t count, count_max;
    struct shard_record_node nodes[];
};

void shard_records_init(struct shard_records *records, const struct base_allocator *allocator)
{
    *records =
        (struct shard_records){.allocator = allocator, .table = base_hash_table_empty(allocator)};
    shard_chunks_init(&records->chunks, allocator);
}

/* ---- The budget ---- */

void shard_records_share(struct shard_records *records, struct shard_records_budget *budget)
{
    TORC_ASSERT(records->bytes == 0 && records->budget == NULL);
    records->budget = budget;
    if (budget != NULL)
        budget->groups++;
}

uint64_t shard_records_allowance(const struct shard_records *records)
{
    const struct shard_records_budget *budget = records->budget;
    TORC_ASSERT(budget != NULL);
    uint64_t others = budget->bytes - records->bytes, share = budget->bytes_max / budget->groups;
    TORC_ASSERT(share > 0); /* An entry takes 0 for "no limit". */
    return others + share < budget->bytes_max ? budget->bytes_max - others : share;
}

static void bytes_set(struct shard_records *records, uint64_t bytes)
{
    if (records->budget != NULL)
        records->budget->bytes = records->budget->bytes - records->bytes + bytes;
    records->bytes = bytes;
}

/* ---- Blocks ---- */

static struct shard_record_block *block_new(struct shard_records *records, uint32_t count_max,
                                            size_t bytes_size)
{
    size_t size = sizeof(struct shard_record_block) + count_max * sizeof(struct shard_record_node);
    size_t memory_size, capacity;
    struct shard_record_block *block = shard_chunks_take(&records->chunks, size, &memory_size);
    uint8_t *bytes = shard_chunks_take(&records->chunks, bytes_size, &capacity);
    *block = (struct shard_record_block){
        .bytes = bytes,
        .capacity = capacity,
        .memory_size = memory_size,
        .count_max = count_max,
    };
    return block;
}

static void block_free(struct shard_records *records, struct shard_record_block *block)
{
    shard_chunks_give(&records->chunks, block->bytes, block->capacity);
    shard_chunks_give(&records->chunks, block, block->memory_size);
}

static size_t memory_of(const struct shard_record_block *block)
{
    return block->capacity + block->memory_size;
}

static void block_reserve(struct shard_records *records, struct shard_record_block *block,
                          size_t size)
{
    if (size <= block->capacity)
        return;
    size_t capacity;
    uint8_t *bytes = shard_chunks_take(&records->chunks, size, &capacity);
    memcpy(bytes, block->bytes, block->size);
    shard_chunks_give(&records->chunks, block->bytes, block->capacity);
    block->bytes = bytes;
    block->capacity = capacity;
}

static size_t block_count(const struct shard_records *records)
{
    return records->heap_count + records->expired_end - records->expired_first;
}

/* The blocks of the heap come first, and then the expired ones from the newest to the oldest. */
static struct shard_record_block *block_at(const struct shard_records *records, size_t i)
{
    return i < records->heap_count
               ? records->heap[i]
               : records->expired[records->expired_end - 1 - (i - records->heap_count)];
}

void shard_records_fini(struct shard_records *records)
{
    bytes_set(records, 0);
    if (records->budget != NULL)
        records->budget->groups--;
    if (records->open != NULL)
        block_free(records, records->open);
    for (size_t i = 0; i < block_count(records); i++)
        block_free(records, block_at(records, i));
    base_array_free(records->allocator, records->expired, &records->expired_capacity,
                    sizeof(struct shard_record_block *));
    base_array_free(records->allocator, records->heap, &records->heap_capacity,
                    sizeof(struct shard_record_block *));
    base_hash_table_fini(&records->table);
    shard_chunks_fini(&records->chunks);
}

static struct shard_record record_fields(const uint8_t *at)
{
    return (struct shard_record){
        .client = {base_get_le64(at), base_get_le64(at + 8)},
        .number = base_get_le64(at + 16),
        .last_time = base_get_le64(at + 24),
        .vnode = base_get_le32(at + 32),
        .answer = base_bytes_of(at + RECORD_HEAD_SIZE, base_get_le32(at + 36)),
    };
}

static size_t record_size(const struct shard_record *record)
{
    return RECORD_HEAD_SIZE + record->answer.size;
}

static void record_write(uint8_t *at, const struct shard_record *record)
{
    TORC_ASSERT(record->answer.size > 0 && record->answer.size <= UINT32_MAX);
    base_put_le64(at, record->client.high);
    base_put_le64(at + 8, record->client.low);
    base_put_le64(at + 16, record->number);
    base_put_le64(at + 24, record->last_time);
    base_put_le32(at + 32, record->vnode);
    base_put_le32(at + 36, (uint32_t)record->answer.size);
    memcpy(at + RECORD_HEAD_SIZE, record->answer.data, record->answer.size);
}

/* ---- The table ---- */

/* Hashes an encoded id: the first bytes of a record. */
static uint64_t id_hash(const uint8_t *id)
{
    return base_hash(base_bytes_of(id, ID_SIZE));
}

static bool table_has(const struct shard_records *records, const struct shard_record_node *node)
{
    struct base_hash_search search = base_hash_table_search(&records->table, node->hash);
    while (base_hash_search_next(&search)) {
        if (search.item.pointer == node)
            return true;
    }
    return false;
}

static void table_add_block(struct base_hash_table *table, struct shard_record_block *block)
{
    for (uint32_t i = 0; i < block->count; i++)
        base_hash_table_add(table, block->nodes[i].hash, base_hash_pointer(&block->nodes[i]));
}

void shard_records_trim(struct shard_records *records, size_t keep_max)
{
    TORC_ASSERT(records->open == NULL);
    if (records->chunks.kept_bytes > keep_max)
        shard_chunks_fini(&records->chunks);
    struct base_hash_table *table = &records->table;
    if (table->slot_count * sizeof(*table->slots) <= keep_max ||
        table->count >= table->slot_count / TABLE_SPARSE_SHARE)
        return;
    size_t count = table->count;
    base_hash_table_fini(table);
    base_hash_table_reserve(table, count);
    for (size_t i = 0; i < block_count(records); i++)
        table_add_block(table, block_at(records, i));
}

static void id_write(uint8_t id[ID_SIZE], struct wire_client_id client, uint64_t number)
{
    base_put_le64(id, client.high);
    base_put_le64(id + 8, client.low);
    base_put_le64(id + 16, number);
}

void shard_records_prefetch(const struct shard_records *records, struct wire_client_id client,
                            uint64_t number)
{
    uint8_t id[ID_SIZE];
    id_write(id, client, number);
    base_hash_table_prefetch(&records->table, id_hash(id));
}

bool shard_records_find(const struct shard_records *records, struct wire_client_id client,
                        uint64_t number, uint64_t clock, struct shard_record *ret_record)
{
    if (records->table.count == 0)
        return false;
    uint8_t id[ID_SIZE];
    id_write(id, client, number);
    struct base_hash_search search = base_hash_table_search(&records->table, id_hash(id));
    while (base_hash_search_next(&search)) {
        const struct shard_record_node *node = search.item.pointer;
        const uint8_t *at = node->block->bytes + node->at;
        if (memcmp(at, id, ID_SIZE) != 0)
            continue;
        struct shard_record record = record_fields(at);
        if (record.last_time < clock)
            continue;
        *ret_record = record;
        return true;
    }
    return false;
}

enum torc_status shard_records_recall(const struct shard_records *records,
                                      const struct wire_request *request,
                                      struct shard_record *ret_record)
{
    if (shard_records_find(records, request->client, request->number, 0 /* clock */, ret_record))
        return TORC_OK;
    return request->last_time > records->forgotten_time ? TORC_NOT_FOUND : TORC_UNKNOWN;
}

uint64_t shard_records_recent_time(const struct shard_records *records, size_t count)
{
    if (records->expired_end - records->expired_first <= count)
        return records->forgotten_time;
    return base_max(records->expired[records->expired_end - 1 - count]->last_time,
                    records->forgotten_time);
}

void shard_records_note_forgotten(struct shard_records *records, uint64_t clock)
{
    if (clock > records->forgotten_time)
        records->forgotten_time = clock;
}

/* ---- The heap: closed blocks by the time at which they expire ---- */

static bool block_before(const struct shard_record_block *a, const struct shard_record_block *b)
{
    return a->last_time != b->last_time ? a->last_time < b->last_time : a->slot < b->slot;
}

static void heap_push(struct shard_records *records, struct shard_record_block *block)
{
    records->heap = base_array_reserve(records->allocator, records->heap, &records->heap_capacity,
                                       records->heap_count + 1, sizeof(*records->heap));
    records->heap[records->heap_count] = block;
    BASE_SIFT_UP(records->heap, records->heap_count++, block_before, BASE_SIFT_UNTRACKED);
}

static struct shard_record_block *heap_pop(struct shard_records *records)
{
    TORC_ASSERT(records->heap_count > 0);
    struct shard_record_block *first = records->heap[0];
    records->heap[0] = records->heap[--records->heap_count];
    BASE_SIFT_DOWN(records->heap, records->heap_count, 0, block_before, BASE_SIFT_UNTRACKED);
    return first;
}

/* ---- The records of one entry ---- */

void shard_records_open(struct shard_records *records, uint32_t count_max)
{
    TORC_ASSERT(records->open == NULL);
    TORC_ASSERT(count_max > 0);
    records->open_count_max = count_max;
}

/* Adds the record whose bytes are already at block->size to the block and to the table. */
static void block_add(struct shard_records *records, struct shard_record_block *block,
                      const struct shard_record *record)
{
    TORC_ASSERT(block->count < block->count_max);
    TORC_ASSERT(block->size <= UINT32_MAX);
    struct shard_record_node *node = &block->nodes[block->count++];
    *node = (struct shard_record_node){
        .hash = id_hash(block->bytes + block->size),
        .block = block,
        .at = (uint32_t)block->size,
        .vnode = record->vnode,
    };
    block->size += record_size(record);
    if (record->last_time > block->last_time)
        block->last_time = record->last_time;
    base_hash_table_add(&records->table, node->hash, base_hash_pointer(node));
    records->count++;
    bytes_set(records, records->bytes + record_size(record));
}

void shard_records_add(struct shard_records *records, const struct shard_record *record)
{
    TORC_ASSERT(records->open_count_max > 0);
    size_t size = record_size(record);
    if (records->open == NULL) {
        /* Enough for all records of the entry, if they are as large as this first one. Large ones
         * are allocated one by one. */
        records->open =
            block_new(records, records->open_count_max,
                      BLOCK_HEAD_SIZE + (size < 256 ? size * records->open_count_max : size));
        records->open->size = BLOCK_HEAD_SIZE;
        bytes_set(records, records->bytes + BLOCK_HEAD_SIZE);
    }
    struct shard_record_block *block = records->open;
    block_reserve(records, block, block->size + size);
    record_write(block->bytes + block->size, record);
    block_add(records, block, record);
}

struct base_bytes shard_records_close(struct shard_records *records, uint64_t slot)
{
    struct shard_record_block *block = records->open;
    records->open = NULL;
    records->open_count_max = 0;
    if (block == NULL)
        return base_bytes_of(NULL, 0);
    TORC_ASSERT(block->count > 0);
    base_put_le32(block->bytes, BLOCK_VERSION);
    base_put_le32(block->bytes + 4, block->count);
    block->slot = slot;
    heap_push(records, block);
    return base_bytes_of(block->bytes, block->size);
}

size_t shard_records_open_size(const struct shard_records *records)
{
    return records->open == NULL ? 0 : records->open->size;
}

uint64_t shard_record_size_max(uint64_t answer_size)
{
    return BLOCK_HEAD_SIZE + RECORD_HEAD_SIZE + answer_size;
}

bool shard_records_due(const struct shard_records *records, uint64_t clock)
{
    return records->heap_count > 0 && records->heap[0]->last_time < clock;
}

uint64_t shard_records_first_time(const struct shard_records *records)
{
    return records->heap_count > 0 ? records->heap[0]->last_time : 0;
}

/* Each group has a share of its own, so that busy groups cannot push out the answers of a stalled one. */
static uint64_t expired_bytes_max(const struct shard_records *records)
{
    const struct shard_records_budget *budget = records->budget;
    if (budget == NULL)
        return 0;
    uint64_t all = budget->bytes_max / EXPIRED_SHARE;
    return (all < EXPIRED_SIZE_MAX ? all : EXPIRED_SIZE_MAX) / budget->groups;
}

static void oldest_forget(struct shard_records *records)
{
    struct shard_record_block *block = records->expired[records->expired_first++];
    for (uint32_t i = 0; i < block->count; i++) /* Together, the slots come in the time of a few. */
        base_hash_table_prefetch(&records->table, block->nodes[i].hash);
    for (uint32_t i = 0; i < block->count; i++) {
        struct shard_record_node *node = &block->nodes[i];
        bool removed = base_hash_table_remove(&records->table, node->hash, base_hash_pointer(node));
        TORC_ASSERT(removed);
    }
    shard_records_note_forgotten(records, block->last_time);
    records->expired_bytes -= memory_of(block);
    block_free(records, block);
    if (2 * records->expired_first < records->expired_end)
        return;
    records->expired_end -= records->expired_first;
    memmove(records->expired, records->expired + records->expired_first,
            records->expired_end * sizeof(struct shard_record_block *));
    records->expired_first = 0;
}

bool shard_records_expire(struct shard_records *records, uint64_t clock, uint64_t *ret_slot)
{
    if (!shard_records_due(records, clock))
        return false;
    struct shard_record_block *block = heap_pop(records);
    TORC_ASSERT(records->count >= block->count && records->bytes >= block->size);
    records->count -= block->count;
    bytes_set(records, records->bytes - block->size);
    *ret_slot = block->slot;
    if (records->expired_end > 0) /* Records that arrive with a vnode may be older. */
        block->last_time =
            base_max(block->last_time, records->expired[records->expired_end - 1]->last_time);
    records->expired =
        base_array_reserve(records->allocator, records->expired, &records->expired_capacity,
                           records->expired_end + 1, sizeof(struct shard_record_block *));
    records->expired[records->expired_end++] = block;
    records->expired_bytes += memory_of(block);
    while (records->expired_bytes > expired_bytes_max(records))
        oldest_forget(records);
    return true;
}

/* ---- The records of a vnode ---- */

/* The cursor has the index of a block in its upper half, and the index of a node in the lower. */

enum { CURSOR_BITS = 32 };
static_assert(sizeof(size_t) * 8 == 2 * CURSOR_BITS, "a cursor has room for both places");

bool shard_records_next_of(const struct shard_records *records, uint32_t vnode, uint64_t clock,
                           size_t *cursor, struct shard_record *ret_record)
{
    TORC_ASSERT(records->open == NULL);
    size_t at = *cursor & UINT32_MAX;
    for (size_t i = *cursor >> CURSOR_BITS; i < block_count(records); i++, at = 0) {
        const struct shard_record_block *block = block_at(records, i);
        if (block->last_time < clock && i >= records->heap_count)
            break;
        for (; block->last_time >= clock && at < block->count; at++) {
            if (block->nodes[at].vnode != vnode)
                continue;
            struct shard_record record = record_fields(block->bytes + block->nodes[at].at);
            if (record.last_time < clock)
                continue;
            *ret_record = record;
            *cursor = (i << CURSOR_BITS) + at + 1;
            return true;
        }
    }
    *cursor = block_count(records) << CURSOR_BITS;
    return false;
}

/* ---- Loading after a restart ---- */

/* Decodes the record at `cursor` of a stored block. Returns TORC_DAMAGED if it is not valid. */
static enum torc_status record_check(struct base_bytes value, size_t cursor,
                                     struct shard_record *ret_record)
{
    size_t rest = value.size - cursor;
    if (rest < RECORD_HEAD_SIZE)
        return TORC_DAMAGED;
    size_t answer_size = base_get_le32(value.data + cursor + 36);
    if (answer_size == 0 || answer_size > rest - RECORD_HEAD_SIZE)
        return TORC_DAMAGED;
    struct shard_record record = record_fields(value.data + cursor);
    struct wire_answer answer;
    if (wire_answer_read(record.answer, &answer) != TORC_OK ||
        answer.encoded.size != record.answer.size)
        return TORC_DAMAGED;
    *ret_record = record;
    return TORC_OK;
}

static enum torc_status block_check(struct base_bytes value)
{
    if (value.size < BLOCK_HEAD_SIZE || value.size > UINT32_MAX)
        return TORC_DAMAGED;
    if (value.data[0] > BLOCK_VERSION)
        return TORC_NEWER;
    uint32_t count = base_get_le32(value.data + 4);
    if (base_get_le32(value.data) != BLOCK_VERSION || count == 0)
        return TORC_DAMAGED;
    size_t cursor = BLOCK_HEAD_SIZE;
    for (uint32_t i = 0; i < count; i++) {
        struct shard_record record;
        enum torc_status status = record_check(value, cursor, &record);
        if (status != TORC_OK)
            return status;
        cursor += record_size(&record);
    }
    return cursor == value.size ? TORC_OK : TORC_DAMAGED;
}

enum torc_status shard_records_load(struct shard_records *records, uint64_t slot,
                                    struct base_bytes value)
{
    enum torc_status status = block_check(value);
    if (status != TORC_OK || TORC_MUTANT(RECORDS_NOT_LOADED))
        return status;
    uint32_t count = base_get_le32(value.data + 4);
    struct shard_record_block *block = block_new(records, count, value.size);
    memcpy(block->bytes, value.data, value.size);
    block->slot = slot;
    block->size = BLOCK_HEAD_SIZE;
    bytes_set(records, records->bytes + BLOCK_HEAD_SIZE);
    for (uint32_t i = 0; i < count; i++) {
        struct shard_record record = record_fields(block->bytes + block->size);
        block_add(records, block, &record);
    }
    TORC_ASSERT(block->size == value.size);
    heap_push(records, block);
    return TORC_OK;
}

void shard_records_check(const struct shard_records *records)
{
    uint64_t count = 0, bytes = 0;
    for (size_t i = 0; i < records->heap_count; i++) {
        const struct shard_record_block *block = records->heap[i];
        TORC_ASSERT(i == 0 || !block_before(block, records->heap[(i - 1) / 2]));
        TORC_ASSERT(block_check(base_bytes_of(block->bytes, block->size)) == TORC_OK);
        uint64_t last_time = 0;
        for (uint32_t k = 0; k < block->count; k++) {
            const struct shard_record_node *node = &block->nodes[k];
            TORC_ASSERT(node->hash == id_hash(block->bytes + node->at));
            TORC_ASSERT(table_has(records, node));
            struct shard_record record = record_fields(block->bytes + node->at);
            last_time = record.last_time > last_time ? record.last_time : last_time;
        }
        TORC_ASSERT(block->last_time == last_time);
        count += block->count;
        bytes += block->size;
    }
    TORC_ASSERT(records->open == NULL);
    TORC_ASSERT(count == records->count && bytes == records->bytes);
    bytes = 0;
    for (size_t i = records->expired_first; i < records->expired_end; i++) {
        count += records->expired[i]->count;
        bytes += memory_of(records->expired[i]);
    }
    TORC_ASSERT(count == records->table.count && bytes == records->expired_bytes);
}
