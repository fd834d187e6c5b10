#include "tests/unit/router/script/engine.h"

/* Drops the run after 50 slices. The next run has to work. */
static void expect_slices(const char *text)
{
    struct trial trial = begin(text);
    for (int count = 0; count < 50; count += trial.step.state == ROUTER_SCRIPT_YIELDS) {
        const char *reply = trial.step.state == ROUTER_SCRIPT_CALLS ? ":1\r\n" : "";
        trial.step = router_script_run_step(trial.run, base_bytes_text(reply));
        cr_assert_lt(trial.step.state, ROUTER_SCRIPT_ENDED, "%s", text);
    }
    finish(&trial);
    REPLIES("collectgarbage() return 1", ":1\r\n");
}

/* The hook reaches all code of a script. */
ENGINE_TEST(slice, endless_loops_yield)
{
    expect_slices("while true do end");
    expect_slices("while true do redis.call('x') end");
    expect_slices("xpcall(error, function() while true do end end)");
    expect_slices("coroutine.wrap(function() while true do end end)()");
    expect_slices("local f = coroutine.wrap(function() while true do coroutine.yield() end end) "
                  "while true do f() end");
}

/* One call of a library takes many slices. */
ENGINE_TEST(slice, libraries_yield)
{
    expect_slices("string.find(('a'):rep(50), ('a*'):rep(30) .. 'b')");
    expect_slices("string.find(('a'):rep(1e5), ('a'):rep(1e4) .. 'b', 1, true)");
    expect_slices("string.gsub(('('):rep(1e5), '%b()', '')");
    expect_slices("table.insert({}, -2^31, 1)");
    expect_slices("local t = {} for i = 1, 1e4 do t[i] = -i end table.sort(t)");
    expect_slices("local t = {} for i = 1, 50 do t = {t, t} end cjson.encode(t)");
    expect_slices("local t = {} for i = 1, 50 do t[i] = t end cmsgpack.pack(t)");
    expect_slices("local t = {} for i = 1, 50 do t = {t, t} end return t");
    expect_slices(
        "local s, t = ('1'):rep(1e4), {} for i = 1, 999 do t[i] = s end math.max(unpack(t))");
}

/* A clock ends slices whose counted work is small. */
TEST_BODY(slice, slow_instructions_yield_by_the_clock, engine_open_with_clock, engine_close)
{
    expect_slices("for i = 1, 9000 do end");
}

/* Each run begins at 0, so a script learns nothing of earlier ones. */
TEST_BODY(slice, os_has_only_the_clock_of_the_run, engine_open_with_clock, engine_close,
          .timeout = 30)
{
    REPLIES("local start = os.clock() while os.clock() - start < 1 do end return 1", ":1\r\n");
    REPLIES("return os.clock() < 0.5", ":1\r\n");
    REPLIES("local names = {} for name in pairs(os) do names[#names + 1] = name end return names",
            "*1\r\n$5\r\nclock\r\n");
}
