/*
 * router/driver/stored -- hands the settings to the core of a router: those of the start, and then those that
 * the cluster stores.
 */
#ifndef TORC_ROUTER_DRIVER_STORED_H
#define TORC_ROUTER_DRIVER_STORED_H

#include "lib/monitor/driver/endpoint.h"
#include "router/driver/clients.h"
#include "router/driver/config.h"
#include "router/router.h"

/* Raises the limit on open files for clients_max, and returns how many clients fit. */
uint32_t router_stored_fit_clients(const struct router_driver_config *config);

struct router_stored; /* Opaque. */

/* Borrows all four. The stored values go into `config`. */
struct router_stored *router_stored_new(struct router_driver_config *config,
                                        struct base_settings *settings,
                                        struct router_clients *clients,
                                        struct monitor_endpoint *endpoint);
/* Call it after the core is freed. NULL is a no-op. */
void router_stored_free(struct router_stored *stored);

/* Writes all settings into the configuration of a new core. */
void router_stored_give(struct router_stored *stored, struct router_config *to);
/* Applies the settings of the router's map. Call it after each message, so that the first commands have them. */
void router_stored_follow(struct router_stored *stored, struct router *router);
/* Retries what has failed, and returns the packed ConfigReport, which is valid until the next call. */
struct base_bytes router_stored_report(struct router_stored *stored, const struct router *router);

#endif /* TORC_ROUTER_DRIVER_STORED_H */
