/*
 * router/command/cluster/redirect -- sends a command to the router of its slot with MOVED, and tracks which routers
 * each client knows (docs/understand/clients.md#the-cluster-port).
 *
 * Most cluster clients fetch the slots only after an error. Without MOVED a client would forget each router that
 * restarts, until it knows none.
 */
#ifndef TORC_ROUTER_COMMAND_CLUSTER_REDIRECT_H
#define TORC_ROUTER_COMMAND_CLUSTER_REDIRECT_H

#include "router/command/command_int.h"

/* A client that fetches the slots now, from any router, learns of all members that were listed here by this time. */
uint64_t router_redirect_spread_us(const struct router *router);

/* Call it for each new connection of the cluster port. */
void router_redirect_open(const struct router *router, struct router_connection *connection);
/* Call it when the connection gets the slots. */
void router_redirect_note_fetch(const struct router *router, struct router_connection *connection);
/* Call it when a router has joined the roster, before the next command. */
void router_redirect_note_join(struct router *router);
/* Call it before a command on the cluster port begins or is queued. True: it must not run, and MOVED is in
 * router->scratch. */
bool router_redirects(struct router *router, struct router_connection *connection,
                      const struct router_command *command);
/* Whether the client may lack a router, because the last list that its host has fetched does. */
bool router_redirect_has_old_list(const struct router *router,
                                  const struct router_connection *connection);

#endif /* TORC_ROUTER_COMMAND_CLUSTER_REDIRECT_H */
