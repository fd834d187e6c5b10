#include "tests/unit/router/script/engine.h"

/* Numbers become words without loss, and an error reply ends the script. */
ENGINE_TEST(run, call_stops_with_its_words)
{
    struct trial trial = begin("redis.call('set', '', 2^53, -0.1)");
    cr_assert_eq(advance(&trial, ""), ROUTER_SCRIPT_CALLS);
    cr_assert_eq(trial.step.arg_count, 4);
    cr_assert_eq(trial.step.protocol, 2);
    expect_bytes(trial.step.args[0], "set");
    expect_bytes(trial.step.args[1], "");
    expect_bytes(trial.step.args[2], "9007199254740992");
    expect_bytes(trial.step.args[3], "-0.10000000000000001");
    cr_assert_eq(advance(&trial, "-BAD no\r\n"), ROUTER_SCRIPT_ENDED);
    expect_bytes(base_bytes_of(trial.step.reply.data, 15), "-BAD no script:");
    finish(&trial);
    expect_part("redis.acl_check_cmd('pong')", "Invalid command passed");
}

/* A script that returns a reply of RESP3 gives the same bytes. */
ENGINE_TEST(run, replies_pass_through_unchanged)
{
    const char *replies[] = {
        "+OK\r\n",
        "-MY error\r\n",
        ":-5\r\n",
        "$2\r\n\r\n\r\n",
        "_\r\n",
        "#f\r\n",
        ",1.5\r\n",
        "(123\r\n",
        "=5\r\ntxt:a\r\n",
        "~1\r\n:7\r\n",
        "%1\r\n:1\r\n*2\r\n#t\r\n*0\r\n",
    };
    for (size_t i = 0; i < sizeof(replies) / sizeof(replies[0]); i++) {
        struct trial trial = begin_with("redis.setresp(3) return redis.pcall('x')",
                                        (struct router_script_input){.protocol = 3});
        advance(&trial, "");
        cr_assert_eq(trial.step.protocol, 3);
        advance(&trial, replies[i]);
        expect_bytes(trial.step.reply, replies[i]);
        finish(&trial);
    }
}

/* A run can stop where Lua cannot yield. It can go on there, or be dropped without a trace. */
ENGINE_TEST(run, calls_work_inside_c_functions)
{
    const char *text = "local r local function f() r = redis.call('x') end "
                       "local function g() table.sort({1, 2}, coroutine.wrap(f)) end "
                       "pcall(string.gsub, 'a', '.', g) return r == false";
    for (int i = 0; i < 1000; i++) {
        struct trial trial = begin(text);
        cr_assert_eq(advance(&trial, ""), ROUTER_SCRIPT_CALLS);
        if (i % 3 == 0) {
            advance(&trial, "$-1\r\n");
            expect_bytes(trial.step.reply, ":1\r\n");
        }
        finish(&trial);
    }
    cr_assert_lt(counting.bytes_peak, 150 * 1024);
}

/* Words, settings and the seed belong to one run, also if another uses its interpreter later. */
ENGINE_TEST(run, runs_share_no_state)
{
    const char *text = "cjson.encode_number_precision(ARGV[1]) redis.call('x') "
                       "return KEYS[1] .. cjson.encode(math.random())";
    struct base_bytes words[] = {base_bytes_text("a"), base_bytes_text("2"), base_bytes_text("b"),
                                 base_bytes_text("3")};
    struct trial trials[2];
    for (uint32_t i = 0; i < 2; i++) {
        struct router_script_input input = {
            .words = words + 2 * i, .key_count = 1, .word_count = 2, .protocol = 2, .seed = i};
        trials[i] = begin_with(text, input);
        advance(&trials[i], "");
    }
    for (int i = 0; i < 2; i++) {
        advance(&trials[i], ":1\r\n");
        expect_bytes(trials[i].step.reply, i == 0 ? "$5\r\na0.17\r\n" : "$7\r\nb0.0416\r\n");
        finish(&trials[i]);
    }
    expect_part("return #KEYS .. ' ' .. cjson.encode(math.random())", "0 0.170828");
}

/* Every table that a script can reach from the globals refuses writes. */
ENGINE_TEST(run, shared_tables_are_read_only)
{
    REPLIES("local seen, count = {[KEYS]=1, [ARGV]=1}, 0 "
            "local function visit(t) "
            "  if type(t) ~= 'table' or seen[t] then return end "
            "  seen[t], count = 1, count + 1 "
            "  assert(not pcall(rawset, t, 1, 1) and not pcall(function() t.x = 1 end)) "
            "  visit(getmetatable(t)) "
            "  for _, v in pairs(t) do visit(v) visit(getmetatable(v)) end "
            "end "
            "visit(_G) return count",
            ":13\r\n");
}

/* Recursion in C ends with an error before the stack does. */
ENGINE_TEST(run, deep_recursion_is_an_error)
{
    expect_part("local function f() pcall(string.find, '', ('a?'):rep(3000)) string.gsub('a', '.', "
                "f) end f()",
                "C stack overflow");
    expect_part("local function f() coroutine.wrap(f)() end f()", "C stack overflow");
    expect_part("string.find('', ('a?'):rep(1e5))", "pattern too complex");
    expect_part("cmsgpack.unpack(('\\145'):rep(1e5))", "stack overflow");
    expect_part("cjson.decode_max_depth(1e9) cjson.decode(('['):rep(1e5))", "too many nested");
    expect_part("local t = {} t[1] = t cjson.encode_max_depth(1e9) cjson.encode(t)", "nesting");
    expect_part("local t = {} t[1] = t return t", "*1\r\n-ERR reached lua stack limit\r\n");
}

/* The replies are those of Redis 8.8. The setting ends with the run. */
ENGINE_TEST(run, marked_arrays_stay_arrays)
{
    REPLIES(
        "cjson.decode_array_with_array_mt(true) return cjson.encode(cjson.decode('[[],{},[1]]'))",
        "$11\r\n[[],{},[1]]\r\n");
    REPLIES("return cjson.encode(cjson.decode('[]'))", "$2\r\n{}\r\n");
}
