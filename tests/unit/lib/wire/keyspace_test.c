#include "lib/wire/keyspace.h"

#include <criterion/criterion.h>

#include "lib/base/key.h"

enum { BOTH = WIRE_KEYSPACE_BY_KEY | WIRE_KEYSPACE_BY_EVENT };

static void expect_next(struct base_bytes *rest, const char *channel, const char *text)
{
    struct wire_published message;
    cr_assert(wire_published_next(rest, &message));
    cr_assert(base_bytes_equal(message.channel, base_bytes_text(channel)));
    cr_assert(base_bytes_equal(message.text, base_bytes_text(text)));
}

/* An event of a class that is on has two messages, and nodes take both for notifications. */
Test(wire_keyspace, an_event_has_a_message_for_each_channel)
{
    const struct wire_keyspace_event event = {WIRE_KEYSPACE_LIST, "lpush", 7, base_bytes_text("K")};
    struct base_builder batch = base_builder_empty(base_allocator_system());
    wire_keyspace_append(&batch, BOTH | WIRE_KEYSPACE_SET, event);
    cr_assert_eq(batch.size, 0);
    wire_keyspace_append(&batch, BOTH | WIRE_KEYSPACE_LIST, event);
    struct base_bytes rest = base_builder_bytes(&batch);
    cr_assert(wire_relay_batch_has_only_events(rest));
    expect_next(&rest, "__keyspace@7__:K", "lpush");
    expect_next(&rest, "__keyevent@7__:lpush", "K");
    cr_assert_eq(rest.size, 0);
    base_builder_fini(&batch);
}

/* A node names the empty key as clients know it. A hash that ends with its fields is deleted too. */
Test(wire_keyspace, only_expiries_of_a_shard_have_events)
{
    static const enum wire_change_kind kinds[] = {WIRE_CHANGE_WRITTEN, WIRE_CHANGE_EXPIRED,
                                                  WIRE_CHANGE_ALL_FIELDS_EXPIRED};
    struct base_builder batch = base_builder_empty(base_allocator_system());
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
        wire_keyspace_append_expiry(
            &batch, WIRE_KEYSPACE_BY_EVENT | WIRE_KEYSPACE_OF_EXPIRY,
            &(struct wire_change){.kind = kinds[i], .name = base_bytes_text(BASE_KEY_EMPTY_NAME)});
    struct base_bytes rest = base_builder_bytes(&batch);
    expect_next(&rest, "__keyevent@0__:expired", "");
    expect_next(&rest, "__keyevent@0__:hexpired", "");
    expect_next(&rest, "__keyevent@0__:del", "");
    cr_assert_eq(rest.size, 0);
    base_builder_fini(&batch);
}
