#include "lib/net/keys.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* A program may change its directory later. Links stay as they are: whoever replaces the file may do so by
 * changing one. */
static void make_absolute(const char *path, char ret_path[PATH_MAX])
{
    size_t size = path[0] != '/' && getcwd(ret_path, PATH_MAX) != NULL ? strlen(ret_path) : 0;
    snprintf(ret_path + size, PATH_MAX - size, "%s%s", size > 0 ? "/" : "", path);
}

enum torc_status net_keys_load(const char *key_path, const char *cluster_path,
                               enum net_rollout rollout, char error[NET_KEY_ERROR_SIZE],
                               struct net_keys *ret_keys)
{
    enum torc_status status = net_cluster_file_read(cluster_path, error, &ret_keys->file);
    if (status == TORC_OK)
        status = net_key_file_read(key_path, error, &ret_keys->own);
    ret_keys->rollout = rollout;
    make_absolute(cluster_path, ret_keys->cluster_path);
    return status;
}

static bool list_same_keys(const struct net_cluster_file *a, const struct net_cluster_file *b)
{
    return a->key_count == b->key_count &&
           memcmp(a->keys, b->keys, a->key_count * sizeof(a->keys[0])) == 0;
}

enum net_keys_change net_keys_reload(struct net_keys *keys, bool is_node,
                                     char error[NET_KEY_ERROR_SIZE])
{
    struct net_cluster_file file;
    if (keys->cluster_path[0] == '\0')
        return NET_KEYS_SAME;
    if (net_cluster_file_read(keys->cluster_path, error, &file) != TORC_OK)
        return NET_KEYS_KEPT;
    const char *flaw = NULL;
    if (memcmp(file.cluster, keys->file.cluster, sizeof(file.cluster)) != 0)
        flaw = "names another cluster";
    else if (is_node && !net_cluster_file_lists(&file, &keys->own.public_half))
        flaw = "no longer lists this node's key: restart the node with a key that it lists";
    if (flaw != NULL) {
        snprintf(error, NET_KEY_ERROR_SIZE, "%.200s %s", keys->cluster_path, flaw);
        return NET_KEYS_KEPT;
    }
    bool same = list_same_keys(&file, &keys->file);
    keys->file = file;
    return same ? NET_KEYS_SAME : NET_KEYS_CHANGED;
}

bool net_keys_guard_listener(const struct net_keys *keys)
{
    return keys != NULL && keys->rollout != NET_ROLLOUT_DIAL;
}

const char *net_refusal_text(enum net_refusal refusal)
{
    static const char *const texts[] = {
        [NET_REFUSAL_NONE] = "does not answer",
        [NET_REFUSAL_STALLED] =
            "does not answer in the handshake: it is paused, or cannot check keys; see its log",
        [NET_REFUSAL_HANGS_UP] =
            "does not answer, but hangs up: it probably wants a key, so give a "
            "key file and a cluster file",
        [NET_REFUSAL_CLOSED] =
            "ends the handshake: it probably has a cluster key that the cluster file here does not "
            "list, or none; its log may say more",
        [NET_REFUSAL_PLAIN_NODE] =
            "listens without keys: while keys are being turned on, give a key rollout of 1",
        [NET_REFUSAL_KEYED_NODE] = "wants a key: give a key file and a cluster file",
        [NET_REFUSAL_STRANGER] = "does not admit this key: an operator has to add it "
                                 "(docs/run/keys.md), unless the node is new and empty",
    };
    return texts[refusal];
}
