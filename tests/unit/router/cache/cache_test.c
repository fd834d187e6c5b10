#include "router/cache/cache.h"

#include <stdio.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

static void begin(void)
{
    with_shard_begin();
    with_shard_expect(1, "CLIENT READCACHE 100|GET none|", "+OK|$-1|");
    with_shard_expect(2, "CLIENT READCACHE 100|", "+OK|");
    with_shard_write(op_put("k", "1"));
    with_shard_wait(0);
}

/* Takes small steps with reads, so that the router keeps its subscription. */
static void pass_the_bound(void)
{
    for (int i = 0; i < 10; i++) {
        with_shard_wait(20);
        with_shard_expect(1, "GET none|", "$-1|");
    }
}

#define TEST(name) TEST_BODY(cache, name, begin, with_shard_end)

TEST(an_unchanged_key_is_read_once)
{
    with_shard_expect(1, "GET k|", "$1|1|");
    with_shard_send(1, "");
    for (int i = 0; i < 100; i++) {
        with_shard_wait(20);
        with_shard_expect(1, "GET k|", "$1|1|");
        cr_assert_eq(with_shard.reads, 0);
    }
    with_shard_expect(0, "GET k|", "$1|1|");
    cr_assert_eq(with_shard.reads, 1);
}

TEST(a_lost_report_costs_no_more_than_the_bound)
{
    with_shard_expect(1, "GET k|", "$1|1|");
    with_shard.loses_reports = true;
    with_shard_write(op_put("k", "2"));
    with_shard_expect(1, "GET k|", "$1|1|");
    with_shard_wait(101);
    with_shard_expect(1, "GET k|", "$1|2|");
}

TEST(an_own_write_needs_no_report)
{
    with_shard.loses_reports = true;
    with_shard_expect(1, "GET k|INCR k|GET k|", "$1|1|:2|$1|2|");
}

TEST(a_read_joins_only_a_miss_within_its_bound)
{
    with_shard.holds_answers = true;
    with_shard_expect(1, "GET k|", "");
    with_shard_expect(2, "GET k|", "");
    cr_assert_eq(with_shard.reads, 0);
    with_shard_write(op_put("k", "2"));
    with_shard_wait(101);
    with_shard_expect(3, "CLIENT READCACHE 100|GET k|", "+OK|");
    with_shard.holds_answers = false;
    with_shard_expect(2, "", "$1|1|");
    with_shard_expect(3, "", "$1|2|");
}

/* No further report would remove the old value. */
TEST(an_answer_that_a_report_has_overtaken_is_not_kept)
{
    with_shard.holds_answers = with_shard.reports_overtake = true;
    with_shard_expect(1, "GET k|", "");
    with_shard_write(op_put("k", "2"));
    with_shard.holds_answers = false;
    with_shard_expect(1, "", "$1|1|");
    pass_the_bound();
    with_shard_expect(2, "GET k|", "$1|2|");
}

TEST(the_answer_of_a_follower_that_is_behind_the_reports_is_not_used)
{
    static struct fixture follower;
    fixture_init(&follower);
    fixture_do_op(&follower, op_put("k", "1"));
    with_shard.follower = &follower;
    with_shard_wait(20);
    with_shard_write(op_put("k", "2"));
    pass_the_bound();
    with_shard_expect(1, "GET k|", "$1|2|");
    fixture_fini(&follower);
}

/* The second answer is of a linearizable read. */
TEST(a_key_that_expires_soon_is_read_twice)
{
    with_shard_write(op_put_for("soon", "1", 5000));
    with_shard_write(op_put_for("late", "1", 50000));
    with_shard_wait(60);
    with_shard_expect(1, "GET k|", "$1|1|");
    with_shard_expect(1, "GET late|", "$1|1|");
    cr_assert_eq(with_shard.reads, 1);
    with_shard_expect(1, "GET soon|", "$1|1|");
    cr_assert_eq(with_shard.reads, 2);
    with_shard.loses_reports = true;
    with_shard_wait(5000);
    with_shard_write(op_put("moves the clock", "1"));
    with_shard_expect(1, "GET soon|TTL late|", "$-1|:45|");
}

TEST(only_a_key_that_was_read_again_is_prefetched)
{
    with_shard_expect(1, "GET k|GET k|GET once|", "$1|1|$1|1|$-1|");
    with_shard_write(op_put("k", "2"));
    with_shard_write(op_put("once", "1"));
    with_shard_expect(1, "", "");
    cr_assert_eq(with_shard.reads, 1);
    with_shard_expect(1, "GET k|", "$1|2|");
    cr_assert_eq(with_shard.reads, 0);
}

TEST(a_hot_key_outlives_a_scan_and_an_unused_cache_is_freed)
{
    for (int i = 0; i < 100; i++) {
        char lines[32];
        snprintf(lines, sizeof(lines), "GET k|GET cold%d|", i);
        with_shard_expect(1, lines, "$1|1|$-1|");
        cr_assert(i == 0 || with_shard.reads == 1);
        cr_assert_leq(router_cache_size(with_shard.router->cache), WITH_SHARD_CACHE_SIZE);
    }
    with_shard_wait(60000);
    cr_assert_eq(router_cache_size(with_shard.router->cache), 0);
}
