#include "router/transaction/run/slices.h"

#include <stdio.h>
#include <string.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

enum { COUNT = 20000, STEP = 1000 };

static void fill(const char *command, const char *element)
{
    char line[LINE_SIZE_MAX];
    for (int i = 0; i < COUNT; i += STEP) {
        snprintf(line, sizeof(line), "%s %d..%d:%s", command, i + 1, i + STEP, element);
        on_machine_call(&with_shard.fixture, line);
    }
}

static void set_up(void)
{
    with_shard_begin_short();
    fill("RPUSH l", "#");
}

#define TEST(name) TEST_BODY(slices, name, set_up, with_shard_end)

static struct router_transactions *all(void)
{
    return router_transactions_of(with_shard.router);
}

/* Turns that send nothing only compute. On average, each may handle only so many elements. */
static void expect_sliced(const char *lines, const char *reply, unsigned per_turn_max)
{
    with_shard_expect(0, lines, reply);
    cr_assert_leq(COUNT / (with_shard.turns - with_shard.rounds), per_turn_max,
                  "%s: %u turns, %u rounds", lines, with_shard.turns, with_shard.rounds);
}

static void pauses_await(unsigned count)
{
    while (count > 0) {
        cr_assert(with_shard_turn());
        count -= all()->slices_size > 0;
    }
}

TEST(a_turn_handles_few_elements)
{
    /* The fixture would free all garbage before it answers a long commit, and take seconds for that. */
    with_shard.router->config.long_timeout_ms = 0;
    fill("SADD s", "#");
    expect_sliced("SORT l DESC LIMIT 1 2|", "*2|$5|19999|$5|19998|", 2000);
    expect_sliced("SORT s STORE t|", ":20000|", 1000);
    expect_sliced("ZUNIONSTORE z 1 s|", ":20000|", 1000);
    expect_sliced("ZREMRANGEBYRANK z 1 -2|", ":19998|", 1000);
    expect_sliced("EVAL \"return redis.call('SINTERCARD', 2, 's', 's')\" 0|", ":20000|", 2000);
    with_shard_expect(0, "RENAME t u|", "+OK|");
    with_shard_expect(0, "LINDEX u 12344|LPOS u 20000|ZRANGE z 0 -1|",
                      "$5|12345|:19999|*2|$1|1|$4|9999|");
}

TEST(a_large_sample_has_no_element_twice)
{
    fill("SADD s", "#");
    with_shard_expect(0, "EVAL \"return #redis.call('SPOP', 's', 15000)\" 0|SCARD s|",
                      ":15000|:5000|");
}

/* The command pauses when it has written the watched key already. */
TEST(watch_ignores_the_changes_of_a_paused_command)
{
    with_shard_expect(0, "WATCH l|", "+OK|");
    with_shard_expect(0, "MULTI|SORT l DESC GET # GET # GET # STORE l|SELECT 0|LINDEX l 3|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|*3|:60000|+OK|$5|19999|");
}

TEST(a_write_during_a_pause_is_not_lost)
{
    with_shard_send(0, "SORT l STORE l|");
    pauses_await(10);
    on_machine_call(&with_shard.fixture, "RPUSH l 0");
    with_shard_expect(0, "LINDEX l 0|", ":20001|$1|0|");
}

TEST(script_kill_stops_a_paused_command)
{
    with_shard_send(
        0, "EVAL \"redis.call('SORT', 'l', 'DESC', 'GET', '#', 'GET', '#', 'STORE', 'l')\" 0|");
    pauses_await(40);
    fixture_sleep(&with_shard.fixture, 1000);
    with_shard_turn();
    with_shard_expect(1, "SCRIPT KILL|", "+OK|");
    with_shard_expect(0, "LLEN l|", "-ERR Script killed by user with SCRIPT KILL...|:20000|");
    cr_assert_eq(all()->slices_size, 0);
}

static void expect_stopped(void)
{
    for (int turns = 0; with_shard_turn(); turns++)
        cr_assert_lt(turns, 3);
    cr_assert_null(all()->first);
    cr_assert_eq(all()->slices_size, 0);
}

TEST(a_command_stops_at_its_deadline)
{
    with_shard_send(0, "SORT l DESC GET # GET # STORE t|");
    pauses_await(10);
    fixture_sleep(&with_shard.fixture, 1000);
    expect_stopped();
    with_shard_expect(0, "", "-TIMEOUT nothing was done: the router did not finish computing...");
    with_shard_expect(0, "EXISTS t|", ":0|");
}

TEST(a_transaction_of_many_computations_stops_at_its_deadline)
{
    with_shard_expect(0, "SETRANGE a 1023 x|MULTI|", ":1024|+OK|");
    for (int i = 0; i < 30; i++)
        with_shard_expect(0, "LCS a a LEN|", "+QUEUED|");
    with_shard_send(0, "EXEC|");
    for (int i = 0; i < 4; i++)
        cr_assert(with_shard_turn());
    fixture_sleep(&with_shard.fixture, 1000);
    expect_stopped();
    with_shard_expect(0, "", "-TIMEOUT ...");
}

/* The pattern nearly matches at each byte of the one member. */
TEST(a_match_pauses_and_stops_at_its_deadline)
{
    char line[1024] = "SSCAN m 0 MATCH *";
    on_machine_call(&with_shard.fixture, "SADD m a*10000");
    memset(line + strlen(line), 'a', 900);
    memcpy(line + strlen(line), "b|", 2);
    with_shard_send(0, line);
    pauses_await(8);
    fixture_sleep(&with_shard.fixture, 1000);
    expect_stopped();
    with_shard_expect(0, "", "-TIMEOUT ...");
}

TEST(client_kill_stops_a_slow_command)
{
    with_shard_send(0, "SORT l DESC GET # GET # GET # STORE t|");
    pauses_await(40);
    with_shard_send(1, "CLIENT KILL TYPE normal|");
    expect_stopped();
    with_shard_expect(1, "EXISTS t|", ":3|:0|");
}

TEST(a_read_stops_when_its_client_has_gone_and_its_writes_go_on)
{
    with_shard_send(0, "SORT_RO l DESC|");
    pauses_await(10);
    router_connection_gone(with_shard.router, 0);
    expect_stopped();
    with_shard_expect(0, "SORT l DESC GET # GET # GET # STORE t|", "");
    with_shard_expect(1, "LLEN t|", ":60000|");
}

TEST(a_difference_costs_its_members_once)
{
    char line[512] = "SDIFFSTORE t s", add[32];
    fill("SADD s", "#");
    for (int i = 1; i <= 100; i++) {
        snprintf(add, sizeof(add), "SADD %d %d", i, i);
        on_machine_call(&with_shard.fixture, add);
        snprintf(line + strlen(line), sizeof(line) - strlen(line), " %d%s", i, i < 100 ? "" : "|");
    }
    with_shard_expect(0, line, ":19900|");
    cr_assert_lt(with_shard.turns, 55);
}

TEST(a_limit_ends_the_reads_of_an_intersection)
{
    fill("SADD s", "#");
    fill("SADD t", "#");
    with_shard_expect(0, "SINTERCARD 2 s t LIMIT 1|", ":1|");
    cr_assert_eq(with_shard.turns - with_shard.rounds, 1);
    with_shard_expect(0, "SINTERCARD 2 s t LIMIT 19999|", ":19999|");
    with_shard_expect(0, "SADD u 0 7 -1 -2 8|SINTERCARD 2 u t LIMIT 1|SINTERCARD 2 u t LIMIT 3|",
                      ":5|:1|:2|");
}

/* with_shard_end finds a leak. */
TEST(a_router_may_be_freed_during_a_pause)
{
    with_shard_send(0, "SORT l STORE t|");
    pauses_await(20);
}

/* Each command makes a reply of 8 MiB before it fails, so all together could hold 32 MiB. */
TEST(commands_wait_for_memory)
{
    size_t most = 0;
    with_shard.router->config.transaction_size_max = 8 << 20;
    for (size_t i = 0; i < 4; i++) {
        char line[LINE_SIZE_MAX];
        snprintf(line, sizeof(line), "SADD s%zu x*1000", i);
        on_machine_call(&with_shard.fixture, line);
        snprintf(line, sizeof(line), "SRANDMEMBER s%zu -100000|", i);
        with_shard_send(i, line);
    }
    for (int turns = 0; with_shard_turn(); turns++) {
        cr_assert_lt(turns, 1000);
        most = all()->slices_size > most ? all()->slices_size : most;
    }
    cr_assert(most > 8 << 20 && most < 16 << 20, "%zu", most);
    cr_assert_null(all()->first);
}

/* The limit holds either the source or its copy. The last command fetches the source again. */
TEST(a_copy_takes_the_place_of_its_source)
{
    fill("RPUSH m", "abcdefghij#");
    with_shard.router->config.transaction_size_max = 1 << 20;
    with_shard_expect(0, "MULTI|COPY m c|LINDEX m 9999|EXEC|LINDEX c 9999|",
                      "+OK|+QUEUED|+QUEUED|*2|:1|$15|abcdefghij10000|$15|abcdefghij10000|");
}
