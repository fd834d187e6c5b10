#include "router/transaction/blocking/pops.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(pops, name, with_shard_begin, with_shard_end)

TEST(a_woken_pop_takes_one_request)
{
    with_shard_expect(1, "BRPOP a b c 0|", "");
    cr_assert(with_shard.reads == 1 && with_shard.writes == 0);
    with_shard_expect(0, "LPUSH c x|", ":1|");
    cr_assert(with_shard.reads == 0 && with_shard.writes == 2);
    with_shard_expect(1, "", "*2|$1|c|$1|x|");
}

TEST(a_pop_from_a_busy_queue_takes_one_request)
{
    with_shard_expect(0, "ZADD k 1 a 2 b 3 c|", ":3|");
    with_shard_expect(1, "BZPOPMAX k 0|", "*3|$1|k|$1|c|$1|3|");
    with_shard_expect(1, "BZPOPMIN k 0|", "*3|$1|k|$1|a|$1|1|");
    cr_assert(with_shard.reads == 0 && with_shard.writes == 1);
}

/* The router still holds that `a` is absent, and that `b` is a list. */
TEST(a_pop_does_not_trust_what_the_router_has_heard)
{
    with_shard_expect(0, "RPUSH b 1 2 3|", ":3|");
    with_shard_expect(1, "BLPOP a b 0|", "*2|$1|b|$1|1|");
    with_shard.loses_wakes = true;
    with_shard_expect(0, "RPUSH a x|", ":1|");
    with_shard_expect(1, "BLPOP a b 0|", "*2|$1|a|$1|x|");
    with_shard_expect(0, "SET b string|", "+OK|");
    with_shard_expect(1, "BLPOP b 0|", "-WRONGTYPE...");
    with_shard_expect(0, "DEL b|RPUSH c y|", ":1|:1|");
    with_shard_expect(1, "BLPOP b c 0|", "*2|$1|c|$1|y|");
}

TEST(a_move_within_a_tag_runs_on_the_shard)
{
    with_shard_expect(0, "RPUSH {q}to z|", ":1|");
    with_shard_expect(1, "BLMOVE {q}from {q}to LEFT RIGHT 0|", "");
    with_shard_expect(2, "BRPOPLPUSH {q}from {q}to 0|", "");
    with_shard_expect(3, "BRPOPLPUSH {q}from {q}to 0|", "");
    with_shard_expect(0, "RPUSH {q}from a b|", ":2|");
    cr_assert_eq(with_shard.writes, 1 + 3);
    with_shard_expect(1, "", "$1|a|");
    with_shard_expect(2, "", "$1|b|");
    with_shard_expect(3, "", "");
    with_shard_expect(0, "LRANGE {q}to 0 -1|", "*3|$1|b|$1|z|$1|a|");
}

TEST(a_move_that_cannot_push_pops_nothing)
{
    with_shard_expect(0, "RPUSH {q}from a|SET {q}to string|", ":1|+OK|");
    with_shard_expect(1, "BLMOVE {q}from {q}to LEFT RIGHT 0|", "-WRONGTYPE...");
    with_shard_expect(0, "LLEN {q}from|GET {q}to|", ":1|$6|string|");
}

TEST(a_list_that_rotates_keeps_its_expiry)
{
    with_shard_expect(0, "RPUSH k a|EXPIRE k 100|", ":1|:1|");
    with_shard_expect(1, "BRPOPLPUSH k k 0|TTL k|", "$1|a|:100|");
}
