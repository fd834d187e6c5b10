#include "router/command/all_keys/walk.h"

#include <criterion/criterion.h>

/* tests/golden/router/all_keys.txt and keys.txt test whole commands. */

static void append_row(struct base_builder *rows, uint64_t token, const char *key)
{
    struct base_bytes bytes = base_bytes_text(key);
    base_put_le64(base_builder_grow(rows, 8), token);
    base_put_le16(base_builder_grow(rows, 2), (uint16_t)bytes.size);
    base_builder_append(rows, bytes);
}

/* Reading stops at an incomplete row, which a faulty node could send. */
Test(walk, rows_are_read_one_by_one)
{
    struct base_builder rows = base_builder_empty(base_allocator_system());
    struct base_bytes key;
    uint64_t token;
    size_t at = 0;
    append_row(&rows, 7, "a");
    append_row(&rows, 8, "<torc:empty>");
    append_row(&rows, 9, "cut");
    struct base_bytes bytes = base_bytes_of(rows.data, rows.size - 1);
    cr_assert(router_walk_row(bytes, &at, &token, &key));
    cr_assert(token == 7 && base_bytes_equal(key, base_bytes_text("a")));
    cr_assert(router_walk_row(bytes, &at, &token, &key));
    cr_assert(token == 8 && key.size == 0, "the empty key has its stored name");
    cr_assert_not(router_walk_row(bytes, &at, &token, &key));
    base_builder_fini(&rows);
}

/* A key must be below the bound of the step, and match the pattern. */
Test(walk, some_keys_are_left_out)
{
    struct router_walk walk = {.pattern = base_builder_empty(base_allocator_system())};
    struct base_bytes key = base_bytes_text("abc");
    cr_assert(router_walk_is_wanted(&walk, UINT64_MAX, key));
    walk.bounded = true;
    walk.bound = 10;
    cr_assert(router_walk_is_wanted(&walk, 9, key));
    cr_assert_not(router_walk_is_wanted(&walk, 10, key));
    walk.matching = true;
    base_builder_text(&walk.pattern, "a*");
    cr_assert(router_walk_is_wanted(&walk, 9, key));
    cr_assert_not(router_walk_is_wanted(&walk, 9, base_bytes_text("b")));
    base_builder_fini(&walk.pattern);
}
