#include "admin/data/history/check/compare.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_compare, .init = fixture_start, .fini = fixture_finish);

/* A write or a deletion that the recorder has missed shows at the next image, unless the key has changed again. */
Test(admin_history_compare, the_check_finds_lost_changes)
{
    const struct model_wish images = {.reads = ALL, .lists = true};
    const struct model_wish losses[] = {{.writes = 1, .loses_changes = true},
                                        {.deletes_all = true, .loses_changes = true}};
    for (int i = 0; i < 4; i++) {
        archive_begin(1, 0);
        model_step(&model, (struct model_wish){.writes = i < 2 ? 200 : 1});
        model_step(&model, images);
        model_step(&model, images);
        model_step(&model, losses[i % 2]);
        model_step(&model, images);
        struct admin_history_check check = check_run();
        cr_assert_not_null(
            strstr(problems.texts, "image of point 3 and the changes since do not give"));
        cr_assert(has(&check, 2) && !has(&check, 3) && !has(&check, 4) && has(&check, 5));
        cr_assert_eq(check.compared_images, 2 * MODEL_VNODES);
        cr_assert(i == 0 || restore(4) == TORC_CLOSED, "the number of rows is wrong");
        admin_ranges_free(&check.restorable);
    }
}
