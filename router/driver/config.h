/*
 * router/driver/config -- the settings of torc-router, made from router/settings/list.h.
 */
#ifndef TORC_ROUTER_DRIVER_CONFIG_H
#define TORC_ROUTER_DRIVER_CONFIG_H

#include <stdint.h>

#include "lib/base/settings.h"
#include "lib/net/key_settings.h"
#include "router/settings/list.h"
#include "router/tls/context.h"

struct router_driver_config {
    ROUTER_SETTINGS(BASE_SETTING_FIELD, BASE_SETTING_FIELD, BASE_SETTING_FIELD)
    const struct net_keys *keys; /* From key_file and cluster_file. NULL: the router has none. */
};

/* The settings of TLS. The texts belong to `config`. */
struct tls_context_config router_driver_tls(const struct router_driver_config *config);

/* Logs the budget and its parts. */
void router_driver_log_memory(const struct router_driver_config *config);

/* The settings of torc-router, for base_settings_start. It fills in *config, also with the sizes that
 * follow from `memory`. */
struct base_settings *router_driver_settings(struct router_driver_config *config);

#endif /* TORC_ROUTER_DRIVER_CONFIG_H */
