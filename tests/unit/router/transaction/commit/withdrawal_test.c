#include "router/transaction/commit/withdrawal.h"

#include "tests/lib/forget_leader.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(withdrawal, name, with_shard_begin_long, with_shard_end)

#define UNTOUCHED "LLEN l|SCARD s|ZCARD z|EXISTS k|XPENDING x g|", ":1|:1|:1|:1|*4|:0|..."
#define WITHDRAWN                                                                                  \
    "-ERR refused: the client has closed its side of the connection and may not get the reply, "   \
    "so nothing was removed|"

static const char *const takes[] = {
    "LPOP l|",
    "RPOP l 200|",
    "SPOP s|",
    "ZPOPMIN z|",
    "ZPOPMAX z|",
    "GETDEL k|",
    "LMPOP 1 l LEFT|",
    "ZMPOP 1 z MIN|",
    "LMOVE l to LEFT LEFT|",
    "RPOPLPUSH l to|",
    "BLPOP l 0|",
    "BRPOP none l 0|",
    "BLMOVE l to LEFT LEFT 0|",
    "BRPOPLPUSH l to 0|",
    "BLMPOP 0 1 l LEFT|",
    "BZPOPMIN z 0|",
    "BZPOPMAX z 0|",
    "BZMPOP 0 1 z MAX|",
    "BLPOP a b c d e l 0|", /* So many keys make it long. */
    "XREADGROUP GROUP g c STREAMS x >|",
    "XREADGROUP GROUP g c BLOCK 0 STREAMS x >|",
    "MULTI|LPOP l|SPOP s|LLEN l|EXEC|",
    "MULTI|BLPOP l 0|EXEC|",
    "MULTI|SELECT 0|LPOP l|EXEC|",
    "MULTI|PING|TIME|LPOP l|EXEC|",
    "MULTI|EVAL \"return redis.call('LPOP', 'l')\" 0|SPOP s|EXEC|",
    "EVAL \"return redis.call('LPOP', 'l')\" 0|",
};

static void fill(void)
{
    with_shard_expect(0, "RPUSH l a|SADD s a|ZADD z 1 a|SET k v|XADD x 1 f v|XGROUP CREATE x g 0|",
                      ":1|:1|:1|+OK|$3|1-0|+OK|");
}

/* The router loses its leader, and finds it again only when the test lets the answers through. */
static void leader_lose(void)
{
    with_shard.holds_answers = true;
    for (uint32_t i = 0; i < router_courier_peer_count(with_shard.router->courier); i++)
        forget_leader(router_courier(with_shard.router), i);
}

static void leader_find(void)
{
    with_shard.holds_answers = false;
    for (int i = 0; i < 5; i++)
        with_shard_wait(20);
}

static void reopen(uint32_t client)
{
    uint32_t opened;
    if (with_shard.router->slots[client] != NULL)
        router_connection_closed(with_shard.router, client);
    with_shard_expect(client, "", "...");
    cr_assert_eq(
        router_connection_opened(with_shard.router, &(struct router_peer){"a", "b"}, &opened),
        TORC_OK);
    cr_assert_eq(opened, client);
}

TEST(no_take_runs_for_a_client_that_left_while_the_shard_had_no_leader)
{
    void (*const ways[])(struct router *, uint32_t) = {
        router_connection_ended, router_connection_gone, router_connection_closed};
    fill();
    for (size_t way = 0; way < sizeof(ways) / sizeof(*ways); way++) {
        for (size_t i = 0; i < sizeof(takes) / sizeof(*takes); i++) {
            leader_lose();
            with_shard_expect(1, takes[i], "...");
            with_shard_wait(300);
            ways[way](with_shard.router, 1);
            leader_find();
            with_shard_expect(0, UNTOUCHED);
            reopen(1);
        }
    }
}

TEST(other_writes_of_the_pipeline_run_in_their_order)
{
    fill();
    with_shard_expect(1, "GET k|GET k|GET k|GET k|", "..."); /* Now it may pipeline. */
    leader_lose();
    with_shard_expect(1, "RPUSH l b|LPOP l|RPUSH l c|RPOP l|LMOVE l to LEFT LEFT|RPUSH l d|", "");
    with_shard_wait(300);
    router_connection_ended(with_shard.router, 1);
    leader_find();
    with_shard_expect(1, "", ":2|" WITHDRAWN ":3|" WITHDRAWN WITHDRAWN ":4|");
    with_shard_expect(0, "LRANGE l 0 -1|", "*4|$1|a|$1|b|$1|c|$1|d|");
}

TEST(a_take_runs_with_another_write_and_without_a_reply)
{
    fill();
    leader_lose();
    with_shard_expect(1, "MULTI|LPOP l|SET a 1|EXEC|", "...");
    with_shard_expect(2, "EVAL \"redis.call('SET', 'b', redis.call('SPOP', 's'))\" 0|", "");
    with_shard_expect(3, "CLIENT REPLY OFF|ZPOPMIN z|", "");
    for (uint32_t client = 1; client <= 3; client++)
        router_connection_gone(with_shard.router, client);
    leader_find();
    with_shard_expect(0, "EXISTS l s z|EXISTS a b|", ":0|:2|");
}

static const char *const takes_with_writes[] = {
    "MULTI|LPOP l|HSET h f v|EXEC|",
    "MULTI|SET h 1|GETDEL k|EXEC|",
    "MULTI|SELECT 0|SPOP s|SET h 1|EXEC|",
    "MULTI|ZPOPMIN z|PUBLISH c m|SET h 1|EXEC|",
    "EVAL \"redis.call('SET', 'h', redis.call('LPOP', 'l'))\" 0|",
};

static void stall(void)
{
    for (int i = 0; i < 5; i++)
        with_shard_wait(100);
}

TEST(a_take_with_other_writes_does_nothing_for_a_client_that_has_given_up)
{
    void (*const ways[])(struct router *, uint32_t) = {
        router_connection_ended, router_connection_gone, router_connection_closed};
    with_shard.router->config.courier.request_timeout_ms = 5000;
    fill();
    for (size_t way = 0; way < sizeof(ways) / sizeof(*ways); way++) {
        for (size_t i = 0; i < sizeof(takes_with_writes) / sizeof(*takes_with_writes); i++) {
            leader_lose();
            with_shard_expect(1, takes_with_writes[i], "...");
            stall();
            ways[way](with_shard.router, 1);
            leader_find();
            with_shard_expect(0, UNTOUCHED);
            with_shard_expect(0, "EXISTS h|", ":0|");
            reopen(1);
        }
    }
}

/* The router sees the end only when it reads the socket again, which may be long after the client has closed it. */
TEST(a_take_with_other_writes_runs_after_a_stall_for_a_client_that_closed_at_once)
{
    const struct router_connection *connection = router_connection_at(with_shard.router, 1);
    with_shard.router->config.courier.request_timeout_ms = 5000;
    fill();
    leader_lose();
    with_shard_expect(1, "MULTI|SELECT 0|LPOP l|SET a 1|EXEC|", "...");
    with_shard_expect(2, "MULTI|SPOP s|SET b 1|EXEC|", "...");
    router_connection_ended(with_shard.router, 2);
    cr_assert(!connection->reading);
    while (!connection->reading)
        with_shard_wait(100);
    fixture_sleep(&with_shard.fixture, 500);
    router_connection_ended(with_shard.router, 1);
    stall();
    leader_find();
    with_shard_expect(0, "EXISTS l s|EXISTS a b|", ":0|:2|");
}

TEST(writes_without_a_take_run_for_a_client_that_has_given_up)
{
    with_shard.router->config.courier.request_timeout_ms = 5000;
    leader_lose();
    with_shard_expect(1, "MULTI|SET a 1|SET b 1|EXEC|", "...");
    stall();
    router_connection_gone(with_shard.router, 1);
    leader_find();
    with_shard_expect(0, "EXISTS a b|", ":2|");
}

TEST(the_select_of_a_withdrawn_transaction_holds_for_later_writes)
{
    with_shard_expect(0, "SELECT 1|RPUSH l a|", "+OK|:1|");
    leader_lose();
    with_shard_expect(1, "MULTI|SELECT 1|LPOP l|EXEC|SET a 1|", "...");
    router_connection_gone(with_shard.router, 1);
    leader_find();
    with_shard_expect(0, "EXISTS l a|", ":2|");
}

/* As `printf ... | nc -N` does. */
TEST(a_client_that_closes_only_its_sending_side_gets_its_elements)
{
    with_shard_expect(0, "RPUSH l a b c|", ":3|");
    with_shard_send(1, "LPOP l|BLPOP l 0|LMOVE l to LEFT LEFT|");
    router_connection_ended(with_shard.router, 1);
    for (int i = 0; i < 10; i++) {
        fixture_sleep(&with_shard.fixture, 60);
        (void)with_shard_turn();
    }
    with_shard_expect(1, "", "$1|a|*2|$1|l|$1|b|$1|c|");
}

TEST(the_others_of_a_batch_get_the_elements)
{
    with_shard_expect(0, "RPUSH l a b|", ":2|");
    with_shard_send(1, "BLPOP l 0|");
    with_shard_send(2, "BLPOP l 0|");
    (void)with_shard_turn();
    router_connection_gone(with_shard.router, 1);
    with_shard_expect(2, "", "*2|$1|l|$1|a|");
    with_shard_expect(0, "LLEN l|", ":1|");
}

/* A socket that the router does not read would hide that its client has left. */
TEST(the_router_reads_on_while_a_client_is_held_up)
{
    const struct router_connection *connection = router_connection_at(with_shard.router, 1);
    fill();
    with_shard_expect(0, "CLIENT PAUSE 600 WRITE|", "+OK|");
    with_shard_expect(1, "SET a 1|LPOP l|", "");
    cr_assert(!connection->reading);
    for (int i = 0; i < 3; i++)
        with_shard_wait(100);
    cr_assert(connection->reading);
    router_connection_ended(with_shard.router, 1);
    with_shard_wait(300);
    with_shard_expect(1, "", "+OK|" WITHDRAWN);
    with_shard_expect(0, UNTOUCHED);
}

/* BLMPOP runs on the router, so its commit comes a round after the wake. */
TEST(a_woken_waiter_takes_nothing_after_its_timeout)
{
    with_shard_expect(1, "BLMPOP 0.5 1 l LEFT|", "");
    with_shard_send(0, "RPUSH l a|");
    (void)with_shard_turn();
    (void)with_shard_turn(); /* The try reads the list. */
    with_shard.holds_answers = true;
    with_shard_wait(600);
    leader_find();
    with_shard_expect(1, "", "*-1|");
    with_shard_expect(0, "LLEN l|", ":1|:1|");
}

TEST(a_first_try_has_the_time_of_a_request_however_short_its_timeout_is)
{
    with_shard.router->config.courier.request_timeout_ms = 5000;
    with_shard_expect(0, "RPUSH l a b|", ":2|");
    leader_lose();
    with_shard_expect(1, "BLPOP l 0.01|", "");
    with_shard_wait(3000);
    leader_find();
    with_shard_expect(1, "", "*2|$1|l|$1|a|");
    leader_lose();
    with_shard_expect(1, "BLPOP l 0.01|", "");
    with_shard_wait(5100);
    leader_find();
    with_shard_expect(1, "", "-TIMEOUT nothing was done...");
    with_shard_expect(0, "LLEN l|", ":1|");
}
