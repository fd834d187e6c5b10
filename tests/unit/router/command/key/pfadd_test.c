#include <criterion/criterion.h>

#include "tests/unit/router/with_shard.h"

Test(pfadd, runs_on_the_shard_without_a_read)
{
    with_shard_begin();
    with_shard_expect(0, "PFADD k a b a|", ":1|");
    cr_assert(with_shard.reads == 0 && with_shard.writes == 1);
    with_shard_expect(0, "PFADD k b|", ":0|");
    with_shard_expect(0, "MULTI|PFADD k c|PFADD other d|EXEC|", "+OK|+QUEUED|+QUEUED|*2|:1|:1|");
    cr_assert(with_shard.reads == 0 && with_shard.writes == 1);
    with_shard_expect(0, "PFCOUNT k other|", ":4|");
    cr_assert_eq(with_shard.writes, 0);
    with_shard_end();
}
