#include <criterion/criterion.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/routed.h"

/* The first round reads shard 2 before the write has arrived there, and shard 1 after its commit. */
TEST_BODY(split_read, sees_no_half_of_a_transaction, routed_begin_apart, routed_end)
{
    trio_isolate(routed.trio, 2, true);
    routed_send(0, "MSET $3 1 $1 1 $2 1");
    routed_run(FAULT_MS / 2);
    routed_send(1, "MGET $1 $2");
    routed_run(FAULT_MS);
    trio_isolate(routed.trio, 2, false);
    EXPECT_REPLY(0, "+OK\r\n");
    cr_assert_str_eq(routed_await(1), "*2\r\n$1\r\n1\r\n$1\r\n1\r\n", "MGET has seen half of MSET");
}
