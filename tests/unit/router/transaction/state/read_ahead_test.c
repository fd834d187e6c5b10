#include <stdio.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

enum { SCRIPTS = 12 };

/* The keys job<i> and job<i>:cost have the number i. */
static void set_up(void)
{
    with_shard_begin();
    with_shard_expect(3,
                      "EVAL \"for i = 1, 30 do redis.call('SET', 'job' .. i, i) "
                      "redis.call('SET', 'job' .. i .. ':cost', i) end\" 0|",
                      "$-1|");
}

#define TEST(name) TEST_BODY(read_ahead, name, set_up, with_shard_end)

/* Runs a batch of scripts. Each declares `sum` and the key of another job, and adds the value of `key` to the sum.
 * Returns the number of reads. A second run would read the declared keys again. */
static unsigned batch_run(const char *key)
{
    char line[256];
    for (int i = SCRIPTS; i > 0; i--) {
        snprintf(line, sizeof(line),
                 "EVAL \"return redis.call('INCRBY', KEYS[1], redis.call('GET', %s) or 0)\" 2 sum "
                 "job%d|",
                 key, i);
        with_shard_send((size_t)i % 3, line);
    }
    with_shard_wait(0);
    cr_assert_eq(with_shard.writes, 1);
    return with_shard.reads;
}

TEST(the_second_batch_knows_the_suffix)
{
    cr_assert_gt(batch_run("KEYS[2] .. ':cost'"), 1 + (2 * SCRIPTS));
    cr_assert_eq(batch_run("KEYS[2] .. ':cost'"), 1 + (2 * SCRIPTS));
    with_shard_expect(3, "GET sum|", "$3|156|");
}

/* Each script adds 1 to the sum, and so gives the next script the next number. */
TEST(rising_numbers_are_read_together)
{
    with_shard_expect(3, "EVAL \"for i = 0, 99 do redis.call('SET', 'one' .. i, 1) end\" 0|",
                      "$-1|");
    cr_assert_eq(batch_run("'one' .. (redis.call('GET', 'sum') or 0)"), 1 + (2 * SCRIPTS));
    with_shard_expect(3, "GET sum|", "$2|12|");
}

/* The sum goes 1, 2, 4, 8, 16, 32, and then names an absent key. */
TEST(a_wrong_prediction_changes_no_result)
{
    with_shard_expect(3, "SET sum 1|", "+OK|");
    (void)batch_run("'job' .. redis.call('GET', 'sum') .. ':cost'");
    with_shard_expect(3, "GETSET sum 1|", "$2|32|");
    (void)batch_run("'job' .. redis.call('GET', 'sum')");
    with_shard_expect(3, "GET sum|", "$2|32|");
}

/* Large values that no script uses would fill the workspace of every batch. */
TEST(a_large_value_ends_the_predictions)
{
    static const char key[] = "redis.call('EXISTS', 'job30') == 1 and KEYS[2] .. ':cost' or 'sum'";
    (void)batch_run(key);
    with_shard_expect(3, "DEL job30 sum|", ":2|");
    with_shard_expect(3, "SETRANGE job5:cost 40000 x|", ":40001|");
    cr_assert_geq(batch_run(key), 2 * SCRIPTS);
    cr_assert_eq(batch_run(key), 2 + SCRIPTS);
}
