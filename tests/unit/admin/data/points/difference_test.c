#include "admin/data/points/difference.h"

#include <criterion/criterion.h>

/* Numbers rise, fall and wrap; shards come and go; the users become none. A shorter difference is refused. */
Test(admin_history_difference, any_step_is_applied_exactly)
{
    const struct admin_history_journal old[] = {{1, 5}, {3, UINT64_MAX}, {4, 1}},
                                       new[] = {{2, 0}, {3, 2}};
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    struct admin_history_state before, after, read;
    admin_history_state_init(&before, bytes.allocator);
    admin_history_state_init(&after, bytes.allocator);
    admin_history_state_init(&read, bytes.allocator);
    admin_history_state_begin(&before, 3);
    admin_history_state_begin(&after, 3);
    before.vnodes[0] = (struct admin_history_vnode){.rows = 7, .key_hash = UINT64_MAX};
    after.vnodes[7] = (struct admin_history_vnode){.epoch = 1, .page_hash = UINT64_C(1) << 63};
    admin_history_state_set_journals(&before, old, 3);
    admin_history_state_set_journals(&after, new, 2);
    base_builder_text(&before.users, "users");
    admin_history_difference_write(&before, &after, &bytes);
    for (size_t size = 0; size <= bytes.size; size++) {
        admin_history_state_copy(&read, &before);
        cr_assert_eq(admin_history_difference_apply(&read, base_bytes_of(bytes.data, size)),
                     size == bytes.size);
    }
    cr_assert_arr_eq(read.vnodes, after.vnodes, 8 * sizeof(*read.vnodes));
    cr_assert(read.journal_count == 2 && read.users.size == 0);
    cr_assert_arr_eq(read.journals, new, sizeof(new));
    admin_history_state_fini(&before);
    admin_history_state_fini(&after);
    admin_history_state_fini(&read);
    base_builder_fini(&bytes);
}
