/*
 * router/driver/host -- a torc-router process: the loop that connects the core with the sockets of
 * clients and nodes, the clock, and signals.
 */
#ifndef TORC_ROUTER_DRIVER_HOST_H
#define TORC_ROUTER_DRIVER_HOST_H

#include "lib/base/settings.h"
#include "router/driver/config.h"

/* Runs until SIGTERM or SIGINT, and then returns 0. Returns 1 if the router cannot start.
 * `settings` are the settings of `config`, which gets the values that the cluster stores. */
int router_host_run(struct router_driver_config *config, struct base_settings *settings);

#endif /* TORC_ROUTER_DRIVER_HOST_H */
