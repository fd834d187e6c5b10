/*
 * router/connection/departure -- tells whether a client has stopped waiting for its replies.
 *
 * TCP shows a client that has closed its socket like one that has closed only its sending side, and still
 * reads. Only a reply tells them apart, since a closed socket answers it with a reset. So such a client
 * counts as present while its replies keep coming, and as departed once it has been *held up*.
 *
 * A client has *given up* if it was still connected while it was held up. The time at which the router sees the
 * end does not show that, since the end may have waited in the socket. So two looks must find the socket open.
 *
 * Under overload every client is held up while it waits for its turn. That wait is no stall for a client that ends
 * its input right behind its commands, as `nc -N` does. A client that *lingers* first has probably timed out.
 */
#include "router/connection/connection.h"

#include "lib/base/deadline.h"
#include "router/connection/call.h"
#include "router/courier/lane.h"

enum {
    HELD_UP_US = 200000,
    LOOK_INTERVAL_US = 100000,
    LINGER_US = 20000,
    DELAY_US = 50000, /* A burst has shorter waits for a turn without any overload. */
};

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

static bool was_seen_waiting(const struct router_connection *connection)
{
    return connection->seen_waiting_us > connection->heard_us;
}

/* The lanes of a shard without a leader fill up too, but that wait is a stall. */
static bool only_waits_for_turn(const struct router_connection *connection)
{
    const struct router_throttled *own = &connection->throttled;
    return connection->wait == ROUTER_WAIT_THROTTLE && !was_seen_waiting(connection) &&
           !connection->has_lingered &&
           (own->queue == NULL || router_lane_has_leader_since(own->queue->lane, own->since_us));
}

/* A blocking command that begins late could take an element that came only after its client had left. */
static bool has_left_during_delay(const struct router_connection *connection)
{
    return connection->delayed_us > connection->heard_us &&
           (connection->has_lingered || connection->blocking != ROUTER_UNBLOCKED);
}

bool router_has_departed(const struct router *router, const struct router_connection *connection)
{
    return connection->is_gone || connection->has_departed ||
           connection->state >= ROUTER_CONNECTION_KILLED ||
           (connection->input_ended &&
            (has_left_during_delay(connection) ||
             (router_is_held_up(router, connection) && !only_waits_for_turn(connection))));
}

bool router_has_given_up(const struct router *router, const struct router_connection *connection)
{
    return was_seen_waiting(connection) && router_has_departed(router, connection);
}

void router_departure_note_progress(const struct router *router,
                                    struct router_connection *connection)
{
    connection->has_departed = router_has_departed(router, connection);
    connection->advanced_us = router->now_us;
}

/* The end may have waited in the socket while the router did not read, or was busy with its last turn. */
void router_departure_note_end(const struct router *router, struct router_connection *connection)
{
    uint64_t since_us = connection->heard_us > connection->toggled_us ? connection->heard_us
                                                                      : connection->toggled_us;
    connection->has_lingered =
        router->now_us >= since_us + router->throttle.last_turn_us + LINGER_US;
}

void router_departure_note_turn(const struct router *router, struct router_connection *connection)
{
    uint64_t since_us = waits_since_us(connection);
    if (since_us != BASE_NEVER && router->now_us >= since_us + DELAY_US)
        connection->delayed_us = router->now_us;
    if (only_waits_for_turn(connection))
        router_departure_note_progress(router, connection);
}

/* Only transactions ask whether their client has given up, and one may be among the commands that wait. */
static bool may_give_up(const struct router_connection *connection)
{
    return connection->reading && !router_has_left(connection) && !was_seen_waiting(connection) &&
           (connection->transactions_size > 0 || connection->input.size > 0) &&
           waits_since_us(connection) != BASE_NEVER;
}

void router_departure_watch(struct router *router, const struct router_connection *connection)
{
    if (may_give_up(connection) ||
        (!connection->reading && !connection->input_ended && connection->backlog.size == 0 &&
         waits_since_us(connection) != BASE_NEVER && !router_is_held_up(router, connection)))
        router->departures_at_us =
            base_earlier(router->departures_at_us, router->now_us + LOOK_INTERVAL_US);
}

void router_departure_look(struct router *router, struct router_connection *connection)
{
    if (may_give_up(connection) && connection->listened_us <= connection->heard_us)
        connection->listened_us = router->now_us;
    else if (may_give_up(connection) && router_is_held_up(router, connection))
        connection->seen_waiting_us = router->now_us;
    router_departure_watch(router, connection);
}
