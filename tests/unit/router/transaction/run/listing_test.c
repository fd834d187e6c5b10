#include "router/transaction/run/listing.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(listing, name, with_shard_begin, with_shard_end)

TEST(a_walk_sees_the_writes_of_its_transaction)
{
    with_shard_expect(0, "MSET a 1 b 2|", "+OK|");
    with_shard_expect(0, "MULTI|DEL a b|SET c 3|KEYS *|DBSIZE|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*4|:2|+OK|*1|$1|c|:1|");
}

TEST(a_flush_takes_effect_with_the_other_writes)
{
    with_shard_expect(0, "MSET a 1 b 2|", "+OK|");
    with_shard_expect(0, "MULTI|FLUSHDB|SET b 3|EXEC|", "+OK|+QUEUED|+QUEUED|*2|+OK|+OK|");
    cr_assert_eq(with_shard.writes, 1);
    with_shard_expect(0, "MGET a b|", "*2|$-1|$1|3|");
}
