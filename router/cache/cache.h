/*
 * router/cache/cache -- keeps the results of reads for connections that accept old ones (CLIENT READCACHE,
 * docs/use/caches.md).
 *
 * An item is the result of one operation on one key. It was right at a known time. It stays right for as long
 * as its group reports no change of the key, and the feed tells up to when the router has all reports. So an item has an
 * age, and a connection gets it only while that age is within its bound. Nothing depends on a message that arrives in
 * time, or on the clock of another machine.
 *
 * A miss needs no round to a majority either, if the feed vouches for a time within the bound. Then any state will do
 * that has all changes which the router has heard of. The answer's clock shows whether it is of such a state.
 */
#ifndef TORC_ROUTER_CACHE_CACHE_H
#define TORC_ROUTER_CACHE_CACHE_H

#include "router/connection/call.h"
#include "lib/wire/changes.h"

struct router_cache *router_cache_new(const struct base_allocator *allocator, uint64_t seed);
/* After the courier is freed. */
void router_cache_free(struct router_cache *cache);

/* Gives part 0 of the call the outcome of an operation that only reads its key, at once or later. The call's
 * connection has a staleness_ms, and no write of the key under way. There must be a map. */
void router_cache_read(struct router *router, const struct wire_op *op, struct router_call *call);

/* Drops the items that a reported change may have outdated. */
void router_cache_take(struct router *router, const struct wire_change *change);
/* For the courier's sink. Does the same for a write of this router, whose report may come after its answer. */
void router_cache_wrote(void *router, const struct wire_op *op, uint32_t group, uint64_t clock);

/* Fetches changed keys again that are read often, and keeps the memory within its limit. Returns when to call it
 * again. */
uint64_t router_cache_turn(struct router *router);
/* Whether a connection has read through the cache lately. */
bool router_cache_is_used(const struct router_cache *cache);

size_t router_cache_count(const struct router_cache *cache);
size_t router_cache_size(const struct router_cache *cache); /* Bytes. */

/* Asserts the cache's invariants. It looks at every item. */
void router_cache_check(const struct router *router);

#endif /* TORC_ROUTER_CACHE_CACHE_H */
