#include <criterion/criterion.h>

#include "tests/unit/router/with_shard.h"

/* A sum beyond a bound changes nothing, not even the expiry, unless it saturates. */
Test(increx, bounds_reject_or_saturate)
{
    with_shard_begin();
    with_shard_expect(0, "INCREX n BYINT 5 UBOUND 3|EXISTS n|", "*2|:0|:0|:0|");
    with_shard_expect(0, "INCREX n|INCREX n BYINT 5 UBOUND 3 EX 9|TTL n|",
                      "*2|:1|:1|*2|:1|:0|:-1|");
    with_shard_expect(0, "INCREX n BYINT 5 UBOUND 3 SATURATE|", "*2|:3|:2|");
    with_shard_expect(0, "INCREX n BYINT -9 LBOUND -1 SATURATE|", "*2|:-1|:-4|");
    with_shard_expect(0, "INCREX n BYFLOAT 0.1 LBOUND -0.9|", "*2|$4|-0.9|$3|0.1|");
    with_shard_expect(0, "INCREX n BYFLOAT 7 UBOUND -0 SATURATE|", "*2|$1|0|$3|0.9|");
    with_shard_end();
}

Test(increx, an_overflow_is_a_bound)
{
    with_shard_begin();
    with_shard_expect(0, "SET n 9223372036854775806|INCREX n BYINT 5|",
                      "+OK|*2|:9223372036854775806|:0|");
    with_shard_expect(0, "INCREX n BYINT 5 SATURATE|", "*2|:9223372036854775807|:1|");
    with_shard_expect(0, "INCREX n UBOUND -10 SATURATE|", "-ERR applied increment would overflow|");
    with_shard_expect(0, "SET n 9e4931|INCREX n BYFLOAT 9e4931 SATURATE|",
                      "+OK|-ERR applied increment would be Infinity|");
    with_shard_end();
}

/* With ENX the first command of a window sets its end. */
Test(increx, the_expiry_follows_the_options)
{
    with_shard_begin();
    with_shard_expect(0, "INCREX n EX 100 ENX|INCREX n EX 500 ENX|INCREX n|TTL n|",
                      "*2|:1|:1|*2|:2|:1|*2|:3|:1|:100|");
    with_shard_expect(0, "INCREX n PERSIST|TTL n|", "*2|:4|:1|:-1|");
    with_shard_expect(0, "INCREX n PXAT 1|EXISTS n|", "*2|:5|:1|:0|");
    with_shard_expect(0, "MULTI|SET m 1|INCREX m EX 100|TTL m|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|*3|+OK|*2|:2|:1|:100|");
    with_shard_expect(0, "INCREX n ENX|", "-ERR ENX flag requires an expiration|");
    with_shard_expect(0, "INCREX n LBOUND 2 UBOUND 1|",
                      "-ERR LBOUND can't be greater than UBOUND|");
    with_shard_end();
}
