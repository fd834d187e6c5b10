/*
 * router/connection/throttle -- holds a connection back while the shard of its next command has enough work
 * under way, while the router's loop has enough for this turn, or while its user is over a rate.
 *
 * The command has not begun, so its deadline does not run, and the commands behind it stay in the socket.
 * The connections that wait for one lane (router/courier/lane.h) take turns. *Light* clients, which send a
 * few commands and then wait for the replies, pass them.
 */
#ifndef TORC_ROUTER_CONNECTION_THROTTLE_H
#define TORC_ROUTER_CONNECTION_THROTTLE_H

#include "router/connection/connection.h"

enum router_throttle_verdict {
    ROUTER_THROTTLE_BEGINS,
    ROUTER_THROTTLE_WAITS,
    ROUTER_THROTTLE_REFUSES, /* The command has waited for a whole timeout. */
};

/* False: every command may begin. */
static inline bool router_throttle_is_on(const struct router *router)
{
    return router->throttle.is_on || router_lanes_may_be_full(router->courier);
}

/* Decides about the connection's next command, which has so much work for the lane. If the command begins, its
 * call gets a booking. */
enum router_throttle_verdict router_throttle_ask(struct router *router,
                                                 struct router_connection *connection,
                                                 struct router_lane *lane, uint32_t work);
/* Whether the loop has time for the connection's next command. False: the connection waits. Only while
 * router->throttle.turn_commands_max is set. */
bool router_throttle_ask_loop(struct router *router, struct router_connection *connection);
/* The same for the rates of the connection's account. */
bool router_throttle_ask_account(struct router *router, struct router_connection *connection);
/* Tells how long the driver's last turn took. */
void router_throttle_note_turn(struct router *router, uint64_t took_us);

/* Takes the next connection that may continue out of its queue. The caller runs its commands, and calls this
 * again until it returns NULL. */
struct router_connection *router_throttle_next(struct router *router);
/* The connections that wait for a lane or for the loop. A user's limit is no sign of overload. */
uint32_t router_throttle_overloaded_count(const struct router *router);
uint64_t router_throttle_wake_at_us(const struct router *router);
/* Takes a connection with ROUTER_WAIT_THROTTLE out of its queue. */
void router_throttle_leave(struct router *router, struct router_connection *connection);
void router_throttle_fini(struct router *router);

#endif /* TORC_ROUTER_CONNECTION_THROTTLE_H */
