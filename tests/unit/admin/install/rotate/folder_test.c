#include "admin/cli/directory.h"
#include "admin/install/rotate/folder.h"

#include "tests/unit/admin/install/cluster/fixture.h"

static struct admin_rotate_folder folder;

Test(rotation_folder, steps_are_counted_until_the_folder_is_deleted)
{
    profile_begin();
    cr_assert(admin_rotate_folder_open(&folder, "prod", "keys") == 0 && folder.taken == 0);
    cr_assert_not(admin_has_file("prod", "rotation-keys"));
    cr_assert_eq(admin_rotate_folder_make(&folder), 0);
    cr_assert_eq(admin_rotate_keep_old(&folder, "admin.key"), 0);
    cr_assert_eq(admin_rotate_keep_old(&folder, "missing.key"), 0);
    cr_assert_eq(hash_of("prod/rotation-keys/old-admin.key"), hash_of("prod/admin.key"));
    cr_assert(admin_rotate_folder_advance(&folder, false) == 0 && folder.taken == 1);
    cr_assert_eq(hash_of("prod/rotation-keys/step"), base_hash(base_bytes_text("1\n")));
    cr_assert_eq(admin_rotate_folder_advance(&folder, true), 0);
    cr_assert_not(admin_has_file("prod", "rotation-keys"));
    cr_assert_not(admin_has_file("prod", "rotation-keys.ended"));
}

Test(rotation_folder, two_commands_do_not_share_a_profile)
{
    profile_begin();
    cr_assert_eq(admin_rotate_folder_open(&folder, "prod", "keys"), 0);
    cr_assert_eq(admin_rotate_folder_open(&folder, "prod", "clients"), 1);
    cr_assert(has_said("another command uses the profile"));
}

Test(rotation_folder, a_profile_without_a_key_gets_the_way_to_rebuild_it)
{
    profile_begin();
    cr_assert_eq(unlink("prod/router.key"), 0);
    cr_assert_eq(admin_rotate_folder_open(&folder, "prod", "keys"), 2);
    cr_assert(has_said("has no router.key") && has_said("tar -C /etc/torc"));
}
