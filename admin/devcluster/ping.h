/*
 * admin/devcluster/ping -- checks whether a router answers Redis clients.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_PING_H
#define TORC_ADMIN_DEVCLUSTER_PING_H

#include <stdint.h>

/* Returns true if the router at 127.0.0.1:port answers PING within timeout_ms: with +PONG, or as a standby's does. */
bool admin_ping(uint16_t port, unsigned timeout_ms);

#endif /* TORC_ADMIN_DEVCLUSTER_PING_H */
