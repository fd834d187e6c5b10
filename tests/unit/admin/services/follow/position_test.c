#include "admin/services/follow/position.h"

#include <string.h>

#include <criterion/criterion.h>

static struct admin_follow_position found;

/* A row reads back whole, and no shorter or longer one is accepted. */
Test(position, reads_only_what_was_written)
{
    static const struct admin_follow_position written = {
        .count = 2,
        .streams = {{.stage = ADMIN_FOLLOW_CLAIMED},
                    {ADMIN_FOLLOW_APPLYING, 1, {"::1", 6379}, 2, 3, "id"}},
        .layout_checksum = 9,
        .exclusions = {3, "kx"},
        .has_excluded_keys = true,
        .suspects = {1, 3, {0, 1, 'a'}},
        .recovery = 7,
        .kept_keys = 8,
        .swaps = 4,
        .other_rows = 5,
        .unix_ms = 6,
        .host = "old",
        .user = "mover",
        .has_tls = true};
    struct base_builder row = base_builder_empty(base_allocator_system()), again = row;
    admin_follow_position_write(&written, &row);
    cr_assert(admin_follow_position_read(base_builder_bytes(&row), &found));
    admin_follow_position_write(&found, &again);
    cr_assert(base_bytes_equal(base_builder_bytes(&row), base_builder_bytes(&again)));
    cr_assert(found.streams[1].offset == 2 && found.kept_keys == 8 && found.has_excluded_keys);
    cr_assert(admin_suspects_have(&found.suspects, 0, base_bytes_text("a")));
    *base_builder_grow(&row, 1) = 0;
    for (size_t size = 0; size <= row.size; size++)
        cr_assert_eq(admin_follow_position_read(base_bytes_of(row.data, size), &found),
                     size == row.size - 1);
    base_builder_fini(&row);
    base_builder_fini(&again);
}

Test(position, reads_the_row_of_version_0_20_0)
{
    static const char row[] =
        "\1\3\1\xeb\x18\3\0\0\0\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0"
        "\5\0\0\0\0\0\0\0\6\0\0\0\0\0\0\0\7\0\0\0id\0::1\0mover";
    const struct admin_follow_stream *stream = &found.streams[0];
    cr_assert(admin_follow_position_read(base_bytes_of(row, sizeof(row)), &found));
    cr_assert(found.count == 1 && stream->stage == ADMIN_FOLLOW_APPLYING && stream->spool_id == 1 &&
              found.recovery == 7 && stream->offset == 2 && stream->database == 3 &&
              found.swaps == 4 && found.other_rows == 5 && found.unix_ms == 6 &&
              stream->server.port == 6379 && found.has_tls && found.lacks_suspects);
    cr_assert_str_eq(stream->replication_id, "id");
    cr_assert_str_eq(stream->server.host, "::1");
    cr_assert_str_eq(found.user, "mover");
}
