#include "router/courier/notifications.h"

#include <criterion/criterion.h>

enum { BOTH = WIRE_KEYSPACE_BY_KEY | WIRE_KEYSPACE_BY_EVENT };

static uint32_t restricted(enum router_notifies notifies)
{
    struct router_map map = {.keyspace_events = BOTH | WIRE_KEYSPACE_MISS};
    router_notifications_restrict(&map, notifies);
    return map.keyspace_events;
}

/* A library publishes nothing that nodes would deny to its key. A router publishes all. */
Test(router_notifications, only_routers_publish_everything)
{
    cr_assert_eq(restricted(ROUTER_NOTIFIES_ALL), BOTH | WIRE_KEYSPACE_MISS);
    cr_assert_eq(restricted(ROUTER_NOTIFIES_WRITES), BOTH);
    cr_assert_eq(restricted(ROUTER_NOTIFIES_NOTHING), 0);
}
