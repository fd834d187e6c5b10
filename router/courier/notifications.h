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

#endif /* TORC_ROUTER_COURIER_NOTIFICATIONS_H */
