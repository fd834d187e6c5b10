#include "tests/lib/presets/courier.h"

#include "tests/lib/presets/table.h"

static const char *const confirm_modes[] = {[ROUTER_CONFIRM_NEVER] = "never",
                                            [ROUTER_CONFIRM_AUTO] = "auto",
                                            [ROUTER_CONFIRM_ALWAYS] = "always",
                                            NULL};

#define BASE_SETTING_TARGET struct router_courier_config
static const struct base_settings_item items[] = {
    ROUTER_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_ITEM)};

/* The numbers are no settings. They repeat those of router/driver/host.c. */
struct router_courier_config presets_courier(void)
{
    struct router_courier_config config = {.fetches_users = true,
                                           .probe_ms = 50,
                                           .probe_max_ms = 1000,
                                           .resend_ms = 500,
                                           .message_size_max = 1 << 20};
    presets_table_read(items, sizeof(items) / sizeof(items[0]), &config);
    return config;
}
