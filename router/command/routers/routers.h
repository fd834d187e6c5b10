/*
 * router/command/routers -- makes all routers one server for the commands with ROUTER_FLAG_ALL_ROUTERS
 * (docs/understand/routers.md#many-routers-as-one-server).
 *
 *     routers.c    the turn, and the messages of other routers
 *     peers.c      knows the other routers by name, and catches up with them after a start or an absence
 *     broadcast.c  has every router run a client's command, and waits for their parts of the reply
 *     parts.c      runs a command for one such part, and merges the parts
 *     lasting.c    remembers the commands that a router must not miss
 *     monitors.c   carries the lines of MONITOR
 *
 * Nothing here runs below level 24, or in a router without a name.
 */
#ifndef TORC_ROUTER_COMMAND_ROUTERS_ROUTERS_H
#define TORC_ROUTER_COMMAND_ROUTERS_ROUTERS_H

#include "router/command/local/local.h"

void router_routers_init(struct router *router);
/* After the connections are freed. */
void router_routers_fini(struct router *router);

/* Call it before any command of a turn runs: the other routers may have given up on this one during a stall. */
void router_routers_begin_turn(struct router *router);
/* Takes a message whose type is ROUTER_REMOTE_HELLO or higher. */
void router_routers_take(struct router *router, const struct router_remote *message);
/* Ends calls and waits. Call it before the turn's commands are settled. */
void router_routers_resume(struct router *router);
/* Call it after the turn's commands. Returns when the next turn is due. */
uint64_t router_routers_send(struct router *router);
/* Tells the other routers not to wait for this one any more. */
void router_routers_leave(struct router *router);

/* ---- peers.c ---- */

/* Makes the connection's command try again soon. All commands must do so while router->catches_up. */
enum router_begun router_routers_wait(struct router *router, struct router_connection *connection);

/* ---- broadcast.c ---- */

/* Whether the command is for all routers. Only the command, the words and the connection of `local` count. */
bool router_broadcast_is_needed(const struct router_local *local);
router_begin_function router_broadcast_begin;
/* Runs such a command in a transaction. That cannot wait, so the command fails unless this is the only router. */
void router_broadcast_run_at_once(struct router_local *local);

#endif /* TORC_ROUTER_COMMAND_ROUTERS_ROUTERS_H */
