#include "admin/data/objects/open.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <unistd.h>

#include "tests/lib/scratch.h"

/* A path may have colons. */
Test(open, only_a_url_is_remote)
{
    cr_assert(admin_objects_is_remote("s3://bucket") && admin_objects_is_remote("gs://bucket"));
    cr_assert(!admin_objects_is_remote("12:00") && !admin_objects_is_remote("./s3://x") &&
              !admin_objects_is_remote(""));
}

/* Only a writer makes a directory, and an unknown scheme never becomes one. */
Test(open, only_a_writer_makes_a_directory)
{
    char dir[SCRATCH_PATH_SIZE];
    struct admin_error failure;
    cr_assert(chdir(scratch_make(dir)) == 0);
    cr_assert_null(admin_objects_open("new", false, &failure));
    cr_assert_null(admin_objects_open("new/deeper", true, &failure));
    cr_assert_null(admin_objects_open("gs://bucket", true, &failure));
    cr_assert_not_null(strstr(failure.text, "s3://BUCKET/PREFIX"));
    struct admin_objects *store = admin_objects_open("new", true, &failure);
    cr_assert(store != NULL && access("new", F_OK) == 0);
    admin_objects_close(store);
    scratch_remove(dir);
}

Test(open, a_dry_run_foresees_whether_a_directory_can_be_made)
{
    char dir[SCRATCH_PATH_SIZE];
    cr_assert(chdir(scratch_make(dir)) == 0);
    scratch_write(dir, "file", "text");
    cr_assert(admin_objects_could_write(".") && admin_objects_could_write("new/") &&
              admin_objects_could_write("s3://bucket/new"));
    cr_assert_not(admin_objects_could_write("new/deeper"));
    cr_assert_not(admin_objects_could_write("file"));
    cr_assert_eq(errno, ENOTDIR);
    scratch_remove(dir);
}
