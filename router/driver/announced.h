/*
 * router/driver/announced -- chooses the addresses to which routers send cluster and Sentinel clients.
 */
#ifndef TORC_ROUTER_DRIVER_ANNOUNCED_H
#define TORC_ROUTER_DRIVER_ANNOUNCED_H

#include "lib/wire/routers.h"

struct router_announced_from {
    const char *ordinary, *cluster;            /* The bound addresses, with their real ports. */
    const char *advertise, *cluster_advertise; /* The settings. Empty: not set. */
};

struct router_announced {
    char cluster[WIRE_ROUTER_TEXT_SIZE], master[WIRE_ROUTER_TEXT_SIZE];
};

/* False: an address would be too long. */
bool router_announced_choose(const struct router_announced_from *from,
                             struct router_announced *ret_announced);

#endif /* TORC_ROUTER_DRIVER_ANNOUNCED_H */
