/* A write waits for its outcome beyond its deadline: for long if its reply has the only copy of some data. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/trio_map.h"
#include "tests/unit/router/routed.h"

enum { STALL_MS = 3 * ROUTED_TIMEOUT_MS / 2 };

static void begin(void)
{
    routed_begin();
    trio_check_rarely(routed.trio);
    trio_config(routed.trio)->memory.memory_records = 4 << 20; /* Expired records get a part. */
    for (uint32_t node = 1; node <= 3; node++) {
        trio_kill(routed.trio, node);
        trio_start(routed.trio, node);
    }
    routed_run(2 * ROUTED_TIMEOUT_MS);
    cr_assert_eq(routed_ask(0, "DEL $1 $2")[0], ':');
}

TestSuite(outcome_wait, .init = begin, .fini = routed_end);

static void isolate_all(bool is_cut)
{
    for (uint32_t node = 1; node <= 3; node++)
        trio_isolate(routed.trio, node, is_cut);
}

/* The removal of this key is an entry, which moves the first shard's clock past the deadlines after a stall. */
static void expiry_set(void)
{
    char line[64];
    snprintf(line, sizeof(line), "SET %s 1 PX %d", trio_txn_keys(routed.trio, "other").names[0],
             STALL_MS);
    cr_assert_str_eq(routed_ask(2, line), "+OK\r\n");
}

/* The entry that is under way after this delay reaches the followers. But it is decided only after the command's
 * deadline, under a new leader. */
static const char *ask_in_a_stall(const char *line, uint64_t delay_ms)
{
    expiry_set();
    routed_send(0, line);
    routed_run(delay_ms);
    for (uint32_t node = 1; node <= 3; node++)
        trio_disk_hold(routed.trio, node, true);
    routed_run(FAULT_MS);
    isolate_all(true);
    for (uint32_t node = 1; node <= 3; node++)
        trio_disk_hold(routed.trio, node, false);
    routed_run(STALL_MS);
    isolate_all(false);
    routed.holds_requests = true;
    routed_run(ROUTED_TIMEOUT_MS);
    routed.holds_requests = false;
    routed_run(2 * ROUTED_TIMEOUT_MS);
    return routed_await(0);
}

Test(outcome_wait, a_stall_loses_no_element)
{
    static const struct {
        const char *fill, *take;
    } rows[] = {
        {"RPUSH $1 job", "BRPOP $1 0.01"},
        {"RPUSH $1 job", "LPOP $1"},
        {"RPUSH $1 job", "PING\r\nRPOP $1\r\nLLEN $1"},
        {"RPUSH $1 job", "MULTI\r\nLRANGE $1 0 9\r\nLTRIM $1 10 -1\r\nEXEC"},
        {"ZADD $1 1 job", "BZPOPMIN $1 0"},
        {"ZADD $1 1 job", "EVAL \"local c = redis.call local job = c('ZRANGE', KEYS[1], 0, 0)[1] "
                          "c('ZREM', KEYS[1], job) return job\" 1 $1"},
        {"SET $1 job", "GETDEL $1"},
        {"XGROUP CREATE $1 g 0 MKSTREAM\r\nXADD $1 1 f job",
         "XREADGROUP GROUP g c NOACK STREAMS $1 >"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        routed_send(1, rows[i].fill);
        routed_run(FAULT_MS);
        cr_assert_null(strstr(routed_await(1), "-ERR"));
        const char *reply = ask_in_a_stall(rows[i].take, 0 /* at once */);
        cr_assert_not_null(strstr(reply, "\r\njob\r\n"), "%s: %s", rows[i].take, reply);
    }
}

/* The stall meets each step of two-phase commit in turn. */
Test(outcome_wait, a_pop_over_two_shards_delivers_its_element_or_leaves_it)
{
    unsigned job_count = 0;
    for (uint64_t delay_ms = 0; delay_ms < 12; delay_ms++) {
        cr_assert_str_eq(routed_ask(1, "RPUSH $1 job"), ":1\r\n");
        const char *reply = ask_in_a_stall("BLMPOP 0 2 $2 $1 LEFT", delay_ms);
        bool has_job = strstr(reply, "\r\njob\r\n") != NULL;
        cr_assert(has_job || strstr(reply, "-TIMEOUT") != NULL, "%s", reply);
        cr_assert_str_eq(routed_ask(1, "DEL $1"), has_job ? ":0\r\n" : ":1\r\n");
        job_count += has_job;
    }
    cr_assert(job_count > 0 && job_count < 12);
}

/* The leader has the write before the deadline, and applies it only afterwards. */
Test(outcome_wait, a_leader_that_answers_gets_a_whole_timeout_for_a_write)
{
    uint32_t leader = trio_leader(routed.trio, 1);
    cr_assert_str_eq(routed_ask(0, "SET $1 0"), "+OK\r\n");
    routed.loses_requests = true;
    routed_send(0, "INCR $1");
    routed_run(FAULT_MS);
    routed.loses_requests = false;
    trio_disk_hold(routed.trio, leader, true);
    routed_run(ROUTED_TIMEOUT_MS);
    trio_disk_hold(routed.trio, leader, false);
    EXPECT_REPLY(0, ":1\r\n");
}

/* A log that is busy with large writes looks like this. */
Test(outcome_wait, a_write_waits_for_a_log_that_takes_several_timeouts)
{
    routed_send(0, "INCR $1");
    for (uint32_t node = 1; node <= 3; node++)
        trio_disk_hold(routed.trio, node, true);
    routed_run(6 * ROUTED_TIMEOUT_MS);
    for (uint32_t node = 1; node <= 3; node++)
        trio_disk_hold(routed.trio, node, false);
    EXPECT_REPLY(0, ":1\r\n");
}

Test(outcome_wait, other_writes_end_at_their_deadline_if_no_leader_answers)
{
    cr_assert_not_null(strstr(ask_in_a_stall("INCR $1", 0 /* at once */), "-UNKNOWN"));
}

/* The shards are idle, so only the late copy moves their clocks past its last time. */
Test(outcome_wait, a_write_that_was_lost_has_done_nothing)
{
    static const char *const takes[] = {"LPOP $1",    "MULTI\r\nLPOP $1\r\nLPOP $2\r\nEXEC",
                                        "FLUSHDB",    "FLUSHALL",
                                        "SWAPDB 0 1", "FUNCTION FLUSH"};
    cr_assert_str_eq(routed_ask(0, "RPUSH $1 job"), ":1\r\n");
    for (size_t i = 0; i < sizeof(takes) / sizeof(*takes); i++) {
        routed.loses_requests = true;
        routed_send(0, takes[i]);
        routed_run(STALL_MS);
        routed.loses_requests = false;
        routed_run(4 * ROUTED_TIMEOUT_MS);
        const char *reply = routed_await(0);
        cr_assert_not_null(strstr(reply, "-TIMEOUT nothing was done"), "%s: %s", takes[i], reply);
        cr_assert_str_eq(routed_ask(0, "LLEN $1"), ":1\r\n");
    }
}

static size_t inflight(void)
{
    return router_courier_inflight(router_courier(routed.router));
}

/* Only the pop that was under way waits for so long. Later ones are not sent, and end with their client. */
Test(outcome_wait, the_wait_for_a_dead_shard_is_limited)
{
    for (uint32_t node = 1; node <= 3; node++)
        trio_kill(routed.trio, node);
    routed_send(0, "LPOP $1");
    routed_send(2, "LPOP $1");
    routed_run(STALL_MS);
    cr_assert_not_null(strstr(routed_ask(1, "LPOP $1"), "-TIMEOUT nothing was done"));
    cr_assert_eq(inflight(), 2);
    router_connection_closed(routed.router, 2);
    routed_run(1000 * (ROUTER_OUTCOME_WAIT_S - 3));
    cr_assert_eq(inflight(), 1);
    cr_assert_not_null(strstr(routed_await(0), "-UNKNOWN"));
}

Test(outcome_wait, a_pop_finds_the_successor_of_a_silent_leader)
{
    cr_assert_str_eq(routed_ask(0, "RPUSH $1 job"), ":1\r\n");
    isolate_all(true);
    trio_kill(routed.trio, 1);
    cr_assert_eq(routed_ask(0, "LLEN $1")[0], '-');
    isolate_all(false);
    routed_run(2 * ROUTED_TIMEOUT_MS);
    cr_assert_str_eq(routed_ask(0, "LPOP $1"), "$3\r\njob\r\n");
}
