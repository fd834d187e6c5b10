/*
 * shard/driver/config -- the settings of torc-shard, made from shard/settings/list.h.
 */
#ifndef TORC_SHARD_DRIVER_CONFIG_H
#define TORC_SHARD_DRIVER_CONFIG_H

#include <stdint.h>

#include "lib/base/settings.h"
#include "lib/net/key_settings.h"
#include "shard/settings/list.h"
#include "shard/settings/memory.h"

enum {
    SHARD_DRIVER_SEGMENT_SIZE = 64 << 20, /* Default size of the log's files. */
    SHARD_LOG_BATCH_SIZE_MAX = 16 << 20,
    /* The log needs this much even if it keeps nothing for replicas that lag: slack segments, spare
     * segments, the one that is being written, and the entries that are not flushed yet. Those take
     * up to twice flush_bytes, and count twice. */
    SHARD_LOG_SEGMENTS_MIN = 8,
    SHARD_LOG_FLUSHES_MIN = 4,
    SHARD_HEARTBEATS_MIN = 3, /* In an election timeout. consensus_config_check refuses fewer. */
};

struct shard_driver_config {
    SHARD_SETTINGS(BASE_SETTING_FIELD, BASE_SETTING_FIELD, BASE_SETTING_FIELD, BASE_SETTING_FIELD)
    /* The setting `node` was not given. `node` then has the directory's number: see identity.h. */
    bool may_change_node;
    struct shard_memory split;   /* The parts of `memory`. Single settings replace theirs. */
    const struct net_keys *keys; /* From key_file and cluster_file. NULL: the node has none. */
    uint64_t segment_size;       /* That of the data directory, once that is known. */
    uint64_t file_changed_ns;    /* Tells which version of the settings file host_ports is from. */
    struct base_settings *table; /* The settings that fill this struct. */
};

struct net_key_settings shard_driver_key_settings(const struct shard_driver_config *config);

/* Returns how many bytes must be free on a disk of this size. With less the node counts as full. */
uint64_t shard_driver_free_size_min(const struct shard_driver_config *config, uint64_t disk_bytes);

/* Returns the lowest log_size_max. With less the log would drop entries that every replica still
 * needs. */
uint64_t shard_driver_log_size_min(uint64_t segment_size, uint64_t flush_bytes);

/* Adds the flaws between settings that the cluster can store. */
void shard_driver_relate(const struct base_settings *settings, const void *config,
                         struct base_settings_error *flaws);

/* Logs the budget and its parts. */
void shard_driver_log_memory(const struct shard_driver_config *config);

/* Writes the presets into *config, and keeps the sizes that follow from `memory` up to date. Free the settings with base_settings_free. */
struct base_settings *shard_driver_settings(struct shard_driver_config *config);

/* Logs why the node does not start. Returns false. */
bool shard_driver_refuse(const struct shard_driver_config *config, const char *text);

#endif /* TORC_SHARD_DRIVER_CONFIG_H */
