/*
 * router/command/cluster/redirect -- tells cluster clients of a router that has joined (ADR 100).
 *
 * Most cluster clients fetch the slots only after an error. Without MOVED a client would forget each router that
 * restarts, until it knows none. But a plain client cannot follow MOVED, and most cluster clients fetch the slots on
 * a separate connection. So this file also decides which connections belong to cluster clients. In doubt it closes
 * the connection, which both kinds of client survive.
 */
#ifndef TORC_ROUTER_COMMAND_CLUSTER_REDIRECT_H
#define TORC_ROUTER_COMMAND_CLUSTER_REDIRECT_H

#include "router/command/command_int.h"

/* The setting resp.moved. A plain client can send the very bytes that a cluster client sends, so only the
 * operator can say for certain which kind uses the port. */
enum router_redirect_mode { ROUTER_REDIRECT_AUTO, ROUTER_REDIRECT_ALWAYS, ROUTER_REDIRECT_NEVER };

enum { ROUTER_FETCHES_MAX = 4096 };

/* The hosts that have fetched the slots lately. A host replaces another one with the same place. */
struct router_fetches {
    struct {
        uint64_t hash;
        uint64_t maybe_until_us, likely_until_us; /* For the kind of its new connections. */
    } hosts[ROUTER_FETCHES_MAX];
    struct {
        uint64_t hash, at_us; /* The hash is of the host and the first command's slot. */
        uint32_t count;
    } closed[ROUTER_FETCHES_MAX]; /* Pipelines at which the router has closed connections. */
};

/* A client that fetches the slots now, from any router, learns of all members that were listed here by this time. */
uint64_t router_redirect_spread_us(const struct router *router);

/* Call it for each new connection of the cluster port. */
void router_redirect_open(const struct router *router, const struct router_fetches *fetches,
                          struct router_connection *connection);
/* Call it when the connection gets the slots. */
void router_redirect_note_fetch(const struct router *router, struct router_fetches *fetches,
                                struct router_connection *connection, struct base_bytes subcommand);
/* Call it when the roster or the mode has changed, before the next command. */
void router_redirect_note_change(struct router *router, bool is_join, bool is_leave);
/* Call it before a command of a connection with has_keys_examined begins or is queued.
 * True: it must not run. Either the connection is now CLOSING, or MOVED is in router->scratch. */
bool router_redirects(struct router *router, struct router_fetches *fetches,
                      struct router_connection *connection, const struct router_command *command);
/* Returns the hash of the client's address, without the port. */
uint64_t router_redirect_host(const struct router_connection *connection);
/* Whether the client may lack a router, because the last list that its host has fetched does. */
bool router_redirect_has_old_list(const struct router *router,
                                  const struct router_connection *connection);
/* Whether the client evidently sends all its keys to this router, and so will not ask the others for their shares. */
bool router_redirect_is_plain(const struct router_connection *connection);

#endif /* TORC_ROUTER_COMMAND_CLUSTER_REDIRECT_H */
