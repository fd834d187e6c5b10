/* The order `keys` of a pipeline, where a command uses keys that it does not name. */
#include <stdio.h>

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
