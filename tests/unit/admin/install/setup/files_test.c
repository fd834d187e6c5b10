#include "admin/install/setup/files.h"

#include "tests/unit/admin/install/setup/fixture.h"

static struct admin_setup_file files[2];

static void write_pair(const char *key, const char *certificate)
{
    files[0] = (struct admin_setup_file){.content = base_bytes_text(key),
                                         .owner = &machine.users[0].owner};
    files[1] = (struct admin_setup_file){.content = base_bytes_text(certificate)};
    ADMIN_STORE(files[0].path, "%s/key", dir);
    ADMIN_STORE(files[1].path, "%s/crt", dir);
    struct admin_batch batch;
    cr_assert_eq(admin_setup_files_plan(&writer, files, 2), 0);
    admin_batch_begin(&batch);
    cr_assert_eq(admin_setup_file_stage(&writer, &files[0], &batch), 0);
    cr_assert_eq(admin_batch_end(&batch, admin_setup_file_stage(&writer, &files[1], &batch)), 0);
}

Test(admin_setup_files, its_own_are_replaced_and_repaired)
{
    struct stat facts;
    fixture_begin("");
    write_pair("k1", "c1");
    cr_assert_eq(chmod("key", 0644), 0);
    write_pair("k1", "c2");
    cr_assert(files[0].outcome == ADMIN_SETUP_SAME && files[1].outcome == ADMIN_SETUP_WRITTEN);
    cr_assert(file_is("crt", "c2") && stat("key", &facts) == 0 && (facts.st_mode & 0777) == 0600);
}

/* A new key beside the operator's certificate would not fit it. */
Test(admin_setup_files, an_edited_one_stays_with_its_partner)
{
    fixture_begin("");
    write_pair("k1", "c1");
    scratch_write(dir, "crt", "mine");
    write_pair("k2", "c2");
    cr_assert(files[0].outcome == ADMIN_SETUP_KEPT && files[1].outcome == ADMIN_SETUP_KEPT);
    cr_assert(file_is("key", "k1") && file_is("crt", "mine"));
    writer.force = true;
    write_pair("k2", "c2");
    cr_assert(file_is("key", "k2") && file_is("crt", "c2") && file_is("crt.old", "mine"));
    cr_assert(file_is("key.old", "k1"));
}
