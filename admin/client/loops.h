/*
 * admin/client/loops -- chooses the remedy for a loop that is saturated while its machine has idle CPUs
 * (docs/adr/0104-machines-size-themselves.md).
 */
#ifndef TORC_ADMIN_CLIENT_LOOPS_H
#define TORC_ADMIN_CLIENT_LOOPS_H

#include "admin/client/routers.h"
#include "admin/client/status.h"
#include "ring/cluster/map.h"

/* The most processes that torc-setup runs on one machine. */
enum { ADMIN_SETUP_NODES_MAX = 64, ADMIN_SETUP_ROUTERS_MAX = 16 };
enum { ADMIN_LOOP_REMEDY_SIZE = CLUSTER_ADDRESS_SIZE + 256 };

/* The process must have reported idle CPUs. Both return a constant, or `text` after they have written into it. */
const char *admin_loop_node_remedy(const struct admin_status *status,
                                   const struct admin_status_node *node,
                                   char text[ADMIN_LOOP_REMEDY_SIZE]);
const char *admin_loop_router_remedy(const struct admin_routers *routers,
                                     const struct admin_router *router,
                                     char text[ADMIN_LOOP_REMEDY_SIZE]);

#endif /* TORC_ADMIN_CLIENT_LOOPS_H */
