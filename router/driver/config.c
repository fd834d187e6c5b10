#include "router/driver/config.h"

#include <stddef.h>
#include <string.h>

#include "base/key.h"
#include "router/courier/courier.h"

static const char *const levels[] = {"debug", "info", "warn", "error", NULL};

static const char *check_seed(const char *text)
{
    return strncmp(text, "tcp://", 6) == 0 && strrchr(text, ':') > text + 5 &&
                   strlen(text) < ROUTER_ADDRESS_SIZE_MAX
               ? NULL
               : "an address such as tcp://127.0.0.1:7401";
}

static const char *check_listen(const char *text)
{
    const char *colon = strrchr(text, ':');
    return colon != NULL && colon > text && colon[1] != '\0' ? NULL
                                                             : "an address such as 127.0.0.1:7379";
}

#define BASE_SETTING_TARGET struct router_driver_config

static const struct base_settings_item items[] = {
    ROUTER_SETTINGS(BASE_SETTING_ITEM, BASE_SETTING_ITEM, BASE_SETTING_ITEM)};

struct base_settings *router_driver_settings(struct router_driver_config *config)
{
    return base_settings_new(items, sizeof(items) / sizeof(items[0]), config);
}
