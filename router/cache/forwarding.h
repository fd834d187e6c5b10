/*
 * router/cache/forwarding -- invalidations for a REDIRECT to a client of another router (docs/understand/routers.md#client-ids).
 *
 * The relays may lose them, and a lost one would leave a stale value for ever. So each message names the one before
 * it, and the sender sends at least two per second. The receiving router tells its client to forget everything after
 * a gap, and every 2 s while nothing comes.
 */
#ifndef TORC_ROUTER_CACHE_FORWARDING_H
#define TORC_ROUTER_CACHE_FORWARDING_H

#include "router/connection/remote.h"

struct router_forwarding *router_forwarding_new(const struct base_allocator *allocator);
void router_forwarding_free(struct router_forwarding *forwarding);

/* ---- The router of the client that reads ---- */

/* A client is about to redirect to this id. The router keeps the route while any client does. */
void router_forwarding_open(struct router *router, uint64_t id);
/* Sends keys, as words of router/connection/remote.h, or all keys if `words` is NULL. False: the receiver has gone. */
bool router_forwarding_send(struct router *router, uint64_t id, const struct base_bytes *words);

/* ---- Both routers ---- */

/* Takes a message from ROUTER_REMOTE_INVALIDATE on, or a ROUTER_REMOTE_REDIRECT, which the caller answers. */
void router_forwarding_take(struct router *router, const struct router_remote *message);
/* Returns when the next turn is due. */
uint64_t router_forwarding_turn(struct router *router);

#endif /* TORC_ROUTER_CACHE_FORWARDING_H */
