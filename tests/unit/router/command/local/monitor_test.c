#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "router/command/local/monitor.h"
#include "tests/unit/router/with_shard.h"

enum { MONITOR = 3 };

static void begin(void)
{
    with_shard_begin();
    with_shard_expect(MONITOR, "MONITOR|", "+OK|");
}

/* Compares the monitor's lines without their times and addresses: `0 "GET" "a"|0 lua "PING"|`. */
static void expect_shown(const char *lines, const char *shown)
{
    char got[2048] = "";
    (void)with_shard_ask(0, lines);
    for (const char *at = with_shard_ask(MONITOR, ""); *at != '\0'; at = strchr(at, '|') + 1) {
        const char *source = strchr(at, '[') + 1, *words = strstr(source, "] ") + 1;
        cr_assert_eq(*at, '+');
        size_t size = strlen(got);
        snprintf(got + size, sizeof(got) - size, "%.*s%.*s",
                 strncmp(source + 1, " lua]", 5) == 0 ? 5 : 1, source, (int)strcspn(words, "|") + 1,
                 words);
    }
    cr_assert_str_eq(got, shown, "to %s: %s", lines, got);
}

Test(monitor, shows_commands_alone_in_multi_and_in_scripts)
{
    begin();
    expect_shown("SET a \"x\\r\\n\\\"\\xff\"|", "0 \"SET\" \"a\" \"x\\r\\n\\\"\\xff\"|");
    expect_shown("MULTI|GET a|DISCARD|", "0 \"MULTI\"|0 \"DISCARD\"|");
    expect_shown("MULTI|SELECT 1|GET a|EXEC|",
                 "0 \"MULTI\"|0 \"SELECT\" \"1\"|1 \"GET\" \"a\"|0 \"EXEC\"|");
    expect_shown("EVAL redis.call(ARGV[1],ARGV[2]) 0 get b|",
                 "1 \"EVAL\" \"redis.call(ARGV[1],ARGV[2])\" \"0\" \"get\" \"b\"|"
                 "1 lua \"get\" \"b\"|");
    with_shard_end();
}

Test(monitor, shows_no_secrets)
{
    begin();
    expect_shown("AUTH secret|HELLO 2 AUHT secret|",
                 "0 \"AUTH\" \"(redacted)\"|"
                 "0 \"HELLO\" \"(redacted)\" \"(redacted)\" \"(redacted)\"|");
    expect_shown("MULTI|AUTH secret|CONFIG SET masterauth secret|EXEC|",
                 "0 \"MULTI\"|0 \"AUTH\" \"(redacted)\"|0 \"EXEC\"|");
    expect_shown("AUHT secret|MIGRATE h 1 k 0 1 AUTH secret|CONFIG SET masterauth secret|"
                 "ACL SETUSER u >secret|",
                 "");
    with_shard_end();
}

static void write_once(const struct wire_request *request)
{
    (void)request;
    with_shard.before_write = NULL;
    fixture_do_op(&with_shard.fixture, op_put("a", "2"));
}

Test(monitor, shows_only_the_last_run_of_a_script)
{
    begin();
    with_shard_expect(0, "SET a 1|", "+OK|");
    with_shard.before_write = write_once;
    (void)with_shard_ask(0, "EVAL \"redis.call('set','b',redis.call('get','a'))\" 0|");
    const char *lines = with_shard_ask(MONITOR, "");
    cr_assert_not_null(strstr(lines, "\"set\" \"b\" \"2\""), "%s", lines);
    cr_assert_null(strstr(lines, "\"set\" \"b\" \"1\""), "%s", lines);
    with_shard_end();
}

Test(monitor, cuts_long_words_and_long_scripts)
{
    begin();
    (void)with_shard_ask(0, "EVAL \"for i=1,500 do redis.call('echo',('x'):rep(2000)) end\" 0|");
    const char *lines = with_shard_ask(MONITOR, "");
    cr_assert_not_null(strstr(lines, "x... (976 more bytes)\"|"));
    cr_assert_not_null(strstr(lines, "further commands are not shown"));
    cr_assert_lt(strlen(lines), 70000);
    with_shard_end();
}

Test(monitor, a_monitor_that_reads_nothing_is_closed)
{
    with_shard_begin();
    with_shard_add_silent_client("MONITOR|");
    with_shard_send(1, "CLIENT REPLY OFF|");
    cr_assert(router_is_monitored(with_shard.router));
    with_shard.router->config.client_output_max = 1000;
    for (int i = 0; i < 100; i++) /* All in one turn, so nothing is written meanwhile. */
        with_shard_send(1, "PING|");
    with_shard_expect(0, "PING|", "+PONG|");
    cr_assert_not(router_is_monitored(with_shard.router));
    with_shard_end();
}

Test(monitor, ends_with_reset_and_does_not_begin_in_multi)
{
    begin();
    cr_assert_not_null(strstr(with_shard_ask(0, "CLIENT INFO|"), " flags=N "));
    cr_assert_not_null(strstr(with_shard_ask(MONITOR, "CLIENT INFO|"), " flags=O "));
    with_shard_expect(MONITOR, "RESET|", "+RESET|");
    with_shard_expect(MONITOR, "MULTI|MONITOR|EXEC|", "+OK|+QUEUED|*1|-ERR MONITOR is not...");
    expect_shown("PING|", "");
    with_shard_expect(MONITOR, "GET a|MONITOR|", "$-1|+OK|");
    with_shard_end();
}
