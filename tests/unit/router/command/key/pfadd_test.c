/* tests/cluster/router/hyperloglog tests the newest feature level. */
#include <criterion/criterion.h>

#include "tests/unit/router/with_shard.h"

static void expect_old_operations(const struct wire_request *request)
{
    cr_assert(wire_request_fits_level(request, 13));
}

Test(pfadd, runs_on_the_router_below_the_level_of_its_operation)
{
    with_shard_begin_code();
    with_shard.before_write = expect_old_operations;
    with_shard_expect(0, "PFADD k a b a|", ":1|");
    cr_assert_eq(with_shard.writes, 1);
    with_shard_expect(0, "PFADD k b|", ":0|");
    cr_assert_eq(with_shard.writes, 0);
    with_shard_expect(0, "MULTI|PFADD k c|PFADD other d|EXEC|", "+OK|+QUEUED|+QUEUED|*2|:1|:1|");
    with_shard_expect(0, "PFCOUNT k other|", ":4|");
    cr_assert_eq(with_shard.writes, 0);
    with_shard_end();
}
