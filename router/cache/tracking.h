/*
 * router/cache/tracking -- tells clients that keep a cache of their own which keys have changed (CLIENT TRACKING,
 * docs/use/caches.md).
 *
 * router->tracked has the keys that each client has read as its channels, and the prefixes of BCAST as its patterns. As
 * in Redis, a name stands for its keys in all databases.
 *
 * A key is tracked before its read is sent. So a change may be reported while the read is under way, and nobody knows
 * which of the two came first. The client then gets the invalidation again behind the reply.
 */
#ifndef TORC_ROUTER_CACHE_TRACKING_H
#define TORC_ROUTER_CACHE_TRACKING_H

#include "router/connection/call.h"
#include "lib/wire/changes.h"

enum { ROUTER_PREFIX_SIZE_MAX = 1024 };

/* Whether the connection's user may read the key. BCAST names no other keys. */
typedef bool router_may_read(const struct router *router,
                             const struct router_connection *connection, uint8_t database,
                             struct base_bytes name);

struct router_tracking *router_tracking_new(const struct base_allocator *allocator,
                                            router_may_read *may_read);
void router_tracking_free(struct router_tracking *tracking);

/* The prefix has at most ROUTER_PREFIX_SIZE_MAX bytes. */
void router_tracking_add_prefix(struct router *router, struct router_connection *connection,
                                struct base_bytes prefix);

/* A command that `tracks` reads this key, and its read leaves the router in this turn or later. */
void router_tracking_read(struct router *router, struct router_call *call, struct base_bytes name);
/* The same if the key may have been read already, at `read_us` or later. */
void router_tracking_has_read(struct router *router, struct router_call *call,
                              struct base_bytes name, uint64_t read_us);

/* Sends the invalidations for the keys among the changes. */
void router_tracking_take(struct router *router, struct base_bytes changes);
/* Tells the clients to forget everything. */
void router_tracking_forget(struct router *router);
/* Invalidates the oldest keys while too many are tracked. */
void router_tracking_trim(struct router *router);

/* Asserts the invariants of the tracking connections. */
void router_tracking_check(const struct router *router);

#endif /* TORC_ROUTER_CACHE_TRACKING_H */
