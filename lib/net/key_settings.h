/*
 * lib/net/key_settings -- what nodes and routers do alike with the settings key_file, cluster_file and
 * key_rollout.
 */
#ifndef TORC_LIB_NET_KEY_SETTINGS_H
#define TORC_LIB_NET_KEY_SETTINGS_H

#include "lib/base/settings.h"
#include "lib/net/net.h"

struct net_key_settings {
    const char *key_file, *cluster_file; /* Empty: not set. */
    uint64_t rollout;
    const uint8_t *cluster; /* The setting `cluster`. */
    bool is_node;
};

/* Takes the settings `cluster` and `seeds` from the cluster file, unless they are given. */
void net_key_settings_supply(struct base_settings *settings, const char *cluster_file);
/* Adds each reason to refuse the settings or their files. */
void net_key_settings_check(const struct base_settings *settings,
                            const struct net_key_settings *given,
                            struct base_settings_error *flaws);
/* Reads the files of settings that were checked. *ret_keys is in static memory, or NULL without key_file.
 * False: the files have changed since, and that was logged. `who` begins a log line, such as "node=1". */
bool net_key_settings_load(const struct net_key_settings *given, const char *who,
                           const struct net_keys **ret_keys);

/* Replaces that `who`, for a node that has got its number since. */
void net_key_settings_rename(const char *who);

/* For net_callbacks.on_key_event. It logs as the `who` of net_key_settings_load. */
void net_key_settings_log(void *context, enum net_key_event event, const char *text);

#endif /* TORC_LIB_NET_KEY_SETTINGS_H */
