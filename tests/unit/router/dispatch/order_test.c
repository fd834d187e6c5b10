/* The order `keys` of a pipeline, where a command uses keys that it does not name. Then the batches of the strict order. */
#include <stdio.h>
#include <string.h>

#include "router/connection/connection.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

static void begin(void)
{
    with_shard_begin_long();
    with_shard_expect(0, "CLIENT ORDER KEYS|", "+OK|");
    with_shard_expect(0, "RPUSH ids 1 2|MSET w1 1 w2 2|", ":2|+OK|");
}

#define TEST(name) TEST_BODY(order, name, begin, with_shard_end)

/* `reader` gets w1. It must not begin while the SET before it has no answer, and the SET behind it must wait. */
static void expect_order(const char *reader, const char *reply)
{
    char text[200];
    with_shard.holds_answers = true;
    snprintf(text, sizeof(text), "SET w1 3|%s", reader);
    with_shard_expect(0, text, "");
    cr_assert_eq(with_shard.reads, 0, "%s", reader);
    with_shard.holds_answers = false;
    snprintf(text, sizeof(text), "+OK|%s", reply);
    with_shard_expect(0, "", text);

    snprintf(text, sizeof(text), "%sSET w1 1|", reader);
    char replies[200];
    snprintf(replies, sizeof(replies), "%s+OK|", reply);
    with_shard_expect(0, text, replies);
}

TEST(patterns_of_sort_keep_their_place)
{
    expect_order("SORT ids GET w*|", "*2|$1|3|$1|2|");
    expect_order("SORT_RO ids LIMIT 0 1 GET # GET w*|", "*2|$1|1|$1|3|");
    expect_order("SORT ids BY w*|", "*2|$1|2|$1|1|");
    expect_order("MULTI|SORT ids BY w*|EXEC|", "+OK|+QUEUED|*1|*2|$1|2|$1|1|");
}

TEST(undeclared_keys_of_a_script_keep_their_place)
{
    expect_order("EVAL return(redis.call(ARGV[1],ARGV[2])) 0 GET w1|", "$1|3|");
}

TEST(a_pattern_sees_the_field_that_was_written_before)
{
    with_shard_expect(0, "HSET h1 f a|SORT ids GET h*->f|HDEL h1 f|", ":1|*2|$1|a|$-1|:1|");
}

TEST(a_sort_without_patterns_runs_beside_other_keys)
{
    with_shard.holds_answers = true;
    with_shard_expect(0, "SET w1 3|SORT ids BY nosort GET #|", "");
    cr_assert_gt(with_shard.reads, 0);
    with_shard.holds_answers = false;
    with_shard_expect(0, "", "+OK|*2|$1|1|$1|2|");
}

/* ---- The strict order ---- */

/* Client 0 has just found an element at once, so its blocking commands try in their batches. */
static void strict_begin(void)
{
    with_shard_begin_short();
    with_shard.router->config.client_inflight_max = 16;
    with_shard.router->config.courier.inflight_max = 16;
    with_shard_restart();
    with_shard_expect(0, "CLIENT ORDER STRICT|RPUSH q 0 1 2|", "+OK|:3|");
    with_shard_expect(0, "BLPOP q 0|", "*2|$1|q|$1|0|");
}

#define STRICT_TEST(name) TEST_BODY(order, name, strict_begin, with_shard_end)

STRICT_TEST(wait_and_time_share_the_commit_of_their_pipeline)
{
    with_shard_expect(
        0, "SET a 1|WAIT 0 0|SET b 2|WAIT x 0|SET c 3|WAITAOF 1 0 0|TIME|SET d 4|",
        "+OK|:0|+OK|-ERR value is not an integer or out of range|+OK|*2|:1|:0|*2|...");
    cr_assert_eq(with_shard.writes, 1);
    with_shard_expect(0, "SET a 2|MULTI|WAIT 0 0|SET b 3|EXEC|SET c 4|",
                      "+OK|+OK|+QUEUED|+QUEUED|*2|:0|+OK|+OK|");
    cr_assert_eq(with_shard.writes, 1);
}

STRICT_TEST(time_is_told_after_the_earlier_write)
{
    with_shard.holds_answers = true;
    with_shard_expect(0, "SET a 1|TIME|", "");
    with_shard_wait(10);
    with_shard.holds_answers = false;
    char behind[64];
    snprintf(behind, sizeof(behind), "%s", with_shard_ask(0, "") + strlen("+OK|"));
    cr_assert_str_eq(behind, with_shard_ask(0, "TIME|"));
}

STRICT_TEST(blocking_commands_that_find_something_share_the_commit)
{
    with_shard_expect(0, "XGROUP CREATE s g 0 MKSTREAM|", "+OK|");
    with_shard_expect(0,
                      "SET a 1|BLPOP q 0|XADD s 1-1 f v|XREADGROUP GROUP g c BLOCK 0 STREAMS s >|"
                      "BLMOVE q r LEFT LEFT 0|SET b 2|",
                      "+OK|*2|$1|q|$1|1|$3|1-1|*1|*2|$1|s|*1|*2|$3|1-1|*2|$1|f|$1|v|$1|2|+OK|");
    cr_assert_eq(with_shard.writes, 1);
}

STRICT_TEST(commands_behind_a_pop_that_finds_nothing_wait_and_run_once)
{
    with_shard_expect(0, "INCR a|BLPOP q 0|BLPOP none 0|INCR b|GET|TIME x|BLPOP q 0|SELECT 1|INCR",
                      ":1|*2|$1|q|$1|1|");
    with_shard_expect(1, "MGET a b|LLEN q|", "*2|$1|1|$-1|:1|");
    with_shard_expect(1, "RPUSH none x|", ":1|");
    with_shard_expect(0, " b|",
                      "*2|$4|none|$1|x|:1|-ERR wrong number of arguments for 'get' command|"
                      "-ERR wrong number of arguments for 'time' command|*2|$1|q|$1|2|+OK|:1|");
    with_shard_expect(0, "DEL b|", ":1|");
}

STRICT_TEST(half_a_command_behind_such_a_pop_is_read_again)
{
    with_shard_expect(0, "BLPOP none 0|*2\r|$4\r|INCR\r|$1\r|", "");
    with_shard_expect(1, "RPUSH none x|", ":1|");
    with_shard_expect(0, "b\r|", "*2|$4|none|$1|x|:1|");
}

STRICT_TEST(a_command_behind_such_a_pop_obeys_a_later_pause)
{
    with_shard_expect(0, "BLPOP none 0.05|SET a 1|", "");
    with_shard_expect(1, "CLIENT PAUSE 1000 WRITE|", "+OK|");
    with_shard_wait(100);
    with_shard_expect(0, "", "*-1|");
    with_shard_expect(1, "GET a|CLIENT UNPAUSE|", "$-1|+OK|");
    with_shard_expect(0, "", "+OK|");
}

STRICT_TEST(a_protocol_error_behind_such_a_pop_comes_after_its_reply)
{
    with_shard_expect(0, "BLPOP none 0|INCR a|*x\r|", "");
    with_shard_expect(1, "RPUSH none x|", ":1|");
    with_shard_expect(0, "", "*2|$4|none|$1|x|:1|-ERR Protocol error: ...");
}

STRICT_TEST(a_pipelined_pop_does_not_overtake_a_waiting_client)
{
    with_shard_expect(1, "BLPOP lock 0|", "");
    with_shard_expect(0, "RPUSH lock x|BLPOP lock 0|SET a 1|", ":1|");
    with_shard_expect(1, "", "*2|$4|lock|$1|x|");
    with_shard_expect(1, "RPUSH lock y|", ":1|");
    with_shard_expect(0, "", "*2|$4|lock|$1|y|+OK|");
}
