/*
 * lib/wire/keyspace -- the classes of keyspace notifications, and the messages of an event
 * (docs/use/pubsub.md#keyspace-notifications). Routers, libtorc and nodes share them.
 */
#ifndef TORC_LIB_WIRE_KEYSPACE_H
#define TORC_LIB_WIRE_KEYSPACE_H

#include "lib/wire/changes.h"
#include "lib/wire/relay.h"

/* A bit for each letter of the setting. They are stored in the map, so they must never change. */
enum wire_keyspace_class {
    WIRE_KEYSPACE_GENERIC = 1 << 0,
    WIRE_KEYSPACE_STRING = 1 << 1,
    WIRE_KEYSPACE_LIST = 1 << 2,
    WIRE_KEYSPACE_SET = 1 << 3,
    WIRE_KEYSPACE_HASH = 1 << 4,
    WIRE_KEYSPACE_ZSET = 1 << 5,
    WIRE_KEYSPACE_EXPIRED = 1 << 6,
    WIRE_KEYSPACE_EVICTED = 1 << 7, /* torc has no such events, ... */
    WIRE_KEYSPACE_STREAM = 1 << 8,
    WIRE_KEYSPACE_MODULE = 1 << 9, /* ... and no modules. */
    WIRE_KEYSPACE_NEW = 1 << 10,
    WIRE_KEYSPACE_BY_KEY = 1 << 11,   /* Events go to the channel of their key, ... */
    WIRE_KEYSPACE_BY_EVENT = 1 << 12, /* ... or to that of their name. */
    WIRE_KEYSPACE_MISS = 1 << 13,
};

/* The classes of the events that an expiry may cause. */
enum {
    WIRE_KEYSPACE_OF_EXPIRY = WIRE_KEYSPACE_EXPIRED | WIRE_KEYSPACE_HASH | WIRE_KEYSPACE_GENERIC
};

/* The classes of the events that the sender of a command publishes. */
enum {
    WIRE_KEYSPACE_OF_COMMAND =
        (WIRE_KEYSPACE_MISS | (WIRE_KEYSPACE_BY_KEY - 1)) & ~WIRE_KEYSPACE_EXPIRED
};

/* When the setting gains a class, nodes have so long to tell the sequencer that they know it. Each node then gives the
 * senders of requests the second time. CONFIG SET replies only afterwards, and whoever is later has lost events. */
enum { WIRE_KEYSPACE_NODE_GRACE_MS = 300, WIRE_KEYSPACE_SENDER_GRACE_MS = 200 };

/* Whether events of one of these classes are published. */
static inline bool wire_keyspace_is_on(uint32_t setting, uint32_t classes)
{
    return (setting & classes) != 0 &&
           (setting & (WIRE_KEYSPACE_BY_KEY | WIRE_KEYSPACE_BY_EVENT)) != 0;
}

/* Whether the setting has events that the `other` one lacks. */
static inline bool wire_keyspace_exceeds(uint32_t setting, uint32_t other)
{
    return wire_keyspace_is_on(setting, WIRE_KEYSPACE_OF_COMMAND | WIRE_KEYSPACE_EXPIRED) &&
           (setting & ~other) != 0;
}

struct wire_keyspace_event {
    enum wire_keyspace_class class;
    const char *name;
    uint8_t database;
    struct base_bytes key; /* Its name as the nodes know it, without the database. */
};

/* Appends the messages of the event, if the setting has its class. */
void wire_keyspace_append(struct base_builder *messages, uint32_t setting,
                          struct wire_keyspace_event event);
/* The same for a change of a shard. Only expiries have events. */
void wire_keyspace_append_expiry(struct base_builder *messages, uint32_t setting,
                                 const struct wire_change *change);

#endif /* TORC_LIB_WIRE_KEYSPACE_H */
