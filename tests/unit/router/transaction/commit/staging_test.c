#include "router/transaction/commit/staging.h"

#include "shard/machine/format/keys.h"
#include "shard/machine/locks/stages.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define ADD_TO_SIX "EVAL \"for i = 1, 6 do redis.call('INCR', i) end return 6\" 0|"
/* These keys make an EXEC long. */
#define LONG_MULTI "MULTI|EVAL \"redis.call('MSET', 1, 1, 2, 2, 3, 3, 4, 4)\" 0|"

static struct fixture *const fixture = &with_shard.fixture;
static unsigned parts;

#define TEST(name) TEST_BODY(staging, name, with_shard_begin_long, with_shard_end)

static void count_parts(const struct wire_request *request)
{
    parts += wire_request_is_staged(request);
}

TEST(only_a_long_transaction_has_parts)
{
    with_shard.before_write = count_parts;
    with_shard_expect(0, "EVAL \"return redis.call('MSET', 1, 1, 2, 2, 3, 3)\" 0|", "+OK|");
    cr_assert_eq(parts, 0);
    with_shard_expect(0, ADD_TO_SIX, ":6|");
    cr_assert_eq(parts, 3);
    with_shard_expect(0, "GET 3|GET 6|", "$1|4|$1|1|");
}

/* Sends a command with more keys than a request may have. They are 0 to 9, again and again. */
static void many_keys_expect(const char *name, const char *value, const char *reply)
{
    struct base_builder text = base_builder_empty(fixture->allocator);
    base_builder_format(&text, "*%d\r\n$%zu\r\n%s\r\n",
                        1 + (WIRE_OPS_MAX + 1) * (*value != 0 ? 2 : 1), strlen(name), name);
    for (int i = 0; i <= WIRE_OPS_MAX; i++)
        base_builder_format(&text, "$1\r\n%d\r\n%s", i % 10, value);
    router_connection_bytes(with_shard.router, 0, base_builder_bytes(&text));
    base_builder_fini(&text);
    parts = 0;
    with_shard_expect(0, "", reply);
}

TEST(a_command_that_is_too_large_for_a_request_is_long)
{
    with_shard.before_write = count_parts;
    many_keys_expect("MSET", "$1\r\nv\r\n", "+OK|");
    cr_assert_eq(parts, 5);
    many_keys_expect("EXISTS", "", ":32769|");
    many_keys_expect("DEL", "", ":10|");
    cr_assert_geq(parts, 5);
}

/* Otherwise the client's next command would wait for the locks. */
TEST(the_reply_waits_until_the_shard_has_finished)
{
    with_shard.holds_steps = true;
    with_shard_expect(0, ADD_TO_SIX, "");
    cr_assert(shard_stages_are_committing(fixture->machine));
    with_shard_finish_stages(0);
    with_shard_wait(20);
    with_shard_expect(0, "", ":6|");
}

TEST(a_timeout_after_the_commit_is_no_error)
{
    with_shard.holds_steps = true;
    with_shard_expect(0, ADD_TO_SIX, "");
    with_shard_wait(WITH_SHARD_LONG_TIMEOUT_MS + 1);
    with_shard_expect(0, "", ":6|");
    with_shard_finish_stages(0);
    with_shard_expect(0, "GET 6|", "$1|1|");
}

static void delay_parts(const struct wire_request *request)
{
    if (wire_request_is_staged(request))
        fixture_sleep(fixture, WITH_SHARD_LONG_TIMEOUT_MS / 4);
}

/* Three such parts take longer than request_timeout_ms, and five longer than long_timeout_ms. */
TEST(only_the_long_timeout_limits_all_parts_together)
{
    with_shard.before_write = delay_parts;
    with_shard_expect(0, ADD_TO_SIX, ":6|");
    with_shard_expect(0, "EVAL \"for i = 1, 12 do redis.call('INCR', i) end\" 0|",
                      "-TIMEOUT nothing was done...");
    with_shard_expect(0, "GET 1|DBSIZE|", "$1|1|:6|");
}

/* A write of a locked key does nothing here. */
static void change_a_key(const struct wire_request *request)
{
    struct wire_op op = op_put("6", "70");
    (void)request;
    fixture_request(fixture, &op, 1);
    fixture_apply(fixture);
    fixture_write(fixture);
}

TEST(a_key_that_keeps_changing_is_locked_before_the_next_run)
{
    with_shard.before_write = change_a_key;
    with_shard_expect(
        0, "EVAL \"local n for i = 1, 6 do n = redis.call('INCR', i) end return n\" 0|", ":71|");
    with_shard_expect(0, "GET 1|", "$1|1|");
}

TEST(a_watched_key_may_change_after_the_run)
{
    with_shard_expect(0, "WATCH 6|" LONG_MULTI, "+OK|+OK|+QUEUED|");
    with_shard.before_write = change_a_key;
    with_shard_expect(0, "EXEC|EXISTS 1|", "*-1|:0|");
}

static void abandon_before_the_commit(const struct wire_request *request)
{
    if (request->ops.data[0] != WIRE_OP_STAGE_COMMIT)
        return;
    with_shard_finish_stages(UINT64_MAX);
    with_shard.before_write = count_parts;
}

TEST(the_parts_of_a_lost_stage_are_sent_again)
{
    with_shard.before_write = abandon_before_the_commit;
    with_shard_expect(0, ADD_TO_SIX, "");
    with_shard_expect(1, "DBSIZE|", ":0|");
    with_shard_wait(20);
    with_shard_expect(0, "GET 1|GET 6|", ":6|$1|1|$1|1|");
    cr_assert_eq(parts, 3);
}

/* with_shard_end finds the pages that the parts leave without an owner. */
TEST(a_collection_takes_several_parts)
{
    on_machine_call(fixture, "RPUSH l 1..1000:#");
    with_shard.before_write = count_parts;
    with_shard_expect(0, LONG_MULTI "COPY l c|EXEC|", "+OK|+QUEUED|+QUEUED|*2|$-1|:1|");
    cr_assert_gt(parts, 10);
    with_shard_expect(0,
                      LONG_MULTI
                      "EVAL \"for i = 0, 999, 9 do redis.call('LSET', 'c', i, 'x') end\" 1 c|"
                      "LTRIM c 0 499|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|*3|$-1|$-1|+OK|");
    with_shard_expect(0, "LPOS c 500|LREM c 0 x|LPOS l 1000|", ":499|:56|:999|");
}

/* The shard writes one part in each step. A read between two steps must wait, or find the whole list. */
TEST(no_read_finds_a_part_of_a_collection)
{
    uint8_t step[256];
    size_t size = shard_stage_step_write(0, step, sizeof(step));
    struct wire_answer answer;
    size_t pages_at_first_read = 0;
    on_machine_call(fixture, "RPUSH l 1..1000:#");
    with_shard.holds_steps = true;
    (void)with_shard_ask(0, LONG_MULTI "COPY l c|EXEC|");
    cr_assert(shard_stages_are_committing(fixture->machine));
    while (shard_stages_are_committing(fixture->machine)) {
        fixture_request_encoded(fixture, base_bytes_of(step, size));
        fixture_apply(fixture);
        fixture_write(fixture);
        const struct wire_op stat = op_stat("c");
        if (pages_at_first_read == 0 && fixture_read(fixture, &stat, 1, &answer) != TORC_BUSY)
            pages_at_first_read = fixture_space_count(fixture, SHARD_PAGE_SPACE);
    }
    cr_assert_eq(pages_at_first_read, fixture_space_count(fixture, SHARD_PAGE_SPACE),
                 "the list lacks pages");
    with_shard_finish_stages(0);
}

static void let_time_pass(const struct wire_request *request)
{
    (void)request;
    fixture_sleep(fixture, 5);
}

/* The first copy expires before its first part, and the second one between two of its parts. */
TEST(a_collection_that_expires_meanwhile_leaves_no_pages)
{
    on_machine_call(fixture, "RPUSH l 1..1000:#");
    with_shard.before_write = let_time_pass;
    with_shard_expect(0, LONG_MULTI "COPY l c|PEXPIRE c 2|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|*3|$-1|:1|:1|");
    with_shard_expect(0, "EXISTS c|", ":0|");
    with_shard_expect(0, LONG_MULTI "COPY l c|PEXPIRE c 40|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|*3|$-1|:1|:1|");
    with_shard_expect(0, "EXISTS c|", ":0|");
}

static void conflict_and_expire(const struct wire_request *request)
{
    change_a_key(request);
    if (wire_request_is_staged(request) && shard_stages_first(fixture->machine) != NULL &&
        request->ops.data[WIRE_OP_HEADER_SIZE + BASE_KEY_STAGE_SIZE] == WIRE_OP_STAT)
        fixture_sleep(fixture, 200);
}

/* The second run locks `s` and `l`, whose time then passes before it reads them. */
TEST(locked_keys_expire_only_after_the_commit)
{
    on_machine_call(fixture, "RPUSH l 1..1000:#");
    with_shard_expect(0, "SET s 1 PX 100|PEXPIRE l 100|", "+OK|:1|");
    with_shard.before_write = conflict_and_expire;
    with_shard_expect(
        0,
        "EVAL \"local c = redis.call for i = 1, 6 do c('INCR', i) end return {c('PTTL', 's'), "
        "c('INCR', 's'), c('INCR', 's'), c('RPUSH', 'l', 0), c('LLEN', 'l')}\" 2 s l|",
        "*5|:0|:2|:3|:1001|:1001|");
    with_shard_expect(0, "EXISTS s l|GET 1|", ":0|$1|1|");
}

/* The list is larger than a value may be, which is all that a read of a closed connection may hold. */
TEST(a_closed_connection_skips_no_write_of_its_pipeline)
{
    for (int i = 0; i < 20; i++)
        on_machine_call(fixture, "RPUSH l 1..1000:element#");
    with_shard_send(2, "COPY l c|DEL l other|");
    (void)with_shard_turn();
    router_connection_closed(with_shard.router, 2);
    for (int i = 0; i < 10; i++)
        with_shard_wait(20);
    with_shard_expect(0, "LLEN l|LLEN c|", ":0|:20000|");
}
