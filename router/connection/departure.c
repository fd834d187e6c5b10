/*
 * router/connection/departure -- tells whether a client has stopped waiting for its replies.
 *
 * TCP shows a client that has closed its socket like one that has closed only its sending side, and still
 * reads. Only a reply tells them apart, since a closed socket answers it with a reset. So such a client
 * counts as present while its replies keep coming, and as departed once it has been *held up*.
 */
#include "router/connection/connection.h"

#include "base/deadline.h"
#include "router/connection/call.h"

enum { HELD_UP_US = 200000, LOOK_INTERVAL_US = 100000 };

/* Since when the client has waited for the router without getting a reply. BASE_NEVER: it does not wait. */
static uint64_t waits_since_us(const struct router_connection *connection)
{
    uint64_t since_us = connection->first_call != NULL ? connection->first_call->started_us
                        : connection->waiting_us != 0  ? connection->waiting_us
                                                       : BASE_NEVER;
    return since_us > connection->advanced_us ? since_us : connection->advanced_us;
}

bool router_is_held_up(const struct router *router, const struct router_connection *connection)
{
    uint64_t since_us = waits_since_us(connection);
    return since_us != BASE_NEVER && router->now_us >= since_us + HELD_UP_US;
}

bool router_has_departed(const struct router *router, const struct router_connection *connection)
{
    return connection->is_gone || connection->has_departed ||
           connection->state >= ROUTER_CONNECTION_KILLED ||
           (connection->input_ended && router_is_held_up(router, connection));
}

void router_departure_note_progress(const struct router *router,
                                    struct router_connection *connection)
{
    connection->has_departed = router_has_departed(router, connection);
    connection->advanced_us = router->now_us;
}

void router_departure_watch(struct router *router, const struct router_connection *connection)
{
    if (!connection->reading && !connection->input_ended && connection->backlog.size == 0 &&
        waits_since_us(connection) != BASE_NEVER && !router_is_held_up(router, connection))
        router->departures_at_us =
            base_earlier(router->departures_at_us, router->now_us + LOOK_INTERVAL_US);
}

void router_departures_look(struct router *router)
{
    if (router->now_us < router->departures_at_us)
        return;
    router->departures_at_us = BASE_NEVER;
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (at->reading || at->input_ended || router_is_closed(at))
            continue;
        if (router_is_held_up(router, at))
            router_connection_touch(router, at);
        router_departure_watch(router, at);
    }
}
