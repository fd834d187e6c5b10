#include "router/cache/tracking.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define INVALID(key) ">2|$10|invalidate|*1|$1|" key "|"
#define INVALID_ALL  ">2|$10|invalidate|_|"

static void begin(void)
{
    with_shard_begin();
    with_shard_expect(1, "HELLO 3|", "%7...");
}

#define TEST(name) TEST_BODY(tracking, name, begin, with_shard_end)

TEST(a_read_earns_one_invalidation)
{
    with_shard_expect(1, "CLIENT TRACKING ON|GET k|", "+OK|_|");
    with_shard_write(op_put("k", "1"));
    with_shard_write(op_put("k", "2"));
    with_shard_expect(1, "", INVALID("k"));
}

#define OVERLAPS(prefix, which, other)                                                             \
    "-ERR Prefix '" prefix "' overlaps with " which " prefix '" other "'. ..."

TEST(the_error_names_the_first_given_prefix_that_overlaps)
{
    with_shard_expect(1, "CLIENT TRACKING ON BCAST PREFIX mn PREFIX b PREFIX mo|", "+OK|");
    with_shard_expect(1, "CLIENT TRACKING ON BCAST PREFIX x PREFIX mop PREFIX a PREFIX ab|",
                      OVERLAPS("mop", "an existing", "mo"));
    with_shard_expect(1, "CLIENT TRACKING ON BCAST PREFIX x PREFIX m|",
                      OVERLAPS("m", "an existing", "mn"));
    with_shard_expect(1, "CLIENT TRACKING ON BCAST PREFIX x PREFIX ac PREFIX ab PREFIX a|",
                      OVERLAPS("ac", "another provided", "a"));
    with_shard_expect(1, "CLIENT TRACKING ON BCAST PREFIX x PREFIX x|",
                      OVERLAPS("x", "another provided", "x"));
    with_shard_expect(1, "CLIENT TRACKING ON BCAST PREFIX mp PREFIX a|", "+OK|");
}

TEST(noloop_hides_only_own_writes)
{
    with_shard_expect(1, "CLIENT TRACKING ON BCAST PREFIX k NOLOOP|SET k 1|", "+OK|+OK|");
    with_shard_expect(0, "SET other 1|SET k 2|", "+OK|+OK|");
    with_shard_expect(1, "", INVALID("k"));
}

TEST(multi_can_opt_in_but_not_begin_tracking)
{
    with_shard_expect(1, "MULTI|CLIENT TRACKING ON|EXEC|",
                      "+OK|+QUEUED|*1|-ERR CLIENT TRACKING ON must...");
    with_shard_expect(1, "CLIENT TRACKING ON OPTIN|MULTI|CLIENT CACHING YES|GET k|EXEC|",
                      "+OK|+OK|+QUEUED|+QUEUED|*2|+OK|_|");
    with_shard_write(op_put("k", "1"));
    with_shard_expect(1, "", INVALID("k"));
}

TEST(a_read_in_flight_is_named_before_all_is_forgotten)
{
    with_shard_expect(1, "CLIENT TRACKING ON|", "+OK|");
    with_shard.holds_answers = true;
    with_shard_expect(1, "GET k|", "");
    with_shard_wait(900);
    router_tracking_forget(with_shard.router);
    with_shard_expect(1, "PING|", INVALID("k") ">2|$10|invalidate|_|");
}

/* The reply to a later command may take seconds, and the client must not keep the old value meanwhile. */
TEST(an_invalidation_follows_each_reply_that_it_has_overtaken)
{
    with_shard_expect(1, "CLIENT TRACKING ON|", "+OK|");
    with_shard.holds_answers = with_shard.reports_overtake = true;
    with_shard_expect(1, "GET i|GET k|GET j|", "");
    with_shard_write(op_put("k", "1"));
    with_shard.holds_answers = false;
    with_shard_expect(1, "", INVALID("k") "_|_|" INVALID("k") "_|" INVALID("k"));
}

TEST(a_null_invalidation_follows_each_read_in_flight)
{
    with_shard_expect(1, "CLIENT TRACKING ON BCAST|", "+OK|");
    with_shard.holds_answers = true;
    with_shard_expect(1, "GET k|GET j|", "");
    router_tracking_forget(with_shard.router);
    with_shard.holds_answers = false;
    with_shard_expect(1, "", INVALID_ALL "_|" INVALID_ALL "_|" INVALID_ALL);
}

TEST(clients_forget_when_the_router_stops)
{
    with_shard_expect(1, "CLIENT TRACKING ON|GET k|", "+OK|_|");
    router_drain(with_shard.router, 1000 /* finish_ms */);
    with_shard_expect(1, "", ">2|$10|invalidate|_|");
}

TEST(the_oldest_key_goes_past_the_limit)
{
    with_shard_expect(1, "CLIENT TRACKING ON|MGET a b c|", "+OK|*3|_|_|_|");
    with_shard_expect(2, "CLIENT TRACKING ON|GET d|", "+OK|$-1|");
    with_shard_expect(1, "", INVALID("a"));
}

/* The script's key is read ahead. Its change is reported before the script calls GET. */
TEST(a_script_tracks_a_key_from_its_read_on)
{
    const char *lines = "EVAL_RO \"return redis.call('GET', KEYS[1])\" 1 k|";
    with_shard_expect(0, lines, "$-1|");
    with_shard_expect(1, "CLIENT TRACKING ON|", "+OK|");
    with_shard_send(1, lines);
    while (with_shard.reads == 0)
        with_shard_turn();
    with_shard_write(op_put("k", "1"));
    with_shard_expect(1, "", "_|" INVALID("k") "...");
}

/* After a null invalidation, that library would store the replies that it has received but not handled yet. */
TEST(node_redis_gets_the_names_in_place_of_a_null_invalidation)
{
    with_shard_expect(1, "CLIENT SETINFO LIB-NAME node-redis(tag)|CLIENT TRACKING ON|GET k|GET j|",
                      "+OK|+OK|_|_|");
    router_tracking_forget(with_shard.router);
    with_shard_expect(1, "PING|", ">2|$10|invalidate|*2|$1|k|$1|j|+PONG|");
    with_shard_write(op_put("k", "1"));
    with_shard_expect(1, "PING|", "+PONG|");

    with_shard.holds_answers = true;
    with_shard_expect(1, "GET i|", "");
    router_tracking_forget(with_shard.router);
    with_shard.holds_answers = false;
    with_shard_expect(1, "", INVALID("i") "_|" INVALID("i"));
}
