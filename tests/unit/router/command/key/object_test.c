#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/command/plans.h"

enum { EMBEDDED_SIZE_MAX = 44 };

static void expect_encoding(const char *value, const char *reply)
{
    size_t size = strlen(value), travels = EMBEDDED_SIZE_MAX + 1;
    struct wire_result result = {.kind = WIRE_RESULT_BYTES,
                                 .bytes = base_bytes_of(value, size < travels ? size : travels)};
    plans_expect_reply("object encoding a", result, reply);
}

/* OBJECT ENCODING only needs the first bytes of a value. */
Test(object, operations)
{
    plans_expect("object encoding a", "GET_RANGE a b=44");
    plans_expect("object freq a", "STAT a");
    plans_expect("object idletime 123456789", "STAT 123456789");
    plans_expect("memory usage a samples 3", "STAT a");
}

/* These are the replies of redis-server 7.0.15 after SET. */
Test(object, encoding_is_that_of_redis)
{
    expect_encoding("0", "$3\r\nint\r\n");
    expect_encoding("-1", "$3\r\nint\r\n");
    expect_encoding("9223372036854775807", "$3\r\nint\r\n");
    expect_encoding("-9223372036854775808", "$3\r\nint\r\n");
    expect_encoding("9223372036854775808", "$6\r\nembstr\r\n");
    expect_encoding("-0", "$6\r\nembstr\r\n");
    expect_encoding("007", "$6\r\nembstr\r\n");
    expect_encoding(" 1", "$6\r\nembstr\r\n");
    expect_encoding("", "$6\r\nembstr\r\n");
    expect_encoding("12345678901234567890123456789012345678901234", "$6\r\nembstr\r\n");
    expect_encoding("123456789012345678901234567890123456789012345", "$3\r\nraw\r\n");
    expect_encoding("1234567890123456789012345678901234567890123456789", "$3\r\nraw\r\n");
}

/* For an absent key the reply is null. */
Test(object, absent_keys)
{
    static const char *const commands[] = {"object encoding a", "object freq a",
                                           "object idletime a", "object refcount a",
                                           "memory usage a"};
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
        plans_expect_reply(commands[i], (struct wire_result){.kind = WIRE_RESULT_NIL}, "$-1\r\n");
}

/* MEMORY USAGE counts key and value, and what the store adds to them. A key that expires counts
 * twice. */
Test(object, present_keys)
{
    uint8_t size[8];
    base_put_le64(size, 100);
    struct wire_result result = {.kind = WIRE_RESULT_STAT, .bytes = base_bytes_of(size, 8)};
    plans_expect_reply("memory usage abc", result, ":132\r\n");
    result.number = 5000;
    plans_expect_reply("memory usage abc", result, ":164\r\n");
    plans_expect_reply("object idletime a", result,
                       "-ERR idle time not tracked: torc does not record when a key was used\r\n");
    plans_expect_reply("object refcount a", result, ":1\r\n");
    plans_expect_reply(
        "object freq a", result,
        "-ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note "
        "that when switching between policies at runtime LRU and LFU data will take some time to "
        "adjust.\r\n");
}

/* SAMPLES changes nothing, but its errors are those of Redis. */
Test(object, samples_of_memory_usage)
{
    plans_expect("memory usage a samples 0", "STAT a");
    plans_expect("memory usage a SAMPLES 5 samples 1", "STAT a");
    plans_expect("memory usage a SAMPLES -1", "ERR syntax error");
    plans_expect("memory usage a SAMPLES", "ERR syntax error");
    plans_expect("memory usage a SAMPLES x", "ERR value is not an integer or out of range");
    plans_expect("memory usage a FOO 1", "ERR syntax error");
}
