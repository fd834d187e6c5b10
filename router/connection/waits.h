/*
 * router/connection/waits -- adds up where the time of a command went, from the waits of its requests.
 *
 * A command may have many requests, side by side and one after another. Each moment counts once: for the
 * first request to end that was under way then. A moment without a request counts for call->idle_cause. So
 * the parts add up to the time of the command.
 */
#ifndef TORC_ROUTER_CONNECTION_WAITS_H
#define TORC_ROUTER_CONNECTION_WAITS_H

#include "router/connection/call.h"
#include "lib/wire/waits.h"

struct router_call_waits {
    struct wire_waits waits;
    uint64_t longest_us; /* The most that one request has added. `waits` has its shard and node. */
};

/* The courier's sink.waited: `context` is the router, `call` a call. */
void router_call_waited(void *context, void *call, uint64_t began_us,
                        const struct wire_waits *waits);
/* Adds a request that has ended now to this very call. `waits` NULL: the request was fast. */
void router_call_add_waits(struct router *router, struct router_call *call, uint64_t began_us,
                           const struct wire_waits *waits);
/* Where the time of the call has gone up to now. Valid as long as the call. */
const struct wire_waits *router_call_waits(struct router *router, struct router_call *call);

#endif /* TORC_ROUTER_CONNECTION_WAITS_H */
