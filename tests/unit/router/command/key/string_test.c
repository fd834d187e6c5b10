#include <criterion/criterion.h>

#include "tests/unit/router/command/plans.h"

static const struct wire_result nil = {.kind = WIRE_RESULT_NIL}, ok = {.kind = WIRE_RESULT_OK};

/* For a part of a value only that part is sent. */
Test(string, reading)
{
    plans_expect("get a", "GET a");
    plans_expect("mget a b", "GET a; GET b");
    plans_expect("strlen a", "STAT a");
    plans_expect("getrange a 1 2", "GET_RANGE a a=1 b=2");
    plans_expect("substr a -3 -1", "GET_RANGE a a=-3 b=-1");
    plans_expect("getrange a x 1", "ERR value is not an integer or out of range");
    plans_expect("getrange a 1 x", "ERR value is not an integer or out of range");
}

Test(string, set_and_its_options)
{
    plans_expect("set a v", "PUT a=v");
    plans_expect("set a v NX", "PUT a=v if=absent");
    plans_expect("set a v xx", "PUT a=v if=present");
    plans_expect("set a v GET", "PUT a=v flags=old");
    plans_expect("set a v NX GET", "PUT a=v if=absent flags=old");
    plans_expect("set a v EX 10", "PUT a=v expiry=+10000");
    plans_expect("set a v PX 10", "PUT a=v expiry=+10");
    plans_expect("set a v EXAT 10", "PUT a=v expiry=@10000");
    plans_expect("set a v PXAT 10", "PUT a=v expiry=@10");
    plans_expect("set a v KEEPTTL", "PUT a=v expiry=keep");
    plans_expect("set a v EX 10 EX 20", "PUT a=v expiry=+20000");
    plans_expect("set a v px 10 xx get", "PUT a=v if=present expiry=+10 flags=old");
}

Test(string, set_refuses_what_redis_refuses)
{
    static const char *const syntax[] = {
        "set a v FOO",       "set a v NX XX",        "set a v XX NX",        "set a v EX",
        "set a v EX 1 PX 1", "set a v EX 1 KEEPTTL", "set a v KEEPTTL EX 1", "set a v 10",
    };
    for (size_t i = 0; i < sizeof(syntax) / sizeof(syntax[0]); i++)
        plans_expect(syntax[i], "ERR syntax error");
    plans_expect("set a v EX x", "ERR value is not an integer or out of range");
    plans_expect("set a v EX 0", "ERR invalid expire time in 'set' command");
    plans_expect("set a v PX -1", "ERR invalid expire time in 'set' command");
    plans_expect("set a v EX 9223372036854775807", "ERR invalid expire time in 'set' command");
    plans_expect("set a v PX 9223372036854775807", "ERR invalid expire time in 'set' command");
}

/* The older forms of SET, and commands that return the old value. */
Test(string, older_forms_of_set)
{
    plans_expect("setnx a v", "PUT a=v if=absent");
    plans_expect("setex a 10 v", "PUT a=v expiry=+10000");
    plans_expect("psetex a 10 v", "PUT a=v expiry=+10");
    plans_expect("setex a x v", "ERR value is not an integer or out of range");
    plans_expect("setex a 0 v", "ERR invalid expire time in 'setex' command");
    plans_expect("setex a 9223372036854775 v", "ERR invalid expire time in 'setex' command");
    plans_expect("psetex a -1 v", "ERR invalid expire time in 'psetex' command");
    plans_expect("getset a v", "PUT a=v flags=old");
    plans_expect("getdel a", "DELETE a flags=old");
    plans_expect("setrange a 5 v", "SET_RANGE a=v a=5");
    plans_expect("setrange a -1 v", "ERR offset is out of range");
    plans_expect("setrange a x v", "ERR value is not an integer or out of range");
}

/* GETEX changes the expiry. Without an option it writes nothing. */
Test(string, getex_and_its_options)
{
    plans_expect("getex a", "GET a");
    plans_expect("getex a EX 10", "EXPIRE a expiry=+10000 flags=old");
    plans_expect("getex a px 10", "EXPIRE a expiry=+10 flags=old");
    plans_expect("getex a EXAT 10", "EXPIRE a expiry=@10000 flags=old");
    plans_expect("getex a PXAT 10", "EXPIRE a expiry=@10 flags=old");
    plans_expect("getex a PERSIST", "PERSIST a flags=old");
    plans_expect("getex a PERSIST persist", "PERSIST a flags=old");
    static const char *const syntax[] = {
        "getex a FOO",       "getex a EX",      "getex a EX 1 PERSIST", "getex a PERSIST EX 1",
        "getex a EX 1 PX 1", "getex a KEEPTTL", "getex a NX",           "getex a GET",
    };
    for (size_t i = 0; i < sizeof(syntax) / sizeof(syntax[0]); i++)
        plans_expect(syntax[i], "ERR syntax error");
    plans_expect("getex a EX x", "ERR value is not an integer or out of range");
    plans_expect("getex a EX 0", "ERR invalid expire time in 'getex' command");
}

/* MSET sets each key by itself. APPEND adds to a value. */
Test(string, writing_several_and_parts)
{
    plans_expect("mset a 1 b 2", "PUT a=1; PUT b=2");
    plans_expect("mset a 1 b", "ERR wrong number of arguments for 'mset' command");
    plans_expect("append a v", "APPEND a=v");
}

/* An absent key has an empty range and size 0. */
Test(string, replies)
{
    uint8_t size[8];
    base_put_le64(size, 5);
    struct wire_result bytes = {.kind = WIRE_RESULT_BYTES, .bytes = base_bytes_text("v")};
    struct wire_result stat = {.kind = WIRE_RESULT_STAT, .bytes = base_bytes_of(size, 8)};
    plans_expect_reply("set a v", ok, "+OK\r\n");
    plans_expect_reply("set a v nx", nil, "$-1\r\n");
    plans_expect_reply("set a v get", bytes, "$1\r\nv\r\n");
    plans_expect_reply("get a", bytes, "$1\r\nv\r\n");
    plans_expect_reply("get a", nil, "$-1\r\n");
    plans_expect_reply("mget a", bytes, "*1\r\n$1\r\nv\r\n");
    plans_expect_reply("getrange a 0 1", bytes, "$1\r\nv\r\n");
    plans_expect_reply("getrange a 0 1", nil, "$0\r\n\r\n");
    plans_expect_reply("strlen a", stat, ":5\r\n");
    plans_expect_reply("strlen a", nil, ":0\r\n");
    plans_expect_reply("setnx a v", ok, ":1\r\n");
    plans_expect_reply("setnx a v", nil, ":0\r\n");
}
