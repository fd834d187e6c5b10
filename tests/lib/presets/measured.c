#include "tests/lib/presets/measured.h"

#include <stdio.h>
#include <string.h>

#include "admin/client/first_map.h"
#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "router/driver/config.h"
#include "tests/lib/presets/node.h"
#include "tests/lib/presets/router.h"

struct shard_node_config presets_measured_node(uint64_t memory_size, uint32_t id)
{
    struct shard_node_config config = presets_node(memory_size);
    config.id = id;
    config.incarnation = 1;
    config.level = TORC_LEVEL_MAX;
    config.seed = id;
    config.timing.rest_interval_ms = 0; /* The counts include all heartbeats of idle shards. */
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

/* Only the driver computes the sizes that follow the memory. */
struct router_config presets_measured_router(uint64_t memory_size, const char *const *seed)
{
    struct router_driver_config driver = {0}, *from = &driver;
    struct router_config config = presets_router(), *to = &config;
    struct base_settings *settings = router_driver_settings(&driver);
    struct base_settings_error error;
    char memory[32];
    snprintf(memory, sizeof(memory), "memory=%lluMiB", (unsigned long long)(memory_size >> 20));
    enum torc_status status = base_settings_set(settings, memory, &error);
    TORC_ASSERT(status == TORC_OK);
    ROUTER_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_COPY, BASE_SETTING_SKIP)
    courier_settings_copy(from, &config.courier);
    base_settings_free(settings);
    config.courier.seeds = seed;
    config.courier.seed_count = 1;
    config.entropy = entropy;
    return config;
}

void presets_init_append(const struct admin_map_spec *spec, struct base_builder *body)
{
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    struct cluster_map *map;
    const char *flaw = admin_map_make(spec, &map);
    TORC_ASSERT(flaw == NULL);
    init.map = admin_map_message(map);
    protobuf_c_message_pack(
        &init.base, base_builder_grow(body, protobuf_c_message_get_packed_size(&init.base)));
    torc__wire__map__free_unpacked(init.map, NULL);
    admin_map_free(map);
}
