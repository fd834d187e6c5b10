/* Client 0 of the second router subscribes to the events of expired keys. */
#include "shard/leader/expiries.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/lib/trio_txn.h"
#include "tests/unit/router/two_routers.h"

static struct two_router *const writer = &two_routers[0], *const listener = &two_routers[1];

static void begin(void)
{
    two_begin();
    cr_assert_str_eq(two_ask(writer, 0, "CONFIG SET notify-keyspace-events Ex$"), "+OK\r\n");
    two_run(100);
    cr_assert(strstr(two_ask(listener, 0, "SUBSCRIBE __keyevent@0__:expired"), "subscribe"));
}

TestSuite(shard_expiries, .init = begin, .fini = two_end);

static size_t count_of(const char *text, const char *word)
{
    size_t count = 0;
    for (; (text = strstr(text, word)) != NULL; text++)
        count++;
    return count;
}

/* A key expires in each millisecond, so some removal is under way when a node hands its shards over. */
Test(shard_expiries, a_stop_loses_and_repeats_no_event)
{
    enum { KEYS = 60 };
    char line[64];
    uint64_t first_ms = trio_wall_ms(two_trio) + 1500;
    for (int i = 0; i < KEYS; i++) {
        (void)snprintf(line, sizeof(line), "SET {k}%d 1 PXAT %llu", i,
                       (unsigned long long)first_ms + (unsigned)i);
        cr_assert_str_eq(two_ask(writer, 0, line), "+OK\r\n");
    }
    uint32_t node = trio_leader(two_trio, trio_group_of(two_trio, "k"));
    while (listener->outputs[0][0] == '\0')
        two_run(1);
    two_run(12);
    shard_node_stop(trio_node(two_trio, node), trio_now_ms(two_trio));
    while (!shard_node_is_drained(trio_node(two_trio, node)))
        two_run(1);
    trio_kill(two_trio, node);
    two_run(5000);
    cr_assert_eq(count_of(listener->outputs[0], "message"), KEYS);
    cr_assert_not(listener->is_closed[0]);
}

/* The router has committed the SET, and is slow to publish its event. */
Test(shard_expiries, a_removal_waits_for_the_events_of_its_keys)
{
    cr_assert(strstr(two_ask(listener, 0, "SUBSCRIBE __keyevent@0__:set"), "subscribe"));
    writer->loses_answers = true;
    two_send(writer, 0, "SET k 1 PX 1");
    two_run(100);
    cr_assert_str_empty(listener->outputs[0]);
    writer->loses_answers = false;
    cr_assert_str_eq(two_await(writer, 0), "+OK\r\n");
    two_run(100);
    const char *set = strstr(listener->outputs[0], ":set"),
               *expired = strstr(listener->outputs[0], ":expired");
    cr_assert(set != NULL && expired > set);
}

/* The node may have applied an expiry that nobody else would publish. Other channels have lost nothing. */
Test(shard_expiries, a_crash_closes_the_subscribers_of_events)
{
    cr_assert(strstr(two_ask(listener, 1, "PSUBSCRIBE news*"), "subscribe"));
    cr_assert(strstr(two_ask(listener, 2, "PSUBSCRIBE _*"), "subscribe"));
    trio_kill(two_trio, trio_leader(two_trio, 0) % 3 + 1);
    two_run(5000);
    cr_assert(listener->is_closed[0] && !listener->is_closed[1] && listener->is_closed[2]);
}

static void lead_beside_sequencer(const char *key)
{
    uint32_t group = trio_group_of(two_trio, key), sequencer = trio_leader(two_trio, 0);
    if (trio_leader(two_trio, group) == sequencer)
        trio_txn_lead(two_trio, group, sequencer % 3 + 1);
}

/* The sequencer has reported the node's silence long ago. The node then leads a shard, and dies unheard. */
Test(shard_expiries, the_successor_of_an_absent_leader_closes_the_subscribers_of_events)
{
    uint32_t group = trio_group_of(two_trio, "k"), node = trio_leader(two_trio, 0) % 3 + 1;
    trio_isolate(two_trio, node, true);
    two_run(6000);
    cr_assert(strstr(two_ask(listener, 1, "SUBSCRIBE __keyevent@0__:expired"), "subscribe"));
    cr_assert(strstr(two_ask(listener, 2, "SUBSCRIBE news"), "subscribe"));
    trio_lose(two_trio, WIRE_TYPE_RELAY);
    trio_isolate(two_trio, node, false);
    two_run(500);
    trio_txn_lead(two_trio, group, node);
    two_run(50);
    trio_kill(two_trio, node);
    trio_lose(two_trio, 0);
    cr_assert_not(listener->is_closed[1]);
    two_run(5000);
    cr_assert(listener->is_closed[1] && !listener->is_closed[2]);
}

/* The removal waits for the ticket of the INCR, which has been held up. The shard's leader is slow to reach the sequencer. */
Test(shard_expiries, a_write_that_meets_an_expired_key_comes_after_its_event)
{
    lead_beside_sequencer("k");
    cr_assert_str_eq(two_ask(writer, 0, "SET k 1 PX 100"), "+OK\r\n");
    cr_assert(strstr(two_ask(listener, 0, "SUBSCRIBE __keyevent@0__:incrby"), "subscribe"));
    trio_lose(two_trio, WIRE_TYPE_RELAY);
    two_run(200);
    two_send(writer, 0, "INCR k");
    two_run(100);
    trio_lose(two_trio, 0);
    cr_assert_str_eq(two_await(writer, 0), ":1\r\n");
    two_run(100);
    const char *expired = strstr(listener->outputs[0], ":expired"),
               *added = strstr(listener->outputs[0], ":incrby");
    cr_assert(expired != NULL && added > expired, "%s", listener->outputs[0]);
}

/* LPUSH has no event here, and so needs no ticket. Each node that it reaches is slow to reach the sequencer. */
Test(shard_expiries, the_next_leader_answers_no_write_before_the_event_that_it_met)
{
    lead_beside_sequencer("k");
    uint32_t group = trio_group_of(two_trio, "k"), first = trio_leader(two_trio, group);
    cr_assert_str_eq(two_ask(writer, 0, "SET k 1 PX 100"), "+OK\r\n");
    trio_lose(two_trio, WIRE_TYPE_RELAY);
    two_run(200);
    two_send(writer, 0, "LPUSH k a");
    two_run(50);
    trio_txn_lead(two_trio, group, first % 3 + 1);
    two_run(300);
    cr_assert_str_empty(writer->outputs[0]);
    trio_lose(two_trio, 0);
    cr_assert_str_eq(two_await(writer, 0), ":1\r\n");
    two_run(100);
    cr_assert(strstr(listener->outputs[0], ":expired") != NULL && !listener->is_closed[0]);
}

/* Only the coordinator's commit comes before the answer. So each of the keys takes its turn as the expired one. */
Test(shard_expiries, a_write_to_several_shards_comes_after_the_event_of_an_expired_key)
{
    char names[2][2] = {"k", "a"}, script[96];
    while (trio_group_of(two_trio, names[0]) == trio_group_of(two_trio, names[1]))
        names[1][0]++;
    (void)snprintf(script, sizeof(script),
                   "EVAL \"for _, k in ipairs(KEYS) do redis.call('incr', k) end\" 2 k %s",
                   names[1]);
    cr_assert(strstr(two_ask(listener, 0, "SUBSCRIBE __keyevent@0__:incrby"), "subscribe"));
    for (size_t i = 0; i < 2; i++) {
        char line[64];
        lead_beside_sequencer(names[i]);
        (void)snprintf(line, sizeof(line), "SET %s 1 PX 100", names[i]);
        cr_assert_str_eq(two_ask(writer, 0, line), "+OK\r\n");
        trio_lose(two_trio, WIRE_TYPE_RELAY);
        two_run(200);
        listener->outputs[0][0] = '\0';
        two_send(writer, 0, script);
        two_run(100);
        trio_lose(two_trio, 0);
        cr_assert_str_eq(two_await(writer, 0), "$-1\r\n");
        two_run(300);
        const char *expired = strstr(listener->outputs[0], ":expired"),
                   *added = strstr(listener->outputs[0], ":incrby");
        cr_assert(expired != NULL && added > expired, "%s", listener->outputs[0]);
    }
}

/* The router reads the target's clock after the key has expired by that of the source. */
Test(shard_expiries, a_key_that_moves_at_its_expiry_gets_its_event)
{
    cr_assert(strstr(two_ask(listener, 0, "SUBSCRIBE __keyevent@1__:expired"), "subscribe"));
    cr_assert_str_eq(two_ask(writer, 0,
                             "EVAL \"redis.call('set', 'k', 1, 'px', 1) for i = 1, 5 do "
                             "redis.call('get', i) end return redis.call('move', 'k', 1)\" 0"),
                     ":1\r\n");
    two_run(300);
    cr_assert(strstr(listener->outputs[0], "__keyevent@1__:expired"));
}
