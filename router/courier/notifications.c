#include "router/courier/notifications.h"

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
