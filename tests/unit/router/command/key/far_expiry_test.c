/* Programs use the year 9999, or the largest integer, for "never". */
#include <stdio.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define FAR_S  "253402300799"
#define FAR_MS FAR_S "000"

static void begin(void)
{
    with_shard_begin_events("" /* classes */);
}

#define TEST(name) TEST_BODY(far_expiry, name, begin, with_shard_end)

/* Runs the command alone, in MULTI and in a script. */
static void expect_everywhere(const char *command, const char *question, const char *reply)
{
    static const char *const frames[][2] = {
        {"", ""}, {"MULTI|", "|EXEC"}, {"EVAL \"return redis.call(unpack(ARGV))\" 0 ", ""}};
    char lines[256];
    for (size_t i = 0; i < sizeof(frames) / sizeof(frames[0]); i++) {
        with_shard_expect(0, "SET k 1|HSET h f 1|", "+OK|:...");
        (void)snprintf(lines, sizeof(lines), "%s%s%s|", frames[i][0], command, frames[i][1]);
        (void)with_shard_ask(0, lines);
        cr_assert_str_eq(with_shard_ask(0, question), reply, "%s", lines);
    }
}

TEST(a_key_keeps_the_exact_time)
{
    static const char *const absolute[] = {
        "SET k 1 EXAT " FAR_S,  "SET k 1 IFNE 2 PXAT " FAR_MS, "GETEX k EXAT " FAR_S,
        "EXPIREAT k " FAR_S,    "PEXPIREAT k " FAR_MS " LT",   "MSETEX 2 j 1 k 1 EXAT " FAR_S,
        "INCREX k PXAT " FAR_MS};
    static const char *const relative[] = {
        "SET k 1 EX " FAR_S, "SETEX k " FAR_S " 1", "PSETEX k " FAR_MS " 1",  "GETEX k PX " FAR_MS,
        "EXPIRE k " FAR_S,   "PEXPIRE k " FAR_MS,   "MSETEX 1 k 1 EX " FAR_S, "INCREX k EX " FAR_S};
    for (size_t i = 0; i < sizeof(absolute) / sizeof(absolute[0]); i++)
        expect_everywhere(absolute[i], "EXPIRETIME k|", ":" FAR_S "|");
    for (size_t i = 0; i < sizeof(relative) / sizeof(relative[0]); i++)
        expect_everywhere(relative[i], "TTL k|", ":" FAR_S "|");
}

TEST(the_largest_time_does_not_overflow)
{
    expect_everywhere("PEXPIREAT k 9223372036854775807", "RENAME k j|EXPIRETIME j|",
                      "+OK|:9223372036854776|");
    expect_everywhere("PEXPIREAT h 9223372036854775807", "RENAME h j|PEXPIRETIME j|",
                      "+OK|:9223372036854775807|");
    expect_everywhere("INCREX k PX 9223372036854775807", "GET k|TTL k|", "$1|1|:-1|");
}

#define RESTORE                                                                                    \
    "EVAL \"return redis.call('RESTORE', 'r', ARGV[1], redis.call('DUMP', KEYS[1]), unpack(ARGV, " \
    "2))\" 1 "

TEST(restore_keeps_the_exact_time)
{
    with_shard_expect(0, "SET k 1|HSET h f 1|", "+OK|:1|");
    with_shard_expect(0, RESTORE "k " FAR_MS " ABSTTL|EXPIRETIME r|", "+OK|:" FAR_S "|");
    with_shard_expect(0, RESTORE "h " FAR_MS " REPLACE|TTL r|", "+OK|:" FAR_S "|");
}

TEST(a_field_gets_the_last_time_of_fields)
{
    static const char *const commands[] = {
        "HEXPIRE h " FAR_S " FIELDS 1 f",   "HPEXPIRE h " FAR_MS " FIELDS 1 f",
        "HEXPIREAT h " FAR_S " FIELDS 1 f", "HPEXPIREAT h 70368744177664 NX FIELDS 1 f",
        "HGETEX h EX " FAR_S " FIELDS 1 f", "HSETEX h FXX pxat " FAR_MS " FIELDS 1 f 2"};
    with_shard_expect(0, "EVAL \"for i = 1, 100 do redis.call('HSET', 'h', i, i) end\" 0|", "$-1|");
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
        expect_everywhere(commands[i], "HPEXPIRETIME h FIELDS 1 f|", "*1|:70368744177663|");
    with_shard_expect(0, "HPEXPIREAT h 281474976710656 FIELDS 1 f|", "-ERR invalid expire time...");
    with_shard_expect(0, "HSETEX h PXAT 4102444800000 FIELDS 1 f " FAR_MS "|", ":1|");
    cr_assert_eq(with_shard.reads, 0, "a usual time needs no transaction");
}
