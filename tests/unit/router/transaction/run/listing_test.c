#include "router/transaction/run/listing.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name)           TEST_BODY(listing, name, with_shard_begin, with_shard_end)
#define TEST_WITH_CODE(name) TEST_BODY(listing, name, with_shard_begin_code, with_shard_end)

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

TEST_WITH_CODE(a_script_that_the_transaction_has_loaded_is_no_key)
{
    with_shard_expect(0, "MULTI|SCRIPT LOAD \"return 1\"|DBSIZE|KEYS *|RANDOMKEY|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|"
                      "*4|$40|e0e1f9fabfc9d4800c877a703b823ac0578ff8db|:0|*0|$-1|");
}

/* One row holds all libraries, so a flush of that row would delete the older ones too. */
TEST_WITH_CODE(a_flush_keeps_the_functions_that_the_transaction_has_changed)
{
    with_shard_send(0, "MULTI|FUNCTION LOAD \"#!lua name=l\\nredis.register_function('f', "
                       "function() return 7 end)\"|FLUSHALL|EXEC|");
    for (int i = 0; i < 2; i++)
        with_shard_wait(125);
    with_shard_expect(0, "", "+OK|+QUEUED|+QUEUED|*2|$1|l|+OK|");
    with_shard_expect(0, "FCALL f 0|", ":7|");
}
