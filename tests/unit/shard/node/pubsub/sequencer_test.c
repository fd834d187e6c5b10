/* Client N is connected to router N % 3. */
#include "shard/node/pubsub/sequencer.h"

#include <criterion/criterion.h>

#include "lib/wire/publisher.h"
#include "router/connection/connection.h"
#include "tests/unit/router/with_relays.h"

#define SUBSCRIBED(name)    "*3|$9|subscribe|$1|" name "|:1|"
#define MESSAGE(name, text) "*3|$7|message|$1|" name "|$1|" text "|"

enum { QUICK_MS = 10 };

static void begin(void)
{
    with_relays_begin();
    with_relays_run(1000);
}

TestSuite(sequencer, .init = begin, .fini = with_relays_end);

/* Each router used to deliver its own message first. */
Test(sequencer, all_subscribers_see_one_order)
{
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a"));
    with_relays_expect(1, "SUBSCRIBE a", SUBSCRIBED("a"));
    with_relays_send(3, "PUBLISH a x");
    with_relays_send(4, "PUBLISH a y");
    with_relays_run(QUICK_MS);
    cr_assert_str_eq(with_relays_take(0), MESSAGE("a", "x") MESSAGE("a", "y"));
    cr_assert_str_eq(with_relays_take(1), MESSAGE("a", "x") MESSAGE("a", "y"));
}

/* Under a lease, a message without subscribers goes nowhere. So a subscription waits until a cut-off router's has ended. */
Test(sequencer, a_subscription_waits_for_leases)
{
    cr_assert_eq(with_relays_expect(2, "PUBLISH a x", ":0|"), 1);
    with_relays_run(QUICK_MS);
    cr_assert_eq(with_relays.published[0], 0);
    with_relays.is_cut_off[2] = true;
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a"));
    with_relays_send(2, "PUBLISH a y");
    with_relays_run(QUICK_MS);
    cr_assert_str_empty(with_relays_take(2));
    with_relays.is_cut_off[2] = false;
    cr_assert_str_eq(with_relays_await(0), MESSAGE("a", "y"));
}

Test(sequencer, lost_messages_are_sent_again)
{
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a"));
    with_relays.loses_batches = true;
    with_relays_expect(1, "PUBLISH a x", ":1|");
    with_relays_run(QUICK_MS);
    with_relays.loses_batches = false;
    with_relays_expect(1, "PUBLISH a y", ":1|");
    cr_assert_str_eq(with_relays_await(0), MESSAGE("a", "x") MESSAGE("a", "y"));
}

Test(sequencer, an_unsubscribe_waits_for_earlier_messages)
{
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a"));
    with_relays.loses_batches = true;
    with_relays_expect(1, "PUBLISH a x", ":1|");
    with_relays_run(QUICK_MS);
    with_relays.loses_batches = false;
    with_relays_send(0, "UNSUBSCRIBE a");
    with_relays_run(2 * QUICK_MS);
    cr_assert_str_eq(with_relays_take(0), MESSAGE("a", "x") "*3|$11|unsubscribe|$1|a|:0|");
}

/* Publishers do not wait for it. After a short stall its subscribers get all, and after a long one they are closed. */
Test(sequencer, a_stalled_router_holds_nobody_up)
{
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a"));
    with_relays_expect(2, "SUBSCRIBE a", SUBSCRIBED("a"));
    with_relays.is_stalled[0] = true;
    cr_assert_lt(with_relays_expect(1, "PUBLISH a x", ":2|"), QUICK_MS);
    with_relays_run(WIRE_SESSION_SILENT_MS / 2);
    with_relays.is_stalled[0] = false;
    cr_assert_str_eq(with_relays_await(0), MESSAGE("a", "x"));
    with_relays.is_stalled[0] = true;
    with_relays_run(WIRE_SESSION_SILENT_MS + 1000);
    with_relays.is_stalled[0] = false;
    with_relays_run(1000);
    cr_assert(with_relays.is_closed[0] && !with_relays.is_closed[2]);
}

/* A router that hears nothing cannot know what its subscribers miss. */
Test(sequencer, without_it_subscribers_are_closed_and_commands_fail)
{
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a"));
    with_relays.is_dead[0] = true;
    with_relays_send(1, "PUBLISH a x");
    with_relays_run(WIRE_SESSION_SILENT_MS + 1000);
    cr_assert(with_relays.is_closed[0]);
    cr_assert(strstr(with_relays_take(1), "-UNKNOWN"));
    with_relays_send(1, "PUBLISH a x");
    cr_assert(strstr(with_relays_await(1), "-TIMEOUT"));
    with_relays_send(3, "SUBSCRIBE a");
    cr_assert(strstr(with_relays_await(3), "-TIMEOUT"));
    with_relays.is_dead[0] = false;
    with_relays_run(2000);
    with_relays_expect(3, "SUBSCRIBE a", SUBSCRIBED("a"));
}

/* Its memory must not depend on how long a router stalls. */
Test(sequencer, the_stream_is_bounded)
{
    static uint8_t text[1 << 20];
    const struct wire_published message = {.channel = base_bytes_text("b"),
                                           .text = base_bytes_of(text, sizeof(text))};
    struct wire_publisher *publisher = router_relay_publisher(with_relays.routers[1]->relay);
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a"));
    with_relays.is_stalled[0] = true;
    uint64_t began_ms = with_relays.now_ms;
    for (int i = 0; i < 2 + SHARD_RELAY_UNREAD_MAX / (1 << 20); i++) {
        uint64_t mark = wire_publisher_add(publisher, message);
        with_relays_send(1, "PING");
        while (!wire_publisher_has_ended(publisher, mark))
            with_relays_run(1);
    }
    cr_assert_lt(with_relays.now_ms - began_ms, 2 * SHARD_RELAY_STALL_MS);
    cr_assert_lt(with_relays.nodes[0].sequencer.stream.size, SHARD_RELAY_UNREAD_PAUSE);
    with_relays.is_stalled[0] = false;
    with_relays_run(1000);
    cr_assert(with_relays.is_closed[0]);
}
