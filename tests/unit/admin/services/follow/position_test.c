#include "admin/services/follow/position.h"

#include <criterion/criterion.h>

/* A row reads back whole, and no shorter or longer one is accepted. */
Test(position, reads_only_what_was_written)
{
    const struct admin_follow_position written = {
        ADMIN_FOLLOW_APPLYING, 1, 7, 2, 3, 4, 5, 6, "id", "::1", "mover", 6379, true};
    struct admin_follow_position read;
    struct base_builder row = base_builder_empty(base_allocator_system());
    admin_follow_position_write(&written, &row);
    cr_assert(admin_follow_position_read(base_builder_bytes(&row), &read));
    cr_assert(read.stage == written.stage && read.spool_id == 1 && read.recovery == 7 &&
              read.offset == 2 && read.database == 3 && read.swaps == 4 && read.other_rows == 5 &&
              read.unix_ms == 6 && read.port == 6379 && read.has_tls);
    cr_assert_str_eq(read.replication_id, "id");
    cr_assert_str_eq(read.host, "::1");
    cr_assert_str_eq(read.user, "mover");
    *base_builder_grow(&row, 1) = 0;
    for (size_t size = 0; size <= row.size; size++)
        cr_assert_eq(admin_follow_position_read(base_bytes_of(row.data, size), &read),
                     size == row.size - 1);
    base_builder_fini(&row);
}
