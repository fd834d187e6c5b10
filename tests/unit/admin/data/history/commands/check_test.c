/* The command `history check`. */
#include "admin/data/history/commands/commands.h"
#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_check_command, .init = fixture_start, .fini = fixture_finish);

/* All objects are sound, and no later image shows the lost deletions. Only a restore counts the rows. */
Test(admin_history_check_command, the_check_fails_where_a_restore_does)
{
    struct admin_error failure;
    char *dir = (char *)(uintptr_t)space.dir;
    struct model made;
    model_init(&made, admin_objects_directory(dir, false /* may_create */, &failure), 1);
    model_step(&made, (struct model_wish){.writes = 5, .reads = ALL, .lists = true});
    for (int code = 0; code <= 3; code += 3) {
        char *words[] = {(char[]){"check"}, dir, (char[]){"--temp-dir"}, dir, NULL};
        cr_assert_eq(admin_history_check_main(4, words), code);
        model_step(&made, (struct model_wish){.deletes_all = true, .loses_changes = true});
    }
    admin_objects_close(made.objects);
    model_fini(&made);
}
