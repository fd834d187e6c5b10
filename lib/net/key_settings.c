#include "lib/net/key_settings.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/hex.h"
#include "lib/base/log.h"

static char process_name[128];

void net_key_settings_supply(struct base_settings *settings, const char *cluster_file)
{
    struct net_cluster_file file;
    char error[NET_KEY_ERROR_SIZE], text[sizeof(file.seeds) + 1];
    if (cluster_file[0] == '\0' || net_cluster_file_read(cluster_file, error, &file) != TORC_OK)
        return;
    base_settings_supply(settings, "cluster",
                         base_hex_write(file.cluster, NET_CLUSTER_ID_SIZE, text));
    size_t size = 0;
    for (size_t i = 0; i < file.seed_count; i++)
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%s%s", i == 0 ? "" : ",",
                                 file.seeds[i]);
    base_settings_supply(settings, "seeds", text);
}

/* Returns false if the file cannot be used. */
static bool check_cluster_file(const struct base_settings *settings,
                               const struct net_key_settings *given,
                               struct base_settings_error *flaws, struct net_cluster_file *ret_file)
{
    char error[NET_KEY_ERROR_SIZE], id[NET_KEY_TEXT_SIZE];
    if (net_cluster_file_read(given->cluster_file, error, ret_file) != TORC_OK) {
        base_settings_flaw(settings, flaws, "cluster_file", NULL, "is refused: %s", error);
        return false;
    }
    if (memcmp(ret_file->cluster, given->cluster, NET_CLUSTER_ID_SIZE) != 0)
        base_settings_flaw(settings, flaws, "cluster_file", "cluster",
                           "is of the cluster %s, but the setting `cluster` names another one",
                           base_hex_write(ret_file->cluster, NET_CLUSTER_ID_SIZE, id));
    return true;
}

void net_key_settings_check(const struct base_settings *settings,
                            const struct net_key_settings *given, struct base_settings_error *flaws)
{
    struct net_cluster_file file;
    struct net_key_pair pair;
    char error[NET_KEY_ERROR_SIZE], text[NET_KEY_TEXT_SIZE];
    bool has_key = given->key_file[0] != '\0', has_file = given->cluster_file[0] != '\0';
    /* A process that has only one of them must not run plain while its operator believes otherwise. */
    if (has_key && !has_file)
        base_settings_flaw(settings, flaws, "key_file", NULL, "needs cluster_file too");
    if (has_file && !has_key)
        base_settings_flaw(settings, flaws, "cluster_file", NULL, "needs key_file too");
    if (given->rollout != NET_ROLLOUT_NONE && !has_key)
        base_settings_flaw(settings, flaws, "key_rollout", NULL, "needs key_file and cluster_file");
    has_file = has_file && check_cluster_file(settings, given, flaws, &file);
    if (!has_key)
        return;
    if (net_key_file_read(given->key_file, error, &pair) != TORC_OK)
        base_settings_flaw(settings, flaws, "key_file", NULL, "is refused: %s", error);
    else if (has_file && given->is_node && !net_cluster_file_lists(&file, &pair.public_half))
        base_settings_flaw(settings, flaws, "key_file", NULL,
                           "must be the cluster key, but cluster_file does not list its public "
                           "half %s",
                           net_key_text(&pair.public_half, text));
    explicit_bzero(&pair, sizeof(pair));
}

void net_key_settings_rename(const char *who)
{
    snprintf(process_name, sizeof(process_name), "%s", who);
}

bool net_key_settings_load(const struct net_key_settings *given, const char *who,
                           const struct net_keys **ret_keys)
{
    static struct net_keys keys;
    char error[NET_KEY_ERROR_SIZE], quoted[2 * NET_KEY_ERROR_SIZE], text[NET_KEY_TEXT_SIZE];
    net_key_settings_rename(who);
    *ret_keys = NULL;
    if (given->key_file[0] == '\0')
        return true;
    if (net_keys_load(given->key_file, given->cluster_file, (enum net_rollout)given->rollout, error,
                      &keys) != TORC_OK) {
        base_log(BASE_LOG_ERROR, "refused", "%s why=%s", who,
                 base_log_quote(quoted, sizeof(quoted), error, strlen(error)));
        return false;
    }
    *ret_keys = &keys;
    base_log(BASE_LOG_INFO, "keys_loaded", "%s public_key=%s key_rollout=%d", who,
             net_key_text(&keys.own.public_half, text), (int)keys.rollout);
    if (keys.rollout != NET_ROLLOUT_NONE)
        base_log(BASE_LOG_WARN, "insecure",
                 "%s why=\"with key_rollout, this process also talks without keys\" "
                 "remedy=\"finish the rollout (docs/run/keys.md)\"",
                 who);
    if (!given->is_node && net_cluster_file_lists(&keys.file, &keys.own.public_half))
        base_log(BASE_LOG_WARN, "insecure",
                 "%s why=\"this router has the cluster key, which grants everything\" "
                 "remedy=\"give it a key with the role router (docs/run/keys.md)\"",
                 who);
    return true;
}

void net_key_settings_log(void *context, enum net_key_event event, const char *text)
{
    (void)context;
    char quoted[2 * NET_KEY_ERROR_SIZE];
    base_log_quote(quoted, sizeof(quoted), text, strlen(text));
    if (event == NET_KEY_EVENT_REFUSED)
        base_log(BASE_LOG_WARN, "key_refused", "%s why=%s", process_name, quoted);
    else if (event == NET_KEY_EVENT_RELOADED)
        base_log(BASE_LOG_INFO, "keys_reloaded", "%s cluster_keys=%s", process_name, quoted);
    else
        base_log(BASE_LOG_WARN, "keys_reload_failed",
                 "%s why=%s remedy=\"fix the file; until then its old content counts\"",
                 process_name, quoted);
}
