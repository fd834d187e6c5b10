#include "router/courier/notifications.h"

/* Nodes would deny and log each message of a `reader` key. */
void router_notifications_restrict(struct router_map *map, enum router_notifies notifies)
{
    if (notifies == ROUTER_NOTIFIES_ALL)
        return;
    if (notifies == ROUTER_NOTIFIES_WRITES)
        map->keyspace_events &= ~(uint32_t)ROUTER_KEYSPACE_MISS;
    else
        map->keyspace_events = 0;
}

void router_notifications_make(const struct router_map *map,
                               const struct router_keyspace_event *event,
                               struct base_builder *scratch, router_keyspace_sink *sink,
                               void *context)
{
    struct base_bytes name = base_bytes_text(event->name);
    if (!router_notifications_are_on(map, event->class))
        return;
    for (int by_key = 1; by_key >= 0; by_key--) {
        if (!router_notifications_are_on(map, by_key ? ROUTER_KEYSPACE_BY_KEY
                                                     : ROUTER_KEYSPACE_BY_EVENT))
            continue;
        scratch->size = 0;
        base_builder_format(scratch, "__key%s@%u__:", by_key ? "space" : "event",
                            (unsigned)event->database);
        base_builder_append(scratch, by_key ? event->key : name);
        sink(context, &(struct wire_published){.channel = base_builder_bytes(scratch),
                                               .text = by_key ? name : event->key});
    }
}
