/* Reads any bytes as the head of a key journal, and as its stream. What decodes must encode to the same bytes. */
#include "shard/machine/format/journal.h"

#include <string.h>

#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void head_check(struct base_bytes bytes)
{
    uint8_t again[SHARD_JOURNAL_SPAN_SIZE];
    struct shard_journal_span span;
    struct base_bytes open;
    if (shard_journal_head_read(bytes, &span, &open) != TORC_OK)
        return;
    TORC_ASSERT(shard_journal_head_write(again, &span) == bytes.size);
    TORC_ASSERT(memcmp(again, bytes.data, sizeof(again)) == 0);
    TORC_ASSERT(open.data + open.size <= bytes.data + bytes.size);
    TORC_ASSERT(shard_journal_size(&span) <= span.end);
}

/* A reader that lacks the last byte of a record must wait for it. */
static void stream_check(struct base_bytes bytes)
{
    static uint8_t again[SHARD_JOURNAL_RECORD_SIZE_MAX];
    struct shard_journal_record record;
    for (size_t at = 0, cursor = 0; shard_journal_record_next(bytes, &cursor, &record) == TORC_OK;
         at = cursor) {
        TORC_ASSERT(cursor > at && cursor <= bytes.size);
        shard_journal_record_write(again, &record);
        TORC_ASSERT(memcmp(again, bytes.data + at, cursor - at) == 0);
        TORC_ASSERT(shard_journal_record_next(base_bytes_of(bytes.data, cursor - 1), &at,
                                              &record) == TORC_NOT_FOUND);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    head_check(base_bytes_of(data, size));
    stream_check(base_bytes_of(data, size));
    return 0;
}
