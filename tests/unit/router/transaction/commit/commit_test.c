/* Tests which commits a nearly full disk takes. workspace_test.c has the operations for each kind of row. */
#include "router/transaction/commit/commit.h"

#include <stdio.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

static enum wire_growth growth;

static void growth_note(const struct wire_request *request)
{
    if (wire_request_growth(request) > growth)
        growth = wire_request_growth(request);
}

/* The script calls commands with c(). */
static enum wire_growth growth_of(const char *script)
{
    char line[256];
    snprintf(line, sizeof(line), "EVAL \"local c = redis.call %s\" 0|", script);
    on_machine_call(&with_shard.fixture, "RPUSH l 1..10:#");
    growth = WIRE_GROWTH_NONE;
    with_shard.before_write = growth_note;
    with_shard_expect(0, line, "$-1|");
    cr_assert_gt(with_shard.writes, 0);
    return growth;
}

TEST_BODY(commit, a_script_drains_if_it_removes_first, with_shard_begin_long, with_shard_end)
{
    cr_assert_eq(growth_of("c('LPOP', 'l') c('DEL', 's')"), WIRE_GROWTH_NONE);
    cr_assert_eq(growth_of("c('SADD', 's', c('LPOP', 'l'))"), WIRE_GROWTH_DRAINING);
    cr_assert_eq(growth_of("c('DEL', 's') c('MSET', 1, 1, 2, 2, 3, 3, 4, 4)"),
                 WIRE_GROWTH_DRAINING);
    cr_assert_eq(growth_of("c('SET', 1, c('LLEN', 'l')) c('LPOP', 'l')"), WIRE_GROWTH_ANY);
    cr_assert_eq(growth_of("c('COPY', 'l', 'm') c('LPOP', 'l')"), WIRE_GROWTH_ANY);
}

TEST_BODY(commit, a_removal_counts_only_in_its_script, with_shard_begin_long, with_shard_end)
{
    with_shard.before_write = growth_note;
    with_shard_expect(0, "MULTI|EVAL \"redis.call('DEL', 'a')\" 0|DEL b|SET c 1|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|*3|$-1|:0|+OK|");
    cr_assert_eq(growth, WIRE_GROWTH_ANY);
}
