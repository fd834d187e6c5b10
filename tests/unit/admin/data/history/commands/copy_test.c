#include "admin/data/history/commands/copy.h"

#include <criterion/criterion.h>

#include "admin/cli/report.h"
#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_copy, .init = fixture_start, .fini = fixture_finish);

/* No disk has an exabyte free. */
Test(admin_history_copy, a_point_that_cannot_fit_is_refused_before_it_is_read)
{
    struct admin_manifest manifest;
    const struct admin_history_copying how = {.dir = space.dir, .temp_dir = space.dir};
    archive_begin(1, 0);
    model_step(&model, (struct model_wish){.writes = 20, .reads = ALL, .lists = true});
    struct admin_history_source source = {
        .location = "a", .word = (char[]){"a"}, .reader = reader, .span = span_get()};
    struct admin_history_head huge = model.state.head;
    huge.images_size = UINT64_C(1) << 60;
    spy.requests = 0;
    cr_assert_eq(admin_history_copy(&source, &huge, &how, &manifest), 2);
    cr_assert(strstr(admin_said(), "has only") && spy.requests == 1 &&
              !admin_archive_exists(space.dir));
    cr_assert_eq(admin_history_copy(&source, &model.state.head, &how, &manifest), 0);
    cr_assert_eq(manifest.keys, huge.keys);
}
