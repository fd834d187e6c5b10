#include "router/transaction/blocking/waiters.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(waiters, name, with_shard_begin, with_shard_end)

TEST(the_oldest_waiter_is_served_first)
{
    with_shard_expect(1, "BLPOP other k 0|PING|", "");
    with_shard_expect(2, "BLPOP k 0|", "");
    with_shard_expect(3, "BLPOP k k 0|", "");
    with_shard_expect(0, "RPUSH k a b|", ":2|");
    with_shard_expect(1, "", "*2|$1|k|$1|a|+PONG|");
    with_shard_expect(2, "", "*2|$1|k|$1|b|");
    with_shard_expect(3, "", "");
    with_shard_expect(0, "RPUSH k c|", ":1|");
    with_shard_expect(3, "", "*2|$1|k|$1|c|");
}

/* The wait is longer than the timeout of a request, and costs one read a second. */
TEST(a_wait_ends_at_its_time)
{
    with_shard_expect(1, "BLPOP k 5|", "");
    with_shard_expect(1, "", "");
    for (int i = 0; i < 49; i++)
        with_shard_wait(100);
    cr_assert(with_shard.reads == 4 && with_shard.writes == 0);
    with_shard_expect(1, "", "");
    with_shard_wait(100);
    with_shard_expect(1, "", "*-1|");
}

/* A null would tell the client that the list was empty. */
TEST(a_pop_that_reaches_no_shard_is_an_error)
{
    with_shard_expect(0, "RPUSH k a|", ":1|");
    with_shard.holds_answers = true;
    with_shard_expect(0, "GET other|", "");
    with_shard_wait(10000); /* The router no longer knows a leader. */
    with_shard_expect(1, "BLPOP k 1|", "");
    with_shard_wait(10000);
    with_shard_wait(10);
    with_shard_expect(1, "", "-TIMEOUT nothing was done...");
}

static void hold_the_second_write(const struct wire_request *request)
{
    (void)request;
    with_shard.holds_answers |= with_shard.writes == 2;
}

/* The shard has removed the element, so a null would lose it. */
TEST(a_pop_under_way_outlasts_the_timeout)
{
    with_shard_expect(1, "BLPOP k 0.01|", "");
    with_shard.before_write = hold_the_second_write;
    with_shard_expect(0, "RPUSH k a|", ":1|");
    with_shard_wait(20);
    with_shard_expect(1, "", "");
    with_shard.holds_answers = false;
    with_shard_expect(0, "LLEN k|", ":0|");
    with_shard_expect(1, "", "*2|$1|k|$1|a|");
}

TEST(a_lost_wake_costs_a_second)
{
    with_shard.loses_wakes = true;
    with_shard_expect(1, "BZPOPMIN k 0|", "");
    with_shard_expect(0, "ZADD k 1 m|", ":1|");
    with_shard_expect(1, "", "");
    with_shard_wait(1000);
    with_shard_expect(1, "", "*3|$1|k|$1|m|$1|1|");
}

/* Its timeout passes meanwhile. Null would say that the list was empty, so it must wait until it is. */
TEST(a_new_pop_gives_way_to_a_client_of_another_router)
{
    with_shard.waited_ms = 400;
    with_shard_expect(0, "RPUSH k a|BLPOP k 0.001|", ":1|");
    with_shard_wait(10);
    with_shard_expect(0, "", "");
    with_shard_expect(1, "LPOP k|", "$1|a|");
    with_shard_wait(10);
    with_shard_expect(0, "", "*-1|");
}

TEST(a_new_pop_gives_way_only_for_a_while)
{
    with_shard.waited_ms = 60000;
    with_shard_expect(0, "RPUSH k a|BLMOVE k to LEFT LEFT 0.001|", ":1|");
    for (int i = 0; i < 13; i++)
        with_shard_wait(10);
    with_shard_expect(0, "", "$1|a|");
}

TEST(a_woken_pop_gives_way_only_to_a_much_older_one)
{
    with_shard_expect(1, "BLPOP k 0|", "");
    with_shard_wait(200);
    with_shard.waited_ms = 500;
    with_shard_expect(0, "RPUSH k a|", ":1|");
    with_shard_expect(1, "", "");
    with_shard_wait(30);
    with_shard_expect(1, "", "*2|$1|k|$1|a|");
}

/* The leader's second answer lets both go, but comes while the older one pauses. */
TEST(a_pop_that_gives_way_keeps_its_place)
{
    with_shard_expect(1, "BLPOP k 0|", "");
    with_shard_wait(1);
    with_shard_expect(2, "BLPOP k 0|", "");
    with_shard.waited_ms = 500;
    with_shard_expect(0, "RPUSH k a b|", ":2|");
    cr_assert_eq(with_shard.reads, 1);
    with_shard.waited_ms = 0;
    with_shard_expect(0, "RPUSH k c|", ":3|");
    with_shard_expect(2, "", "");
    with_shard_wait(10);
    with_shard_expect(1, "", "*2|$1|k|$1|a|");
    with_shard_expect(2, "", "*2|$1|k|$1|b|");
}

/* The last read tells the leader that nobody waits any more. */
TEST(a_router_reports_the_end_of_a_long_wait)
{
    with_shard_expect(1, "BLPOP k 0|", "");
    with_shard_wait(200);
    with_shard_expect(0, "RPUSH k a|", ":1|");
    cr_assert_eq(with_shard.reads, 1);
    with_shard_expect(1, "BLPOP k 0.1|", "*2|$1|k|$1|a|");
    with_shard_wait(100);
    with_shard_expect(1, "", "*-1|");
    with_shard_expect(0, "RPUSH k a|", ":1|");
    cr_assert_eq(with_shard.reads, 1);
}

TEST_BODY(waiters, the_previous_level_has_no_waits_and_no_moves, with_shard_begin_previous_release,
          with_shard_end)
{
    with_shard_expect(1, "BLMOVE {q}from {q}to LEFT RIGHT 0|", "");
    with_shard_wait(200);
    with_shard_expect(0, "RPUSH {q}from a|", ":1|");
    with_shard_expect(1, "", "$1|a|");
}

TEST(a_client_that_has_left_takes_nothing)
{
    with_shard_expect(1, "BLPOP k 0|SET after 1|", "");
    router_connection_ended(with_shard.router, 1);
    with_shard_expect(2, "BLPOP k 0|", "");
    router_connection_closed(with_shard.router, 2);
    with_shard_expect(0, "RPUSH k a|", ":1|");
    with_shard_expect(0, "LLEN k|EXISTS after|", ":1|:0|");
}

TEST(a_waiter_may_serve_the_next)
{
    with_shard_expect(1, "BLPOP b 0|", "");
    with_shard_expect(2, "BLMOVE a b LEFT LEFT 0|", "");
    with_shard_expect(0, "SET a string|DEL a|RPUSH a x|", "+OK|:1|:1|");
    with_shard_expect(2, "", "$1|x|");
    with_shard_expect(1, "", "*2|$1|b|$1|x|");
}

TEST(all_readers_of_a_stream_get_its_next_entry)
{
    static const char entry[] = "*1|*2|$1|k|*1|*2|$3|2-0|*2|$1|f|$1|v|";
    with_shard_expect(0, "XADD k 1 f v|XGROUP CREATE k g $|", "$3|1-0|+OK|");
    with_shard_expect(1, "XREAD BLOCK 0 STREAMS k $|", "");
    with_shard_expect(2, "XREADGROUP GROUP g c BLOCK 0 STREAMS k >|", "");
    with_shard_expect(3, "XREADGROUP GROUP g d BLOCK 0 STREAMS k >|", "");
    with_shard_expect(0, "XADD k 2 f v|", "$3|2-0|");
    with_shard_expect(1, "", entry);
    with_shard_expect(2, "", entry);
    with_shard_expect(0, "DEL k|", ":1|");
    with_shard_expect(3, "", "-UNBLOCKED the stream key no longer exists|");
}

TEST(a_router_that_stops_ends_all_waits)
{
    with_shard_expect(1, "BLPOP k 0|", "");
    router_drain(with_shard.router, 1000 /* finish_ms */);
    with_shard_expect(1, "", "*-1|");
    cr_assert(router_drained(with_shard.router));
}

TEST(a_router_is_freed_with_its_waiters)
{
    with_shard_expect(1, "BLPOP k 0|", "");
    with_shard_expect(0, "MULTI|BLPOP k 0|EXEC|", "+OK|+QUEUED|*1|*-1|");
}

static void clients_add(int count, const char *lines)
{
    for (int i = 0; i < count; i++)
        with_shard_add_silent_client(lines);
}

/* Each try allocates, so the calls of the allocator measure the tries. */
static uint64_t work_of(const char *lines)
{
    uint64_t before = with_shard.fixture.counting.call_count;
    with_shard_expect(0, lines, "...");
    return with_shard.fixture.counting.call_count - before;
}

static void expect_no_cost_of_idle_clients(const char *wait, const char *job)
{
    clients_add(10, wait);
    uint64_t few = work_of(job);
    clients_add(200, wait);
    cr_assert_lt(work_of(job), 2 * few, "%s", wait);
}

TEST(idle_clients_add_nothing_to_the_cost_of_a_write)
{
    with_shard_expect(0, "XGROUP CREATE x g $ MKSTREAM|XADD y 1 f v|", "+OK|$3|1-0|");
    expect_no_cost_of_idle_clients("XREADGROUP GROUP g c BLOCK 0 STREAMS x >|", "XADD x * f v|");
    with_shard_expect(0, "XPENDING x g|", "*4|:2|...");
    expect_no_cost_of_idle_clients("BRPOP l 0|", "LPUSH l a|");
    expect_no_cost_of_idle_clients("XREAD BLOCK 0 STREAMS y $|", "XSETID y 1|");
    expect_no_cost_of_idle_clients("BZPOPMIN other 0|", "LPUSH other a|");
}

TEST(one_write_serves_many_waves)
{
    with_shard_expect(0, "XGROUP CREATE x g $ MKSTREAM|XGROUP CREATE x h $|", "+OK|+OK|");
    clients_add(100, "XREAD BLOCK 0 STREAMS x $|INCR read|");
    clients_add(100, "XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS x >|INCR g|");
    clients_add(1, "XREADGROUP GROUP h c COUNT 1 BLOCK 0 STREAMS x >|INCR h|");
    with_shard_expect(0, "EVAL \"for i = 1, 90 do redis.call('XADD', 'x', i, 'f', 'v') end\" 0|",
                      "$-1|");
    with_shard_expect(0, "MGET read g h|", "*3|$3|100|$2|90|$1|1|");
    clients_add(100, "XREADGROUP GROUP g c BLOCK 0 STREAMS x >|INCR g|");
    with_shard_expect(0, "XGROUP DESTROY x g|", ":1|");
    with_shard_expect(0, "GET g|", "$3|200|");
}

TEST(waiters_for_another_type_or_id_hold_up_nobody)
{
    clients_add(100, "BZPOPMIN k 0|");
    with_shard_expect(1, "BLPOP k 0|", "");
    with_shard_expect(0, "RPUSH k a|", ":1|");
    with_shard_expect(1, "", "*2|$1|k|$1|a|");
    clients_add(100, "XREAD BLOCK 0 STREAMS x 9|");
    with_shard_expect(1, "XREAD BLOCK 0 STREAMS x $|", "");
    with_shard_expect(0, "XADD x 1 f v|", "$3|1-0|");
    with_shard_expect(1, "", "*1|...");
}

/* A worker that has just got a job must be able to record it, and must get no further one. */
TEST(a_router_that_leaves_runs_all_but_blocking_commands)
{
    with_shard_expect(1, "BLPOP k 0|", "");
    router_leave(with_shard.router);
    with_shard_expect(1, "", "*-1|");
    with_shard_expect(0, "RPUSH k a|", ":1|");
    with_shard_expect(1, "BLPOP k 0|", "");
    with_shard_expect(0, "LLEN k|", ":1|");
    router_drain(with_shard.router, 1000 /* finish_ms */);
    cr_assert(router_drained(with_shard.router));
}
