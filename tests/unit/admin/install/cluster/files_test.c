#include <criterion/criterion.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "admin/install/cluster/files.h"

/* A run that follows an interrupted one keeps the keys that exist, and makes the rest. */
Test(admin_cluster_files, a_second_run_completes_the_first)
{
    char dir[PATH_MAX];
    snprintf(dir, sizeof(dir), "%s/keys%d", getenv("TEST_TMPDIR"), (int)getpid());
    struct admin_cluster_files first = {.cluster = {.seeds = {"tcp://a:1"}, .seed_count = 1}};
    struct admin_cluster_files second = first;
    cr_assert_eq(admin_cluster_files_make(dir, &first), 0);
    cr_assert(chdir(dir) == 0 && unlink("cluster.yaml") == 0 && unlink("admin.key") == 0);
    cr_assert_eq(admin_cluster_files_make(dir, &second), 0);
    cr_assert(net_key_equal(&first.cluster.keys[0], &second.cluster.keys[0]));
    cr_assert(net_key_equal(&first.router, &second.router));
    cr_assert_not(net_key_equal(&first.admin, &second.admin));
    second.cluster.cluster[0] = 1;
    cr_assert_eq(admin_cluster_files_make(dir, &second), 2);
}
