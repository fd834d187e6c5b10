/*
 * router/courier/notifications -- the classes of keyspace notifications, and the messages of an event
 * (docs/use/pubsub.md#keyspace-notifications). Routers and libtorc share them.
 */
#ifndef TORC_ROUTER_COURIER_NOTIFICATIONS_H
#define TORC_ROUTER_COURIER_NOTIFICATIONS_H

#include "router/courier/courier.h"
#include "lib/wire/relay.h"

/* A bit for each letter of the setting. They are stored in the map, so they must never change. */
enum router_keyspace_class {
    ROUTER_KEYSPACE_GENERIC = 1 << 0,
    ROUTER_KEYSPACE_STRING = 1 << 1,
    ROUTER_KEYSPACE_LIST = 1 << 2,
    ROUTER_KEYSPACE_SET = 1 << 3,
    ROUTER_KEYSPACE_HASH = 1 << 4,
    ROUTER_KEYSPACE_ZSET = 1 << 5,
    ROUTER_KEYSPACE_EXPIRED = 1 << 6,
    ROUTER_KEYSPACE_EVICTED = 1 << 7, /* torc has no such events, ... */
    ROUTER_KEYSPACE_STREAM = 1 << 8,
    ROUTER_KEYSPACE_MODULE = 1 << 9, /* ... and no modules. */
    ROUTER_KEYSPACE_NEW = 1 << 10,
    ROUTER_KEYSPACE_BY_KEY = 1 << 11,   /* Events go to the channel of their key, ... */
    ROUTER_KEYSPACE_BY_EVENT = 1 << 12, /* ... or to that of their name. */
    ROUTER_KEYSPACE_MISS = 1 << 13,
};

/* Whether events of one of these classes are published. `map` may be NULL. */
static inline bool router_notifications_are_on(const struct router_map *map, uint32_t classes)
{
    return map != NULL && (map->keyspace_events & classes) != 0 &&
           (map->keyspace_events & (ROUTER_KEYSPACE_BY_KEY | ROUTER_KEYSPACE_BY_EVENT)) != 0;
}

/* Takes the classes out of a new map that this process does not publish. */
void router_notifications_restrict(struct router_map *map, enum router_notifies notifies);

struct router_keyspace_event {
    enum router_keyspace_class class;
    const char *name;
    uint8_t database;
    struct base_bytes key; /* Its name, without the database. */
};

typedef void router_keyspace_sink(void *context, const struct wire_published *message);

/* Gives the sink the messages of the event, if its class is on. Overwrites `scratch`. */
void router_notifications_make(const struct router_map *map,
                               const struct router_keyspace_event *event,
                               struct base_builder *scratch, router_keyspace_sink *sink,
                               void *context);

#endif /* TORC_ROUTER_COURIER_NOTIFICATIONS_H */
