#include "router/transaction/commit/key_by_key.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

/* The operations of three keys do not fit into one request. */
static void set_up(void)
{
    with_shard_begin();
    with_shard.router->config.transaction_size_max = 2 * WIRE_OP_HEADER_SIZE;
}

#define TEST(name) TEST_BODY(key_by_key, name, set_up, with_shard_end)

TEST(a_command_that_is_too_large_has_a_request_for_each_key)
{
    with_shard_expect(0, "MSET a 1 b 2 c 3|GET c|", "+OK|$1|3|");
    cr_assert_eq(with_shard.writes, 3);
    with_shard_expect(0, "DEL a b none|", ":2|");
    cr_assert_eq(with_shard.writes, 3);
}

TEST(a_command_with_a_condition_stays_whole)
{
    with_shard_expect(0, "MSETNX a 1 b 2 c 3|", "-ERR refused: the transaction is too large...");
    cr_assert_eq(with_shard.writes, 0);
}
