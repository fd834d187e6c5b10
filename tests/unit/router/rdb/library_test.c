#include "router/rdb/library.h"

#include <criterion/criterion.h>

static size_t count_of(struct base_bytes libraries, enum rdb_status status)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    struct rdb_input input = rdb_libraries_input(libraries);
    size_t count = 0;
    for (; rdb_library_next(&input, &text); count++)
        cr_assert(base_bytes_equal(base_builder_bytes(&text), base_bytes_text("xyz")));
    cr_assert_eq(input.status, status);
    base_builder_fini(&text);
    return count;
}

/* Clusters store this form. */
Test(rdb_library, is_a_code_and_a_string)
{
    struct base_builder out = base_builder_empty(base_allocator_system());
    rdb_library_write(&out, base_bytes_text("xyz"));
    cr_assert(base_bytes_equal(base_builder_bytes(&out), base_bytes_text("\xf5\3xyz")));
    base_builder_fini(&out);
    cr_assert_eq(count_of(base_bytes_text("\xf5\3xyz\xf5\3xyz"), RDB_OK), 2);
}

Test(rdb_library, other_bytes_are_a_failure)
{
    cr_assert_eq(count_of(base_bytes_text("\xf5\3xyz\xf6\3xyz"), RDB_MALFORMED), 1);
    cr_assert_eq(count_of(base_bytes_text("\xf5\3xy"), RDB_MALFORMED), 0);
}
