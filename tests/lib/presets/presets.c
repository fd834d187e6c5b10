#include "tests/lib/presets/presets.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "router/driver/config.h"
#include "shard/driver/config.h"

static void memory_set(struct base_settings *settings, const char *memory)
{
    struct base_settings_error error;
    enum torc_status status = base_settings_set(settings, memory, &error);
    TORC_ASSERT(status == TORC_OK);
}

static void timing_copy(const struct shard_driver_config *from, struct shard_timing *to)
{
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_COPY)
}

struct shard_node_config presets_node(const char *memory, uint32_t id)
{
    struct shard_driver_config presets = {0}, *from = &presets;
    struct base_settings *settings = shard_driver_settings(&presets);
    memory_set(settings, memory);
    struct shard_node_config config = {.id = id,
                                       .incarnation = 1,
                                       .level = TORC_LEVEL_MAX,
                                       .seed = id,
                                       .memory = presets.split,
                                       .timing = {.window_entries_max = 1024,
                                                  .window_bytes_max = 16 << 20,
                                                  .cache_bytes_max = 2 << 20,
                                                  .message_bytes_max = 1 << 20,
                                                  .reads_max = 4096},
                                       .apply_bytes_max = 256 << 10,
                                       .credit = 4096,
                                       .pending_max = 16384,
                                       .read_batches_max = 2048,
                                       .entries_max = 1,
                                       .entry_bytes_max = SHARD_LOG_BATCH_SIZE_MAX,
                                       .restless_groups_max = 32},
                             *to = &config;
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_COPY, BASE_SETTING_COPY, BASE_SETTING_SKIP)
    timing_copy(from, &config.timing);
    base_settings_free(settings);
    return config;
}

static void entropy(void *at, size_t size)
{
    memset(at, 1, size);
}

static void courier_settings_copy(const struct router_driver_config *from,
                                  struct router_courier_config *to)
{
    ROUTER_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_COPY)
}

struct router_config presets_router(const char *memory, const char *const *seed)
{
    struct router_driver_config presets = {0}, *from = &presets;
    struct base_settings *settings = router_driver_settings(&presets);
    struct router_config config = {.courier = {.seeds = seed,
                                               .seed_count = 1,
                                               .fetches_users = true,
                                               .probe_ms = 50,
                                               .probe_max_ms = 1000,
                                               .resend_ms = 500,
                                               .message_size_max = 1 << 20},
                                   .entropy = entropy,
                                   .version = TORC_VERSION,
                                   .run_id = "",
                                   .resp_address = ""},
                         *to = &config;
    memory_set(settings, memory);
    ROUTER_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_COPY, BASE_SETTING_SKIP)
    courier_settings_copy(from, &config.courier);
    base_settings_free(settings);
    return config;
}

void presets_init_append(const struct admin_map_spec *spec, struct base_builder *body)
{
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    const char *flaw = admin_map_make(spec, &init.map);
    TORC_ASSERT(flaw == NULL);
    protobuf_c_message_pack(
        &init.base, base_builder_grow(body, protobuf_c_message_get_packed_size(&init.base)));
    admin_map_free(init.map);
}
