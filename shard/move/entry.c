#include "shard/move/entry.h"

#include <string.h>

#include "lib/base/assert.h"

enum { SENDER_SIZE = 16 };

/* The parts that an entry may have after its head, in this order. */
enum parts {
    PART_SENDER = 1,
    PART_NUMBER = 2,
    PART_CLOCKS = 4,
    PART_TO = 8,
    PART_ROWS = 16,
    PART_RECORDS = 32,
};

static unsigned parts_of(enum move_entry_kind kind)
{
    switch (kind) {
    case MOVE_ENTRY_CHUNK:
        return PART_NUMBER | PART_ROWS;
    case MOVE_ENTRY_FINAL:
        return PART_SENDER | PART_NUMBER | PART_ROWS | PART_RECORDS;
    case MOVE_ENTRY_ACTIVATE:
        return PART_SENDER | PART_NUMBER | PART_CLOCKS;
    case MOVE_ENTRY_SEAL:
        return PART_TO | PART_ROWS;
    case MOVE_ENTRY_GIVE_UP:
    case MOVE_ENTRY_ACTIVATED:
    case MOVE_ENTRY_REFUSED:
    case MOVE_ENTRY_DELETE:
        break;
    }
    return 0;
}

/* Returns the offset of the rows. */
static size_t numbers_end(unsigned parts)
{
    size_t size = MOVE_ENTRY_HEAD_SIZE;
    size += (parts & PART_SENDER) != 0 ? (size_t)SENDER_SIZE : 0;
    size += (parts & PART_NUMBER) != 0 ? 8 : 0;
    size += (parts & PART_CLOCKS) != 0 ? 16 : 0;
    size += (parts & PART_TO) != 0 ? 4 : 0;
    size += (parts & PART_ROWS) != 0 ? 4 : 0;
    size += (parts & PART_RECORDS) != 0 ? 4 : 0;
    return size;
}

/* ---- The name of a copy ---- */

static void generation_write(struct base_generation generation, uint8_t at[SENDER_SIZE])
{
    base_put_le64(at, generation.round);
    base_put_le32(at + 8, generation.node);
    base_put_le32(at + 12, generation.incarnation);
}

static struct base_generation generation_read(const uint8_t at[SENDER_SIZE])
{
    return (struct base_generation){base_get_le64(at), base_get_le32(at + 8),
                                    base_get_le32(at + 12)};
}

void move_copy_write(const struct move_copy *copy, uint8_t at[MOVE_COPY_SIZE])
{
    base_put_le64(at, copy->order);
    base_put_le64(at + 8, copy->epoch);
    generation_write(copy->generation, at + 16);
    base_put_le64(at + 32, copy->number);
}

enum torc_status move_copy_read(const uint8_t at[MOVE_COPY_SIZE], struct move_copy *ret_copy)
{
    struct move_copy copy = {
        .order = base_get_le64(at),
        .epoch = base_get_le64(at + 8),
        .generation = generation_read(at + 16),
        .number = base_get_le64(at + 32),
    };
    /* Orders are even. If a copy is refused, its source owns the vnode again, at the odd epoch
     * after the order. */
    if (copy.order == 0 || copy.order % 2 != 0 || copy.epoch == 0 || copy.number == 0 ||
        base_generation_is_none(copy.generation))
        return TORC_MALFORMED;
    *ret_copy = copy;
    return TORC_OK;
}

/* ---- Writing ---- */

size_t move_entry_size(const struct move_entry *entry)
{
    unsigned parts = parts_of(entry->kind);
    TORC_ASSERT((parts & PART_ROWS) != 0 || entry->rows.size == 0);
    TORC_ASSERT((parts & PART_RECORDS) != 0 || entry->records.size == 0);
    return numbers_end(parts) + entry->rows.size + entry->records.size;
}

static uint8_t *bytes_put(uint8_t *at, struct base_bytes bytes)
{
    if (bytes.size > 0 && bytes.data != at)
        memcpy(at, bytes.data, bytes.size);
    return at + bytes.size;
}

void move_entry_write(const struct move_entry *entry, uint8_t *at)
{
    unsigned parts = parts_of(entry->kind);
    TORC_ASSERT(entry->rows.size <= UINT32_MAX && entry->records.size <= UINT32_MAX);
    memset(at, 0, MOVE_ENTRY_HEAD_SIZE);
    at[0] = (uint8_t)entry->kind;
    base_put_le16(at + 2, entry->expired_ms);
    base_put_le32(at + 4, entry->vnode);
    move_copy_write(&entry->copy, at + 8);
    at += MOVE_ENTRY_HEAD_SIZE;
    if ((parts & PART_SENDER) != 0) {
        generation_write(entry->sender, at);
        at += SENDER_SIZE;
    }
    if ((parts & PART_NUMBER) != 0) {
        base_put_le64(at, entry->number);
        at += 8;
    }
    if ((parts & PART_CLOCKS) != 0) {
        base_put_le64(at, entry->clock);
        base_put_le64(at + 8, entry->deleted);
        at += 16;
    }
    if ((parts & PART_TO) != 0) {
        base_put_le32(at, entry->to);
        at += 4;
    }
    if ((parts & PART_ROWS) != 0) {
        base_put_le32(at, (uint32_t)entry->rows.size);
        at += 4;
    }
    if ((parts & PART_RECORDS) != 0) {
        base_put_le32(at, (uint32_t)entry->records.size);
        at += 4;
    }
    bytes_put(bytes_put(at, entry->rows), entry->records);
}

/* ---- Reading ---- */

/* Reads the numbers after the head. The caller has checked that all of them are there. */
static void numbers_read(unsigned parts, const uint8_t *at, struct move_entry *entry)
{
    if ((parts & PART_SENDER) != 0) {
        entry->sender = generation_read(at);
        at += SENDER_SIZE;
    }
    if ((parts & PART_NUMBER) != 0) {
        entry->number = base_get_le64(at);
        at += 8;
    }
    if ((parts & PART_CLOCKS) != 0) {
        entry->clock = base_get_le64(at);
        entry->deleted = base_get_le64(at + 8);
        at += 16;
    }
    if ((parts & PART_TO) != 0) {
        entry->to = base_get_le32(at);
        at += 4;
    }
    if ((parts & PART_ROWS) != 0) {
        entry->rows.size = base_get_le32(at);
        at += 4;
    }
    if ((parts & PART_RECORDS) != 0)
        entry->records.size = base_get_le32(at);
}

static bool numbers_fit(unsigned parts, const struct move_entry *entry)
{
    if ((parts & PART_SENDER) != 0 ? base_generation_is_none(entry->sender)
                                   : entry->expired_ms != 0)
        return false;
    if ((parts & PART_NUMBER) != 0 && entry->number == UINT64_MAX)
        return false; /* No number can follow it. */
    if ((parts & PART_CLOCKS) != 0 && entry->deleted > entry->clock)
        return false;
    return (parts & PART_TO) == 0 || entry->to != 0;
}

static bool rows_fit(const struct move_entry *entry)
{
    struct move_row row;
    size_t cursor = 0;
    while (move_row_next(entry->rows, &cursor, &row)) {
        if (row.present && entry->kind == MOVE_ENTRY_SEAL)
            return false;
    }
    return cursor == entry->rows.size;
}

static bool records_fit(const struct move_entry *entry)
{
    struct move_record record;
    size_t cursor = 0;
    while (move_record_next(entry->records, &cursor, &record))
        continue;
    return cursor == entry->records.size;
}

/* Reads the head and the numbers, and finds the rows and records. */
static enum torc_status entry_split(struct base_bytes bytes, struct move_entry *ret_entry)
{
    static const uint8_t no_copy[MOVE_COPY_SIZE];
    if (bytes.size < MOVE_ENTRY_HEAD_SIZE || bytes.data[0] < MOVE_ENTRY_CHUNK ||
        bytes.data[0] > MOVE_ENTRY_DELETE || bytes.data[1] != 0)
        return TORC_MALFORMED;
    struct move_entry entry = {
        .kind = (enum move_entry_kind)bytes.data[0],
        .expired_ms = base_get_le16(bytes.data + 2),
        .vnode = base_get_le32(bytes.data + 4),
    };
    unsigned parts = parts_of(entry.kind);
    size_t at = numbers_end(parts);
    if (bytes.size < at)
        return TORC_MALFORMED;
    if (entry.kind == MOVE_ENTRY_DELETE ? memcmp(bytes.data + 8, no_copy, sizeof(no_copy)) != 0
                                        : move_copy_read(bytes.data + 8, &entry.copy) != TORC_OK)
        return TORC_MALFORMED;
    numbers_read(parts, bytes.data + MOVE_ENTRY_HEAD_SIZE, &entry);
    if (!numbers_fit(parts, &entry) || entry.rows.size + entry.records.size != bytes.size - at)
        return TORC_MALFORMED;
    entry.rows.data = bytes.data + at;
    entry.records.data = entry.rows.data + entry.rows.size;
    *ret_entry = entry;
    return TORC_OK;
}

enum torc_status move_entry_read(struct base_bytes bytes, struct move_entry *ret_entry)
{
    struct move_entry entry;
    if (entry_split(bytes, &entry) != TORC_OK || !rows_fit(&entry) || !records_fit(&entry))
        return TORC_MALFORMED;
    *ret_entry = entry;
    return TORC_OK;
}

/* ---- Rows ---- */

size_t move_row_size(const struct move_row *row)
{
    return MOVE_ROW_HEAD_SIZE + row->key.size + (row->present ? row->value.size : 0);
}

void move_row_write(const struct move_row *row, uint8_t *at)
{
    TORC_ASSERT(row->key.size > 0 && row->key.size <= UINT16_MAX);
    TORC_ASSERT(!row->present || row->value.size <= UINT32_MAX);
    memset(at, 0, MOVE_ROW_HEAD_SIZE);
    at[0] = row->present;
    base_put_le16(at + 2, (uint16_t)row->key.size);
    if (row->present) {
        at[1] = row->is_head;
        base_put_le32(at + 4, (uint32_t)row->value.size);
        base_put_le64(at + 8, row->version);
        base_put_le64(at + 16, row->expiry_ms);
    }
    uint8_t *value = bytes_put(at + MOVE_ROW_HEAD_SIZE, row->key);
    if (row->present)
        bytes_put(value, row->value);
}

bool move_row_next(struct base_bytes rows, size_t *cursor, struct move_row *ret_row)
{
    size_t rest = rows.size - *cursor;
    if (rest < MOVE_ROW_HEAD_SIZE)
        return false;
    const uint8_t *at = rows.data + *cursor;
    size_t key_size = base_get_le16(at + 2), value_size = base_get_le32(at + 4);
    struct move_row row = {
        .key = base_bytes_of(at + MOVE_ROW_HEAD_SIZE, key_size),
        .present = at[0] == 1,
        .is_head = at[1] == 1,
        .version = base_get_le64(at + 8),
        .expiry_ms = base_get_le64(at + 16),
        .value = base_bytes_of(at + MOVE_ROW_HEAD_SIZE + key_size, value_size),
    };
    rest -= MOVE_ROW_HEAD_SIZE;
    if (at[0] > 1 || at[1] > at[0] || key_size == 0 || key_size > rest ||
        value_size > rest - key_size || row.expiry_ms > INT64_MAX ||
        row.present != (row.version != 0) ||
        (!row.present && (row.expiry_ms != 0 || value_size != 0)))
        return false;
    *ret_row = row;
    *cursor += MOVE_ROW_HEAD_SIZE + key_size + value_size;
    return true;
}

/* ---- Records ---- */

size_t move_record_size(const struct move_record *record)
{
    return MOVE_RECORD_HEAD_SIZE + record->answer.size;
}

void move_record_write(const struct move_record *record, uint8_t *at)
{
    TORC_ASSERT(record->answer.size > 0 && record->answer.size <= UINT32_MAX);
    base_put_le64(at, record->client_high);
    base_put_le64(at + 8, record->client_low);
    base_put_le64(at + 16, record->number);
    base_put_le64(at + 24, record->last_time);
    base_put_le32(at + 32, (uint32_t)record->answer.size);
    bytes_put(at + MOVE_RECORD_HEAD_SIZE, record->answer);
}

bool move_record_next(struct base_bytes records, size_t *cursor, struct move_record *ret_record)
{
    size_t rest = records.size - *cursor;
    if (rest < MOVE_RECORD_HEAD_SIZE)
        return false;
    const uint8_t *at = records.data + *cursor;
    size_t answer_size = base_get_le32(at + 32);
    if (answer_size == 0 || answer_size > rest - MOVE_RECORD_HEAD_SIZE)
        return false;
    *ret_record = (struct move_record){
        .client_high = base_get_le64(at),
        .client_low = base_get_le64(at + 8),
        .number = base_get_le64(at + 16),
        .last_time = base_get_le64(at + 24),
        .answer = base_bytes_of(at + MOVE_RECORD_HEAD_SIZE, answer_size),
    };
    *cursor += MOVE_RECORD_HEAD_SIZE + answer_size;
    return true;
}
