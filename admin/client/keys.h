/*
 * admin/client/keys -- the keys with which this process dials. A command talks to one cluster, so there is
 * one set, and all callers use it.
 */
#ifndef TORC_ADMIN_CLIENT_KEYS_H
#define TORC_ADMIN_CLIENT_KEYS_H

#include "admin/cli/options.h"
#include "lib/net/keys.h"

/* NULL: not given. */
struct admin_key_options {
    const char *profile, *key_file, *cluster_file, *rollout;
};
extern struct admin_key_options admin_key_options; /* The command line fills them in. */
/* clang-format off */
#define ADMIN_KEY_OPTIONS                                                                          \
    ADMIN_CLUSTER_OPTION("--profile", "DIR",                                                       \
        "the directory that `cluster new` made; it has the cluster file and the keys (TORC_PROFILE)", \
        &admin_key_options.profile),                                                               \
    ADMIN_CLUSTER_OPTION("--cluster-file", "FILE",                                                 \
        "cluster.yaml of a cluster with keys (TORC_CLUSTER_FILE)",                                 \
        &admin_key_options.cluster_file),                                                          \
    ADMIN_CLUSTER_OPTION("--key-file", "FILE",                                                     \
        "an access key, or the cluster key (TORC_KEY_FILE)", &admin_key_options.key_file),         \
    ADMIN_CLUSTER_OPTION("--key-rollout", "N",                                                     \
        "1 or 2: also dial without the key (TORC_KEY_ROLLOUT)", &admin_key_options.rollout)
/* clang-format on */

/* The directory of --profile or TORC_PROFILE. NULL: there is none. */
const char *admin_keys_profile(void);
/* Has admin_keys_load take a profile's cluster key instead of its admin key. A command needs that if it asks
 * nodes without a map, since those admit no other key. */
void admin_keys_need_cluster_key(void);

/*
 * Reads the files. Call it before any caller exists. The first of these that names a file counts: its own
 * option, --profile, its own variable, TORC_PROFILE. The variables do not apply to the dev cluster in
 * `dev_dir` (NULL: another cluster): that has its keys in DIR/keys, or none. Returns 0, or 2 after it has
 * printed what is wrong.
 */
int admin_keys_load(const char *dev_dir);
/* NULL: the process dials plain. */
const struct net_keys *admin_keys(void);
/* The path of the key file, for libtorc. NULL: there is none. */
const char *admin_keys_path(void);

/* Keeps the variables of the environment from this process and its children. */
void admin_keys_ignore_environment(void);

#endif /* TORC_ADMIN_CLIENT_KEYS_H */
