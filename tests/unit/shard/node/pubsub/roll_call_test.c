/* Notifications are on. The clients of the second router subscribe to them. */
#include <criterion/criterion.h>

#include "tests/lib/trio_txn.h"
#include "tests/unit/router/two_routers.h"

static struct two_router *const writer = &two_routers[0], *const listener = &two_routers[1];
static uint32_t leader; /* A node that is not the sequencer. */

static void subscribe(uint32_t client)
{
    cr_assert(strstr(two_ask(listener, client, "PSUBSCRIBE __key*"), "subscribe"));
}

static void begin(void)
{
    two_begin();
    leader = trio_leader(two_trio, 0) % 3 + 1;
    cr_assert_str_eq(two_ask(writer, 0, "CONFIG SET notify-keyspace-events E$"), "+OK\r\n");
    two_run(1000);
}

TestSuite(roll_call, .init = begin, .fini = two_end);

Test(roll_call, unsubscribing_takes_only_a_few_messages)
{
    subscribe(0);
    two_run(20000);
    const uint64_t began_ms = trio_now_ms(two_trio);
    cr_assert(strstr(two_ask(listener, 0, "PUNSUBSCRIBE"), "punsubscribe"));
    cr_assert_lt(trio_now_ms(two_trio) - began_ms, 30);
}

/* Neither the router nor the shard's leader can tell the sequencer. */
Test(roll_call, a_subscriber_cannot_leave_after_an_unreported_loss)
{
    writer->loses_relayed = true;
    two_run(5000);
    trio_txn_lead(two_trio, trio_group_of(two_trio, "k"), leader);
    cr_assert_str_eq(two_ask(writer, 0, "SET k old"), "+OK\r\n");
    two_run(100);
    subscribe(0);
    cr_assert(strstr(two_ask(listener, 1, "SUBSCRIBE other"), "subscribe"));
    trio_lose(two_trio, WIRE_TYPE_RELAY);
    cr_assert_str_eq(two_ask(writer, 0, "SET k v"), "+OK\r\n");
    two_send(listener, 0, "PUNSUBSCRIBE");
    cr_assert(strstr(two_ask(listener, 1, "UNSUBSCRIBE"), "unsubscribe"));
    two_run(200);
    trio_lose(two_trio, 0 /* nothing */);
    two_run(1000);
    cr_assert(listener->is_closed[0]);
    cr_assert_null(strstr(listener->outputs[0], "punsubscribe"));
}

Test(roll_call, a_dead_node_closes_nobody_once_its_shards_have_leaders)
{
    trio_txn_lead(two_trio, trio_group_of(two_trio, "k"), leader);
    trio_kill(two_trio, leader);
    two_run(6000);
    subscribe(0);
    two_run(20000);
    cr_assert(strstr(two_ask(listener, 0, "PUNSUBSCRIBE"), "punsubscribe"));
}
