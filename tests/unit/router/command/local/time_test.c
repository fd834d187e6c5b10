#include <stdio.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define SECONDS "EVAL \"return redis.call('time')[1]\" 0|"

static void set_up(void)
{
    with_shard_begin();
    with_shard.hides_code = true;
    with_shard.wall_ahead_ms = 300000;
}

#define TEST(name) TEST_BODY(time, name, set_up, with_shard_end)

static unsigned long long shard_ms(void)
{
    return base_hlc_to_ms(with_shard.fixture.stamp);
}

static void expect_seconds(const char *lines)
{
    char seconds[32];
    snprintf(seconds, sizeof(seconds), "%llu|", shard_ms() / 1000);
    const char *reply = with_shard_ask(0, lines);
    cr_assert_not_null(strstr(reply, seconds), "%s: %s", lines, reply);
}

/* Each is the first command of a new router, and comes again after the wall clock has jumped. */
TEST(no_route_tells_the_wall_clock)
{
    static const char *const routes[] = {"TIME|", "LASTSAVE|", "MULTI|TIME|EXEC|", SECONDS};
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        with_shard_restart();
        expect_seconds(routes[i]);
        with_shard.wall_ahead_ms = -with_shard.wall_ahead_ms;
        with_shard_wait(10500);
        expect_seconds(routes[i]);
    }
}

TEST(only_a_router_without_recent_answers_reads_for_the_time)
{
    expect_seconds("TIME|");
    cr_assert_eq(with_shard.reads, 1);
    with_shard_wait(900);
    expect_seconds("TIME|" SECONDS);
    cr_assert_eq(with_shard.reads, 0);
    with_shard_wait(2000);
    expect_seconds("EVAL \"return redis.call('time')[1]\" 1 k|");
    cr_assert_eq(with_shard.reads, 1);
}

TEST(without_the_time_a_script_has_no_effect)
{
    with_shard.lacks_time = true;
    with_shard_expect(0, "TIME|", "-ERR no leader tells this router the time...");
    with_shard_wait(2000);
    with_shard_expect(0, "EVAL \"redis.call('set', 'k', 1) redis.pcall('time')\" 0|",
                      "-ERR refused...");
    with_shard_expect(0, "EXISTS k|", ":0|");
    with_shard.lacks_time = false;
    expect_seconds("TIME|");
}

/* The script need not read a key that it overwrites. */
TEST(the_id_of_a_stream_entry_has_the_clock_of_its_shard)
{
    char id[32];
    snprintf(id, sizeof(id), "|%llu-0|", shard_ms());
    const char *reply = with_shard_ask(0, "EVAL \"redis.call('set', 's', 1) redis.call('del', 's') "
                                          "return redis.call('xadd', 's', '*', 'f', 'v')\" 0|");
    cr_assert_not_null(strstr(reply, id), "%s", reply);
}
