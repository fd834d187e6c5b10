/*
 * router/libtorc/events -- the keyspace notifications of requests. Commands get theirs from the router.
 *
 * The result of a write says whether it has changed its key, but not whether the key is new, or whether an
 * expiry has deleted it. Where that matters, the request gets *probes*: a STAT before the write, or after it.
 * They are part of the same request, so no other write comes between. The program does not see them.
 */
#ifndef TORC_ROUTER_LIBTORC_EVENTS_H
#define TORC_ROUTER_LIBTORC_EVENTS_H

#include "router/courier/notifications.h"
#include "router/courier/relay.h"
#include "router/libtorc/call.h"

enum libtorc_probes {
    LIBTORC_PROBES_EXPIRY = 1, /* Before and after each write that sets an expiry. */
    LIBTORC_PROBES_NEW = 2,    /* Before each write that may make its key. */
};

/* `map` may be NULL. */
static inline bool libtorc_events_are_on(const struct router_map *map,
                                         const struct libtorc_call *call)
{
    return call->writes &&
           router_notifications_are_on(map, WIRE_KEYSPACE_GENERIC | WIRE_KEYSPACE_STRING |
                                                WIRE_KEYSPACE_NEW);
}

/* Sets call->probes. If there are some, the request gets other operations, which are kept in `ops`. A request
 * that they would make too large gets none: it has no event `new`, and its expiries count as in the future. */
void libtorc_events_probe(const struct router_map *map, struct libtorc_call *call,
                          struct base_builder *ops, struct router_courier_request *request);
/* Asks for a ticket on the keys of the request, and returns it. */
uint64_t libtorc_events_ask(const struct base_allocator *allocator, const struct libtorc_call *call,
                            struct wire_publisher *publisher);
/* Like libtorc_reply_of, for a request that was answered. Also appends the messages of its events. */
struct torc_reply *libtorc_events_reply(const struct base_allocator *allocator,
                                        const struct router_map *map,
                                        const struct libtorc_call *call,
                                        const struct router_outcome *outcome,
                                        struct base_builder *messages);

#endif /* TORC_ROUTER_LIBTORC_EVENTS_H */
