/*
 * router/connection/push -- messages that a client gets without a command: published ones, invalidations, and
 * the lines of MONITOR.
 */
#include "router/connection/connection.h"

#include "router/resp/reply.h"

enum {
    UNREAD_MAX = 32 << 20
}; /* Bytes for one client: Redis's usual hard limit for subscribers. */

/* Closing cannot wait for the end of the turn: a message is copied for each client, so one turn could take any
 * amount of memory. */
bool router_push_fits(struct router *router, struct router_connection *connection, size_t size)
{
    size_t unread = router_unread_size(connection) + size;
    router_connection_touch(router, connection);
    if (connection->state != ROUTER_CONNECTION_OPEN)
        return false;
    if (unread > UNREAD_MAX || unread > router->config.client_output_max) {
        router->stats.connections_killed++;
        connection->close_reason =
            "it left more than 32 MiB, or client_output_max bytes, of published messages or "
            "lines of MONITOR unread";
    } else if (router->clients_size + size > router->config.clients_size_max &&
               unread > ROUTER_EVICT_MIN && !connection->no_evict) {
        router->stats.connections_evicted++;
        connection->close_reason =
            "all clients together held clients_size_max bytes, and a message for this one came";
    } else {
        return true;
    }
    connection->state = ROUTER_CONNECTION_KILLED;
    return false;
}

bool router_push_begin_invalidation(const struct router_connection *receiver, bool is_redirected,
                                    struct base_builder *out)
{
    bool is_push = receiver->protocol == ROUTER_PROTOCOL_3;
    /* RESP2 has no pushes, so only a subscriber can take the message. */
    if (!is_push && (!is_redirected || router_subscriber_count(&receiver->subscriber) == 0))
        return false;
    router_reply_push(out, receiver->protocol, is_push ? 2 : 3);
    if (!is_push)
        router_reply_bulk_text(out, "message");
    router_reply_bulk_text(out, is_push ? "invalidate" : "__redis__:invalidate");
    return true;
}

uint64_t router_push_settled(const struct router *router)
{
    uint64_t version = router_relay_settled(router->relay);
    const struct wire_session *session =
        wire_publisher_session(router_relay_publisher(router->relay));
    return session->is_open && !router->draining ? base_earlier(version, session->spread) : version;
}

void router_push_hold(struct router *router, struct router_connection *connection)
{
    const struct wire_topics *shared = router->subscriptions.shared;
    if (shared == NULL || router_is_closed(connection) ||
        router_push_settled(router) == shared->version)
        return;
    if (connection->held_version == 0) {
        connection->held_us = router->now_us;
        router_list_append(&router->held, &connection->in_held, connection);
    }
    connection->held_version = shared->version;
}

void router_push_release(struct router *router, struct router_connection *connection)
{
    if (connection->held_version != 0)
        router_list_remove(&router->held, &connection->in_held);
    connection->held_version = 0;
}

void router_monitor_end(struct router *router, struct router_connection *connection)
{
    if (connection->is_monitor)
        router_list_remove(&router->monitors, &connection->in_monitors);
    connection->is_monitor = false;
}

void router_tracker_end(struct router *router, struct router_connection *connection)
{
    struct router_tracker *tracker = &connection->tracker;
    router->tracker_count -= tracker->is_on;
    router_subscriptions_end(&router->tracked, &tracker->keys);
    *tracker = (struct router_tracker){.keys = {.connection = connection, .id = connection->id}};
}
