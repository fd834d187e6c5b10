/* Reads any bytes as a log entry about a vnode that moves. Such entries come from leaders of other
 * groups. An accepted entry must encode to the same bytes. */
#include <stdint.h>
#include <string.h>

#include "lib/base/assert.h"
#include "shard/move/entry.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_rows(struct base_bytes rows, uint8_t *again)
{
    struct move_row row;
    size_t cursor = 0, written = 0;
    while (move_row_next(rows, &cursor, &row)) {
        TORC_ASSERT(row.key.size > 0);
        TORC_ASSERT(row.present == (row.version > 0));
        move_row_write(&row, again + written);
        written += move_row_size(&row);
        TORC_ASSERT(written == cursor);
    }
    TORC_ASSERT(cursor == rows.size);
    TORC_ASSERT(cursor == 0 || memcmp(again, rows.data, cursor) == 0);
}

static void check_records(struct base_bytes records, uint8_t *again)
{
    struct move_record record;
    size_t cursor = 0, written = 0;
    while (move_record_next(records, &cursor, &record)) {
        TORC_ASSERT(record.answer.size > 0);
        move_record_write(&record, again + written);
        written += move_record_size(&record);
        TORC_ASSERT(written == cursor);
    }
    TORC_ASSERT(cursor == records.size);
    TORC_ASSERT(cursor == 0 || memcmp(again, records.data, cursor) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t again[1 << 16];
    struct move_entry entry;
    if (size > sizeof(again) || move_entry_read(base_bytes_of(data, size), &entry) != TORC_OK)
        return 0;
    check_rows(entry.rows, again);
    check_records(entry.records, again);
    TORC_ASSERT(move_entry_size(&entry) == size);
    move_entry_write(&entry, again);
    TORC_ASSERT(memcmp(again, data, size) == 0);
    return 0;
}
