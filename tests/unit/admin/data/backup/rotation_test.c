#include "admin/data/backup/rotation.h"

#include <criterion/criterion.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "tests/lib/scratch.h"

static char dir[SCRATCH_PATH_SIZE];
static unsigned key_count;  /* The next backups get so many keys. */
static size_t spared_count; /* The last call of `add` has spared so many. */

static void set_up(void)
{
    cr_assert(chdir(scratch_make(dir)) == 0);
    admin_has_yes = true;
}

static void tear_down(void)
{
    scratch_remove(dir);
}

TestSuite(admin_rotation, .init = set_up, .fini = tear_down);

static struct admin_manifest write_backup(const char *path, const char *cluster, unsigned year)
{
    struct admin_archive archive;
    cr_assert(admin_archive_create(&archive, path));
    snprintf(archive.manifest.cluster, sizeof(archive.manifest.cluster), "%s", cluster);
    snprintf(archive.manifest.taken, sizeof(archive.manifest.taken), "%u-01-02T03:04:05Z", year);
    for (unsigned i = 0; i < key_count; i++) {
        const struct admin_record record = {.key = base_bytes_text("key"),
                                            .value = base_bytes_text("value")};
        cr_assert(admin_archive_add(&archive, &record));
    }
    cr_assert(admin_archive_finish(&archive));
    admin_archive_close(&archive);
    return archive.manifest;
}

/* Does what the command does, in the directory "all". Returns how many backups it has deleted. */
static size_t add(const char *cluster, unsigned year, uint64_t keep)
{
    struct admin_rotation rotation;
    json_t *deleted = json_array(), *spared = json_array();
    cr_assert(admin_rotation_open(&rotation, "all"));
    const struct admin_manifest manifest = write_backup(rotation.unfinished, cluster, year);
    cr_assert(admin_rotation_add(&rotation, &manifest));
    cr_assert(admin_rotation_prune(&rotation, &manifest, keep, deleted, spared));
    cr_assert(access(rotation.newest, F_OK) == 0 && access(rotation.unfinished, F_OK) != 0);
    admin_rotation_close(&rotation);
    size_t count = json_array_size(deleted);
    spared_count = json_array_size(spared);
    json_decref(spared);
    json_decref(deleted);
    return count;
}

#define NAME(number, year) "all/" #number "-" #year "0102T030405Z"

static bool is_backup(const char *path)
{
    struct admin_manifest manifest;
    return admin_archive_manifest(path, &manifest) &&
           admin_archive_read(path, &manifest, "reading", NULL, NULL);
}

/* The backups that were made last stay, whatever the clock has said. */
Test(admin_rotation, a_wrong_clock_deletes_no_newer_backup)
{
    cr_assert_eq(add("aa", 2099, 2), 0);
    cr_assert_eq(add("aa", 2026, 2), 0);
    cr_assert_eq(add("aa", 1970, 2), 1);
    cr_assert(is_backup(NAME(000002, 2026)) && is_backup(NAME(000003, 1970)));
    cr_assert_eq(add("aa", 1970, 1), 2);
    cr_assert(is_backup(NAME(000004, 1970)));
}

/* After a FLUSHALL, the last backup with the data outlives any number of nearly empty ones. */
Test(admin_rotation, the_last_large_backup_stays_until_a_newer_one_is_as_large)
{
    key_count = 100;
    add("aa", 2026, 2);
    add("aa", 2026, 2);
    key_count = 1;
    cr_assert(add("aa", 2026, 2) == 1 && spared_count == 0);
    cr_assert(add("aa", 2026, 2) == 0 && spared_count == 1);
    cr_assert(add("aa", 2026, 2) == 1 && spared_count == 1);
    cr_assert(is_backup(NAME(000002, 2026)));
    key_count = 60;
    cr_assert(add("aa", 2026, 2) == 2 && spared_count == 0);
}

/* The operator chooses the backup, and learns the name of the newest. */
Test(admin_rotation, its_directory_is_not_taken_for_a_backup)
{
    struct admin_manifest manifest;
    add("aa", 2025, 2);
    add("aa", 2026, 2);
    cr_assert_not(admin_rotation_named_backup("all", &manifest));
    cr_assert_not_null(strstr(admin_said(), "holds 2 backups"), "%s", admin_said());
    cr_assert_not_null(strstr(admin_said(), "000002-2026"), "%s", admin_said());
    cr_assert(admin_rotation_named_backup(NAME(000001, 2025), &manifest));
    cr_assert_not(admin_rotation_named_backup(".", &manifest));
    cr_assert_not_null(strstr(admin_said(), "holds no finished backup"), "%s", admin_said());
}

/* Names are ordered as numbers, and not as texts. */
Test(admin_rotation, numbers_outgrow_six_digits)
{
    cr_assert(mkdir("all", 0700) == 0);
    write_backup(NAME(999999, 2026), "aa", 2026);
    cr_assert_eq(add("aa", 2026, 2), 0);
    cr_assert_eq(add("aa", 2026, 2), 1);
    cr_assert(is_backup(NAME(1000000, 2026)) && is_backup(NAME(1000001, 2026)));
}

/* Only the backups that the rotation has made of this cluster count, and only those are deleted. */
Test(admin_rotation, other_things_stay_and_do_not_count)
{
    add("aa", 2026, 9);
    add("bb", 2026, 9);
    write_backup("all/monday", "aa", 2026);
    write_backup(NAME(000003, 2026) ".kept", "aa", 2026);
    write_backup(NAME(000004, 2026), "aa", 2025);
    write_backup(NAME(000005, 2026), "aa", 2026);
    scratch_write(NAME(000005, 2026), ".notes", "before the migration");
    write_backup("elsewhere", "aa", 2026);
    cr_assert(symlink("../elsewhere", NAME(000006, 2026)) == 0);
    cr_assert(mkdir(NAME(000007, 2026), 0700) == 0);
    scratch_write(".", NAME(000008, 2026), "a file");
    cr_assert_eq(add("aa", 2026, 2), 0);
    cr_assert_eq(add("aa", 2026, 1), 2);
    const char *const others[] = {NAME(000002, 2026),         "all/monday",
                                  NAME(000003, 2026) ".kept", NAME(000004, 2026),
                                  NAME(000005, 2026),         NAME(000006, 2026)};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        cr_assert(is_backup(others[i]), "%s", others[i]);
    cr_assert(access(NAME(000007, 2026), F_OK) == 0 && access(NAME(000008, 2026), F_OK) == 0);
}

/* A process may be killed after the manifest and before the rename. A link in that place is refused. */
Test(admin_rotation, leftovers_are_deleted_and_links_are_not_followed)
{
    struct admin_rotation rotation;
    cr_assert(admin_rotation_open(&rotation, "all"));
    write_backup(rotation.unfinished, "aa", 2025);
    admin_rotation_close(&rotation);
    cr_assert_eq(add("aa", 2026, 1), 0);
    write_backup("elsewhere", "aa", 2026);
    cr_assert(symlink("../elsewhere", rotation.unfinished) == 0);
    cr_assert_not(admin_rotation_open(&rotation, "all"));
    admin_rotation_close(&rotation);
    cr_assert(is_backup("elsewhere"));
}

/* A second process does not take the work of the first for a leftover. */
Test(admin_rotation, a_second_process_is_refused)
{
    struct admin_rotation first, second;
    cr_assert(admin_rotation_open(&first, "all"));
    write_backup(first.unfinished, "aa", 2026);
    cr_assert_not(admin_rotation_open(&second, "all"));
    admin_rotation_close(&second);
    cr_assert(is_backup(first.unfinished));
    admin_rotation_close(&first);
}
