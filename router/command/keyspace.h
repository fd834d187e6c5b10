/*
 * router/command/keyspace -- the classes of keyspace notifications, and their channels (docs/use/notifications.md).
 *
 * The cluster map has the classes that are on. router/transaction/state/events makes the events of commands.
 */
#ifndef TORC_ROUTER_COMMAND_KEYSPACE_H
#define TORC_ROUTER_COMMAND_KEYSPACE_H

#include "router/connection/connection.h"

#define ROUTER_KEYSPACE_SETTING "notify-keyspace-events"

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

enum { ROUTER_KEYSPACE_TEXT_SIZE = 16 }; /* With its NUL. */

/* False: the text has an unknown letter. */
bool router_keyspace_read(struct base_bytes text, uint32_t *ret_classes);
/* Writes the setting as CONFIG GET shows it. */
void router_keyspace_text(const struct router *router, char text[ROUTER_KEYSPACE_TEXT_SIZE]);

/* Whether events of one of these classes are published. */
static inline bool router_keyspace_wants(const struct router *router, uint32_t classes)
{
    const struct router_map *map = router_courier_map(router->courier);
    return map != NULL && (map->keyspace_events & classes) != 0 &&
           (map->keyspace_events & (ROUTER_KEYSPACE_BY_KEY | ROUTER_KEYSPACE_BY_EVENT)) != 0;
}

struct router_keyspace_event {
    enum router_keyspace_class class;
    const char *name;
    uint8_t database;
    struct base_bytes key; /* Its name as nodes know it. */
};

typedef void router_keyspace_sink(void *context, const struct wire_published *message);

/* Gives the sink the messages of the event, if its class is on. Uses router->scratch. */
void router_keyspace_messages(struct router *router, const struct router_keyspace_event *event,
                              router_keyspace_sink *sink, void *context);

#endif /* TORC_ROUTER_COMMAND_KEYSPACE_H */
