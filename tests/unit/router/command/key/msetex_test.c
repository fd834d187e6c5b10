#include <criterion/criterion.h>

#include "tests/unit/router/with_shard.h"

/* NX and XX hold for all keys together, also inside MULTI. */
Test(msetex, all_keys_or_none_are_written)
{
    with_shard_begin();
    with_shard_expect(0, "MSETEX 1 a 1 EX 100|MSETEX 2 a 2 b 2 NX|MSETEX 2 a 2 b 2 XX|",
                      ":1|:0|:0|");
    with_shard_expect(0, "MGET a b|MSETEX 2 a 3 b 3 KEEPTTL|", "*2|$1|1|$-1|:1|");
    with_shard_expect(0, "TTL a|TTL b|MSETEX 2 a 4 b 4 XX EX 50|TTL b|", ":100|:-1|:1|:50|");
    with_shard_expect(0, "MULTI|MSETEX 2 a 5 c 5 XX|MSETEX 1 c 6 NX|GET a|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|*3|:0|:1|$1|4|");
    with_shard_expect(0, "COMMAND GETKEYS MSETEX 2 a b c d NX|", "*2|$1|a|$1|c|");
    with_shard_expect(0, "MSETEX 2 a b c|", "-ERR wrong number of key-value pairs|");
    with_shard_expect(0, "MSETEX 0 a b|MSETEX 1 a b GET|",
                      "-ERR invalid numkeys value|-ERR syntax error|");
    with_shard_end();
}

/* The event follows the option, and not a value that looks like one. */
Test(msetex, each_key_has_the_event_expire)
{
    with_shard_begin_events("Eg");
    with_shard_expect(1, "SUBSCRIBE __keyevent@0__:expire|", "*3...");
    with_shard_expect(0, "MSETEX 2 a keepttl b 2 EX 100|MSETEX 1 a 1 KEEPTTL|", ":1|:1|");
    with_shard_expect(1, "",
                      "*3|$7|message|$21|__keyevent@0__:expire|$1|a|"
                      "*3|$7|message|$21|__keyevent@0__:expire|$1|b|");
    with_shard_end();
}
