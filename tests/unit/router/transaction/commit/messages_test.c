/* Client 7 of the second router subscribes to the channel `c`. */
#include "router/transaction/commit/messages.h"

#include <criterion/criterion.h>

#include "tests/unit/router/two_routers.h"

#define MESSAGE(text)      "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n" text "\r\n"
#define SET_AND_TELL(text) "MULTI\r\nSET k " text "\r\nPUBLISH c " text "\r\nEXEC"
#define READ_AND_TELL      "EVAL \"redis.call('publish', 'c', redis.call('get', KEYS[1]))\" 1 k"

enum { SUBSCRIBER = 7 };

static struct two_router *const first = &two_routers[0], *const second = &two_routers[1];

static void begin(void)
{
    two_begin();
    cr_assert(strstr(two_ask(second, SUBSCRIBER, "SUBSCRIBE c"), "subscribe"));
    cr_assert_str_eq(two_ask(first, 0, "SET k 0"), "+OK\r\n");
}

TestSuite(router_messages, .init = begin, .fini = two_end);

/* The first router learns late of its commit. Only commits with messages on the same key wait for it. */
Test(router_messages, messages_follow_the_commits)
{
    first->loses_answers = true;
    two_send(first, 0, SET_AND_TELL("1"));
    two_run(50);
    cr_assert_str_eq(two_ask(second, 1, "GET k"), "$1\r\n1\r\n");
    two_send(second, 0, SET_AND_TELL("2"));
    two_send(second, 1, "MULTI\r\nSET other 1\r\nPUBLISH c o\r\nEXEC");
    two_run(50);
    first->loses_answers = false;
    two_run(1000);
    cr_assert_str_eq(second->outputs[SUBSCRIBER], MESSAGE("o") MESSAGE("1") MESSAGE("2"));
}

/* The script has read 0 before it asks for its ticket. That message must not come behind the one of the next value. */
Test(router_messages, a_read_is_checked_under_the_ticket)
{
    (void)two_ask(first, 0, READ_AND_TELL);
    cr_assert_str_eq(two_await(second, SUBSCRIBER), MESSAGE("0"));
    second->holds_requests = true;
    two_send(second, 0, SET_AND_TELL("1"));
    two_run(10);
    two_send(first, 0, READ_AND_TELL);
    two_run(30);
    second->holds_requests = false;
    two_run(100);
    cr_assert_str_eq(second->outputs[SUBSCRIBER], MESSAGE("1") MESSAGE("1"));
}

Test(router_messages, an_unknown_outcome_closes_the_subscribers_of_its_channels)
{
    cr_assert(strstr(two_ask(second, 6, "SUBSCRIBE other"), "subscribe"));
    first->loses_answers = true;
    two_send(first, 0, SET_AND_TELL("1"));
    two_run(4 * TWO_TIMEOUT_MS);
    cr_assert(strstr(first->outputs[0], "-UNKNOWN"), "%s", first->outputs[0]);
    cr_assert(second->is_closed[SUBSCRIBER] && !second->is_closed[6]);
}

/* The router stops between its commit and its message. Its ticket must not hold the key for ever. */
Test(router_messages, a_dead_router_closes_the_subscribers)
{
    first->loses_answers = true;
    two_send(first, 0, SET_AND_TELL("1"));
    two_run(50);
    first->is_stopped = true;
    two_run(WIRE_TICKET_SILENT_MS + 100);
    cr_assert(second->is_closed[SUBSCRIBER]);
    two_send(second, 0, SET_AND_TELL("2"));
    two_run(50);
    cr_assert(strstr(second->outputs[0], "*2\r\n+OK"), "%s", second->outputs[0]);
}

/* The messages leave together, after the one commit of all writes. */
Test(router_messages, a_publish_keeps_its_pipeline_whole)
{
    uint64_t batches = first->router->stats.batches;
    two_send(first, 0, "SET k 1\r\nPUBLISH c 1\r\nSET j 2\r\nPUBLISH c 2");
    two_run(50);
    cr_assert_str_eq(first->outputs[0], "+OK\r\n:1\r\n+OK\r\n:1\r\n");
    cr_assert_str_eq(second->outputs[SUBSCRIBER], MESSAGE("1") MESSAGE("2"));
    cr_assert_eq(first->router->stats.batches, batches + 1);
}

/* Otherwise a subscriber could hear of a write, and then read the old value. */
Test(router_messages, a_publish_fails_with_earlier_writes)
{
    first->loses_requests = true;
    two_send(first, 0, "SET k 1\r\nPUBLISH c 1");
    two_run(5 * TWO_TIMEOUT_MS);
    cr_assert(first->outputs[0][0] == '-' && strstr(first->outputs[0], "\r\n-"), "%s",
              first->outputs[0]);
    cr_assert_str_empty(second->outputs[SUBSCRIBER]);
}

/* Each run finds a new key. The other router's waiting ticket has that key too. */
Test(router_messages, a_key_from_a_counter_holds_nobody_up)
{
    static const char script[] = "EVAL \"redis.call('set', KEYS[1] .. redis.call('incr', KEYS[1]), "
                                 "1) return redis.call('publish', 'd', 1)\" 1 {k}";
    for (int i = 0; i < 3; i++) {
        two_send(first, 0, script);
        two_run(1);
        two_send(second, 0, script);
        two_run(1);
        two_send(first, 1, script);
        two_run(90);
        cr_assert_str_eq(first->outputs[0], ":0\r\n");
        cr_assert_str_eq(first->outputs[1], ":0\r\n");
        cr_assert_str_eq(second->outputs[0], ":0\r\n");
        first->outputs[0][0] = first->outputs[1][0] = second->outputs[0][0] = '\0';
    }
}

/* The first router reaches the sequencer, but no shard. Its ticket would stop the other router until its timeout. */
Test(router_messages, a_commit_without_a_leader_takes_no_ticket)
{
    first->loses_requests = true;
    cr_assert(strstr(two_ask(first, 0, "GET k"), "-TIMEOUT"));
    two_send(first, 0, SET_AND_TELL("1"));
    two_run(20);
    two_send(second, 0, SET_AND_TELL("2"));
    two_run(50);
    cr_assert_str_eq(second->outputs[SUBSCRIBER], MESSAGE("2"));
}

/* The first router could die right after such a commit, and nobody would know of its message. */
Test(router_messages, without_a_sequencer_no_publish_commits)
{
    static const char *const lines[] = {
        SET_AND_TELL("1"), "MULTI\r\nPUBLISH c 1\r\nEXEC",
        "EVAL \"redis.call('set', 'k', 1) redis.call('publish', 'c', 1)\" 0",
        "EVAL \"redis.call('publish', 'c', 1)\" 0"};
    first->loses_relayed = true;
    two_run(WIRE_SESSION_SILENT_MS + 1000);
    for (uint32_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        two_send(first, 1 + i, lines[i]);
        two_run(50);
        cr_assert(strstr(first->outputs[1 + i], "-TIMEOUT"), "%s", first->outputs[1 + i]);
    }
    cr_assert_str_eq(two_ask(first, 0, "INCR k"), ":1\r\n");
    cr_assert_not(second->is_closed[SUBSCRIBER]);
}

/* It has no ticket, so the sequencer does not know that a message is missing. */
Test(router_messages, a_transaction_without_keys_fails_like_a_publish)
{
    first->loses_relayed = true;
    two_send(first, 0, "MULTI\r\nPING\r\nPUBLISH c 1\r\nEXEC");
    two_run(WIRE_SESSION_SILENT_MS + 1000);
    cr_assert(strstr(first->outputs[0], "+QUEUED\r\n-UNKNOWN"), "%s", first->outputs[0]);
}

/* Notifications must not stop writes. So the shard's leader reports the loss. */
Test(router_messages, without_a_sequencer_a_write_closes_the_subscribers_of_events)
{
    cr_assert_str_eq(two_ask(second, 0, "CONFIG SET notify-keyspace-events K$"), "+OK\r\n");
    cr_assert(strstr(two_ask(second, 6, "SUBSCRIBE __keyspace@0__:k"), "subscribe"));
    first->loses_relayed = true;
    two_run(WIRE_SESSION_SILENT_MS + 1000);
    cr_assert_str_eq(two_ask(first, 0, "GET k"), "$1\r\n0\r\n");
    two_run(50);
    cr_assert_not(second->is_closed[6]);
    cr_assert_str_eq(two_ask(first, 0, "SET k 1"), "+OK\r\n");
    first->is_stopped = true;
    two_run(50);
    cr_assert(second->is_closed[6] && !second->is_closed[SUBSCRIBER]);
}
