#include "admin/data/history/check/bookmark.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_bookmark, .init = fixture_start, .fini = fixture_finish);

Test(admin_bookmark, only_an_intact_bookmark_of_these_points_counts)
{
    const struct admin_bookmark stored = {{1, 2, 3}, {4, 5, 6, 7, 2, 3}};
    const struct admin_history_head head = {.history = 7, .number = 5, .time_ms = 3};
    const struct admin_history_head others[] = {{.history = 8, .number = 5, .time_ms = 3},
                                                {.history = 7, .number = 4, .time_ms = 3},
                                                {.history = 7, .number = 5, .time_ms = 2}};
    archive_begin(1, 0);
    cr_assert(admin_bookmark_put(model.objects, &head, stored));
    const struct admin_bookmark found = admin_bookmark_get(model.objects, &head);
    cr_assert_arr_eq(&found, &stored, sizeof(stored));
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        cr_assert_eq(admin_bookmark_get(model.objects, &others[i]).round.reached, 0);
    cr_assert_eq(admin_objects_put(model.objects, ADMIN_HISTORY_BOOKMARK, base_bytes_text("short")),
                 ADMIN_OBJECTS_OK);
    cr_assert_eq(admin_bookmark_get(model.objects, &head).round.reached, 0);
}
