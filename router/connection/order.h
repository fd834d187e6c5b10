/*
 * router/connection/order -- which of a connection's commands take effect in the order in which they were sent.
 *
 * The setting pipeline_order, the port and CLIENT ORDER decide that together.
 * router/dispatch/order.c keeps the order.
 */
#ifndef TORC_ROUTER_CONNECTION_ORDER_H
#define TORC_ROUTER_CONNECTION_ORDER_H

#include "router/connection/connection.h"

/* Never returns ROUTER_ORDER_AUTO. */
static inline enum router_order router_order_of(const struct router *router,
                                                const struct router_connection *connection)
{
    if (connection->order != ROUTER_ORDER_AUTO)
        return connection->order;
    if (router->config.pipeline_order == ROUTER_ORDER_KEYS)
        return ROUTER_ORDER_KEYS;
    return connection->is_on_cluster_port ? ROUTER_ORDER_SLOTS : ROUTER_ORDER_STRICT;
}

#endif /* TORC_ROUTER_CONNECTION_ORDER_H */
