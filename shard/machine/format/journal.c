#include "shard/machine/format/journal.h"

#include <string.h>

#include "lib/base/assert.h"

/* No journal gets so long, and the bound keeps sums of positions from wrapping around. */
#define POSITION_MAX (UINT64_C(1) << 62)

struct base_bytes shard_journal_head_key(uint8_t at[SHARD_KEY_STATE_SIZE], uint32_t group)
{
    shard_key_space_write(at, 'g', group);
    at[SHARD_KEY_SPACE_SIZE] = SHARD_JOURNAL_HEAD_LETTER;
    return base_bytes_of(at, SHARD_KEY_STATE_SIZE);
}

struct base_bytes shard_journal_row_key(uint8_t at[SHARD_JOURNAL_ROW_KEY_SIZE], uint32_t group,
                                        uint64_t row)
{
    shard_key_space_write(at, 'g', group);
    at[SHARD_KEY_SPACE_SIZE] = SHARD_JOURNAL_ROW_LETTER;
    base_put_be64(at + SHARD_KEY_STATE_SIZE, row);
    return base_bytes_of(at, SHARD_JOURNAL_ROW_KEY_SIZE);
}

/* The open row always has its full size: a batch would need new memory for a value that grows. */
static size_t head_size(const struct shard_journal_span *span)
{
    return span->history != 0 ? SHARD_JOURNAL_HEAD_SIZE : SHARD_JOURNAL_SPAN_SIZE;
}

static bool span_fits(const struct shard_journal_span *span)
{
    return span->end <= POSITION_MAX && span->first <= span->end &&
           span->oldest_row <= span->first / SHARD_JOURNAL_ROW_SIZE &&
           (span->history != 0 ||
            (span->first == span->end && span->end % SHARD_JOURNAL_ROW_SIZE == 0));
}

size_t shard_journal_head_write(uint8_t at[SHARD_JOURNAL_SPAN_SIZE],
                                const struct shard_journal_span *span)
{
    base_put_le64(at, SHARD_STATE_VERSION);
    base_put_le64(at + 8, span->history);
    base_put_le64(at + 16, span->first);
    base_put_le64(at + 24, span->end);
    base_put_le64(at + 32, span->oldest_row);
    return head_size(span);
}

enum torc_status shard_journal_head_read(struct base_bytes value,
                                         struct shard_journal_span *ret_span,
                                         struct base_bytes *ret_open)
{
    const uint8_t *at = value.data;
    if (value.size > 0 && at[0] > SHARD_STATE_VERSION)
        return TORC_NEWER;
    if (value.size < SHARD_JOURNAL_SPAN_SIZE || base_get_le64(at) != SHARD_STATE_VERSION)
        return TORC_DAMAGED;
    const struct shard_journal_span span = {.history = base_get_le64(at + 8),
                                            .first = base_get_le64(at + 16),
                                            .end = base_get_le64(at + 24),
                                            .oldest_row = base_get_le64(at + 32)};
    if (!span_fits(&span) || value.size != head_size(&span))
        return TORC_DAMAGED;
    *ret_span = span;
    *ret_open = base_bytes_of(at + SHARD_JOURNAL_SPAN_SIZE, span.end % SHARD_JOURNAL_ROW_SIZE);
    return TORC_OK;
}

void shard_journal_record_write(uint8_t *at, const struct shard_journal_record *record)
{
    TORC_ASSERT(record->name.size > 0 && record->name.size <= UINT16_MAX);
    TORC_ASSERT(record->replaced.rows <= 1);
    base_put_le16(at, (uint16_t)record->name.size);
    at[2] = (uint8_t)record->replaced.rows;
    base_put_le64(at + 3, record->replaced.hash);
    memcpy(at + SHARD_JOURNAL_RECORD_HEAD_SIZE, record->name.data, record->name.size);
}

enum torc_status shard_journal_record_next(struct base_bytes bytes, size_t *cursor,
                                           struct shard_journal_record *ret_record)
{
    TORC_ASSERT(*cursor <= bytes.size);
    size_t left = bytes.size - *cursor;
    if (left < SHARD_JOURNAL_RECORD_HEAD_SIZE)
        return TORC_NOT_FOUND;
    const uint8_t *at = bytes.data + *cursor;
    const struct shard_journal_record record = {
        .name = base_bytes_of(at + SHARD_JOURNAL_RECORD_HEAD_SIZE, base_get_le16(at)),
        .replaced = {.rows = at[2], .hash = base_get_le64(at + 3)}};
    if (record.name.size == 0 || record.replaced.rows > 1 ||
        (record.replaced.rows == 0 && record.replaced.hash != 0))
        return TORC_DAMAGED;
    if (record.name.size > left - SHARD_JOURNAL_RECORD_HEAD_SIZE)
        return TORC_NOT_FOUND;
    *cursor += SHARD_JOURNAL_RECORD_HEAD_SIZE + record.name.size;
    *ret_record = record;
    return TORC_OK;
}
