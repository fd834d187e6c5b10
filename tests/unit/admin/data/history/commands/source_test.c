#include "admin/data/history/commands/source.h"

#include <criterion/criterion.h>

#include "admin/cli/report.h"
#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_source, .init = fixture_start, .fini = fixture_finish);

/* Returns 0 if the moment is refused. */
static uint64_t chosen(const char *text)
{
    struct admin_history_source source = {
        .location = "a", .word = (char[]){"a"}, .reader = reader, .span = span_get()};
    struct admin_history_moment moment;
    struct admin_history_head head;
    cr_assert_eq(admin_history_at_read(text, 0, &moment), 0);
    return admin_history_choose(&source, &moment, &head) == 0 ? head.number : 0;
}

/* Points 3, 4 and 7 are complete. */
Test(admin_history_source, no_later_point_is_chosen_and_damage_is_not_skipped)
{
    archive_begin(1, 0);
    for (int i = 1; i <= 8; i++)
        model_step(&model, (struct model_wish){.step_ms = 1000,
                                               .gaps = i == 5 || i == 8,
                                               .reads = i % 4 == 3 ? ALL : 0,
                                               .lists = true});
    cr_assert(chosen("2026-01-12T14:00:02.999Z") == 0 && strstr(admin_said(), "from point 3 "));
    cr_assert_eq(chosen("2026-01-12T14:00:03Z"), 3);
    cr_assert_eq(chosen("2026-01-12T14:00:06.999Z"), 4);
    cr_assert_eq(chosen("latest"), 7);
    cr_assert(chosen("6") == 0 && strstr(admin_said(), "The next one is point 7 "));
    object_delete(admin_history_point_name(4).text);
    cr_assert(chosen("2026-01-12T14:00:04Z") == 0 && strstr(admin_said(), "04 is missing"));
    cr_assert_eq(
        admin_objects_put(model.objects, "kept/000000000007-000000000007", base_bytes_of(NULL, 0)),
        ADMIN_OBJECTS_OK);
    cr_assert(chosen("3") == 0 && strstr(admin_said(), "from point 7 "));
}
