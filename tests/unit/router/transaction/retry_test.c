#include "router/transaction/retry.h"

#include <stdio.h>
#include <string.h>

#include "lib/monitor/page.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

/* No key count makes a transaction long here. */
static void set_up(void)
{
    with_shard_begin_long();
    with_shard.router->config.long_key_count = UINT32_MAX;
    with_shard_expect(0, "GET n|", "$-1|");
}

#define TEST(name) TEST_BODY(retry, name, set_up, with_shard_end)

#define ADD "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n|"

/* Fails unless these are the series of the metric that are not 0, as in "conflict 1|slow 2|". */
static void retries_expect(const char *expected)
{
    static const char start[] = "\ntorc_transaction_retries_total{reason=\"";
    struct monitor_page page;
    struct base_builder text = base_builder_empty(with_shard.fixture.allocator), found = text;
    size_t series_count = 0;
    monitor_page_init(&page, text.allocator);
    router_metrics(with_shard.router, &page);
    monitor_page_finish(&page, &text);
    *base_builder_grow(&text, 1) = 0;
    for (const char *at = (char *)text.data; (at = strstr(at, start)) != NULL; series_count++) {
        at += strlen(start);
        const char *count = strchr(at, ' ');
        if (count[1] != '0')
            base_builder_format(&found, "%.*s%.*s|", (int)strcspn(at, "\""), at,
                                (int)strcspn(count, "\n"), count);
    }
    *base_builder_grow(&found, 1) = 0;
    cr_assert_eq(series_count, ROUTER_RETRY_COUNT - 1);
    cr_assert_str_eq((char *)found.data, expected);
    base_builder_fini(&text);
    base_builder_fini(&found);
}

Test(retry, the_help_of_the_metric_names_each_reason)
{
    const char *help = NULL;
#define METRIC(name, type, programs, labels, text)                                                 \
    help = MONITOR_##name == MONITOR_transaction_retries_total ? (text) : help;
#include "lib/monitor/metrics.def"
#undef METRIC
    for (enum router_retry reason = ROUTER_RETRY_NONE + 1; reason < ROUTER_RETRY_COUNT; reason++)
        cr_assert_not_null(strstr(help, router_retry_name(reason)), "%s",
                           router_retry_name(reason));
}

static void change_n(const struct wire_request *request)
{
    (void)request;
    with_shard.before_write = NULL;
    fixture_do_op(&with_shard.fixture, op_put("n", "10"));
}

TEST(a_conflict_counts_and_a_success_does_not)
{
    with_shard_expect(0, ADD, ":1|");
    retries_expect("");
    with_shard.before_write = change_n;
    with_shard_expect(0, ADD, ":11|");
    retries_expect("conflict 1|");
}

TEST(a_walk_leaves_its_batch)
{
    with_shard_expect(0, ADD "EVAL \"return redis.call('DBSIZE')\" 0|", ":1|:1|");
    retries_expect("slow 1|");
}

TEST(a_run_with_guesses_is_repeated)
{
    with_shard_expect(0, "EVAL \"for i = 1, 50 do redis.call('GET', i) end\" 0|", "$-1|");
    retries_expect("guessed 1|");
}

TEST(a_wrong_guess_that_overflows_ends_the_guessing)
{
    with_shard_expect(0, "EVAL \"for i = 1, 20 do redis.call('SET', i, 1) end\" 0|", "$-1|");
    with_shard.router->config.transaction_size_max = 32 << 10;
    with_shard_expect(0,
                      "EVAL \"for i = 1, 20 do if not redis.call('GET', i) then "
                      "redis.call('SET', 'n', string.rep('x', 50000)) end end return 1\" 0|",
                      ":1|");
    retries_expect("guess_too_large 1|");
}

/* Each of the two commands is too large even alone. */
TEST(a_batch_is_halved_before_its_commands_are_refused)
{
    with_shard.router->config.transaction_size_max = 2 * WIRE_OP_HEADER_SIZE;
    with_shard_expect(0, "MSET a 1 b 1 c 1|DEL a b c|",
                      "-ERR refused: the transaction is too large...");
    cr_assert_eq(with_shard.writes, 0);
    retries_expect("shared_failure 1|request_too_large 2|");
}

TEST(a_transaction_that_fits_in_no_way_ends)
{
    with_shard.router->config.transaction_size_max = 2 * WIRE_OP_HEADER_SIZE;
    with_shard_expect(0, "MSETNX a 1 b 1 c 1|", "-ERR refused: the transaction is too large...");
    retries_expect("request_too_large 1|");
}

TEST(a_script_does_not_need_the_value_of_each_declared_key)
{
    with_shard_expect(0, "SETRANGE large 50000 x|", ":50001|");
    with_shard.router->config.transaction_size_max = 32 << 10;
    with_shard_expect(0, "EVAL \"return redis.call('STRLEN', KEYS[1])\" 1 large|", ":50001|");
    retries_expect("prefetch_too_large 1|");
}

/* ---- What fits ---- */

/* Runs Lua code for each of 200 keys `k`. The size of `v` is just above a power of two. */
static void each_key_run(const char *code)
{
    char line[512];
    snprintf(line, sizeof(line),
             "EVAL \"local v = string.rep('x', 600) for i = 1, 200 do "
             "local k = 'bull:drain:old-' .. 10000 + i %s end return 1\" 0|",
             code);
    with_shard_expect(0, line, ":1|");
}

/* BullMQ's drain of 100,000 jobs, with the jobs and the limit both divided by 500. */
TEST(a_script_that_removes_all_jobs_of_a_queue_fits)
{
    with_shard.router->config.page_size = 0; /* The default, with which a job has only a head. */
    each_key_run("redis.call('HSET', k, 'data', v:sub(101), 'opts', v:sub(501))");
    with_shard.router->config.transaction_size_max /= 500;
    each_key_run("redis.call('HGET', k, 'parentKey') "
                 "redis.call('DEL', k, k .. ':logs', k .. ':dependencies', k .. ':processed', "
                 "k .. ':failed', k .. ':unsuccessful')");
    with_shard_expect(0, "DBSIZE|", ":0|");
}

/* docs/use/limits.md promises these sizes. */
TEST(a_key_takes_about_200_bytes_beside_its_name_and_value)
{
    with_shard.router->config.transaction_size_max = (size_t)200 * (220 + 20 + 600);
    each_key_run("redis.call('SET', k, v)");
    each_key_run("redis.call('GET', k)");
}

TEST(a_value_that_grows_takes_at_most_an_eighth_more)
{
    each_key_run("redis.call('SET', k, v)");
    with_shard.router->config.transaction_size_max = (size_t)200 * (220 + 20 + 600 + 600 / 8);
    each_key_run("redis.call('APPEND', k, 'y')");
    each_key_run("redis.call('BITFIELD', k, 'SET', 'u8', '#601', 122)");
    with_shard_expect(0, "GETRANGE bull:drain:old-10200 599 -1|", "$3|xyz|");
}

/* ---- The order of the table ---- */

static enum router_retry reason_of(struct router_batch batch, uint64_t long_since_us)
{
    batch.router = with_shard.router;
    batch.first = &(struct router_transaction){.is_exec = true, .long_since_us = long_since_us};
    batch.first->statements.list = &(struct router_statement){.arg_count = 0};
    batch.count += batch.count == 0;
    if (batch.limits.request_size_max == 0)
        batch.limits = *router_limits(with_shard.router);
    return router_retry_reason(&batch);
}

#define SHORT(...) reason_of((struct router_batch){__VA_ARGS__}, 0)
#define LONG(...)  reason_of((struct router_batch){__VA_ARGS__}, 1)

TEST(nothing_repeats_an_unknown_outcome)
{
    const struct router_outcome unknown = {.type = ROUTER_UNKNOWN, .group = 1};
    for (size_t count = 1; count <= 2; count++)
        cr_assert_eq(SHORT(.count = count, .failure = unknown, .overflows = true, .conflicts = true,
                           .is_displaced = true, .lacked_room = 1),
                     ROUTER_RETRY_NONE);
    cr_assert_eq(LONG(.failure = unknown), ROUTER_RETRY_NONE);
}

TEST(a_failure_comes_before_an_overflow_and_that_before_a_conflict)
{
    const struct router_outcome late = {.type = ROUTER_NOTHING_DONE, .group = 1};
    cr_assert_eq(SHORT(.count = 2, .failure = router_outcome_withdrawn()), ROUTER_RETRY_WITHDRAWN);
    cr_assert_eq(SHORT(.count = 2, .failure = late), ROUTER_RETRY_SHARED_FAILURE);
    cr_assert_eq(SHORT(.failure = late, .overflows = true, .lacked_room = 1), ROUTER_RETRY_NONE);
    cr_assert_eq(LONG(.failure = late), ROUTER_RETRY_LOCK_WAIT);
    cr_assert_eq(LONG(.failure = late, .eval.killed = true), ROUTER_RETRY_NONE);
    cr_assert_eq(SHORT(.overflows = true, .lacked_room = 1, .prediction.guess_count = 1),
                 ROUTER_RETRY_POOL_FULL);
    cr_assert_eq(SHORT(.overflows = true, .limits.request_size_max = 1),
                 ROUTER_RETRY_LIMITS_CHANGED);
    cr_assert_eq(SHORT(.overflows = true, .phase = ROUTER_PHASE_COMMITTING),
                 ROUTER_RETRY_COMMIT_TOO_LARGE);
    cr_assert_eq(LONG(.overflows = true, .phase = ROUTER_PHASE_COMMITTING), ROUTER_RETRY_NONE);
    cr_assert_eq(SHORT(.overflows = true, .conflicts = true), ROUTER_RETRY_NONE);
    cr_assert_eq(SHORT(.conflicts = true, .is_displaced = true), ROUTER_RETRY_CONFLICT);
    cr_assert_eq(SHORT(.count = 2, .is_displaced = true), ROUTER_RETRY_DISPLACED);
}
