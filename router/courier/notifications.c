#include "router/courier/notifications.h"

#include "lib/wire/publisher.h"
#include "router/courier/courier_int.h"

/* Requests name the former setting for so long. Their commands may have begun under it, and their nodes may still have it. */
enum { FORMER_EVENTS_US = WIRE_KEYSPACE_SENDER_GRACE_MS * 1000 / 4 };

/* Nodes would deny and log each message of a `reader` key. */
void router_notifications_restrict(struct router_map *map, enum router_notifies notifies)
{
    if (notifies == ROUTER_NOTIFIES_ALL)
        return;
    if (notifies == ROUTER_NOTIFIES_WRITES)
        map->keyspace_events &= ~(uint32_t)WIRE_KEYSPACE_MISS;
    else
        map->keyspace_events = 0;
}

void router_notifications_follow_map(struct router_courier *courier, const struct router_map *map)
{
    if (courier->map == NULL || courier->map->keyspace_events == map->keyspace_events)
        return;
    courier->former_events = courier->map->keyspace_events;
    courier->former_events_until_us = courier->now_us + FORMER_EVENTS_US;
}

uint32_t router_notifications_published(const struct router_courier *courier)
{
    if (courier->map == NULL || (courier->session != NULL && courier->session->is_down))
        return 0;
    return courier->now_us < courier->former_events_until_us ? courier->former_events
                                                             : courier->map->keyspace_events;
}

uint32_t router_notifications_muted(const struct router_courier *courier, uint32_t published,
                                    bool writes)
{
    enum { CHANNELS = WIRE_KEYSPACE_BY_KEY | WIRE_KEYSPACE_BY_EVENT };
    if (courier->config.notifies == ROUTER_NOTIFIES_NOTHING)
        return 0;
    if (writes)
        return (CHANNELS | WIRE_KEYSPACE_OF_COMMAND) & ~(published | WIRE_KEYSPACE_MISS);
    return courier->config.notifies == ROUTER_NOTIFIES_ALL ? WIRE_KEYSPACE_MISS & ~published : 0;
}
