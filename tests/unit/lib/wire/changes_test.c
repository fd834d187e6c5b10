#include "lib/wire/changes.h"

#include <criterion/criterion.h>

Test(changes, the_bytes_of_a_key)
{
    struct base_builder list = base_builder_empty(base_allocator_system());
    struct wire_change change = {WIRE_CHANGE_EXPIRED, 3, base_bytes_text("ab"), 0, 0};
    wire_change_append(&list, &change);
    struct base_bytes rest = base_builder_bytes(&list);
    cr_assert(base_bytes_equal(rest, base_bytes_of("\2\3\2\0ab", 6)));
    cr_assert(wire_change_next(&rest, &change) && change.database == 3 && change.name.size == 2);
    cr_assert(!wire_change_next(&rest, &change));
    base_builder_fini(&list);
}

Test(changes, bytes_that_are_no_change_invalidate_everything)
{
    const struct base_bytes wrong[] = {base_bytes_of("\1\0", 2), base_bytes_of("\1\0\5\0ab", 6),
                                       base_bytes_of("\77\0\0\0", 4),
                                       base_bytes_of("\4\0\1\0a", 5)};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        struct base_bytes rest = wrong[i];
        struct wire_change change;
        cr_assert(wire_change_next(&rest, &change) && change.kind == WIRE_CHANGE_ALL, "case %zu",
                  i);
        cr_assert(!wire_change_next(&rest, &change));
    }
}
