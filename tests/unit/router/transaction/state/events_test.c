/* tests/cluster/router/caches/notifications.py compares the events of all commands with those of Redis. */
#include "router/transaction/state/events.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define EVENT(size, name) "*3|$7|message|$16|__keyspace@0__:k|$" #size "|" name "|"

static void begin(void)
{
    with_shard_begin_events("Kglx");
    with_shard_expect(1, "SUBSCRIBE __keyspace@0__:k|", "*3...");
}

#define TEST(name) TEST_BODY(events, name, begin, with_shard_end)

TEST(the_last_pop_deletes_the_key)
{
    with_shard_expect(0, "RPUSH k a|LPOP k|LPOP k|", ":1|$1|a|$-1|");
    with_shard_expect(1, "", EVENT(5, "rpush") EVENT(4, "lpop") EVENT(3, "del"));
}

TEST(a_transaction_that_fails_has_no_events)
{
    with_shard_expect(0, "WATCH w|", "+OK|");
    with_shard_write(op_put("w", "1"));
    with_shard_expect(0, "MULTI|RPUSH k a|EXEC|", "+OK|+QUEUED|*-1|");
    with_shard_expect(1, "", "");
}

/* From level 24 on the node publishes this event (tests/unit/shard/leader/expiries_test.c). */
Test(events, a_write_over_an_expired_key_reports_the_expiry, .fini = with_shard_end)
{
    with_shard_begin_reported_events("Kx");
    with_shard_expect(1, "SUBSCRIBE __keyspace@0__:k|", "*3...");
    with_shard_write(op_put_for("k", "1", 10));
    with_shard_wait(20);
    with_shard_write(op_add("k", 1));
    with_shard_expect(1, "", EVENT(7, "expired"));
}
