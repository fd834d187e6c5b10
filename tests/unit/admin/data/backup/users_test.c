/* tests/cluster/inspect/restart/accident.py restores users into a cluster with a profile. */
#include "admin/data/backup/users.h"

#include <criterion/criterion.h>
#include <string.h>

#include "ring/cluster/map.h"
#include "tests/lib/scratch.h"

/* The operator learns of trouble with the users before the question, while the cluster is unchanged. */
Test(admin_backup_users, the_description_needs_the_users_of_both_sides)
{
    char dir[SCRATCH_PATH_SIZE], text[512] = "";
    struct access_user user = {base_bytes_text("default"), base_bytes_text("off")};
    const struct access_record record = {.version = 1, .user_count = 1, .users = &user};
    struct admin_archive archive;
    struct cluster_map map = {0}; /* It names no access record, so no node is asked. */
    map.feature_level = CLUSTER_LEVEL_ACCESS;
    cr_assert(admin_archive_create(&archive, scratch_make(dir)) &&
              admin_archive_set_users(&archive, &record) && admin_archive_finish(&archive));
    admin_archive_close(&archive);
    const struct admin_backup_users wish = {.dir = dir, .manifest = &archive.manifest};
    FILE *out = fmemopen(text, sizeof(text), "w");
    cr_assert_eq(admin_backup_users_describe(&wish, &map, out), 0);
    cr_assert_eq(admin_backup_users_describe(&wish, NULL /* map */, out), 1);
    scratch_write(dir, "users.torc", "damaged");
    cr_assert_eq(admin_backup_users_describe(&wish, &map, out), 2);
    fclose(out);
    cr_assert_not_null(strstr(text, "passwords from the time of the backup"), "%s", text);
    scratch_remove(dir);
}
