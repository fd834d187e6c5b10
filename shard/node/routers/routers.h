/*
 * shard/node/routers/routers -- knows which routers serve, are refused or have gone
 * (docs/understand/routers.md).
 *
 * Routers report only to the nodes of the placement group. The list is in memory; the node
 * stores only whether the cluster has had a router.
 */
#ifndef TORC_SHARD_NODE_ROUTERS_ROUTERS_H
#define TORC_SHARD_NODE_ROUTERS_ROUTERS_H

#include "lib/monitor/clients.h"
#include "shard/node/core/core.h"
#include "shard/node/routers/table.h"

struct node_routers; /* Opaque. */

struct node_routers *node_routers_new(struct node_core *node);
void node_routers_free(struct node_routers *routers);
void node_routers_map_changed(struct node_routers *routers);
/* Needs no timer of its own: other timers wake the node twice a second. */
void node_routers_turn(struct node_routers *routers);

/* Call this for each MAP_REQUEST that no node has sent. `instance` is the incarnation in the
 * envelope. */
void node_routers_map_request(struct node_routers *routers, const struct access_caller *caller,
                              uint32_t instance, const Torc__Wire__MapRequest *request);
/* Answers any MAP_REQUEST, with the roster if a router asks for it. */
void node_routers_answer(struct node_routers *routers, const struct access_caller *caller,
                         uint64_t route, uint32_t instance, const Torc__Wire__MapRequest *request);
/* See shard_node_key_refused. */
void node_routers_key_refused(struct node_routers *routers, const uint8_t key[ACCESS_KEY_SIZE],
                              const char *peer);
void node_routers_forget(struct node_routers *routers, uint64_t route,
                         const Torc__Wire__Place *place);

/* Brings the table up to date. Call it before the table is shown. */
void node_routers_refresh(struct node_routers *routers);
const struct node_router_table *node_routers_table(const struct node_routers *routers);
/* Whether the cluster has had a router, and each one that runs has had time to report to this node. */
bool node_routers_are_expected(const struct node_routers *routers);

/* Returns the sum of the reports of libtorc programs. The result points into `room`. NULL: none has. */
Torc__Wire__ClientReport *node_routers_libtorc(struct node_routers *routers,
                                               struct monitor_clients_message *room);

/* The result borrows from the table, so send it before the next call. NULL: the node has nothing to tell. */
Torc__Wire__RouterTable *node_routers_message_new(struct node_routers *routers);
void node_routers_message_free(const struct node_routers *routers,
                               Torc__Wire__RouterTable *message); /* Takes NULL. */

#endif /* TORC_SHARD_NODE_ROUTERS_ROUTERS_H */
