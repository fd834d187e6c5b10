/* Each expected reply was recorded from Debian's redis-server 7.0.15. */
#include "tests/unit/router/script/engine.h"

ENGINE_TEST(same_as_redis, results_become_replies)
{
    REPLIES("return {1, -2.9, 'a', true, false, {}, {{3}}, nil, 4}",
            "*7\r\n:1\r\n:-2\r\n$1\r\na\r\n:1\r\n$-1\r\n*0\r\n*1\r\n*1\r\n:3\r\n");
    REPLIES_3("return {1, -2.9, 'a', true, false, {}, {{3}}, nil, 4}",
              "*7\r\n:1\r\n:-2\r\n$1\r\na\r\n:1\r\n_\r\n*0\r\n*1\r\n*1\r\n:3\r\n");
    REPLIES("return {1e30, 0/0, -2^63, type, cjson.null, _G}",
            "*6\r\n:-9223372036854775808\r\n:-9223372036854775808\r\n:-9223372036854775808\r\n$-"
            "1\r\n$-1\r\n*0\r\n");
    REPLIES_3("return {1e30, 0/0, -2^63, type, cjson.null, _G}",
              "*6\r\n:-9223372036854775808\r\n:-9223372036854775808\r\n:-9223372036854775808\r\n_"
              "\r\n_\r\n*0\r\n");
    REPLIES("redis.setresp(3) return {true, false}", "*2\r\n:1\r\n:0\r\n");
    REPLIES_3("redis.setresp(3) return {true, false}", "*2\r\n#t\r\n#f\r\n");
    REPLIES("return {{ok='a\\r\\nb'}, {err='X a\\nb\\r\\n'}, {err=''}, {err='-X y'}, {ok=1}}",
            "*5\r\n+a  b\r\n-X a b\r\n-\r\n--X y\r\n*0\r\n");
    REPLIES("return {{double=0.1}, {double=-1/0}, {big_number='1\\n2'}}",
            "*3\r\n$19\r\n0.10000000000000001\r\n$4\r\n-inf\r\n$3\r\n1 2\r\n");
    REPLIES_3("return {{double=0.1}, {double=-1/0}, {big_number='1\\n2'}}",
              "*3\r\n,0.10000000000000001\r\n,-inf\r\n(1 2\r\n");
    REPLIES("return {{map={a={1}}}, {set={b=1}}, {map={}}}",
            "*3\r\n*2\r\n$1\r\na\r\n*1\r\n:1\r\n*1\r\n$1\r\nb\r\n*0\r\n");
    REPLIES_3("return {{map={a={1}}}, {set={b=1}}, {map={}}}",
              "*3\r\n%1\r\n$1\r\na\r\n*1\r\n:1\r\n~1\r\n$1\r\nb\r\n%0\r\n");
    REPLIES(
        "return {{verbatim_string={format='md', string='x'}}, {verbatim_string={format='txt'}}}",
        "*2\r\n$1\r\nx\r\n*0\r\n");
    REPLIES_3(
        "return {{verbatim_string={format='md', string='x'}}, {verbatim_string={format='txt'}}}",
        "*2\r\n=5\r\nmd :x\r\n*0\r\n");
    REPLIES("return setmetatable({}, {__index=function() return foo end})", "*0\r\n");
}

ENGINE_TEST(same_as_redis, errors_name_their_place)
{
    REPLIES("error('boom')", "-ERR user_script:1: boom script: "
                             "82903a0434f1503e152f89c03c9acd881a0e8150, on @user_script:1.\r\n");
    REPLIES("error()",
            "-ERR nil script: aca90d914519fdb9825352bdc0befb59f7c8510f, on @user_script:1.\r\n");
    REPLIES("error({err='MY own'})",
            "-MY own script: 7f3a6a0a3e3b0133bd2a9d1033da6b1822085870, on @user_script:1.\r\n");
    REPLIES("error(redis.error_reply('X\\r\\n+Y'))",
            "-ERR X  +Y script: e6be5fcaf53fd99dafaa2450a5db53519e7e99cb, on @user_script:1.\r\n");
    REPLIES("return nothing",
            "-ERR user_script:1: Script attempted to access nonexistent global variable 'nothing' "
            "script: e155794c2cea354dcea668762f18501f7cbc7689, on @user_script:1.\r\n");
    REPLIES("return _G[{}]",
            "-ERR user_script:1: Second argument to luaProtectedTableError must be a string or "
            "number script: f5e46ffa995d057195858d2ec284417949577337, on @user_script:1.\r\n");
    REPLIES("local function f() return 1 + f() end f()",
            "-ERR user_script:1: stack overflow script: 23ab9c883fe932cbc2ec38c53ffcb5be508c1520, "
            "on @user_script:1.\r\n");
    REPLIES("table.sort({1, 'a'})",
            "-ERR attempt to compare string with number script: "
            "a981187247f931902cd5c2395fa0ab81a1f8e7da, on @user_script:1.\r\n");
    REPLIES("coroutine.yield()",
            "-ERR attempt to yield across metamethod/C-call boundary script: "
            "28fa9aab8f13eb98b7d555b1121c4e2f64da5b24, on @user_script:1.\r\n");
    REPLIES("return {pcall(error, {err='A b'})}", "*2\r\n$-1\r\n$3\r\nA b\r\n");
    REPLIES("return select('#', pcall(error, {}))", ":3\r\n");
    REPLIES("return {xpcall(redis.call, type)}", "*2\r\n$-1\r\n$5\r\ntable\r\n");
}

ENGINE_TEST(same_as_redis, redis_library)
{
    REPLIES("return redis.call()",
            "-ERR Please specify at least one argument for this redis lib call script: "
            "0a907e1429221a4d85516cab7fd219a82a9439d8, on @user_script:1.\r\n");
    REPLIES("return redis.pcall('ping', {})",
            "-ERR Lua redis lib command arguments must be strings or integers\r\n");
    REPLIES("return {redis.error_reply(''), redis.error_reply('-A b'), redis.error_reply(1)}",
            "*3\r\n-ERR \r\n-A b\r\n-ERR wrong number or type of arguments\r\n");
    REPLIES("return {redis.status_reply('a'), redis.status_reply()}",
            "*2\r\n+a\r\n-ERR wrong number or type of arguments\r\n");
    REPLIES("return {redis.sha1hex(''), redis.sha1hex(('a'):rep(9000))}",
            "*2\r\n$40\r\nda39a3ee5e6b4b0d3255bfef95601890afd80709\r\n$"
            "40\r\n19e99ac88aa88b788c75d3b4b09cddb48508de1e\r\n");
    REPLIES("return {pcall(redis.sha1hex)}",
            "*2\r\n$-1\r\n$29\r\nERR wrong number of arguments\r\n");
    REPLIES("return {pcall(redis.log, 1)}",
            "*2\r\n$-1\r\n$47\r\nERR redis.log() requires two arguments or more.\r\n");
    REPLIES("return {pcall(redis.log, 'x', 1)}",
            "*2\r\n$-1\r\n$48\r\nERR First argument must be a number (log level).\r\n");
    REPLIES("return {pcall(redis.log, 4, 1)}", "*2\r\n$-1\r\n$24\r\nERR Invalid debug level.\r\n");
    REPLIES("return {pcall(redis.setresp, 4)}",
            "*2\r\n$-1\r\n$32\r\nERR RESP version must be 2 or 3.\r\n");
    REPLIES("return {pcall(redis.set_repl, 4)}",
            "*2\r\n$-1\r\n$81\r\nERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, "
            "REPL_ALL or REPL_NONE.\r\n");
    REPLIES("redis.log(redis.LOG_DEBUG, 'x') redis.set_repl(redis.REPL_ALL) redis.debug()",
            "$-1\r\n");
    REPLIES("return {redis.breakpoint(), redis.replicate_commands(), redis.acl_check_cmd('ping')}",
            "*3\r\n$-1\r\n:1\r\n:1\r\n");
    REPLIES(
        "return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM, redis.REPL_AOF, redis.LOG_NOTICE}",
        "*4\r\n$6\r\n7.0.15\r\n:458767\r\n:1\r\n:2\r\n");
}

ENGINE_TEST(same_as_redis, sandbox)
{
    REPLIES("a = 1", "-ERR user_script:1: Attempt to modify a readonly table script: "
                     "b88f1ec0c9fe96fde96a6f9dabcbeee661dd7afe, on @user_script:1.\r\n");
    REPLIES("redis.call = 1", "-ERR user_script:1: Attempt to modify a readonly table script: "
                              "69f883616b1814e2dc95cf801f324e38c5cc5ed2, on @user_script:1.\r\n");
    REPLIES("getmetatable('').__index.rep = 1",
            "-ERR user_script:1: Attempt to modify a readonly table script: "
            "22e64208a6d83e6caf2107d7fdc096dfee05f156, on @user_script:1.\r\n");
    REPLIES("getmetatable(_G).__index = 1",
            "-ERR user_script:1: Attempt to modify a readonly table script: "
            "cbebc50beef076cbce3cb562fee6ffe57403a073, on @user_script:1.\r\n");
    REPLIES("return {pcall(rawset, _G, 'a', 1)}",
            "*2\r\n$-1\r\n$34\r\nAttempt to modify a readonly table\r\n");
    REPLIES("return {pcall(setmetatable, cjson, {})}",
            "*2\r\n$-1\r\n$34\r\nAttempt to modify a readonly table\r\n");
    REPLIES("return {pcall(table.insert, math, 1)}",
            "*2\r\n$-1\r\n$34\r\nAttempt to modify a readonly table\r\n");
    REPLIES("local _, t = pairs(bit) t.x = 1",
            "-ERR user_script:1: Attempt to modify a readonly table script: "
            "b41129d18bbbc1984a13462e16eaeec9802ed471, on @user_script:1.\r\n");
    REPLIES("local n = 0 for _ in pairs(string) do n = n + 1 end return n", ":15\r\n");
    REPLIES("return {type(getmetatable(math)), type(rawget(_G, 'redis')), rawget(_G, 'x')}",
            "*2\r\n$3\r\nnil\r\n$5\r\ntable\r\n");
    REPLIES("for n in ('io debug require dofile loadfile print'):gmatch('%a+') do assert(not "
            "rawget(_G, n)) end",
            "$-1\r\n");
    REPLIES("return rawget(_G, 'setfenv') or rawget(_G, 'getfenv') or rawget(_G, 'newproxy')",
            "$-1\r\n");
    REPLIES("return select(2, loadstring(string.dump(function() end), 'n'))",
            "$49\r\n[string \"n\"]:1: unexpected symbol near 'char(27)'\r\n");
    REPLIES("return (load(string.dump(function() end):gmatch('.')))", "$-1\r\n");
    REPLIES("return load(('return 12'):gmatch('.'))()", ":12\r\n");
    REPLIES("loadstring('a = 1')()",
            "-ERR [string \"a = 1\"]:1: Attempt to modify a readonly table script: "
            "d59dfbcad695dfe871d1e3c328c2017e91b2a842, on a = 1:1.\r\n");
}

ENGINE_TEST(same_as_redis, basic_libraries)
{
    REPLIES("return {pcall(unpack, {}, 0, 2^31 - 1)}",
            "*2\r\n$-1\r\n$26\r\ntoo many results to unpack\r\n");
    REPLIES("return select('#', unpack({1, 2}, -2^31, -2^31 + 2))", ":3\r\n");
    REPLIES("return {collectgarbage(), type(collectgarbage('count')), tonumber('ff', 16)}",
            "*3\r\n:0\r\n$6\r\nnumber\r\n:255\r\n");
    REPLIES(
        "return {bit.tohex(65535, -2^31), bit.tohex(255, 2), bit.tohex(1, 2^31), bit.bxor(1, 3)}",
        "*4\r\n$8\r\n0000FFFF\r\n$2\r\nff\r\n$8\r\n00000001\r\n:2\r\n");
    REPLIES("math.randomseed(7) return {math.random(1000), math.random(-9, 9), "
            "tostring(math.random())}",
            "*3\r\n:267\r\n:3\r\n$16\r\n0.26549059351231\r\n");
    REPLIES("return {pcall(math.random, 0)}",
            "*2\r\n$-1\r\n$42\r\nbad argument #1 to '?' (interval is empty)\r\n");
    REPLIES("local t = {3, 1} table.insert(t, 2) table.insert(t, 1, 9) table.remove(t, 2) "
            "table.sort(t) return t",
            "*3\r\n:1\r\n:2\r\n:9\r\n");
    REPLIES("return {table.concat({1, 'a', 2}, ', ', 2), table.maxn({[7]=1}), pcall(table.concat, "
            "{{}})}",
            "*4\r\n$4\r\na, 2\r\n:7\r\n$-1\r\n$54\r\ninvalid value (table) at index 1 in table for "
            "'concat'\r\n");
    REPLIES("local f = coroutine.wrap(function(a) return coroutine.yield(a + 1) end) return {f(1), "
            "f(5), pcall(f)}",
            "*4\r\n:2\r\n:5\r\n$-1\r\n$28\r\ncannot resume dead coroutine\r\n");
    REPLIES("local c c = coroutine.create(function() return coroutine.resume(c) end) return "
            "{coroutine.resume(c)}",
            "*3\r\n:1\r\n$-1\r\n$31\r\ncannot resume running coroutine\r\n");
    REPLIES("coroutine.wrap(function() error('in') end)()",
            "-ERR user_script:1: user_script:1: in script: "
            "b5d6d9afd4ec6fe7db7d33f963e240daf3cd5f18, on @user_script:1.\r\n");
    REPLIES("return coroutine.running()", "$-1\r\n");
}

ENGINE_TEST(same_as_redis, string_library)
{
    REPLIES(
        "return {('ab'):rep(3), ('x'):rep(-1), ('aB'):upper(), ('aB'):lower(), ('abc'):reverse()}",
        "*5\r\n$6\r\nababab\r\n$0\r\n\r\n$2\r\nAB\r\n$2\r\nab\r\n$3\r\ncba\r\n");
    REPLIES("return redis.sha1hex(('abc'):rep(7777))",
            "$40\r\n0d214231d9832a41b6a55d0b1c83e87a6a9db019\r\n");
    REPLIES("return {('key:12:x'):find('(%d+):()')}", "*4\r\n:5\r\n:7\r\n$2\r\n12\r\n:8\r\n");
    REPLIES("return {('a.b.c'):find('.', -2, true)}", "*2\r\n:4\r\n:4\r\n");
    REPLIES("return {('  a b '):match('^%s*(.-)%s*$'), ('f(a(b))c'):match('%b()'), "
            "('abab'):match('(..)%1')}",
            "*3\r\n$3\r\na b\r\n$6\r\n(a(b))\r\n$2\r\nab\r\n");
    REPLIES("return {('THE (quick) fox'):gsub('%f[%a]%a+', '<%0>', 2)}",
            "*2\r\n$19\r\n<THE> (<quick>) fox\r\n:2\r\n");
    REPLIES("return {('abc'):gsub('', '-'), ('abc'):gsub('[^b-c]?', {a=1}), ('ab'):gsub('.', "
            "string.upper)}",
            "*4\r\n$7\r\n-a-b-c-\r\n$3\r\n1bc\r\n$2\r\nAB\r\n:2\r\n");
    REPLIES("local t = {} for k, v in ('a=1,b='):gmatch('(%w)=(%w*)') do t[#t + 1] = v .. k end "
            "return t",
            "*2\r\n$2\r\n1a\r\n$1\r\nb\r\n");
    REPLIES("return {pcall(string.find, 'a', '[a')}",
            "*2\r\n$-1\r\n$31\r\nmalformed pattern (missing ']')\r\n");
    REPLIES("return {pcall(string.gsub, 'a', 'a', '%2')}",
            "*2\r\n$-1\r\n$21\r\ninvalid capture index\r\n");
    REPLIES("return redis.sha1hex(('a%%%5.1f|%s|%qz'):format(1, ('x'):rep(70000), '\"'))",
            "$40\r\n0193b2984f1926b31a134812186777a962ac285a\r\n");
    REPLIES("return {math.max('3', 2), string.char('65'), pcall(math.min, 'x')}",
            "*4\r\n:3\r\n$1\r\nA\r\n$-1\r\n$52\r\nbad argument #1 to '?' (number expected, got "
            "string)\r\n");
}

ENGINE_TEST(same_as_redis, cjson_library)
{
    REPLIES("return cjson.encode({1, 0.1, 2^53, 'a/\"\\0\\n\\127', {}, {a=cjson.null}, {[3]=true}, "
            "{[0]=1}})",
            "$87\r\n[1,0.1,9.007199254741e+15,\"a\\/"
            "\\\"\\u0000\\n\\u007f\",{},{\"a\":null},[null,null,true],{\"0\":1}]\r\n");
    REPLIES("return {pcall(cjson.encode, {[99]=1})}",
            "*2\r\n$-1\r\n$48\r\nCannot serialise table: excessively sparse array\r\n");
    REPLIES("return {pcall(cjson.encode, 1/0)}",
            "*2\r\n$-1\r\n$47\r\nCannot serialise number: must not be NaN or Inf\r\n");
    REPLIES(
        "return {pcall(cjson.encode, {[true]=1})}",
        "*2\r\n$-1\r\n$62\r\nCannot serialise boolean: table key must be a number or string\r\n");
    REPLIES("local t = {} t[1] = t return {pcall(cjson.encode, t)}",
            "*2\r\n$-1\r\n$42\r\nCannot serialise, excessive nesting (1001)\r\n");
    REPLIES("local j = cjson.new() j.encode_sparse_array(true) return j.encode({[99]=1})",
            "$8\r\n{\"99\":1}\r\n");
    REPLIES("local j = cjson.new() return {j.encode_invalid_numbers('null'), j.encode(0/0)}",
            "*2\r\n$4\r\nnull\r\n$4\r\nnull\r\n");
    REPLIES("return {cjson.encode_invalid_numbers(), cjson.encode_sparse_array()}",
            "*4\r\n$-1\r\n$-1\r\n:2\r\n:10\r\n");
    REPLIES("return {pcall(cjson.encode_number_precision, 15)}",
            "*2\r\n$-1\r\n$58\r\nbad argument #1 to '?' (expected integer between 1 and 14)\r\n");
    REPLIES("return cjson.decode([=[ [1e2, \"\\u00e9\\ud83d\\ude00\\n\", [true, null], 0x10] ]=])",
            "*4\r\n:100\r\n$7\r\n\303\251\360\237\230\200\n\r\n*2\r\n:1\r\n$-1\r\n:16\r\n");
    REPLIES("return {pcall(cjson.decode, '{\"a\" 1}')}",
            "*2\r\n$-1\r\n$48\r\nExpected colon but found T_NUMBER at character 6\r\n");
    REPLIES("return {pcall(cjson.decode, '\"\\\\ud800\"')}",
            "*2\r\n$-1\r\n$67\r\nExpected value but found invalid unicode escape code at character "
            "2\r\n");
    REPLIES(
        "return {pcall(cjson.decode, ('['):rep(2000))}",
        "*2\r\n$-1\r\n$62\r\nFound too many nested data structures (1001) at character 1001\r\n");
}

ENGINE_TEST(same_as_redis, cmsgpack_library)
{
    REPLIES(
        "return cmsgpack.pack(127, 128, 65536, -32, -33, -129, -2^40, 0.5, 0.1, 2^63)",
        "$42\r\n\177\314\200\316\000\001\000\000\340\320\337\321\377\177\323\377\377\377\000\000"
        "\000\000\000\312?\000\000\000\313?\271\231\231\231\231\231\232\312_\000\000\000\r\n");
    REPLIES("return cmsgpack.pack({}, {1, 'a'}, {a=true}, {[2]=false}, type, ('x'):rep(32))",
            "$47\r\n\220\222\001\241a\201\241a\303\201\002\302\300\331 "
            "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx\r\n");
    REPLIES("local t = {} t[1] = t return cmsgpack.pack(t)",
            "$17\r\n\221\221\221\221\221\221\221\221\221\221\221\221\221\221\221\221\300\r\n");
    REPLIES("return {cmsgpack.unpack(cmsgpack.pack(-200, {1, {'a'}}, 2^40))}",
            "*3\r\n:-200\r\n*2\r\n:1\r\n*1\r\n$1\r\na\r\n:1099511627776\r\n");
    REPLIES("return {cmsgpack.unpack_limit('\\1\\2\\3\\4', 2, 1)}", "*3\r\n:3\r\n:2\r\n:3\r\n");
    REPLIES("return {cmsgpack.unpack_one('\\1\\2', 1)}", "*2\r\n:-1\r\n:2\r\n");
    REPLIES("return {pcall(cmsgpack.unpack, '\\221\\255\\255\\255\\255')}",
            "*2\r\n$-1\r\n$23\r\nMissing bytes in input.\r\n");
    REPLIES("return {pcall(cmsgpack.unpack, '\\196\\1a')}",
            "*2\r\n$-1\r\n$25\r\nBad data format in input.\r\n");
}

ENGINE_TEST(same_as_redis, struct_library)
{
    REPLIES("return struct.pack('>Hi3<lxsc2fd', 1, -2, 3, 'ab', 'cde', 0.5, 0.1)",
            "$31\r\n\000\001\377\377\376\003\000\000\000\000\000\000\000\000ab\000cd\000\000\000?"
            "\232\231\231\231\231\231\271?\r\n");
    REPLIES("return {struct.unpack('>hBc0s', '.\\255\\254\\2abcd\\0', 2)}",
            "*4\r\n:-2\r\n$2\r\nab\r\n$2\r\ncd\r\n:10\r\n");
    REPLIES("return {struct.size('!bd'), struct.size('!2bi'), pcall(struct.size, 's')}",
            "*4\r\n:16\r\n:6\r\n$-1\r\n$53\r\nbad argument #1 to '?' (option 's' has no fixed "
            "size)\r\n");
    REPLIES("return {pcall(struct.unpack, 'i', 'abc')}",
            "*2\r\n$-1\r\n$46\r\nbad argument #2 to '?' (data string too short)\r\n");
    REPLIES("return {pcall(struct.pack, 'c99999999999', '')}",
            "*2\r\n$-1\r\n$22\r\nintegral size overflow\r\n");
}
