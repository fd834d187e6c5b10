#include "tests/lib/presets/router.h"

#include "lib/base/key.h"
#include "lib/base/version.h"
#include "tests/lib/presets/courier.h"
#include "tests/lib/presets/table.h"

static const char *const xinfo_versions[] = {"7.0", "7.2", "8.8", NULL};
static const char *const pipeline_orders[] = {"auto", "strict", "keys", NULL};

#define BASE_SETTING_TARGET struct router_config
static const struct base_settings_item items[] = {
    ROUTER_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_ITEM, BASE_SETTING_SKIP)};

struct router_config presets_router(void)
{
    struct router_config config = {
        .courier = presets_courier(), .version = TORC_VERSION, .run_id = "", .resp_address = ""};
    presets_table_read(items, sizeof(items) / sizeof(items[0]), &config);
    return config;
}
