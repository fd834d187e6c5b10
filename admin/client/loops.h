/*
 * admin/client/loops -- chooses the remedy for a loop that is saturated while its machine has idle CPUs
 * (docs/understand/deployment.md#sizing-a-machine).
 */
#ifndef TORC_ADMIN_CLIENT_LOOPS_H
#define TORC_ADMIN_CLIENT_LOOPS_H

#include "admin/cli/text.h"
#include "admin/client/routers.h"
#include "admin/client/status.h"

/* The most processes that torc-setup runs on one machine. */
enum { ADMIN_SETUP_NODES_MAX = 64, ADMIN_SETUP_ROUTERS_MAX = 16 };
/* The process must have reported idle CPUs. */
struct admin_text admin_loop_node_remedy(const struct admin_status *status,
                                         const struct admin_status_node *node);
struct admin_text admin_loop_router_remedy(const struct admin_routers *routers,
                                           const struct admin_router *router);

#endif /* TORC_ADMIN_CLIENT_LOOPS_H */
