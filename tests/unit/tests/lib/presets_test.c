#include <criterion/criterion.h>
#include <string.h>

#include "router/driver/config.h"
#include "shard/driver/config.h"
#include "tests/lib/presets/node.h"
#include "tests/lib/presets/router.h"

#define NODE_SAME(type, field, name, ...)   cr_expect_eq(config.field, driver.field, name);
#define TIMING_SAME(type, field, name, ...) cr_expect_eq(config.timing.field, driver.field, name);

/* Also the sizes that follow the memory are the same. */
Test(presets, a_node_has_the_defaults_of_torc_shard)
{
    struct shard_driver_config driver = {0};
    struct base_settings *settings = shard_driver_settings(&driver);
    struct base_settings_error error;
    cr_assert_eq(base_settings_set(settings, "memory=4GiB", &error), TORC_OK);
    const struct shard_node_config config = presets_node(driver.memory);
    SHARD_SETTINGS(BASE_SETTING_SKIP, NODE_SAME, NODE_SAME, TIMING_SAME)
    cr_expect_eq(config.memory.memory_entries, driver.split.memory_entries);
    cr_expect_eq(config.memory.row_cache_size, driver.split.row_cache_size);
    base_settings_free(settings);
}

#define EXPECTED(field, kind, least, text)                                                         \
    (strcmp(#kind " " text, "SIZE auto") == 0 ? (least) : driver.field)
#define ROUTER_SAME(type, field, name, kind, least, most, text, ...)                               \
    cr_expect_eq(config.field, EXPECTED(field, kind, least, text), name);
#define COURIER_SAME(type, field, name, kind, least, most, text, ...)                              \
    cr_expect_eq(config.courier.field, EXPECTED(field, kind, least, text), name);

/* The sizes that follow the memory have their minimum instead. */
Test(presets, a_router_has_the_defaults_of_torc_router)
{
    struct router_driver_config driver = {0};
    struct base_settings *settings = router_driver_settings(&driver);
    const struct router_config config = presets_router();
    ROUTER_SETTINGS(BASE_SETTING_SKIP, ROUTER_SAME, COURIER_SAME)
    base_settings_free(settings);
}
