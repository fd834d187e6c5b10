/* Tests transactions and pipelines that pass a limit of their shard, whose answers have 1 MiB. */
#include <stdio.h>

#include "shard/machine/format/keys.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

static void set_up(void)
{
    with_shard_begin();
    on_machine_call(&with_shard.fixture, "HSET files f1 x*60000");
    for (int i = 0; i < 20; i++)
        on_machine_call(&with_shard.fixture, "RPUSH jobs x*60000");
}

#define TEST(name) TEST_BODY(direct, name, set_up, with_shard_end)

/* Only the command that is too large by itself gets an error, and the order stays. */
TEST(a_pipeline_that_passes_a_limit_is_divided)
{
    with_shard_expect(0, "CLIENT ORDER KEYS|", "+OK|");
    with_shard_expect(0, "RPUSH jobs a|RPUSH jobs b|LPOP jobs 20|RPUSH jobs c|",
                      ":21|:22|-ERR the command is too large...");
    cr_assert_eq(with_shard.writes, 1 + 4);
    with_shard_expect(0, "LRANGE jobs 20 -1|", "*3|$1|a|$1|b|$1|c|");
}

/* Returns the text of a line that is repeated. */
static const char *repeated(const char *before, const char *line, size_t count, const char *after)
{
    static char text[1024];
    size_t size = (size_t)snprintf(text, sizeof(text), "%s", before);
    for (size_t i = 0; i < count; i++)
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%s", line);
    snprintf(text + size, sizeof(text) - size, "%s", after);
    return text;
}

/* The replies are more than the router may keep for one client, so the test looks at the keys. */
TEST(an_exec_that_passes_a_limit_runs_on_the_router)
{
    with_shard_send(0, repeated("MULTI|INCR first|", "LPOP jobs|", 20, "INCR last|EXEC|"));
    with_shard_wait(0);
    with_shard_expect(1, "MGET first last|LLEN jobs|", "*2|$1|1|$1|1|:0|");
}

TEST(an_exec_whose_only_command_passes_a_limit_runs_on_the_router)
{
    with_shard_send(0, "MULTI|LPOP jobs 20|EXEC|");
    with_shard_wait(0);
    with_shard_expect(1, "LLEN jobs|", ":0|");
}

/* The first read is too large by itself. The two others are too large only together. */
TEST(reads_behind_one_that_is_too_large_get_their_replies)
{
    with_shard_expect(0, "CLIENT ORDER KEYS|", "+OK|");
    with_shard_send(0, repeated("HMGET files", " f1", 20, "|"));
    with_shard_send(0, repeated("HMGET files", " f1", 9, "|"));
    with_shard_send(0, repeated("HMGET files", " f1", 9, "|"));
    with_shard_wait(0);
    cr_assert_eq(with_shard.reads, 3);
}

/* ---- Ranges. This shard lets one pass 256 items. ---- */

TEST(small_ranges_take_one_request)
{
    with_shard_expect(0, "ZADD z 1 a 2 b 3 c 4 d|", ":4|");
    with_shard_expect(0, "MULTI|ZREMRANGEBYSCORE z 0 1|ZRANGE z 0 0|EXEC|",
                      "+OK|+QUEUED|+QUEUED|*2|:1|*1|$1|b|");
    cr_assert(with_shard.reads == 0 && with_shard.writes == 1);
    with_shard_expect(0, "ZADD z 5 e|ZREMRANGEBYRANK z 0 -3|ZRANGE z 0 0|", ":1|:2|*1|$1|d|");
    cr_assert(with_shard.reads == 0 && with_shard.writes == 1);
    with_shard_expect(0, "HKEYS files|", "*1|$2|f1|");
    cr_assert(with_shard.reads == 1 && with_shard.moved_size < 500);
}

TEST(a_large_range_runs_on_the_router_and_its_transaction_writes_once)
{
    on_machine_call(&with_shard.fixture, "RPUSH l 1..300:a x y z");
    with_shard_expect(0, "LPOS l y|", ":301|");
    with_shard_expect(0, "LREM l 1 x|", ":1|");
    with_shard_expect(0, "MULTI|INCR n|LREM l 1 y|EXEC|", "+OK|+QUEUED|+QUEUED|*2|:1|:1|");
    cr_assert_eq(with_shard.writes, 2);
}

TEST(a_pipeline_of_large_ranges_is_not_divided)
{
    on_machine_call(&with_shard.fixture, "RPUSH l 1..300:a 1..4:x");
    with_shard_expect(0, repeated("", "LREM l 1 x|INCR n|", 2, ""), ":1|:1|:1|:2|");
    cr_assert_eq(with_shard.writes, 2);
}

TEST(an_exec_that_writes_keeps_its_ranges_from_the_shard_after_large_replies)
{
    on_machine_call(&with_shard.fixture, "RPUSH l x*4000");
    for (unsigned i = 0; i < 8; i++) {
        with_shard_expect(0, repeated("MULTI|INCR n|", "LRANGE l 0 -1|", 3, "EXEC|"), "+OK|...");
        cr_assert(with_shard.writes == 1 && (with_shard.reads > 0) == (i == 7));
    }
}

TEST_BODY(direct, the_previous_release_gets_no_range, with_shard_begin_previous_release,
          with_shard_end)
{
    with_shard_expect(0, "RPUSH l a b|", ":2|");
    with_shard_expect(0, "LREM l 1 a|", ":1|");
    cr_assert(with_shard.reads == 1 && with_shard.writes == 1);
}
