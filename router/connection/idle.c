/*
 * router/connection/idle -- closes clients that have done nothing for the setting `timeout`.
 *
 * One sweep a second looks at all connections, so a command pays only for storing the time.
 */
#include "router/connection/connection.h"

#include "lib/base/deadline.h"

enum { SECOND_US = 1000000 };

BASE_COUNTER(router_stats, connections_idle, "clients_closed_for_idleness", TOTAL, "connections",
             "Closed because of the setting timeout.");

/* Such a client is silent because it waits for the router. */
static bool is_waiting(const struct router_connection *connection)
{
    return connection->first_call != NULL || connection->wait != ROUTER_WAIT_NOTHING ||
           connection->resumes || connection->is_monitor ||
           router_subscriber_count(&connection->subscriber) > 0;
}

static void sweep_one(struct router *router, struct router_connection *connection)
{
    uint64_t timeout_us = (uint64_t)router->config.idle_timeout_s * SECOND_US;
    if (is_waiting(connection)) {
        connection->served_us = router->now_us;
    } else if (connection->is_writing && !connection->write_lingers) {
        /* The driver's reports will tell whether the client reads slowly or not at all. */
        connection->write_lingers = true;
        connection->served_us = router->now_us;
        router_connection_touch(router, connection);
    } else if (router->now_us - connection->heard_us > timeout_us &&
               router->now_us - connection->served_us > timeout_us) {
        router->stats.connections_idle++;
        connection->state = ROUTER_CONNECTION_KILLED;
        router_connection_touch(router, connection);
    }
}

void router_idle_sweep(struct router *router)
{
    if (router->now_us < router_idle_wake_at_us(router))
        return;
    router->idle_swept_us = router->now_us;
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (at->state == ROUTER_CONNECTION_OPEN || at->state == ROUTER_CONNECTION_CLOSING)
            sweep_one(router, at);
    }
}

uint64_t router_idle_wake_at_us(const struct router *router)
{
    return router->config.idle_timeout_s == 0 || router->connection_count == 0
               ? BASE_NEVER
               : router->idle_swept_us + SECOND_US;
}
