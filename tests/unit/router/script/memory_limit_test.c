#include "tests/unit/router/script/engine.h"

static void expect_failure(const char *text)
{
    struct trial trial = begin(text);
    cr_assert_eq(advance(&trial, ""), ROUTER_SCRIPT_FAILED, "%s", text);
    cr_assert_lt(counting.bytes, 2 * CACHE_SIZE_MAX, "%s", text);
    cr_assert_lt(counting.bytes_peak, 4 * MEMORY_MAX, "%s", text);
    finish(&trial);
}

/* The failure cannot be caught, and frees the memory at once. */
ENGINE_TEST(memory_limit, greedy_run_fails)
{
    expect_failure("pcall(string.rep, 'x', 2^31 - 1)");
    expect_failure("pcall(function() local t while true do t = {t} end end)");
    expect_failure("coroutine.wrap(function() local s = 'x' while true do s = s .. s end end)()");
    expect_failure("local s = ('x'):rep(1e4) s:gsub('.', s)");
    expect_failure("local s = ('x'):rep(1e6) redis.call(s, s, s, s)");
    expect_failure("local t = {('x'):rep(1e4)} t[2] = t return t");
    expect_failure("local t = {('x'):rep(1e4)} t[2] = t pcall(cjson.encode, t)");
}

/* A run may hold most of the limit, and make garbage of many times the limit. */
ENGINE_TEST(memory_limit, own_garbage_does_not_count)
{
    REPLIES("local s = ('x'):rep(1.8e6) for i = 1, 1e5 do local t = {} end return 1", ":1\r\n");
    REPLIES("local s = ('x'):rep(5e5) for i = 1, 50 do local t = s .. i end return 1", ":1\r\n");
}

/* The garbage of a stopped run makes room for another run. */
ENGINE_TEST(memory_limit, garbage_of_other_runs_does_not_count)
{
    struct trial stopped = begin("string.rep('x', 1.8e6) redis.call('x')");
    advance(&stopped, "");
    REPLIES("return #('y'):rep(1e6)", ":1000000\r\n");
    cr_assert_eq(advance(&stopped, ":1\r\n"), ROUTER_SCRIPT_ENDED);
    finish(&stopped);
}

/* A smaller run passes the limit, but the largest fails. Its command stays readable. */
ENGINE_TEST(memory_limit, largest_run_fails)
{
    struct trial largest = begin("local s = ('x'):rep(2e6) redis.call('wait')");
    cr_assert_eq(advance(&largest, ""), ROUTER_SCRIPT_CALLS);
    REPLIES("return #('y'):rep(7e5)", ":700000\r\n");
    expect_bytes(largest.step.args[0], "wait");
    cr_assert_eq(advance(&largest, ":1\r\n"), ROUTER_SCRIPT_FAILED);
    finish(&largest);
}

/* Runs that pass the limit in turns do not each get an overdraft. */
ENGINE_TEST(memory_limit, limit_holds_for_all_runs_together)
{
    enum { COUNT = 20 };
    struct trial trials[COUNT];
    for (int i = 0; i < COUNT; i++)
        trials[i] = begin("local s = ('x'):rep(1.9e6) while true do end");
    for (int i = 0; i < 30 * COUNT; i++)
        router_script_run_step(trials[i % COUNT].run, base_bytes_text(""));
    cr_assert_lt(counting.bytes_peak, 5 * MEMORY_MAX);
    for (int i = 0; i < COUNT; i++)
        finish(&trials[i]);
}
