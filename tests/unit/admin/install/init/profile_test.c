/* tests/cluster/shard/birth/no_numbers.py has the steps that need nodes. */
#include "admin/install/init/profile.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/report.h"
#include "tests/lib/scratch.h"

static char dir[SCRATCH_PATH_SIZE];

static void make_key(const char *name)
{
    char path[SCRATCH_PATH_SIZE + 16], error[NET_KEY_ERROR_SIZE];
    const struct net_key_pair pair = net_key_pair_new();
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    cr_assert_eq(net_key_file_write(path, &pair, error), TORC_OK);
}

static void expect_refusal(int code, const char *words)
{
    struct admin_profile profile;
    cr_assert_eq(admin_profile_open(&profile, dir), code);
    cr_assert_not_null(strstr(admin_said(), words), "%s", admin_said());
    admin_profile_close(&profile);
}

/* `init` finds out before it changes a node, and makes no key that the routers would lack. */
Test(init_profile, all_files_are_needed_and_one_init_runs_at_a_time)
{
    struct admin_profile profile;
    scratch_make(dir);
    expect_refusal(2, "router.key");
    make_key("router.key");
    expect_refusal(2, "admin.key");
    make_key("admin.key");
    expect_refusal(2, "password is missing");
    scratch_write(dir, "password", "secret");
    cr_assert_eq(admin_profile_open(&profile, dir), 0);
    cr_assert_str_eq(profile.password, "secret");
    expect_refusal(1, "another `init`");
    admin_profile_close(&profile);
    scratch_remove(dir);
}
