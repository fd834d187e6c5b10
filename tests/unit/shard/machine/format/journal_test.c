#include "shard/machine/format/journal.h"

#include <criterion/criterion.h>

enum { ID = 77, ROW = SHARD_JOURNAL_ROW_SIZE };

static enum torc_status reread(struct shard_journal_span span, struct base_bytes *ret_open)
{
    static uint8_t head[SHARD_JOURNAL_HEAD_SIZE];
    struct shard_journal_span read;
    size_t size = shard_journal_head_write(head, &span);
    enum torc_status status = shard_journal_head_read(base_bytes_of(head, size), &read, ret_open);
    if (status == TORC_OK)
        cr_assert_arr_eq(&read, &span, sizeof(span));
    return status;
}

Test(journal_format, the_positions_of_a_head_must_be_in_order)
{
    struct base_bytes open;
    cr_assert_eq(reread((struct shard_journal_span){ID, ROW, ROW + 5, 1}, &open), TORC_OK);
    cr_assert_eq(open.size, 5);
    cr_assert_eq(reread((struct shard_journal_span){0, ROW, ROW, 0}, &open), TORC_OK);
    cr_assert_eq(reread((struct shard_journal_span){ID, ROW, 5, 0}, &open), TORC_DAMAGED);
    cr_assert_eq(reread((struct shard_journal_span){ID, 0, ROW, 1}, &open), TORC_DAMAGED);
    cr_assert_eq(reread((struct shard_journal_span){0, 5, 5, 0}, &open), TORC_DAMAGED);
}

/* A position beyond the end is from before a recovery. */
Test(journal_format, a_span_covers_only_its_own_positions)
{
    const struct shard_journal_span span = {ID, ROW, ROW + 5, 0};
    cr_assert(shard_journal_covers(&span, ID, ROW) && shard_journal_covers(&span, ID, ROW + 5));
    cr_assert_not(shard_journal_covers(&span, ID, ROW - 1));
    cr_assert_not(shard_journal_covers(&span, ID, ROW + 6));
    cr_assert_not(shard_journal_covers(&span, ID + 1, ROW));
}

/* Stored journals have these bytes. A record that is cut off is not damaged: its rest is in the next row. */
Test(journal_format, a_record_has_fixed_bytes)
{
    uint8_t bytes[] = {1, 0, 1, 9, 0, 0, 0, 0, 0, 0, 0, 'k'}, written[sizeof(bytes)];
    struct shard_journal_record record;
    size_t cursor = 0;
    for (size_t size = 0; size < sizeof(bytes); size++)
        cr_assert_eq(shard_journal_record_next(base_bytes_of(bytes, size), &cursor, &record),
                     TORC_NOT_FOUND);
    const struct base_bytes whole = base_bytes_of(bytes, sizeof(bytes));
    cr_assert_eq(shard_journal_record_next(whole, &cursor, &record), TORC_OK);
    cr_assert(cursor == sizeof(bytes) && record.replaced.rows == 1 && record.replaced.hash == 9);
    shard_journal_record_write(written, &record);
    cr_assert_arr_eq(written, bytes, sizeof(bytes));
    bytes[2] = 0; /* A hash without a row. */
    cursor = 0;
    cr_assert_eq(shard_journal_record_next(whole, &cursor, &record), TORC_DAMAGED);
}
