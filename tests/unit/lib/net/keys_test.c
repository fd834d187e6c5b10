#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/net/keys.h"

static char error[NET_KEY_ERROR_SIZE];

static enum net_keys_change reload(struct net_keys *keys, const struct net_cluster_file *file,
                                   bool is_node)
{
    unlink(keys->cluster_path);
    cr_assert_eq(net_cluster_file_write(keys->cluster_path, file, error), TORC_OK, "%s", error);
    return net_keys_reload(keys, is_node, error);
}

/* A changed cluster file counts, unless it is open to all, of another cluster, or without the node's key. */
Test(net_keys, a_bad_cluster_file_leaves_the_old_one_in_force)
{
    struct net_keys keys = {.own = net_key_pair_new()};
    struct net_cluster_file file = {.seeds = {"tcp://a:1"}, .seed_count = 1, .key_count = 1};
    snprintf(keys.cluster_path, PATH_MAX, "%s/%d.yaml", getenv("TEST_TMPDIR"), (int)getpid());
    file.keys[0] = keys.own.public_half;
    cr_assert_eq(reload(&keys, &file, true), NET_KEYS_CHANGED);
    cr_assert_eq(reload(&keys, &file, true), NET_KEYS_SAME);
    chmod(keys.cluster_path, ACCESSPERMS);
    cr_assert_eq(net_keys_reload(&keys, true, error), NET_KEYS_KEPT);
    file.keys[0] = net_key_pair_new().public_half;
    cr_assert_eq(reload(&keys, &file, true), NET_KEYS_KEPT);
    file.cluster[0] = 1;
    cr_assert_eq(reload(&keys, &file, false), NET_KEYS_KEPT);
    cr_assert(net_cluster_file_lists(&keys.file, &keys.own.public_half));
    file.cluster[0] = 0;
    cr_assert_eq(reload(&keys, &file, false), NET_KEYS_CHANGED);
}
