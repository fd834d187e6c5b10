/*
 * router/courier/notifications -- which keyspace notifications a router or libtorc publishes
 * (docs/use/pubsub.md#keyspace-notifications).
 */
#ifndef TORC_ROUTER_COURIER_NOTIFICATIONS_H
#define TORC_ROUTER_COURIER_NOTIFICATIONS_H

#include "router/courier/courier.h"
#include "lib/wire/keyspace.h"

/* Whether events of one of these classes are published. `map` may be NULL. */
static inline bool router_notifications_are_on(const struct router_map *map, uint32_t classes)
{
    return map != NULL && wire_keyspace_is_on(map->keyspace_events, classes);
}

/* Takes the classes out of a new map that this process does not publish. */
void router_notifications_restrict(struct router_map *map, enum router_notifies notifies);

/* Call it before the courier adopts the map. */
void router_notifications_follow_map(struct router_courier *courier, const struct router_map *map);
/* The setting that the sender of a new request obeys. It is 0 without a map or without a sequencer. */
uint32_t router_notifications_published(const struct router_courier *courier);
/* Returns Request.muted_events for a request with that setting. */
uint32_t router_notifications_muted(const struct router_courier *courier, uint32_t published,
                                    bool writes);

#endif /* TORC_ROUTER_COURIER_NOTIFICATIONS_H */
