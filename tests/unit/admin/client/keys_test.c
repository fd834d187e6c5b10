#include <criterion/criterion.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/client/keys.h"

/* Options come before variables, and the variables never apply to a dev cluster. */
Test(admin_keys, options_variables_and_dev_clusters)
{
    static const struct net_cluster_file file = {
        .seeds = {"tcp://a:1"}, .seed_count = 1, .key_count = 1};
    const struct net_key_pair pair = net_key_pair_new();
    char dir[] = "keysXXXXXX", error[NET_KEY_ERROR_SIZE];
    cr_assert(chdir(getenv("TEST_TMPDIR")) == 0 && mkdtemp(dir) != NULL && chdir(dir) == 0);
    cr_assert_eq(mkdir("keys", S_IRWXU), 0);
    cr_assert_eq(net_cluster_file_write("keys/cluster.yaml", &file, error), TORC_OK);
    cr_assert_eq(net_key_file_write("keys/cluster.key", &pair, error), TORC_OK);
    setenv("TORC_CLUSTER_FILE", "keys/cluster.yaml", 1);
    setenv("TORC_KEY_FILE", "missing", 1);
    cr_assert_eq(admin_keys_load(NULL), 2);
    cr_assert(admin_keys_load("plain") == 0 && admin_keys() == NULL);
    cr_assert(admin_keys_load(".") == 0 && admin_keys() != NULL);
    admin_key_options.key_file = "keys/cluster.key";
    cr_assert_eq(admin_keys_load(NULL), 0);
    cr_assert(net_key_equal(&admin_keys()->own.public_half, &pair.public_half));
    admin_key_options.rollout = "3";
    cr_assert_eq(admin_keys_load(NULL), 2);
}

/* A profile supplies the admin key, or the cluster key if a command needs that. Options come before it. */
Test(admin_keys, a_profile_supplies_the_fitting_key)
{
    static const struct net_cluster_file file = {
        .seeds = {"tcp://a:1"}, .seed_count = 1, .key_count = 1};
    const struct net_key_pair pair = net_key_pair_new();
    char dir[] = "keysXXXXXX", error[NET_KEY_ERROR_SIZE];
    cr_assert(chdir(getenv("TEST_TMPDIR")) == 0 && mkdtemp(dir) != NULL && chdir(dir) == 0);
    setenv("TORC_PROFILE", "prod", 1);
    cr_assert_eq(admin_keys_load(NULL), 2);
    cr_assert(admin_keys_load("plain") == 0 && admin_keys() == NULL);
    cr_assert_eq(mkdir("prod", S_IRWXU), 0);
    cr_assert_eq(net_cluster_file_write("prod/cluster.yaml", &file, error), TORC_OK);
    cr_assert_eq(net_key_file_write("prod/cluster.key", &pair, error), TORC_OK);
    cr_assert_eq(net_key_file_write("prod/admin.key", &pair, error), TORC_OK);
    cr_assert_eq(admin_keys_load(NULL), 0);
    cr_assert_str_eq(admin_keys_path(), "prod/admin.key");
    setenv("TORC_KEY_FILE", "missing", 1);
    cr_assert_eq(admin_keys_load(NULL), 2);
    admin_key_options.profile = "prod";
    admin_keys_need_cluster_key();
    cr_assert_eq(admin_keys_load(NULL), 0);
    cr_assert_str_eq(admin_keys_path(), "prod/cluster.key");
    admin_key_options.key_file = "prod/admin.key";
    cr_assert_eq(admin_keys_load(NULL), 0);
    cr_assert_str_eq(admin_keys_path(), "prod/admin.key");
    cr_assert_eq(admin_keys_load("plain"), 2);
}
