#include "admin/data/points/stream.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/history/model.h"

/* Objects may end inside a row's head, and a row may span many. */
Test(admin_history_stream, rows_survive_objects_of_any_size)
{
    for (size_t size = 1; size < 60; size++) {
        struct admin_history_packer packer;
        struct admin_history_unpacker unpacker;
        struct admin_history_object object;
        struct base_bytes part;
        struct model_row made;
        struct move_row row;
        uint64_t version = 0;
        admin_history_packer_init(&packer, base_allocator_system(), 1, 1, 0);
        admin_history_unpacker_init(&unpacker, base_allocator_system());
        packer.object_size = size;
        for (unsigned i = 0; i < 12; i++) {
            model_row_make(i, i, &made);
            admin_history_packer_add(&packer, &made.row);
            while (admin_history_packer_take(&packer, i < 11 ? size : 0, &object, &part)) {
                cr_assert(part.size <= size && admin_history_object_matches(&object, part));
                admin_history_unpacker_feed(&unpacker, part);
                while (admin_history_unpacker_next(&unpacker, &row) == TORC_OK)
                    cr_assert_eq(model_row_check(&row), version++);
            }
        }
        cr_assert(version == 12 && admin_history_unpacker_is_between_rows(&unpacker));
        cr_assert(packer.changed_keys == 12 && packer.deleted_keys == 1);
        admin_history_unpacker_fini(&unpacker);
        admin_history_packer_fini(&packer);
    }
}
