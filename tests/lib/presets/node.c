#include "tests/lib/presets/node.h"

#include "tests/lib/presets/table.h"

#define BASE_SETTING_TARGET struct shard_timing
static const struct base_settings_item timing_items[] = {
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_ITEM)};
#undef BASE_SETTING_TARGET

#define BASE_SETTING_TARGET struct shard_node_config
static const struct base_settings_item items[] = {
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_ITEM, BASE_SETTING_ITEM, BASE_SETTING_SKIP)};

/* The numbers are no settings. They repeat those of shard/driver/host.c. */
struct shard_node_config presets_node(uint64_t memory_size)
{
    struct shard_node_config config = {.memory = shard_memory_split(memory_size),
                                       .timing = {.clock_drift_per_mille = 50,
                                                  .window_entries_max = 1024,
                                                  .window_bytes_max = 16 << 20,
                                                  .cache_bytes_max = 2 << 20,
                                                  .message_bytes_max = 1 << 20,
                                                  .reads_max = 4096},
                                       .apply_bytes_max = 256 << 10,
                                       .credit = 4096,
                                       .pending_max = 16384,
                                       .read_batches_max = 2048,
                                       .entries_max = 1,
                                       .entry_bytes_max = 16 << 20,
                                       .restless_groups_max = 32};
    presets_table_read(items, sizeof(items) / sizeof(items[0]), &config);
    presets_table_read(timing_items, sizeof(timing_items) / sizeof(timing_items[0]),
                       &config.timing);
    config.timing.rest_interval_ms = 10 * config.timing.election_timeout_ms;
    config.flush_bytes = config.memory.flush_size;
    config.records_bytes_max = 0; /* The shards share memory_records. */
    return config;
}
