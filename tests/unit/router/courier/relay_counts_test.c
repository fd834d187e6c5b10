/* Subscribers of three routers. Client N is connected to router N % 3. */
#include <criterion/criterion.h>

#include "lib/base/version.h"
#include "router/connection/connection.h"
#include "tests/unit/router/with_relays.h"

#define SUBSCRIBED(name, count) "*3|$9|subscribe|$1|" name "|:" #count "|"
#define MESSAGE(name)           "*3|$7|message|$1|" name "|$1|x|"

enum { QUICK_MS = 10 };

static void begin(void)
{
    with_relays_begin();
    with_relays_run(100);
}

/* The relays then carry the published messages too. */
static void begin_without_sequencer(void)
{
    with_relays.feature_level = TORC_LEVEL_SERVED;
    begin();
}

TestSuite(relay_counts, .fini = with_relays_end);

/* Each change counts on all routers from its reply on. */
Test(relay_counts, all_routers_count, .init = begin)
{
    cr_assert_lt(with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a", 1)), QUICK_MS);
    cr_assert_lt(with_relays_expect(2, "PUBLISH a x", ":1|"), QUICK_MS);
    cr_assert_str_eq(with_relays_await(0), MESSAGE("a"));
    with_relays_expect(1, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    with_relays_expect(1, "PSUBSCRIBE ?", "*3|$10|psubscribe|$1|?|:2|");
    with_relays_expect(0, "PSUBSCRIBE ?", "*3|$10|psubscribe|$1|?|:2|");
    with_relays_expect(2, "SSUBSCRIBE s", "*3|$10|ssubscribe|$1|s|:1|");
    for (size_t client = 3; client < 6; client++) {
        with_relays_expect(client, "PUBSUB NUMSUB a s", "*4|$1|a|:2|$1|s|:0|");
        with_relays_expect(client, "PUBSUB CHANNELS", "*1|$1|a|");
        with_relays_expect(client, "PUBSUB CHANNELS b*", "*0|");
        with_relays_expect(client, "PUBSUB NUMPAT", ":1|");
        with_relays_expect(client, "PUBSUB SHARDCHANNELS", "*1|$1|s|");
        with_relays_expect(client, "PUBSUB SHARDNUMSUB s", "*2|$1|s|:1|");
    }
    with_relays_expect(1, "UNSUBSCRIBE", "*3|$11|unsubscribe|$1|a|:1|");
    with_relays_expect(5, "PUBSUB NUMSUB a", "*2|$1|a|:1|");
    with_relays_expect(0, "RESET", "+RESET|");
    with_relays_expect(5, "PUBLISH a x", ":1|");
    with_relays_expect(3, "SPUBLISH s x", ":1|");
}

/* A cluster client adds up the replies of all routers. */
Test(relay_counts, the_cluster_port_counts_its_router, .init = begin)
{
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    router_connection_at(with_relays.routers[1], 0)->is_on_cluster_port = true;
    with_relays_expect(1, "PUBSUB NUMSUB a", "*2|$1|a|:0|");
    with_relays_expect(1, "PUBLISH a x", ":0|");
}

/* Otherwise a program that waits for NUMSUB could lose its first message. */
Test(relay_counts, a_counted_subscriber_gets_the_message, .init = begin)
{
    with_relays.is_cut_off[2] = true; /* So the confirmation is late. */
    with_relays_send(0, "SUBSCRIBE a\r\nQUIT");
    with_relays_send(3, "SUBSCRIBE a");
    with_relays_run(QUICK_MS);
    with_relays_expect(1, "PUBLISH a x", ":2|");
    with_relays_run(QUICK_MS);
    cr_assert_str_empty(with_relays_take(3));
    cr_assert_str_eq(with_relays_await(3), SUBSCRIBED("a", 1) MESSAGE("a"));
    cr_assert_str_eq(with_relays_take(0), SUBSCRIBED("a", 1) "+OK|");
    cr_assert_lt(with_relays_expect(3, "SUBSCRIBE b", SUBSCRIBED("b", 2)), QUICK_MS);
}

/* A router that has just started does not reply 0 before it knows. */
Test(relay_counts, the_first_count_waits)
{
    with_relays_begin();
    with_relays.is_cut_off[2] = true;
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    with_relays.is_cut_off[2] = false;
    with_relays_expect(2, "PUBLISH a x", ":1|");
}

Test(relay_counts, routers_get_only_what_they_want, .init = begin)
{
    with_relays_expect(1, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    with_relays_expect(2, "SUBSCRIBE b", SUBSCRIBED("b", 1));
    with_relays_expect(0, "PUBLISH a x\r\nPUBLISH c x\r\nPUBLISH a x", ":1|:0|:1|");
    with_relays_run(QUICK_MS);
    cr_assert_str_eq(with_relays_take(1), MESSAGE("a") MESSAGE("a"));
    cr_assert_eq(with_relays.delivered[1], 2 * (WIRE_PUBLISHED_HEADER_SIZE + 2));
    with_relays_expect(0, "PUBLISH b x", ":1|");
    with_relays_run(1000);
    cr_assert_eq(with_relays.delivered[2], WIRE_PUBLISHED_HEADER_SIZE + 2);
}

Test(relay_counts, a_lost_batch_is_counted, .init = begin_without_sequencer)
{
    with_relays_expect(2, "SUBSCRIBE b", SUBSCRIBED("b", 1));
    const struct router_relay_counters *counters =
        router_relay_counters(with_relays.routers[2]->relay);
    cr_assert_eq(counters->batches_missed, 0);
    with_relays.loses_batches = true;
    with_relays_expect(0, "PUBLISH b x", ":1|");
    with_relays_run(1000);
    cr_assert_eq(counters->batches_missed, 1);
}

/* Its subscribers count again when it is back, and no longer when it stops. */
Test(relay_counts, a_silent_router_stops_counting, .init = begin)
{
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    with_relays_expect(1, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    with_relays.is_cut_off[0] = true;
    with_relays_run(SHARD_RELAY_COUNTED_MS + WIRE_RELAY_RENEW_MS);
    with_relays_expect(2, "PUBSUB NUMSUB a", "*2|$1|a|:1|");
    with_relays_expect(3, "PUBSUB NUMSUB a", "*2|$1|a|:1|");
    with_relays.is_cut_off[0] = false;
    with_relays_run(WIRE_RELAY_RENEW_MS + 2 * QUICK_MS);
    with_relays_expect(2, "PUBSUB NUMSUB a", "*2|$1|a|:2|");
    with_relays_expect(3, "PUBSUB NUMSUB a", "*2|$1|a|:2|");
    router_drain(with_relays.routers[0], 0);
    with_relays_send(3, "PING");
    with_relays_run(QUICK_MS);
    with_relays_expect(2, "PUBSUB NUMSUB a", "*2|$1|a|:1|");
}

static void count_all_the_time(uint64_t ms)
{
    for (; ms > 0; ms--)
        with_relays_expect(2, "PUBSUB NUMSUB a", "*2|$1|a|:1|");
}

/* The three first nodes die, and the shard keeps only its majority. */
Test(relay_counts, messages_survive_with_the_shards, .init = begin_without_sequencer)
{
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    for (size_t node = 0; node < 4; node++)
        with_relays.is_dead[node] = true;
    count_all_the_time(1500);
    cr_assert_lt(with_relays_expect(0, "SUBSCRIBE b", SUBSCRIBED("b", 2)), QUICK_MS);
    with_relays_expect(1, "PUBLISH b x", ":1|");
    cr_assert_str_eq(with_relays_await(0), MESSAGE("b"));
}

/* Publishers still use that relay, although subscriptions no longer wait for it. */
Test(relay_counts, a_relay_that_seems_silent_stops_filtering, .init = begin_without_sequencer)
{
    with_relays.loses_listenings[0] = true;
    with_relays_run(1500);
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    with_relays_expect(1, "PUBLISH a x", ":1|");
    cr_assert_str_eq(with_relays_await(0), MESSAGE("a"));
    cr_assert_eq(with_relays.published[0], 1);
    with_relays.loses_listenings[0] = false;
    with_relays_run(1000);
    with_relays_expect(1, "PUBLISH b x", ":0|");
    with_relays_run(QUICK_MS);
    cr_assert_eq(with_relays.delivered[0], WIRE_PUBLISHED_HEADER_SIZE + 2);
}

Test(relay_counts, counts_outlast_a_restart_of_all_relays, .init = begin_without_sequencer)
{
    with_relays_expect(0, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    for (size_t node = 0; node < WITH_RELAYS_NODES; node++)
        with_relays_restart_node(node);
    count_all_the_time(3000);
    with_relays_expect(1, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    with_relays_expect(2, "PUBLISH a x", ":2|");
}

/* A client that never stops subscribing still gets its replies. */
Test(relay_counts, output_is_not_held_for_ever, .init = begin)
{
    for (int i = 0; i < 100; i++) {
        with_relays_send(0, "SUBSCRIBE %d", i);
        with_relays_run(1);
    }
    cr_assert(strstr(with_relays_take(0), ":80|"));
}

/* The messages for one change, and those of an idle second, do not depend on the number of channels. */
Test(relay_counts, many_channels_cost_nothing_at_rest, .init = begin)
{
    for (int i = 0; i < 100000; i++)
        with_relays_send(0, "SUBSCRIBE channel:%d", i);
    with_relays_run(500);
    cr_assert(strstr(with_relays_take(0), ":100000|"));
    with_relays_expect(1, "PUBSUB NUMSUB channel:99999", "*2|$13|channel:99999|:1|");
    with_relays.message_size = 0;
    with_relays_expect(4, "SUBSCRIBE a", SUBSCRIBED("a", 1));
    with_relays_run(1000);
    cr_assert_lt(with_relays.message_size, 10000);
    router_connection_closed(with_relays.routers[0], 0);
    with_relays_expect(3, "PING", "+PONG|");
    with_relays_run(100);
    with_relays_expect(2, "PUBSUB CHANNELS", "*1|$1|a|");
    for (size_t node = 0; node < WITH_RELAYS_NODES; node++)
        cr_assert_leq(with_relays.nodes[node].relay.sum.removed_size, WIRE_TOPICS_REMOVED_SIZE);
}
