#include "admin/client/keys.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/report.h"

struct admin_key_options admin_key_options;

static struct net_keys keys;
static char key_path[PATH_MAX]; /* Empty: there are no keys. */
static bool needs_cluster_key;

static void take_variable(const char *name, const char **option)
{
    const char *value = getenv(name);
    if (*option == NULL && value != NULL && value[0] != '\0')
        *option = value;
}

const char *admin_keys_profile(void)
{
    const char *profile = admin_key_options.profile;
    take_variable("TORC_PROFILE", &profile);
    return profile;
}

void admin_keys_need_cluster_key(void)
{
    needs_cluster_key = true;
}

/* Fills in the files that `given` lacks. `profile` may be NULL. */
static int take_profile(const char *profile, struct admin_key_options *given)
{
    static char key_file[PATH_MAX], cluster_file[PATH_MAX];
    if (profile == NULL || (given->key_file != NULL && given->cluster_file != NULL))
        return 0;
    ADMIN_STORE(cluster_file, "%s/cluster.yaml", profile);
    if (access(cluster_file, F_OK) != 0)
        return admin_refuse("%s is no profile: %s: %s; --profile (or TORC_PROFILE) must be the "
                            "directory that `cluster new` made",
                            profile, cluster_file, strerror(errno));
    ADMIN_STORE(key_file, "%s/admin.key", profile);
    if (needs_cluster_key || access(key_file, F_OK) != 0)
        ADMIN_STORE(key_file, "%s/cluster.key", profile);
    given->key_file = given->key_file != NULL ? given->key_file : key_file;
    given->cluster_file = given->cluster_file != NULL ? given->cluster_file : cluster_file;
    return 0;
}

int admin_keys_load(const char *dev_dir)
{
    struct admin_key_options given = admin_key_options;
    struct admin_text dev_key, dev_cluster;
    key_path[0] = '\0';
    if (dev_dir != NULL && given.profile != NULL)
        return admin_refuse("--profile and --dir name two clusters; give one of them");
    if (take_profile(given.profile, &given) != 0)
        return 2;
    if (dev_dir == NULL) {
        take_variable("TORC_KEY_FILE", &given.key_file);
        take_variable("TORC_CLUSTER_FILE", &given.cluster_file);
        take_variable("TORC_KEY_ROLLOUT", &given.rollout);
        if (take_profile(admin_keys_profile(), &given) != 0)
            return 2;
    } else {
        dev_key = admin_text("%s/keys/cluster.key", dev_dir);
        dev_cluster = admin_text("%s/keys/cluster.yaml", dev_dir);
        if (access(dev_cluster.text, F_OK) == 0) {
            given.key_file = given.key_file != NULL ? given.key_file : dev_key.text;
            given.cluster_file = given.cluster_file != NULL ? given.cluster_file : dev_cluster.text;
        }
    }
    const char *rollout = given.rollout != NULL ? given.rollout : "0";
    if (strlen(rollout) != 1 || strchr("012", rollout[0]) == NULL)
        return admin_refuse("--key-rollout (or TORC_KEY_ROLLOUT) must be 0, 1 or 2");
    if (given.key_file == NULL && given.cluster_file == NULL && rollout[0] == '0')
        return 0;
    if (given.key_file == NULL || given.cluster_file == NULL)
        return admin_refuse("%s is missing; keys need both a key file and a cluster file",
                            given.key_file == NULL ? "--key-file (or TORC_KEY_FILE)"
                                                   : "--cluster-file (or TORC_CLUSTER_FILE)");
    if (net_keys_load(given.key_file, given.cluster_file, (enum net_rollout)(rollout[0] - '0'),
                      admin_why, &keys) != TORC_OK)
        return admin_refuse("%s", admin_why);
    ADMIN_STORE(key_path, "%s", given.key_file);
    return 0;
}

const struct net_keys *admin_keys(void)
{
    return key_path[0] != '\0' ? &keys : NULL;
}

const char *admin_keys_path(void)
{
    return key_path[0] != '\0' ? key_path : NULL;
}

void admin_keys_ignore_environment(void)
{
    unsetenv("TORC_PROFILE");
    unsetenv("TORC_KEY_FILE");
    unsetenv("TORC_CLUSTER_FILE");
    unsetenv("TORC_KEY_ROLLOUT");
}
