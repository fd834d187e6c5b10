/* Database 1 has a quota of 1,000 bytes. Client 0 of both routers has selected it, and client 1 stays in database 0. */
#include "shard/node/usage/databases.h"

#include <criterion/criterion.h>

#include "tests/unit/router/two_routers.h"

#define OOM "OOM database 1 has reached its quota of 1000 B"

static struct two_router *const first = &two_routers[0], *const second = &two_routers[1];

static void quota_set(uint64_t bytes)
{
    Torc__Wire__SetQuota change = TORC__WIRE__SET_QUOTA__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.database = 1;
    change.bytes = bytes;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_QUOTA;
    place.set_quota = &change;
    trio_send(two_trio, trio_leader(two_trio, 0), WIRE_TYPE_PLACE, &place.base);
    two_run(50);
}

static void begin(void)
{
    two_begin();
    cr_assert_str_eq(two_ask(first, 0, "SELECT 1"), "+OK\r\n");
    cr_assert_str_eq(two_ask(second, 0, "SELECT 1"), "+OK\r\n");
    quota_set(1000);
}

TestSuite(node_quotas, .init = begin, .fini = two_end);

static void expect(struct two_router *at, uint32_t client, const char *line, const char *part)
{
    const char *reply = two_ask(at, client, line);
    cr_assert(strstr(reply, part), "%s: %s", line, reply);
}

/* The keys lie in several shards, and none is large enough alone. */
static void fill(void)
{
    expect(first, 0, "EVAL \"for i = 1, 10 do redis.call('setrange', 'k' .. i, 87, 'x') end\" 0",
           "$-1");
    two_run(1100);
}

Test(node_quotas, a_full_database_takes_only_reads_and_deletes)
{
    expect(first, 1, "SETRANGE other 5000 x", ":5001");
    fill();
    expect(second, 0, "SET new 1", "-" OOM);
    expect(second, 1, "MOVE other 1", "-" OOM);
    expect(second, 1, "COPY other other DB 1", "-" OOM);
    expect(second, 0, "EVAL \"redis.call('rpush', 'list', 1)\" 0", OOM);
    expect(second, 0, "MULTI\r\nSET new 1\r\nEXEC", "EXECABORT");
    expect(second, 1, "SET new 1", "+OK");
    expect(second, 0, "STRLEN k1", ":88");
    expect(second, 0, "DEL k1", ":1");
    two_run(1100);
    expect(first, 0, "SET new 1", "+OK");
}

/* A worker takes a job, and then notes that elsewhere. It must not fail in between. */
Test(node_quotas, a_script_that_deletes_first_may_add_a_tenth)
{
    static const char script[] =
        "EVAL \"redis.call('del', 'k1') return redis.call('setrange', 'k1', 299, 'x')\" 0";
    fill();
    expect(second, 0, script, ":300");
    two_run(1100);
    expect(second, 0, script, OOM);
    expect(second, 0, "STRLEN k1", ":300");
}

Test(node_quotas, a_flush_or_a_higher_quota_opens_the_database)
{
    fill();
    quota_set(2000);
    expect(second, 0, "SET new 1", "+OK");
    quota_set(1000);
    two_run(1100);
    expect(second, 0, "SET new 1", OOM);
    expect(second, 0, "FLUSHDB", "+OK");
    two_run(1100);
    expect(second, 0, "SET new 1", "+OK");
}

Test(node_quotas, a_quota_stays_with_the_number_in_a_swap)
{
    fill();
    expect(second, 1, "SWAPDB 1 2", "+OK");
    two_run(1100);
    expect(second, 0, "SET new 1", "+OK");
    cr_assert_eq(trio_metric(two_trio, 1, "torc_database_quota_bytes{database=\"1\"}"), 1000);
}
