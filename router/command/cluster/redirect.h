/*
 * router/command/cluster/redirect -- tells cluster clients by MOVED of a router that has joined (ADR 100).
 *
 * Most cluster clients fetch the slots only after an error. Without MOVED a client would forget each router that
 * restarts, until it knows none. But a plain client cannot follow MOVED, and most cluster clients fetch the slots on
 * a separate connection. So this file also decides which connections belong to cluster clients.
 */
#ifndef TORC_ROUTER_COMMAND_CLUSTER_REDIRECT_H
#define TORC_ROUTER_COMMAND_CLUSTER_REDIRECT_H

#include "router/command/command_int.h"

enum { ROUTER_FETCHES_MAX = 256 };

/* The hosts that have fetched the slots lately. A host replaces another one with the same place. */
struct router_fetches {
    struct {
        uint64_t hash, until_us;
    } hosts[ROUTER_FETCHES_MAX];
};

/* A client that fetches the slots now, from any router, learns of all members that were listed here by this time. */
uint64_t router_redirect_spread_us(const struct router *router);

/* Call it for each new connection of the cluster port. */
void router_redirect_open(const struct router *router, const struct router_fetches *fetches,
                          struct router_connection *connection);
/* Call it when the connection gets the slots. */
void router_redirect_note_fetch(const struct router *router, struct router_fetches *fetches,
                                struct router_connection *connection);
/* Call it when the roster has changed, before the next command. */
void router_redirect_note_change(struct router *router, bool is_join);
/* Call it before a command of a connection with has_keys_examined begins or is queued.
 * True: it must not run, and MOVED is in router->scratch. */
bool router_redirects(struct router *router, const struct router_fetches *fetches,
                      struct router_connection *connection, const struct router_command *command);

#endif /* TORC_ROUTER_COMMAND_CLUSTER_REDIRECT_H */
