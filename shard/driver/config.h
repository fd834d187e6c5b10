/*
 * shard/driver/config -- the settings of torc-shard, in one table.
 */
#ifndef TORC_SHARD_DRIVER_CONFIG_H
#define TORC_SHARD_DRIVER_CONFIG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/settings.h"

enum {
    SHARD_LOG_BATCH_SIZE_MAX = 16 << 20,
    /* The log needs this much even if it keeps nothing for replicas that lag: slack segments, spare
     * segments, the one that is being written, and the entries that are not flushed yet. Those take
     * up to twice flush_bytes, and count twice. */
    SHARD_LOG_SEGMENTS_MIN = 8,
    SHARD_LOG_FLUSHES_MIN = 4,
};

struct shard_driver_config {
    uint64_t node;
    uint8_t cluster[BASE_SETTINGS_ID_SIZE];
    char *dir;
    char *listen;
    bool insecure;
    int log_level;
    uint64_t replace_after_ms, rebuild_rate_max, scrub_interval_ms;
    uint64_t log_size_max, flush_bytes, pool_bytes;
    uint64_t election_timeout_ms, heartbeat_interval_ms, retransmit_timeout_ms;
    uint64_t greeting_timeout_ms;
    uint64_t request_time_max_ms, records_bytes_max;
    uint64_t state_cache_bytes, state_row_cache_bytes, state_write_buffer_bytes;
    char *state_free_size_min; /* A size, or "auto": shard_driver_free_size_min. */
};

/* Returns how many bytes must be free on a disk of this size. With less the node counts as full. */
uint64_t shard_driver_free_size_min(const struct shard_driver_config *config, uint64_t disk_bytes);

/* Returns the lowest log_size_max. With less the log would drop entries that every replica still
 * needs. */
uint64_t shard_driver_log_size_min(uint64_t segment_size, uint64_t flush_bytes);

/* Writes the presets into *config. Free the settings with base_settings_free. */
struct base_settings *shard_driver_settings(struct shard_driver_config *config);

#endif /* TORC_SHARD_DRIVER_CONFIG_H */
