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

static void batch_add(void *batch, const struct wire_published *message)
{
    wire_published_write(message, base_builder_grow(batch, wire_published_size(message)));
}

/* An event of a class that is on has two messages, and nodes take both for notifications. */
Test(router_notifications, an_event_has_a_message_for_each_channel)
{
    const struct router_map map = {.keyspace_events = BOTH | WIRE_KEYSPACE_LIST};
    struct wire_keyspace_event event = {WIRE_KEYSPACE_SET, "lpush", 7, base_bytes_text("Key")};
    struct base_builder scratch = base_builder_empty(base_allocator_system()), batch = scratch;
    struct wire_published message;
    router_notifications_make(&map, &event, &scratch, batch_add, &batch);
    cr_assert_eq(batch.size, 0);
    event.class = WIRE_KEYSPACE_LIST;
    router_notifications_make(&map, &event, &scratch, batch_add, &batch);
    struct base_bytes rest = base_builder_bytes(&batch);
    cr_assert(wire_relay_batch_has_only_events(rest) && wire_published_next(&rest, &message));
    cr_assert(base_bytes_equal(message.channel, base_bytes_text("__keyspace@7__:Key")));
    cr_assert(wire_published_next(&rest, &message) && rest.size == 0);
    cr_assert(base_bytes_equal(message.channel, base_bytes_text("__keyevent@7__:lpush")));
    base_builder_fini(&scratch);
    base_builder_fini(&batch);
}
