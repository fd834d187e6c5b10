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
