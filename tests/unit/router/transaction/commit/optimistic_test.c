#include "router/transaction/commit/optimistic.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(optimistic, name, with_shard_begin_short, with_shard_end)

TEST(only_several_reads_need_a_check)
{
    with_shard_expect(0, "EVAL \"return redis.call('EXISTS', 'a')\" 0|", ":0|");
    cr_assert_eq(with_shard.reads, 1);
    with_shard_expect(0, "EVAL \"return redis.call('EXISTS', 'a', 'b')\" 0|", ":0|");
    cr_assert_eq(with_shard.reads, 2 + 1);
    cr_assert_eq(with_shard.writes, 0);
}

static void change_c(const struct wire_request *request)
{
    (void)request;
    with_shard.before_write = NULL;
    with_shard.rounds = 0;
    fixture_do_op(&with_shard.fixture, op_put("c", "10"));
}

/* The first run has waited for each key. The second one takes a round for all, and one for the commit. */
TEST(a_second_run_reads_the_keys_of_the_first_together)
{
    with_shard.before_write = change_c;
    with_shard_expect(0,
                      "EVAL \"redis.call('INCR', 'a') redis.call('INCR', 'b') "
                      "return redis.call('INCR', 'c')\" 0|",
                      ":11|");
    cr_assert_eq(with_shard.rounds, 2);
    with_shard_expect(0, "GET a|", "$1|1|");
}

/* Both transactions share a batch, so no shard sees the write of the first before the second runs. */
TEST(a_write_in_the_same_batch_breaks_a_watch)
{
    static const char take[] = "MULTI|EVAL \"return redis.call('DECR', KEYS[1])\" 1 stock|EXEC|";
    with_shard_expect(0, "SET stock 1|WATCH stock|", "+OK|+OK|");
    with_shard_expect(1, "WATCH stock|", "+OK|");
    with_shard_send(0, take);
    with_shard_send(1, take);
    with_shard_wait(0);
    with_shard_expect(2, "GET stock|", "$1|0|");
    with_shard_expect(1, "", "+OK|+QUEUED|*-1|");
}

static void hold_answers(const struct wire_request *request)
{
    (void)request;
    with_shard.holds_answers = true;
    with_shard.before_write = NULL;
}

TEST(a_commit_with_an_unknown_outcome_is_not_run_again)
{
    with_shard.before_write = hold_answers;
    with_shard_expect(0, "EVAL \"return redis.call('INCR', 'n')\" 0|", "");
    with_shard_wait(10000);
    with_shard.holds_answers = false;
    with_shard_wait(100);
    with_shard_expect(1, "GET n|", "$1|1|");
    with_shard_expect(0, "", "-UNKNOWN...");
}
