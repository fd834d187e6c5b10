/* Receipts store the popped elements, and put them back as they were. */
#include "router/transaction/receipts/steps.h"

#include <stdio.h>

#include "shard/machine/expiry/purge.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

static void begin(void)
{
    with_shard_begin_receipts("");
}

/* The data space is empty once all keys are deleted, so no step has left a row. */
static void end(void)
{
    with_shard_wait(3000);
    with_shard_expect(0, "FLUSHALL|", "+OK|");
    for (uint8_t purge[256]; shard_purge_is_due(with_shard.fixture.machine);) {
        fixture_request_encoded(&with_shard.fixture,
                                base_bytes_of(purge, shard_purge_write(purge, sizeof(purge))));
        fixture_apply(&with_shard.fixture);
        fixture_write(&with_shard.fixture);
    }
    cr_assert_eq(fixture_space_count(&with_shard.fixture, 'd'), 0);
    with_shard_end();
}

#define TEST(name) TEST_BODY(steps, name, begin, end)

static void crash(void)
{
    with_shard_restart();
    for (int i = 0; i < 9; i++)
        with_shard_wait(1000);
}

TEST(elements_go_back_to_their_end_in_their_order)
{
    static const char *const pops[] = {
        "BLPOP none k 0|",
        "BRPOP k 0|",
        "BLMPOP 0 2 none k LEFT|",
        "BLMPOP 0 2 left k RIGHT|",
        "BLMPOP 0 2 k right left COUNT 2|",
        "BLMPOP 0 1 k RIGHT COUNT 2|",
        "BLMPOP 0 1 k RIGHT COUNT 9|",
        "BLMPOP 0 3 left none k RIGHT|",
    };
    with_shard_expect(0, "RPUSH k a b c|", ":3|");
    for (size_t i = 0; i < sizeof(pops) / sizeof(pops[0]); i++) {
        with_shard_expect(1, pops[i], "*2|$1|k|...");
        crash();
        with_shard_expect(0, "LRANGE k 0 -1|", "*3|$1|a|$1|b|$1|c|");
    }
}

TEST(members_go_back_with_their_exact_scores)
{
    static const char *const pops[] = {"BZPOPMIN k 0|", "BZPOPMAX k 0|",
                                       "BZMPOP 0 1 k MIN COUNT 9|"};
    char before[256];
    with_shard_expect(0, "ZADD k -inf a 0x1p-1074 b 0.1 c 1e300 d|", ":4|");
    (void)snprintf(before, sizeof(before), "%s", with_shard_ask(0, "ZRANGE k 0 -1 WITHSCORES|"));
    for (size_t i = 0; i < sizeof(pops) / sizeof(pops[0]); i++) {
        with_shard_expect(1, pops[i], "*...");
        crash();
        with_shard_expect(0, "ZRANGE k 0 -1 WITHSCORES|", before);
    }
    cr_assert_eq(with_shard.router->stats.elements_returned, 4);
}

TEST(a_member_that_was_added_again_keeps_its_new_score)
{
    with_shard_expect(1, "ZADD k 1 m|BZPOPMIN k 0|ZADD k 2 m|", ":1|*3|$1|k|$1|m|$1|1|:1|");
    crash();
    with_shard_expect(0, "ZSCORE k m|", "$1|2|");
}

TEST(an_element_goes_back_to_its_database_even_after_a_flush)
{
    with_shard_expect(1, "SELECT 1|RPUSH \"\" a|BLPOP \"\" 0|", "+OK|:1|*2|$0||$1|a|");
    with_shard_expect(0, "FLUSHALL|", "+OK|");
    crash();
    with_shard_expect(0, "DBSIZE|SELECT 1|LPOP \"\"|", ":0|+OK|$1|a|");
}

TEST(clients_see_neither_receipts_nor_their_steps)
{
    with_shard_expect(1, "RPUSH k a|BLPOP k 0|", ":1|*2|$1|k|$1|a|");
    with_shard_expect(0, "DBSIZE|KEYS *|RANDOMKEY|", ":0|*0|$-1|");
    crash();
    cr_assert(with_shard.router->stats.commands == 0 && with_shard.router->stats.calls == 0);
    cr_assert_eq(with_shard.router->stats.elements_returned, 1);
}

TEST(a_key_of_another_type_stays)
{
    with_shard_expect(1, "RPUSH k a|BLPOP k 0|SET k v|", ":1|*2|$1|k|$1|a|+OK|");
    crash();
    with_shard_expect(0, "GET k|", "$1|v|");
    cr_assert_eq(with_shard.router->stats.receipts_discarded, 1);
}

TEST(other_pops_store_no_receipt)
{
    with_shard_expect(1, "RPUSH k a b c d|LPOP k|BLMOVE k l LEFT LEFT 0|", ":4|$1|a|$1|b|");
    with_shard_expect(1, "MULTI|BLPOP k 0|EXEC|", "+OK|+QUEUED|*1|*2|$1|k|$1|c|");
    with_shard_expect(1, "SET s v|BLPOP s 0|", "+OK|-WRONGTYPE...");
    with_shard_expect(1, "BLMPOP 0 9 k LEFT|", "-ERR...");
    with_shard_expect(2, "BLPOP none 1|", "");
    cr_assert_eq(with_shard.writes, 0);
    with_shard_add_silent_client("BLPOP k 0|");
    with_shard_expect(0, "EXISTS k|", ":0|");
    cr_assert_eq(with_shard.router->stats.receipts, 0);
    with_shard_wait(1000);
}

/* The content has several parts, and both the pop and the return are long transactions. */
TEST(the_largest_elements_fit)
{
    size_t size = with_shard.fixture.config.limits.value_size_max;
    struct base_builder line = base_builder_empty(base_allocator_system());
    base_builder_format(&line, "*3\r|$5\r|RPUSH\r|$1\r|k\r|$%zu\r|", size);
    memset(base_builder_grow(&line, size), 'x', size);
    base_builder_append(&line, base_bytes_of("\r|", 3));
    for (int i = 0; i < 3; i++)
        with_shard_expect(0, (const char *)line.data, ":...");
    with_shard_expect(1, "BLMPOP 0 1 k LEFT COUNT 3|", "*2|$1|k|*3|...");
    crash();
    for (int i = 0; i < 3; i++)
        cr_assert_eq(strspn(strchr(with_shard_ask(0, "LPOP k|"), '|') + 1, "x"), size);
    base_builder_fini(&line);
}

TEST(a_full_index_refuses_the_pop)
{
    enum { MOST = 50 };
    struct router_map *map = (struct router_map *)router_courier_map(with_shard.router->courier);
    map->limits.value_size_max = MOST * ROUTER_RECEIPT_ENTRY_SIZE;
    for (size_t i = 0; i < MOST; i++)
        with_shard_expect(1, "RPUSH k a|BLPOP k 0|", ":1|*2|...");
    with_shard_expect(1, "RPUSH k a|BLPOP k 0|", ":1|-TRYAGAIN too many popped elements...");
    with_shard_wait(3000);
    with_shard_expect(1, "BLPOP k 0|", "*2|$1|k|$1|a|");
}

static void growth_check(const struct wire_request *request)
{
    cr_assert_neq(wire_request_growth(request), WIRE_GROWTH_ANY);
}

TEST(a_nearly_full_disk_takes_all_steps)
{
    with_shard_expect(0, "RPUSH k a b|", ":2|");
    with_shard.before_write = growth_check;
    with_shard_expect(1, "BLPOP k 0|", "*2|...");
    crash();
    with_shard_expect(1, "LLEN k|BLPOP k 0|", ":2|*2|...");
}

static void begin_with_events(void)
{
    with_shard_begin_receipts("Kl");
}

TEST_BODY(steps, a_return_is_notified_as_a_push, begin_with_events, end)
{
    with_shard_expect(2, "SUBSCRIBE __keyspace@0__:k|", "*3|$9|subscribe|...");
    with_shard_expect(1, "LPUSH k a|BRPOP k 0|", ":1|*2|...");
    (void)with_shard_replies(2);
    router_connection_gone(with_shard.router, 1);
    with_shard_expect(2, "", "*3|$7|message|$16|__keyspace@0__:k|$5|rpush|");
}
