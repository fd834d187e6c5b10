#include "admin/services/standby/position.h"

#include <criterion/criterion.h>

/* Shards store these bytes, so they never change. */
static const char stored[] = "\1\3"
                             "source's id 0123"
                             "\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0"
                             "\5\0\0\0\0\0\0\0\6\0\0\0\0\0\0\0\7\0\0\0\0\0\0\0\10\0\0\0\0\0\0\0"
                             "\11\0\0\0\0\0\0\0\12\0\0\0\0\0\0\0\13\0\0\0\0\0\0\0\14\0\0\0\0\0\0\0"
                             "/archive\0/spool";

Test(standby_position, the_stored_form_stays)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    struct admin_position position;
    cr_assert_eq(admin_position_read(base_bytes_of(stored, sizeof(stored)), &position), TORC_OK);
    const uint64_t numbers[] = {
        position.base.number,    position.base.time_ms, position.target.number + 2,
        position.target.time_ms, position.origin,       position.last_image,
        position.layout,         position.checksum,     position.clock,
        position.recovery,       position.interval_ms,  position.users};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
        cr_assert_eq(numbers[i], i + 1);
    cr_assert(position.is_reached && position.keeps_users);
    cr_assert_str_eq(position.spool, "/spool");
    admin_position_write(&position, &bytes);
    cr_assert(base_bytes_equal(base_builder_bytes(&bytes), base_bytes_of(stored, sizeof(stored))));
    base_builder_fini(&bytes);
}

Test(standby_position, damage_and_later_formats_are_told_apart)
{
    char bytes[sizeof(stored)];
    struct admin_position position;
    for (size_t size = 0; size < sizeof(stored); size++)
        cr_assert_eq(admin_position_read(base_bytes_of(stored, size), &position), TORC_DAMAGED);
    memcpy(bytes, stored, sizeof(bytes));
    bytes[sizeof(bytes) - 2] = '\033'; /* It would reach a terminal. */
    cr_assert_eq(admin_position_read(base_bytes_of(bytes, sizeof(bytes)), &position), TORC_DAMAGED);
    bytes[0]++;
    cr_assert_eq(admin_position_read(base_bytes_of(bytes, sizeof(bytes)), &position), TORC_NEWER);
}
