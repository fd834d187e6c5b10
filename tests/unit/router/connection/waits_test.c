/* The causes of whole commands, as SLOWLOG GET WITHCAUSES shows them. */
#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/routed.h"

TestSuite(causes, .init = routed_begin, .fini = routed_end);
TestSuite(causes_apart, .init = routed_begin_apart, .fini = routed_end);

/* ---- The reply ---- */

/* Nodes say nothing about fast requests. */
Test(causes, fast_requests_are_not_explained)
{
    for (int i = 0; i < 20; i++) {
        cr_assert_str_eq(routed_ask(0, "SET $1 x"), "+OK\r\n");
        cr_assert_str_eq(routed_ask(0, "GET $2"), "$1\r\n0\r\n");
    }
    cr_assert_eq(routed.explained_size, 0);
    cr_assert_str_eq(routed_ask(0, "SLOWLOG GET WITHCAUSES"), "*0\r\n");
}

/* Only WITHCAUSES adds fields, and RESP3 gets the causes as a map. */
Test(causes, the_plain_reply_stays)
{
    routed_send(0, "SET $1 x");
    routed_hold_disk(1, FAULT_MS);
    EXPECT_REPLY(0, "+OK\r\n");
    cr_assert_eq(strncmp(routed_ask(0, "SLOWLOG GET"), "*1\r\n*6\r\n", 8), 0);
    cr_assert_str_eq(routed_ask(0, "SLOWLOG GET 0 withcauses"), "*0\r\n");
    cr_assert_eq(routed_ask(0, "SLOWLOG GET WITHCAUSES 1")[0], '-');
    cr_assert_eq(routed_ask(0, "SLOWLOG GET x WITHCAUSES")[0], '-');
    (void)routed_ask(0, "HELLO 3");
    cr_assert_not_null(strstr(routed_ask(0, "SLOWLOG GET 1 WITHCAUSES"), ":1\r\n:1\r\n%"));
}

/* Nodes learn of a new threshold at once, and say nothing while SLOWLOG is off. */
Test(causes, nodes_follow_the_threshold)
{
    cr_assert_str_eq(routed_ask(0, "CONFIG SET slowlog-log-slower-than -1"), "+OK\r\n");
    routed_send(0, "SET $1 x");
    routed_hold_disk(1, FAULT_MS);
    EXPECT_REPLY(0, "+OK\r\n");
    cr_assert_eq(routed.explained_size, 0);
    cr_assert_str_eq(routed_ask(0, "CONFIG SET slowlog-log-slower-than 0"), "+OK\r\n");
    routed_run(5);
    cr_assert_str_eq(routed_ask(0, "SET $1 x"), "+OK\r\n");
    cr_assert_gt(routed_slow("SET").waits.us[WIRE_CAUSE_FOLLOWERS], 0);
}

/* ---- In the router ---- */

Test(causes, router_queue)
{
    cr_assert_str_eq(routed_ask(1, "CLIENT PAUSE 100"), "+OK\r\n");
    cr_assert_str_eq(routed_ask(0, "SET $1 x"), "+OK\r\n");
    (void)routed_expect_part("SET", WIRE_CAUSE_ROUTER_QUEUE, 100);
}

/* The reply is in the router's socket while a long turn goes on. */
Test(causes, router_loop)
{
    uint64_t from_us = trio_now_ms(routed.trio) * 1000;
    routed_send(0, "SET $1 x");
    routed_hold_network(&routed.holds_replies, FAULT_MS);
    router_was_busy(routed.router, from_us, from_us + FAULT_MS * 1000);
    EXPECT_REPLY(0, "+OK\r\n");
    routed_expect("SET", WIRE_CAUSE_ROUTER_LOOP, 1);
}

/* The earlier tries of a blocking command count no more than its wait for an element. */
Test(causes, a_blocking_command_has_its_last_try)
{
    cr_assert_str_eq(routed_ask(0, "BLPOP {$1}list 0.1"), "*-1\r\n");
    cr_assert_str_eq(routed_ask(0, "SLOWLOG LEN"), ":0\r\n");
    routed_send(0, "BLMPOP 0 1 {$1}list LEFT"); /* Its commit comes a round after the push. */
    routed_hold_network(&routed.holds_replies, FAULT_MS);
    routed_run(FAULT_MS);
    cr_assert_str_eq(routed_ask(1, "RPUSH {$1}list x"), ":1\r\n");
    routed_hold_disk(1, FAULT_MS);
    cr_assert_eq(routed_await(0)[0], '*');
    routed_expect("BLMPOP", WIRE_CAUSE_SYNC, 1);
}

/* ---- Commands with several requests ---- */

/* The script reads in one round and writes in another. */
Test(causes_apart, rounds_add_up)
{
    cr_assert_str_eq(routed_ask(0, "EVAL \"return 1\" 0"), ":1\r\n");
    routed_send(0,
                "EVAL \"return redis.call('append', KEYS[1], redis.call('get', KEYS[1]))\" 1 $2");
    trio_disk_hold(routed.trio, 2, true);
    routed_hold_network(&routed.holds_replies, FAULT_MS / 2);
    routed_release_disk_after(2, FAULT_MS);
    EXPECT_REPLY(0, ":2\r\n");
    (void)routed_expect_part("EVAL", WIRE_CAUSE_NETWORK, FAULT_MS / 2);
    cr_assert_eq(routed_expect_part("EVAL", WIRE_CAUSE_SYNC, FAULT_MS).group, 2);
}

/* Each round is fast, so no node says anything. */
Test(causes, fast_rounds_are_round_trips)
{
    cr_assert_str_eq(routed_ask(0, "EVAL \"for i = 1, 20 do redis.call('set', i, i + 1) end\" 0"),
                     "$-1\r\n");
    cr_assert_str_eq(
        routed_ask(0, "EVAL \"local k = 1 while k do k = redis.call('get', k) end\" 0"), "$-1\r\n");
    routed_expect("EVAL", WIRE_CAUSE_ROUND_TRIPS, 0 /* no shard */);
}

/* A read over several shards names the one that it has waited for. */
Test(causes_apart, the_slowest_shard_is_named)
{
    routed_lock_key_2();
    routed_send(1, "MGET other $2 another $1");
    routed_release_disk_after(3, FAULT_MS);
    cr_assert_eq(routed_await(1)[0], '*');
    (void)routed_expect_part("MGET", WIRE_CAUSE_LOCK, FAULT_MS);
}
