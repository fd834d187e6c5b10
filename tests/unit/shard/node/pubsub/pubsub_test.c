/* The sequencer changes its node, while client 0 of the second router subscribes. */
#include "shard/node/pubsub/pubsub.h"

#include <criterion/criterion.h>

#include "tests/unit/router/two_routers.h"

#define MESSAGE "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nx\r\n"

static struct two_router *const publisher = &two_routers[0], *const listener = &two_routers[1];

static void begin(void)
{
    two_begin();
    cr_assert(strstr(two_ask(listener, 0, "SUBSCRIBE c"), "subscribe"));
}

TestSuite(node_pubsub, .init = begin, .fini = two_end);

static void exchange(uint32_t subscriber)
{
    cr_assert_str_eq(two_ask(publisher, 0, "PUBLISH c x"), ":1\r\n");
    cr_assert_str_eq(two_await(listener, subscriber), MESSAGE);
}

/* Each node exits as soon as it says that it may, while a message has not reached its subscriber yet. */
Test(node_pubsub, a_rolling_restart_closes_no_subscriber)
{
    for (int i = 0; i < 3; i++) {
        uint32_t node = trio_leader(two_trio, 0);
        listener->loses_relayed = true;
        cr_assert_str_eq(two_ask(publisher, 0, "PUBLISH c x"), ":1\r\n");
        shard_node_stop(trio_node(two_trio, node), trio_now_ms(two_trio));
        for (int ms = 0; !shard_node_is_drained(trio_node(two_trio, node)); ms++) {
            cr_assert_lt(ms, 200);
            two_run(1);
        }
        trio_kill(two_trio, node);
        listener->loses_relayed = false;
        cr_assert_str_eq(two_await(listener, 0), MESSAGE);
        trio_start(two_trio, node);
        exchange(0);
        two_run(500);
    }
    cr_assert_not(listener->is_closed[0]);
}

/* The router drops the message, so its subscriber must not get away. */
Test(node_pubsub, a_router_that_drains_confirms_no_unsubscribe)
{
    listener->loses_relayed = true;
    cr_assert_str_eq(two_ask(publisher, 0, "PUBLISH c x"), ":1\r\n");
    two_send(listener, 0, "UNSUBSCRIBE c");
    two_run(10);
    router_drain(listener->router, 1000 /* ms */);
    listener->loses_relayed = false;
    two_run(600);
    cr_assert_str_empty(listener->outputs[0]);
    cr_assert(router_drained(listener->router));
}

/* The router learns in one turn that its session has ended, and that the subscriber wants to leave. */
Test(node_pubsub, a_router_whose_session_has_ended_confirms_no_unsubscribe)
{
    listener->is_stopped = true;
    two_run(WIRE_SESSION_SILENT_MS + 100);
    cr_assert_str_neq(two_ask(publisher, 0, "PUBLISH c x"), "");
    listener->is_stopped = false;
    const struct wire_session *session =
        wire_publisher_session(router_relay_publisher(listener->router->relay));
    for (int ms = 0; session->is_open; ms++) {
        cr_assert_lt(ms, 1000);
        two_run(1);
    }
    cr_assert_not(listener->is_closed[0]);
    two_send(listener, 0, "UNSUBSCRIBE c");
    two_run(100);
    cr_assert(listener->is_closed[0]);
    cr_assert_null(strstr(listener->outputs[0], "unsubscribe"));
}

/* The commit can be read, but its router has died before it could publish. */
Test(node_pubsub, an_unsubscribe_waits_for_the_commits_that_have_tickets)
{
    cr_assert_str_eq(two_ask(publisher, 0, "SET k old"), "+OK\r\n");
    publisher->loses_answers = true;
    two_send(publisher, 0, "MULTI\r\nSET k new\r\nPUBLISH c x\r\nEXEC");
    two_run(50);
    publisher->is_stopped = true;
    cr_assert_str_eq(two_ask(listener, 1, "GET k"), "$3\r\nnew\r\n");
    two_send(listener, 0, "UNSUBSCRIBE c");
    two_run(WIRE_TICKET_SILENT_MS + 100);
    cr_assert(listener->is_closed[0]);
    cr_assert_null(strstr(listener->outputs[0], "unsubscribe"));
}

/* A quick message looks like a short pause. */
Test(node_pubsub, a_small_gap_of_the_clock_does_not_cost_the_state)
{
    uint32_t node = trio_leader(two_trio, 0);
    shard_node_stop(trio_node(two_trio, node), trio_now_ms(two_trio));
    for (int ms = 0; ms < 20; ms++) {
        shard_node_clock_stood(trio_node(two_trio, node), 15 /* missed_ms */,
                               trio_now_ms(two_trio));
        two_run(1);
    }
    two_run(3000);
    exchange(0);
}

/* The routers still reach the old sequencer, so the new one must not confirm a subscription during its term. */
Test(node_pubsub, a_deposed_sequencer_takes_no_message_that_would_be_missed)
{
    trio_isolate(two_trio, trio_leader(two_trio, 0), true);
    for (int ms = 0; !listener->is_closed[0]; ms++) {
        cr_assert_lt(ms, 3500);
        two_run(1);
    }
    cr_assert(strstr(two_ask(listener, 1, "SUBSCRIBE c"), "subscribe"));
    exchange(1);
}

Test(node_pubsub, a_crash_closes_the_subscribers)
{
    trio_kill(two_trio, trio_leader(two_trio, 0));
    two_run(3000);
    cr_assert(listener->is_closed[0]);
    cr_assert(strstr(two_ask(listener, 1, "SUBSCRIBE c"), "subscribe"));
    exchange(1);
}

/* The publisher finds the next sequencer later than the subscriber does, and only then reports its message as lost. */
Test(node_pubsub, a_crash_closes_a_subscriber_only_once)
{
    trio_kill(two_trio, trio_leader(two_trio, 0));
    two_send(publisher, 1, "PUBLISH c x");
    publisher->loses_relayed = true;
    for (int ms = 0; !listener->is_closed[0]; ms++) {
        cr_assert_lt(ms, 3500);
        two_run(1);
    }
    two_send(listener, 1, "SUBSCRIBE c");
    two_run(100);
    publisher->loses_relayed = false;
    two_run(2000);
    cr_assert(strstr(publisher->outputs[1], "-UNKNOWN"));
    cr_assert_not(listener->is_closed[1]);
}

Test(node_pubsub, the_crash_of_another_node_does_not)
{
    trio_kill(two_trio, trio_leader(two_trio, 0) % 3 + 1);
    two_run(5000);
    exchange(0);
}
