#include "router/transaction/attempt.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(attempt, name, with_shard_begin_short, with_shard_end)

#define ADD "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n|"

static void hold_answers(const struct wire_request *request)
{
    (void)request;
    with_shard.holds_answers = true;
}

TEST(all_transactions_of_a_batch_share_an_unknown_outcome_and_run_once)
{
    with_shard.before_write = hold_answers;
    with_shard_send(0, ADD);
    with_shard_expect(1, ADD, "");
    with_shard_wait(1500);
    with_shard_expect(0, "", "-UNKNOWN...");
    with_shard_expect(1, "", "-UNKNOWN...");
    with_shard.holds_answers = false;
    with_shard_wait(500);
    with_shard_expect(0, "GET n|", "$1|2|");
}

/* The first script holds up the two others, which then share a batch with the deadline of the older one. */
TEST(a_transaction_with_time_left_outlives_the_failure_of_its_batch)
{
    with_shard_expect(0, ADD "DEL n|", ":1|:1|"); /* The script is stored from now on. */
    with_shard.holds_answers = true;
    with_shard_expect(2, ADD, "");
    with_shard_expect(0, ADD, "");
    with_shard_wait(90);
    with_shard_expect(1, ADD, "");
    with_shard_wait(10);
    cr_assert_eq(router_transactions_of(with_shard.router)->last->batch->count, 2);
    with_shard_wait(901);
    with_shard_expect(0, "", "-TIMEOUT nothing was done...");
    with_shard.holds_answers = false;
    for (int i = 0; i < 8; i++)
        with_shard_wait(1);
    with_shard_expect(1, "", ":1|");
}
