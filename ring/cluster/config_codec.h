/*
 * ring/cluster/config_codec -- converts the stored settings from and to their message, and applies a change
 * to them.
 */
#ifndef TORC_RING_CLUSTER_CONFIG_CODEC_H
#define TORC_RING_CLUSTER_CONFIG_CODEC_H

#include "lib/base/status.h"
#include "ring/cluster/config.h"
#include "lib/wire/map.pb-c.h"

struct cluster_config_message {
    Torc__Wire__Config config;
    Torc__Wire__StoredSetting *settings, **list; /* The nodes' settings come first. */
};

/* Returns NULL if nothing was ever stored. The message points into `config`. Call the next function in both cases. */
Torc__Wire__Config *cluster_config_message_init(struct cluster_config_message *message,
                                                const struct cluster_config *config,
                                                const struct base_allocator *allocator);
void cluster_config_message_fini(struct cluster_config_message *message,
                                 const struct base_allocator *allocator);

/* Replaces `config`. A NULL message has no settings. False: the message breaks a rule, and `config` is all zero. */
bool cluster_config_read(const Torc__Wire__Config *message, struct cluster_config *config,
                         const struct base_allocator *allocator);

/* Makes all edits of the change, or none. A change without effect succeeds and keeps the version, so it can be
 * repeated. TORC_STALE: the change builds on another version, against which its sender has checked it.
 * TORC_INVALID, TORC_FULL. *ret_text then says why (static memory). */
enum torc_status cluster_config_change(struct cluster_config *config,
                                       const Torc__Wire__Config *change,
                                       const struct base_allocator *allocator,
                                       const char **ret_text) TORC_MUST_CHECK;

#endif /* TORC_RING_CLUSTER_CONFIG_CODEC_H */
