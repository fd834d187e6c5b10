#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/router/with_shard.h"

/* Client 3 only asks for INFO. */
static void info_has(const char *section, const char *part)
{
    char line[64];
    snprintf(line, sizeof(line), "INFO %s|", section);
    const char *text = with_shard_ask(3, line);
    cr_assert_not_null(strstr(text, part), "no %s in %s", part, text);
}

static void expect_lookups(const char *lines, unsigned hits, unsigned misses)
{
    char part[64];
    with_shard_expect(0, "CONFIG RESETSTAT|", "+OK|");
    (void)with_shard_ask(0, lines);
    snprintf(part, sizeof(part), "|keyspace_hits:%u|keyspace_misses:%u|", hits, misses);
    const char *text = with_shard_ask(3, "INFO stats|");
    cr_assert_not_null(strstr(text, part), "after %s: %s", lines, text);
}

Test(activity, hits_and_misses_are_keys_that_reads_find_or_not)
{
    with_shard_begin();
    expect_lookups("SET a 1|HSET h f v|INCR n|DEL n|", 0, 0);
    expect_lookups("GET a|GET x|GET y|", 1, 2);
    expect_lookups("MGET a x y|", 1, 2);
    expect_lookups("EXISTS a h x|TTL x|GETEX a|GETDEL x|", 3, 3);
    expect_lookups("GETBIT x 1|GETRANGE x 0 1|BITCOUNT x|STRLEN x|GETBIT a 1|", 0, 2);
    expect_lookups("HGET h f|HGET h other|HGET x f|", 2, 1);
    expect_lookups("HGETALL h|SUNION x y|", 1, 2);
    expect_lookups("MULTI|GET a|GET x|SET b 1|EXEC|", 1, 1);
    expect_lookups("EVAL \"redis.call('get','a') redis.call('hget','x','f')\" 0|", 1, 1);
    with_shard_end();
}

static void write_once(const struct wire_request *request)
{
    (void)request;
    with_shard.before_write = NULL;
    fixture_do_op(&with_shard.fixture, op_put("a", "2"));
}

Test(activity, a_script_that_runs_again_counts_once)
{
    with_shard_begin();
    with_shard_expect(0, "SET a 1|", "+OK|");
    with_shard.before_write = write_once;
    expect_lookups("EVAL \"redis.call('set','b',redis.call('get','a'))\" 0|", 1, 0);
    info_has("torc", "|transaction_conflicts:1|");
    info_has("commandstats", "|cmdstat_get:calls=1,");
    with_shard_end();
}

Test(activity, the_rate_follows_the_commands)
{
    with_shard_begin();
    for (int i = 0; i < 300; i++) {
        with_shard_expect(0, "PING|PING|", "+PONG|+PONG|");
        with_shard_wait(10);
    }
    const char *text = with_shard_ask(3, "INFO stats|");
    unsigned long rate = strtoul(strstr(text, "_ops_per_sec:") + strlen("_ops_per_sec:"), NULL, 10);
    cr_assert(rate >= 195 && rate <= 205, "%s", text);
    with_shard_wait(5000);
    info_has("stats", "|instantaneous_ops_per_sec:0|");
    with_shard_end();
}

Test(activity, the_shard_tells_how_many_keys_have_expired)
{
    with_shard_begin();
    with_shard_expect(0, "SET a 1 PX 5|SET b 1 PX 5|SET c 1|", "+OK|+OK|+OK|");
    with_shard_wait(10);
    with_shard_expect(0, "SET a 2|SET c 2|", "+OK|+OK|");
    info_has("all", "|expired_keys:1|");
    with_shard_expect(0, "CONFIG RESETSTAT|", "+OK|");
    with_shard_wait(1000);
    info_has("all", "|expired_keys:0|");
    with_shard_expect(0, "SET b 2|", "+OK|");
    with_shard_wait(1000);
    info_has("all", "|expired_keys:1|");
    with_shard_end();
}
