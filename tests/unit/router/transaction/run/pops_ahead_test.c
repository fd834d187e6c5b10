#include "router/transaction/run/pops_ahead.h"

#include <stdio.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

enum { WORKERS = 12 };

/* The list and the sorted set have the names of 600 jobs, on many pages. The i-th job has the value i. */
static void set_up(void)
{
    with_shard_begin_short();
    with_shard_expect(3,
                      "EVAL \"for i = 1, 600 do local id = (i * 7919 % 10007) .. 'x' "
                      "redis.call('SET', 'job:' .. id, i) redis.call('RPUSH', 'list', id) "
                      "redis.call('ZADD', 'zset', i, id) end\" 0|",
                      "$-1|");
}

#define TEST(name) TEST_BODY(pops_ahead, name, set_up, with_shard_end)

/* Runs one batch of scripts. Each adds the value of the job `id` to the key `sum`. */
static void workers_run(const char *queue, const char *id)
{
    char line[256];
    snprintf(line, sizeof(line),
             "EVAL \"return redis.call('INCRBY', KEYS[2], redis.call('GET', 'job:' .. %s))\" "
             "2 %s sum|",
             id, queue);
    for (size_t i = 0; i < WORKERS; i++)
        with_shard_send(i % 3, line);
    with_shard_wait(0);
    cr_assert_eq(with_shard.writes, 1);
}

/* A run with guesses would read the declared keys a second time. */
TEST(the_jobs_at_either_end_of_a_list_are_read_together)
{
    workers_run("list", "redis.call('LPOP', KEYS[1])");
    cr_assert_eq(with_shard.reads, 2 + WORKERS);
    with_shard_expect(3, "GETDEL sum|", "$2|78|");
    workers_run("list", "redis.call('LMOVE', KEYS[1], KEYS[1], 'RIGHT', 'LEFT')");
    cr_assert_leq(with_shard.reads, 3 + WORKERS); /* The last page may be short. */
    with_shard_expect(3, "GET sum|", "$4|7134|");
}

/* Each member is on another page of the second tree. One further read brings all these pages. */
TEST(the_jobs_and_pages_of_a_sorted_set_are_read_together)
{
    workers_run("zset", "redis.call('ZPOPMIN', KEYS[1])[1]");
    cr_assert_eq(with_shard.reads, 3 + WORKERS);
    with_shard_expect(3, "GET sum|", "$2|78|");
}

/* Each script drops one job, so half of the predicted keys are wrong. */
TEST(a_wrong_prediction_changes_no_result)
{
    workers_run("list", "redis.call('LPOP', KEYS[1], 2)[1]");
    with_shard_expect(3, "GET sum|", "$3|144|");
}

/* Each script puts the first job back, so no predicted key is used. */
TEST(scripts_see_what_earlier_ones_have_pushed)
{
    workers_run("list", "redis.call('LPOP', KEYS[1]) .. "
                        "(redis.call('LPUSH', KEYS[1], '7919x') and '')");
    with_shard_expect(3, "GET sum|", "$2|12|");
}
