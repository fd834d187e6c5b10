#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "router/connection/connection.h"
#include "tests/unit/router/with_shard.h"

/* Client 3 only asks for INFO. */
static void info_has(const char *section, const char *part)
{
    char line[64];
    snprintf(line, sizeof(line), "INFO %s|", section);
    const char *text = with_shard_ask(3, line);
    cr_assert_not_null(strstr(text, part), "no %s in %s", part, text);
}

Test(info_commands, commands_and_errors_are_counted_by_name)
{
    with_shard_begin();
    (void)with_shard_ask(0, "SET a x|INCR a|HGET a f|GET|NOSUCH|SELECT 99|");
    (void)with_shard_ask(0, "MULTI|INCR a|SELECT 99|GET a|EXEC|");
    info_has("commandstats", "|cmdstat_get:calls=1,usec=0,usec_per_call=0.00,rejected_calls=1,"
                             "failed_calls=0|");
    info_has("commandstats", "rejected_calls=0,failed_calls=1|cmdstat_incr:calls=2,");
    info_has("commandstats", "rejected_calls=0,failed_calls=2|cmdstat_info:");
    info_has("commandstats", "rejected_calls=0,failed_calls=2|cmdstat_set:");
    info_has("errorstats", "|errorstat_ERR:count=6|errorstat_WRONGTYPE:count=1|");
    info_has("stats", "|total_error_replies:7|");
    cr_assert_null(strstr(with_shard_ask(3, "INFO|"), "cmdstat_"));
    cr_assert_null(strstr(with_shard_ask(3, "INFO latencystats|"), "usec_get"));

    with_shard_expect(0, "CONFIG RESETSTAT|", "+OK|");
    const char *text = with_shard_ask(3, "INFO all|");
    cr_assert_not_null(strstr(text, "cmdstat_config|resetstat:calls=1,"), "%s", text);
    cr_assert(strstr(text, "errorstat_") == NULL && strstr(text, "_incr:") == NULL, "%s", text);
    with_shard_end();
}

Test(info_commands, the_commands_of_scripts_count)
{
    with_shard_begin();
    with_shard_expect(0,
                      "EVAL \"redis.call('set','a','x') for i=1,3 do redis.pcall('incr','a') end "
                      "redis.call('incr','b') redis.pcall('incr')\" 0|",
                      "$-1|");
    info_has("commandstats",
             "|cmdstat_incr:calls=4,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=3|");
    cr_assert_null(strstr(with_shard_ask(3, "INFO latencystats|"), "usec_incr"));
    with_shard_end();
}

static void expect_version(const char *text, unsigned number)
{
    char part[64];
    snprintf(part, sizeof(part), "|redis_version:%s|", text);
    info_has("server", part);
    cr_assert_not_null(strstr(with_shard_ask(0, "HELLO|"), text));
    snprintf(part, sizeof(part), "*2|$%zu|%s|:%u|", strlen(text), text, number);
    with_shard_expect(0, "EVAL \"return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM}\" 0|", part);
}

/* The interpreter that has run a script before the change does not keep the old version. */
Test(info_commands, the_version_follows_the_setting)
{
    with_shard_begin();
    expect_version("8.6.0", 0x080600);
    with_shard.router->config.redis_version = "7.4.12";
    expect_version("7.4.12", 0x07040c);
    with_shard.router->config.redis_version = "";
    expect_version("8.6.0", 0x080600);
    with_shard_end();
}

Test(info_commands, blocking_commands_return_at_once_in_scripts)
{
    with_shard_begin();
    with_shard_expect(0, "EVAL \"return redis.call('blpop', 'l', 0)\" 0|", "$-1|");
    with_shard_expect(0, "RPUSH l a|EVAL \"return redis.call('blpop', 'l', 0)\" 0|",
                      ":1|*2|$1|l|$1|a|");
    with_shard_end();
}

Test(info_commands, times_include_the_wait_for_the_shard)
{
    with_shard_begin();
    with_shard.holds_answers = true;
    with_shard_expect(0, "GET a|", "");
    with_shard_wait(3);
    with_shard.holds_answers = false;
    with_shard_expect(0, "", "$-1|");
    info_has("commandstats", "|cmdstat_get:calls=1,usec=3000,usec_per_call=3000.00,");
    info_has("latencystats", "|latency_percentiles_usec_get:p50=3170.000,p99=4205.");
    with_shard_end();
}
