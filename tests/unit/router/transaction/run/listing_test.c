#include "router/transaction/run/listing.h"

#include "shard/machine/locks/stages.h"
#include "lib/base/hlc.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name)           TEST_BODY(listing, name, with_shard_begin_short, with_shard_end)
#define TEST_WITH_CODE(name) TEST_BODY(listing, name, with_shard_begin, with_shard_end)

TEST(a_walk_sees_the_writes_of_its_transaction)
{
    with_shard_expect(0, "MSET a 1 b 2|", "+OK|");
    with_shard_expect(0, "MULTI|DEL a b|SET c 3|KEYS *|DBSIZE|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*4|:2|+OK|*1|$1|c|:1|");
}

/* Without the lock of a pattern, the commit is one request. */
TEST_BODY(listing, a_flush_takes_effect_with_the_other_writes, with_shard_begin_previous_release,
          with_shard_end)
{
    with_shard.router->config.long_key_count = 0;
    with_shard_expect(0, "MSET a 1 b 2|", "+OK|");
    with_shard_expect(0, "MULTI|FLUSHDB|SET b 3|EXEC|", "+OK|+QUEUED|+QUEUED|*2|+OK|+OK|");
    cr_assert_eq(with_shard.writes, 1);
    with_shard_expect(0, "MGET a b|", "*2|$-1|$1|3|");
}

TEST_WITH_CODE(a_script_that_the_transaction_has_loaded_is_no_key)
{
    with_shard_expect(0, "MULTI|SCRIPT LOAD \"return 1\"|DBSIZE|KEYS *|RANDOMKEY|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|"
                      "*4|$40|e0e1f9fabfc9d4800c877a703b823ac0578ff8db|:0|*0|$-1|");
}

/* One row holds all libraries, so a flush of that row would delete the older ones too. */
TEST_WITH_CODE(a_flush_keeps_the_functions_that_the_transaction_has_changed)
{
    with_shard_send(0, "MULTI|FUNCTION LOAD \"#!lua name=l\\nredis.register_function('f', "
                       "function() return 7 end)\"|FLUSHALL|EXEC|");
    for (int i = 0; i < 2; i++)
        with_shard_wait(125);
    with_shard_expect(0, "", "+OK|+QUEUED|+QUEUED|*2|$1|l|+OK|");
    with_shard_expect(0, "FCALL f 0|", ":7|");
}

/* ---- Isolation ---- */

#define TAKE_SEAT                                                                                  \
    "EVAL \"if #redis.call('KEYS', 'seat*') > 0 then return 0 end redis.call('SET', KEYS[1], 1) "  \
    "return 1\" 1 "

static void begin_locking(void)
{
    with_shard_begin();
    with_shard.hides_code = true;
}

#define TEST_LOCKING(name) TEST_BODY(listing, name, begin_locking, with_shard_end)

static unsigned pattern_count;

static enum wire_op_type second_type(const struct wire_request *request)
{
    struct wire_op op = {0};
    size_t cursor = 0;
    for (int i = 0; i < 2 && wire_request_is_staged(request); i++)
        cr_assert(wire_op_next(request, &cursor, &op));
    return op.type;
}

static void count_patterns(const struct wire_request *request)
{
    pattern_count += second_type(request) == WIRE_OP_LOCK_PATTERN;
}

static void expect_soon(size_t client, const char *reply)
{
    for (int i = 0; i < 10; i++)
        with_shard_wait(20);
    with_shard_expect(client, "", reply);
}

TEST_LOCKING(only_one_of_two_scripts_finds_no_key)
{
    with_shard_send(0, TAKE_SEAT "seat0|");
    with_shard_turn();
    with_shard_wait(1);
    with_shard_send(1, TAKE_SEAT "seat1|");
    expect_soon(0, ":1|");
    expect_soon(1, ":0|");
    cr_assert_null(shard_stages_first(with_shard.fixture.machine));
}

/* The leader takes the stage for abandoned, and another client takes a seat. */
static void lose_the_lock(const struct wire_request *request)
{
    if (!wire_request_is_staged(request) || second_type(request) == WIRE_OP_LOCK_PATTERN)
        return;
    with_shard.before_write = NULL;
    with_shard_finish_stages(UINT64_MAX);
    fixture_do_op(&with_shard.fixture, op_put("seat1", "1"));
}

TEST_LOCKING(a_script_that_has_lost_its_lock_runs_again)
{
    with_shard.before_write = lose_the_lock;
    with_shard_send(0, TAKE_SEAT "seat0|");
    expect_soon(0, ":0|");
}

TEST_LOCKING(a_pattern_is_locked_once_and_many_patterns_become_one)
{
    with_shard.before_write = count_patterns;
    with_shard_expect(0, "EVAL \"for i = 1, 5 do redis.call('KEYS', 'a*') end return 1\" 0|",
                      ":1|");
    cr_assert_eq(pattern_count, 1);
    with_shard_expect(0, "EVAL \"for i = 1, 50 do redis.call('KEYS', i .. '*') end return 1\" 0|",
                      ":1|");
    cr_assert_eq(pattern_count, 1 + ROUTER_PATTERNS_MAX + 1);
}

TEST_LOCKING(a_flush_and_later_writes_commit_together)
{
    with_shard_expect(0, "MSET a 1 b 2|", "+OK|");
    with_shard_expect(0, "MULTI|FLUSHALL|SET b 3|DBSIZE|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|*3|+OK|+OK|:1|");
    with_shard_expect(0, "MGET a b|", "*2|$-1|$1|3|");
}

TEST_LOCKING(a_pattern_that_shards_cannot_match_is_locked_too)
{
    with_shard.before_write = count_patterns;
    with_shard_expect(0, "EVAL \"return #redis.call('KEYS', '')\" 0|", ":0|");
    with_shard_expect(0, "EVAL \"return #redis.call('KEYS', string.rep('a', 300) .. '*')\" 0|",
                      ":0|");
    cr_assert_eq(pattern_count, 2);
}

static uint64_t stage_time_us;

static void note_stage_time(const struct wire_request *request)
{
    struct wire_op op;
    if (wire_request_is_staged(request) && wire_op_next(request, &(size_t){0}, &op))
        stage_time_us = base_key_stage_id(op.key).time;
}

/* The older transaction wins a lock. So a router whose clock is behind would starve the other routers. */
TEST_LOCKING(the_age_of_a_transaction_does_not_follow_the_wall_clock)
{
    static const char *const scripts[] = {
        "EVAL \"redis.call('KEYS', 'a*') return 1\" 0|",
        "EVAL \"for i = 1, 20 do redis.call('SET', i, 1) end return 1\" 0|"};
    with_shard.router->config.long_key_count = 8;
    with_shard.wall_ahead_ms = -300000;
    with_shard_expect(0, "GET a|", "$-1|");
    with_shard.before_write = note_stage_time;
    for (size_t i = 0; i < sizeof(scripts) / sizeof(scripts[0]); i++) {
        uint64_t began_ms = base_hlc_to_ms(with_shard.fixture.stamp);
        stage_time_us = 0;
        with_shard_expect(0, scripts[i], ":1|");
        cr_assert_geq(stage_time_us / 1000 + 1000, began_ms, "%s", scripts[i]);
    }
}

TEST_LOCKING(a_script_waits_in_the_router_while_a_slow_one_has_its_pattern)
{
    with_shard_expect(0, TAKE_SEAT "seat0|DEL seat0|", ":1|:1|");
    with_shard.holds_answers = true;
    with_shard_send(0, TAKE_SEAT "seat0|");
    with_shard_wait(1);
    with_shard_send(1, TAKE_SEAT "seat1|");
    with_shard_wait(1);
    uint64_t batches = with_shard.router->stats.batches;
    with_shard_wait(120); /* Longer than the claims of keys last. */
    cr_assert_eq(with_shard.router->stats.batches, batches);
    with_shard.holds_answers = false;
    expect_soon(0, ":1|");
    expect_soon(1, ":0|");
}
