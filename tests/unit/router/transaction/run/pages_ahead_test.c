#include "router/transaction/run/pages_ahead.h"

#include <stdio.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(pages_ahead, name, with_shard_begin_short, with_shard_end)

/* An element takes about half a page, so the tests' 500 commands would stop hundreds of times. */
#define PADDING "-------------------------------------------"
enum { COUNT = 8000, STEP = 100, ROUNDS_MAX = 70 };

static void fill(const char *command, const char *element)
{
    char line[200];
    for (int i = 1; i <= COUNT; i += STEP) {
        snprintf(line, sizeof(line), "%s k %d..%d:%s", command, i, i + STEP - 1, element);
        on_machine_call(&with_shard.fixture, line);
    }
}

/* Runs the Lua expression for i = 1 to 500, with j jumping over all elements. All must be true. */
static void expect_few_rounds(const char *expression)
{
    char lines[400];
    snprintf(lines, sizeof(lines),
             "EVAL \"local c, p, n = redis.call, '" PADDING "', 0 for i = 1, 500 do "
             "local j = i * 7919 %% %d + 1 if %s then n = n + 1 end end return n\" 1 k|",
             COUNT, expression);
    with_shard_expect(0, lines, ":500|");
    cr_assert_lt(with_shard.rounds, ROUNDS_MAX, "%u rounds: %s", with_shard.rounds, expression);
}

TEST(a_script_uses_a_list_in_few_rounds)
{
    fill("RPUSH", PADDING "#");
    expect_few_rounds("c('LINDEX', 'k', j - 1) == p .. j");
    expect_few_rounds("c('LINDEX', 'k', 4000 + i) == p .. 4001 + i");
    expect_few_rounds("c('LINDEX', 'k', 4000 - i) == p .. 4001 - i");
    expect_few_rounds("c('LPOP', 'k') == p .. i");
    expect_few_rounds("c('RPOP', 'k') == p .. 8001 - i");
    expect_few_rounds("c('LMOVE', 'k', 'to', 'LEFT', 'LEFT') == p .. 500 + i");
}

TEST(a_script_uses_a_hash_in_few_rounds)
{
    fill("HSET", PADDING "#,#");
    expect_few_rounds("c('HGET', 'k', p .. j) + 0 == j");
    expect_few_rounds("c('HSET', 'k', p .. j .. 'new', 1) == 1");
    expect_few_rounds("c('HINCRBY', 'k', p .. j, 1) == j + 1");
    expect_few_rounds("c('HDEL', 'k', p .. j) == 1");
}

/* The head, the first field, the head again, and a round for each level of the tree. */
TEST(twenty_lookups_take_a_round_for_each_level)
{
    fill("HSET", PADDING "#,#");
    with_shard_expect(0,
                      "EVAL \"local n = 0 for i = 1, 20 do n = n + redis.call('HGET', KEYS[1], "
                      "'" PADDING "' .. i * 397) end return n\" 1 k|",
                      ":83370|");
    cr_assert_lt(with_shard.reads, 16, "%u", with_shard.reads);
}

/* The guessed reply names the same field again and again. */
TEST(a_script_that_follows_links_guesses_for_one_slice)
{
    fill("HSET", PADDING "#,#");
    with_shard_expect(0,
                      "EVAL \"local i = 1 while i < 4000 do i = 5 * redis.call('HGET', KEYS[1], "
                      "'" PADDING "' .. i) end return i\" 1 k|",
                      ":15625|");
    cr_assert_lt(with_shard.turns, 30, "%u", with_shard.turns);
}

/* Sends a script on three connections at once, each with another field. Returns the number of batches. */
static uint64_t lookups_run(const char *rest)
{
    char line[200];
    uint64_t before = with_shard.router->stats.batches;
    for (size_t i = 0; i < 3; i++) {
        snprintf(line, sizeof(line),
                 "EVAL \"redis.call('HGET', KEYS[1], ARGV[1]) %s\" 1 k " PADDING "%zu|", rest,
                 2000 * (i + 1));
        with_shard_send(i, line);
    }
    with_shard_wait(0);
    return with_shard.router->stats.batches - before;
}

TEST(scripts_that_read_different_pages_leave_their_batch)
{
    static const char writing[] = "redis.call('HINCRBY', KEYS[1], ARGV[1], 1)";
    fill("HSET", PADDING "#,#");
    cr_assert_eq(lookups_run(""), 1);
    cr_assert_eq(lookups_run(""), 3);
    cr_assert_eq(lookups_run(writing), 1);
    cr_assert_eq(lookups_run(writing), 1);
}

TEST(a_script_uses_a_set_in_few_rounds)
{
    fill("SADD", PADDING "#");
    expect_few_rounds("c('SISMEMBER', 'k', p .. j) == 1");
    expect_few_rounds("c('SREM', 'k', p .. j) == 1");
}

/* The set does not fit into the share of memory for pages that are fetched ahead as a whole. */
TEST(random_draws_from_a_large_set_take_few_rounds)
{
    static const char *const commands[] = {"SRANDMEMBER", "SPOP"};
    char lines[100];
    fill("SADD", PADDING "#");
    with_shard.router->config.transaction_size_max = 1 << 20;
    for (size_t i = 0; i < sizeof(commands) / sizeof(*commands); i++) {
        snprintf(lines, sizeof(lines), "EVAL \"for i = 1, 300 do redis.call('%s', 'k') end\" 0|",
                 commands[i]);
        with_shard_expect(0, lines, "$-1|");
        cr_expect_lt(with_shard.rounds, 100, "%u rounds: %s", with_shard.rounds, commands[i]);
    }
    with_shard_expect(0, "SCARD k|", ":7700|");
}

TEST(a_script_uses_a_sorted_set_in_few_rounds)
{
    fill("ZADD", "#,#" PADDING);
    expect_few_rounds("c('ZSCORE', 'k', j .. p) + 0 == j");
    expect_few_rounds("c('ZRANGE', 'k', j - 1, j - 1)[1] == j .. p");
    expect_few_rounds("c('ZPOPMIN', 'k')[1] == i .. p");
    expect_few_rounds("c('ZPOPMAX', 'k')[1] == (8001 - i) .. p");
    expect_few_rounds("c('ZREM', 'k', c('ZRANGE', 'k', 0, 0)[1]) == 1");
    expect_few_rounds("c('ZADD', 'k', j, j .. 'new') == 1");
}

TEST(large_values_do_not_end_the_guessing)
{
    fill("HSET", PADDING "#,#");
    with_shard.router->config.transaction_size_max = 16 << 20;
    expect_few_rounds("c('HSETNX', 'k', p .. j, 'v') == 0");
    expect_few_rounds("c('HSETNX', 'k', p .. j, string.rep('v', 4000)) == 0");
}

/* The names are in no order, so each removed member needs another page of the tree by names. */
static void fill_scattered(void)
{
    char line[200];
    for (int i = 1; i <= COUNT; i++) {
        snprintf(line, sizeof(line), "ZADD k %d %d" PADDING, i, i * 7919 % COUNT);
        on_machine_call(&with_shard.fixture, line);
        store_kv_flush(with_shard.fixture.kv);
    }
}

TEST(all_kinds_of_pops_take_few_rounds_in_a_script)
{
    fill_scattered();
    expect_few_rounds("c('ZMPOP', 1, 'k', 'MIN')");
    expect_few_rounds("c('ZMPOP', 1, 'k', 'MAX', 'COUNT', 2)");
    expect_few_rounds("c('ZREMRANGEBYRANK', 'k', 0, 0) == 1");
    expect_few_rounds("c('ZREMRANGEBYSCORE', 'k', 7001 - i, '+inf') == 1");
}

TEST(pops_take_few_rounds_in_an_exec)
{
    static const char *const pops[] = {"ZMPOP 1 k MIN|", "ZREMRANGEBYRANK k -2 -1|"};
    fill_scattered();
    for (size_t i = 0; i < sizeof(pops) / sizeof(*pops); i++) {
        with_shard_expect(0, "MULTI|", "+OK|");
        for (int count = 0; count < 500; count++)
            with_shard_expect(0, pops[i], "+QUEUED|");
        with_shard_expect(0, "EXEC|", "*500|...");
        cr_assert_lt(with_shard.rounds, ROUNDS_MAX, "%u rounds: %s", with_shard.rounds, pops[i]);
    }
}

TEST(a_script_uses_a_stream_in_few_rounds)
{
    with_shard_expect(0,
                      "EVAL \"for i = 1, 8000 do redis.call('XADD', 'k', i, 'f', 'v') end\" 0|"
                      "XGROUP CREATE k g 0|",
                      "$-1|+OK|");
    expect_few_rounds("#c('XRANGE', 'k', j, j) == 1");
    expect_few_rounds("#c('XRANGE', 'k', i * 4, '+', 'COUNT', 4) == 4");
    expect_few_rounds("c('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 4, 'STREAMS', 'k', '>')");
}

TEST(xread_takes_one_round_and_a_pipeline_of_them_few)
{
    char line[100];
    with_shard_expect(0, "EVAL \"for i = 1, 8000 do redis.call('XADD', 'k', i, 'f', 'v') end\" 0|",
                      "$-1|");
    with_shard_expect(0, "XREAD COUNT 1 STREAMS k 4000|", "*1|*2|$1|k|*1|*2|$6|4001-0|...");
    cr_assert_eq(with_shard.reads, 1);
    with_shard.router->config.client_inflight_max = 64;
    with_shard_restart();
    for (int i = 1; i <= 50; i++) {
        snprintf(line, sizeof(line), "XREAD COUNT 1 STREAMS k %d|", i * 7919 % COUNT);
        with_shard_send(0, line);
    }
    with_shard_expect(0, "", "*1|*2|$1|k|*1|*2|$6|7920-0|...");
    cr_assert_lt(with_shard.rounds, 20, "%u", with_shard.rounds);
}

/* Nothing that a script writes or raises after a guessed reply takes effect. */
TEST(a_run_with_guessed_replies_leaves_no_trace)
{
    fill("HSET", PADDING "#,#");
    expect_few_rounds("c('HGET', 'k', p .. j) + 0 == j or c('INCR', 'wrong') == 0");
    with_shard_expect(0, "EXISTS wrong|", ":0|");
}

TEST(pages_that_no_command_needs_do_not_make_a_script_too_large)
{
    fill("SADD", PADDING "#");
    with_shard.router->config.transaction_size_max = 1 << 20;
    with_shard_expect(0, "EVAL \"for i = 1, 300 do redis.call('SPOP', 'k') end\" 0|SCARD k|",
                      "$-1|:7700|");
}

TEST(a_few_commands_fetch_few_pages)
{
    fill("RPUSH", PADDING "#");
    size_t before = with_shard.fixture.counting.bytes_peak = with_shard.fixture.counting.bytes;
    with_shard_expect(0, "EVAL \"for i = 1, 20 do redis.call('LPOP', 'k') end\" 0|", "$-1|");
    cr_assert_lt(with_shard.fixture.counting.bytes_peak - before, 500 << 10);
}

TEST(a_large_exec_takes_few_rounds)
{
    char line[100];
    fill("HSET", PADDING "#,#");
    with_shard_send(0, "CLIENT REPLY OFF|MULTI|LMOVE a b LEFT LEFT|"); /* It runs on the router. */
    for (int i = 0; i < 6000; i++) {
        snprintf(line, sizeof(line), "HSET k " PADDING "%d x|", i * 7919 % COUNT + 1);
        with_shard_send(0, line);
    }
    with_shard.router->config.transaction_size_max = 4 << 20;
    with_shard_expect(0, "EXEC|", "");
    cr_assert_lt(with_shard.rounds, 150);
    with_shard_expect(1, "HGET k " PADDING "1|", "$1|x|");
}

TEST(an_exec_of_ranges_takes_few_rounds)
{
    char line[100];
    fill("ZADD", "#,#" PADDING);
    with_shard_send(0, "CLIENT REPLY OFF|MULTI|");
    for (int i = 0; i < 300; i++) {
        snprintf(line, sizeof(line), "ZREMRANGEBYSCORE k %d (%d|", i * 23 + 1, i * 23 + 2);
        with_shard_send(0, line);
    }
    with_shard_expect(0, "EXEC|", "");
    cr_assert_lt(with_shard.rounds, 30, "%u", with_shard.rounds);
    with_shard_expect(1, "ZCARD k|", ":7700|");
}
