#include "router/cache/feed.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define FORGET ">2|$10|invalidate|_|"

static void begin(void)
{
    with_shard_begin();
    with_shard_expect(1, "HELLO 3|", "%7...");
    with_shard_expect(1, "CLIENT TRACKING ON|GET k|", "+OK|_|");
}

#define TEST(name) TEST_BODY(feed, name, begin, with_shard_end)

TEST(an_unbroken_chain_disturbs_nobody)
{
    for (int i = 0; i < 20; i++) {
        with_shard_write(op_put("other", "1"));
        with_shard_wait(WIRE_CHANGES_RENEW_MS);
    }
    with_shard_expect(1, "", "");
}

TEST(the_next_report_shows_a_gap)
{
    with_shard.loses_reports = true;
    with_shard_write(op_put("k", "1"));
    with_shard.loses_reports = false;
    with_shard_write(op_put("other", "1"));
    with_shard_expect(1, "", FORGET);
}

TEST(a_renewal_shows_that_the_last_report_was_lost)
{
    with_shard.loses_reports = true;
    with_shard_write(op_put("k", "1"));
    with_shard_expect(1, "", "");
    with_shard_wait(WIRE_CHANGES_RENEW_MS);
    with_shard_expect(1, "", FORGET);
}

TEST(clients_forget_when_a_shard_is_silent)
{
    with_shard.holds_answers = true;
    with_shard_wait(ROUTER_FEED_SILENCE_US / 1000 - 1);
    with_shard_expect(1, "", "");
    with_shard_wait(1);
    with_shard_expect(1, "", FORGET);
}
