/* Rounds on three shards that can fail one by one. Shard 1 orders while it answers. Each key begins with the value 0. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "router/courier/lane.h"
#include "router/transaction/state/batch.h"
#include "tests/unit/router/routed.h"
#include "tests/unit/router/small_router.h"

#define THEN "\r\n"

static void begin(void)
{
    routed_begin_apart();
    struct router_config config = *router_config_of(routed.router);
    config.client_inflight_max = 16;
    config.courier.inflight_max = 64;
    router_reconfigure(routed.router, &config);
    router_transactions_of(routed.router)->crowded_until_us = BASE_NEVER;
}

/* Every round ends in all shards. */
static void end(void)
{
    routed_run(2500);
    for (uint32_t shard = 1; shard <= TRIO_TXN_GROUPS; shard++) {
        if (trio_node(routed.trio, shard) != NULL)
            cr_assert(trio_txn_rows(routed.trio, shard, shard, 'e') == 0 &&
                      trio_txn_rows(routed.trio, shard, shard, 'g') == 0);
    }
    routed_end();
}

TestSuite(round, .init = begin, .fini = end);

/* Returns all that the client gets in this time, or else what it gets next. */
static const char *replies_within(uint32_t client, uint64_t ms)
{
    routed_run(ms);
    return routed_await(client);
}

#define EXPECT_WITHIN(client, ms, text)                                                            \
    do {                                                                                           \
        uint64_t until_ms = trio_now_ms(routed.trio) + (ms);                                       \
        const char *got = replies_within(client, ms);                                              \
        cr_assert_str_eq(got, text);                                                               \
        cr_assert_eq(trio_now_ms(routed.trio), until_ms);                                          \
    } while (0)

static void expect_ask(const char *line, const char *reply)
{
    routed_send(2, line);
    EXPECT_WITHIN(2, 20, reply);
}

/* Kills the shard's node, and lets the router notice that. */
static void shard_kill(uint32_t shard)
{
    trio_kill(routed.trio, shard);
    routed_send(2, shard == 1 ? "GET $1" : "GET $3");
    EXPECT_ERROR(2);
}

Test(round, pipelines_and_transactions_of_several_clients_share_a_round)
{
    routed_send(0, "INCR $1" THEN "SET $2 word" THEN "INCR $2" THEN "GET $1" THEN "INCR $3");
    routed_send(1, "MSET $1 7 $3 7");
    EXPECT_WITHIN(0, 20,
                  ":1\r\n+OK\r\n-ERR value is not an integer or out of range\r\n$1\r\n1\r\n:1\r\n");
    EXPECT_REPLY(1, "+OK\r\n");
    cr_assert(routed.router->stats.rounds == 1 && routed.router->stats.round_cuts == 0);
    expect_ask("MULTI" THEN "INCR $3" THEN "INCR $1" THEN "EXEC",
               "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:8\r\n:8\r\n");
    cr_assert_eq(routed.router->stats.rounds, 2);
    cr_assert_eq(trio_txn_rows(routed.trio, 1, 1, 'g'), 1, "the second round removes the first");
}

/* Database 1 gets each line in a pipeline that may be a round, and database 2 in one that may not. */
Test(round, commands_reply_as_they_do_without_a_round)
{
    static const char *const lines[] = {
        "SET $2 a EX 100" THEN "APPEND $2 b" THEN "GETSET $2 1.5" THEN "TTL $2",
        "INCRBYFLOAT $2 1" THEN "SETNX $2 c" THEN "STRLEN $2" THEN "GETRANGE $2 0 0",
        "SET $2 d XX GET" THEN "SETBIT $2 7 1" THEN "GET $2" THEN "EXPIRE $2 -1" THEN "EXISTS $2",
        "RPUSH $2 a b" THEN "LPUSH $2 c d e f" THEN "LLEN $2" THEN "GET $2",
        "LRANGE $2 0 -1" THEN "LSET $2 9 x" THEN "TYPE $2" THEN "DEL $2" THEN "RPUSHX $2 a",
        "HSET $2 f 1" THEN "HINCRBY $2 f 2" THEN "HGET $2 f" THEN "HDEL $2 f" THEN "TYPE $2",
        "ZADD $2 1 a 2 b" THEN "ZINCRBY $2 5 a" THEN "ZRANK $2 a" THEN "UNLINK $2",
        "XADD $2 1-1 f v" THEN "XADD $2 1-1 f v" THEN "XLEN $2" THEN "PING" THEN "SET $2",
        "SADD {$2}s a b c" THEN "SISMEMBER {$2}s a" THEN "SREM {$2}s a" THEN "SCARD {$2}s",
    };
    char text[256], replies[256];
    expect_ask("SWAPDB 1 3", "+OK\r\n");
    cr_assert_str_eq(routed_ask(0, "SELECT 1"), "+OK\r\n");
    cr_assert_str_eq(routed_ask(1, "SELECT 2"), "+OK\r\n");
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        snprintf(text, sizeof(text), "INCR $1" THEN "%s" THEN "INCR $3", lines[i]);
        router_transactions_of(routed.router)->crowded_until_us = 0;
        routed_send(1, text);
        snprintf(replies, sizeof(replies), "%s", replies_within(1, 50));
        router_transactions_of(routed.router)->crowded_until_us = BASE_NEVER;
        routed_send(0, text);
        EXPECT_WITHIN(0, 50, replies);
    }
    cr_assert_geq(routed.router->stats.rounds, 5);
}

Test(round, a_lone_client_commits_without_a_round_and_a_crowd_with_one)
{
    struct router_config config = *router_config_of(routed.router);
    router_transactions_of(routed.router)->crowded_until_us = 0;
    config.crowd_count = 2;
    router_reconfigure(routed.router, &config);
    expect_ask("INCR $1" THEN "INCR $2", ":1\r\n:1\r\n");
    cr_assert_eq(routed.router->stats.rounds, 0);
    for (uint32_t client = 0; client < ROUTED_CLIENTS; client++)
        routed_send(client, "SET $1 1" THEN "SET $2 1");
    for (uint32_t client = 0; client < ROUTED_CLIENTS; client++)
        EXPECT_WITHIN(client, 30, "+OK\r\n+OK\r\n");
    cr_assert_gt(routed.router->stats.rounds, 0);
}

/* A transaction keeps the key of shard 2 locked while it waits for shard 3. */
Test(round, a_cut_takes_the_later_commands_of_its_connection_along)
{
    struct router_transactions *all = router_transactions_of(routed.router);
    all->crowded_until_us = 0;
    trio_disk_hold(routed.trio, 3, true);
    routed_send(2, "MSET $3 100 $2 100");
    routed_run(10);
    all->crowded_until_us = BASE_NEVER;
    routed_send(0, "INCR $1" THEN "INCR $2" THEN "INCR $1");
    routed_send(1, "INCRBY $1 10" THEN "INCRBY {$2}other 10");
    EXPECT_WITHIN(1, 20, ":11\r\n:10\r\n");
    EXPECT_REPLY(0, ":1\r\n");
    cr_assert_str_eq(routed_ask(1, "GET $1"), "$2\r\n11\r\n");
    trio_disk_hold(routed.trio, 3, false);
    EXPECT_WITHIN(0, 50, ":101\r\n:12\r\n");
    cr_assert_eq(routed.router->stats.round_cuts, 2, "after two refusals a command goes alone");
}

/* If they took turns in the router, each would wait for the parts of further rounds. */
Test(round, commands_that_have_left_the_rounds_wait_side_by_side)
{
    struct router_transactions *all = router_transactions_of(routed.router);
    all->crowded_until_us = 0;
    trio_disk_hold(routed.trio, 3, true);
    routed_send(2, "MSET $3 100 $2 100");
    routed_run(10);
    all->crowded_until_us = BASE_NEVER;
    routed_send(0, "INCR $2" THEN "INCR $1");
    routed_send(1, "INCR $2" THEN "INCR $1");
    routed_run(30);
    size_t sent_count = 0;
    for (const struct router_transaction *at = all->first; at != NULL; at = at->next)
        sent_count += at->is_pipelined && at->batch != NULL && !at->batch->is_round;
    trio_disk_hold(routed.trio, 3, false);
    cr_assert_eq(sent_count, 2);
}

/* The locks of many two-phase commits would make the shards refuse all further rounds. */
Test(round, only_one_of_the_refused_transactions_leaves_the_rounds_and_it_goes_alone)
{
    struct router_transactions *all = router_transactions_of(routed.router);
    all->crowded_until_us = 0;
    trio_disk_hold(routed.trio, 3, true);
    routed_send(2, "MSET $3 100 $2 100");
    routed_run(10);
    all->crowded_until_us = BASE_NEVER;
    routed_send(0, "MSET $1 1 $2 1" THEN "MSET $1 2 $2 2");
    routed_send(1, "MSET $1 3 $2 3" THEN "MSET $1 4 $2 4");
    routed_run(200);
    size_t left_count = 0;
    for (const struct router_transaction *at = all->first; at != NULL; at = at->next)
        left_count += at->avoids_company ||
                      (at->batch != NULL && !at->batch->is_round && at->batch->count > 1);
    trio_disk_hold(routed.trio, 3, false);
    cr_assert_eq(left_count, 1);
    EXPECT_WITHIN(0, 300, "+OK\r\n+OK\r\n");
    EXPECT_REPLY(1, "+OK\r\n+OK\r\n");
}

/* One by one they could take so long that all newcomers leave the rounds too, and so for ever. */
Test(round, transactions_that_leave_the_rounds_share_a_commit)
{
    struct router_transactions *all = router_transactions_of(routed.router);
    all->crowded_until_us = 0;
    trio_disk_hold(routed.trio, 3, true);
    routed_send(2, "MSET $3 100 $2 100");
    routed_run(ROUTER_OUTCOME_WAIT_S * ROUTED_TIMEOUT_MS / 4); /* The leader answers. */
    EXPECT_ERROR(2);
    all->crowded_until_us = BASE_NEVER;
    for (uint32_t client = 0; client < ROUTED_CLIENTS; client++)
        routed_send(client, "MSET $1 1 $2 1");
    size_t largest = 0;
    for (int ms = 0; ms < 900; ms++) {
        routed_run(1);
        for (const struct router_transaction *at = all->first; at != NULL; at = at->next) {
            if (at->batch != NULL && !at->batch->is_round && at->batch->count > largest)
                largest = at->batch->count;
        }
    }
    trio_disk_hold(routed.trio, 3, false);
    cr_assert_geq(largest, 2);
}

/* The two-phase commits of those that leave would be as slow, and would make the next ones leave. */
Test(round, slow_rounds_keep_their_refused_transactions_for_longer)
{
    struct router_transactions *all = router_transactions_of(routed.router);
    all->crowded_until_us = 0;
    trio_disk_hold(routed.trio, 3, true);
    routed_send(2, "MSET $3 100 $2 100");
    routed_run(10);
    all->crowded_until_us = BASE_NEVER;
    routed_send(0, "MSET $1 1 $2 1");
    for (int i = 0; i < 6; i++) {
        routed_hold_disk(2, 60);
        routed_run(2);
        for (const struct router_transaction *at = all->first; at != NULL; at = at->next)
            cr_assert_not(at->avoids_company);
    }
    trio_disk_hold(routed.trio, 3, false);
    EXPECT_WITHIN(0, 50, "+OK\r\n");
}

Test(round, a_pipeline_of_single_writes_and_reads_of_several_keys_is_one_round)
{
    routed_send(0, "SET $1 1" THEN "MGET $1 $2" THEN "SET $3 1");
    EXPECT_WITHIN(0, 20, "+OK\r\n*2\r\n$1\r\n1\r\n$1\r\n0\r\n+OK\r\n");
    cr_assert_eq(routed.router->stats.rounds, 1);
}

Test(round, a_shard_that_prepares_late_is_cut)
{
    trio_disk_hold(routed.trio, 3, true);
    routed_send(0, "INCR $1" THEN "INCR $3" THEN "INCR $2");
    routed_send(1, "INCR $2" THEN "INCR $1");
    EXPECT_WITHIN(1, 300, ":1\r\n:2\r\n");
    EXPECT_REPLY(0, ":1\r\n");
    trio_disk_hold(routed.trio, 3, false);
    EXPECT_WITHIN(0, 50, ":1\r\n:2\r\n");
}

/* Runs until the shard has such a row. */
static void run_until_row(uint32_t shard, char letter)
{
    for (int ms = 0; trio_txn_rows(routed.trio, shard, shard, letter) == 0; ms++) {
        cr_assert_lt(ms, 100);
        routed_run(1);
    }
}

Test(round, a_shard_that_is_lost_after_its_prepare_fails_only_its_commands_and_runs_them_later)
{
    routed_send(0, "INCR $2" THEN "INCR $3");
    routed_send(1, "INCR $2" THEN "INCR $1");
    run_until_row(1, 'g');
    trio_kill(routed.trio, 3);
    EXPECT_WITHIN(1, 300, ":2\r\n:1\r\n");
    EXPECT_REPLY(0, ":1\r\n");
    cr_assert_eq(strncmp(routed_await(0), "-UNKNOWN", 8), 0);
    trio_start(routed.trio, 3);
    routed_run(3000);
    cr_assert_str_eq(routed_ask(2, "GET $3"), "$1\r\n1\r\n");
}

/* The prepare takes most of the command's second, and the decision or the commit takes more than the rest. */
Test(round, each_step_has_a_whole_timeout)
{
    for (uint32_t slow = 1; slow <= 3; slow += 2) {
        routed_send(0, "MSET $2 1 $3 1");
        trio_disk_hold(routed.trio, 2, true);
        routed_hold_disk(3, 800);
        trio_disk_hold(routed.trio, 2, false);
        run_until_row(2, 'e');
        routed_hold_disk(slow, 400);
        EXPECT_REPLY(0, "+OK\r\n");
        routed_run(2500);
    }
}

/* Shard 1 logs the decision, and shard 3 the commit. */
Test(round, a_decided_round_waits_for_a_log_that_takes_several_timeouts)
{
    for (uint32_t slow = 1; slow <= 3; slow += 2) {
        routed_send(0, "MSET $2 1 $3 1");
        trio_disk_hold(routed.trio, 2, true);
        run_until_row(3, 'e');
        routed_run(10);
        trio_disk_hold(routed.trio, 2, false);
        routed_hold_disk(slow, 4 * ROUTED_TIMEOUT_MS);
        EXPECT_REPLY(0, "+OK\r\n");
        routed_run(2500);
    }
}

Test(round, a_decision_in_doubt_is_unknown_and_takes_effect_in_all_shards)
{
    routed_send(0, "MSET $2 1 $3 1");
    run_until_row(1, 'g');
    routed.holds_replies = true;
    cr_assert_eq(strncmp(routed_await(0), "-UNKNOWN", 8), 0);
    routed.holds_replies = false;
    routed_run(1000);
    expect_ask("MGET $2 $3", "*2\r\n$1\r\n1\r\n$1\r\n1\r\n");
}

/* The shards have asked about their parts meanwhile, so the round gets no place. */
Test(round, the_commands_of_a_denied_round_go_again_and_run_once)
{
    routed_send(0, "INCR $2" THEN "INCR $3");
    run_until_row(3, 'e');
    routed_hold_network(&routed.holds_requests, 700);
    cr_assert_eq(trio_txn_rows(routed.trio, 3, 3, 'e'), 0);
    EXPECT_WITHIN(0, 100, ":1\r\n:1\r\n");
}

/* Large values fill the lane of shard 3. The round cuts at that shard after 850 ms of the command's second. */
Test(round, during_an_overload_a_write_without_time_for_a_round_times_out_at_once)
{
    enum { SIZE = 60000 };
    static char set[SIZE + 128];
    const char *key = routed.keys.names[2];
    snprintf(set, sizeof(set), "*3\r\n$3\r\nSET\r\n$%zu\r\n%s\r\n$%d\r\n%0*d\r\n", strlen(key), key,
             SIZE, SIZE, 0);
    trio_disk_hold(routed.trio, 2, true);
    trio_disk_hold(routed.trio, 3, true);
    routed_send(0, "MSET $2 1 $3 1");
    for (uint32_t i = 0; i < 4; i++) {
        routed_run(10);
        small_send(routed.router, 1 + i % 2, set);
    }
    routed_run(560);
    trio_disk_hold(routed.trio, 2, false);
    const char *reply = replies_within(0, 300);
    trio_disk_hold(routed.trio, 3, false);
    cr_assert(strncmp(reply, "-TIMEOUT", 8) == 0 && strstr(reply, "overloaded") != NULL, "%s",
              reply);
    cr_assert_str_eq(routed_ask(0, "GET $2"), "$1\r\n0\r\n");
}

/* Returns how many rounds two pipelines take that each have a large value for shard 3. */
static uint64_t large_pipeline_rounds(uint64_t disk_ms)
{
    enum { SIZE = 16 << 10 };
    static char set[SIZE + 128];
    const char *key = routed.keys.names[2];
    uint64_t before = routed.router->stats.rounds;
    snprintf(set, sizeof(set), "*3\r\n$3\r\nSET\r\n$%zu\r\n%s\r\n$%d\r\n%0*d\r\n", strlen(key), key,
             SIZE, SIZE, 0);
    trio_disk_hold(routed.trio, 3, true);
    for (uint32_t client = 0; client < 2; client++) {
        routed_send(client, "SET $2 1");
        small_send(routed.router, client, set);
    }
    routed_run(disk_ms);
    trio_disk_hold(routed.trio, 3, false);
    for (uint32_t client = 0; client < 2; client++)
        cr_assert_str_eq(replies_within(client, 50), "+OK\r\n+OK\r\n");
    return routed.router->stats.rounds - before;
}

Test(round, a_round_ends_when_a_part_fills_a_quarter_of_an_overloaded_window)
{
    const struct router_lane *lane = router_lane_of(routed.router->courier, 3, ROUTER_LANE_WRITES);
    for (uint64_t i = 0; router_lane_limit(lane) >= ROUTER_WINDOW_FIRST / 2; i++)
        cr_assert(i < 10 && large_pipeline_rounds(i == 0 ? 0 : 140 /* disk_ms */) == 1, "limit %zu",
                  router_lane_limit(lane));
    cr_assert_eq(large_pipeline_rounds(0 /* disk_ms */), 2);
    cr_assert_eq(routed.router->stats.round_cuts, 0);
}

Test(round, a_flush_and_a_swap_wait_for_the_parts)
{
    for (int swaps = 0; swaps < 2; swaps++) {
        routed_send(0, "MSET $2 1 $3 1");
        run_until_row(3, 'e');
        routed_send(1, swaps ? "SWAPDB 0 1" : "FLUSHDB");
        routed_hold_network(&routed.holds_replies, 50);
        EXPECT_REPLY(0, "+OK\r\n");
        EXPECT_REPLY(1, "+OK\r\n");
        cr_assert_str_eq(routed_ask(1, "EXISTS $2 $3"), ":0\r\n");
    }
}

Test(round, a_client_that_leaves_stops_no_round)
{
    routed_send(0, "INCR $2" THEN "INCR $3");
    routed_send(1, "INCR {$3}other" THEN "INCR $1");
    run_until_row(3, 'e');
    router_connection_closed(routed.router, 0);
    EXPECT_WITHIN(1, 20, ":1\r\n:1\r\n");
    expect_ask("MGET $2 $3", "*2\r\n$1\r\n1\r\n$1\r\n1\r\n");
}

Test(round_life, a_router_that_ends_frees_its_rounds)
{
    for (uint64_t ms = 1; ms <= 7; ms += 2) {
        begin();
        routed_send(0, "INCR $2" THEN "INCR $3");
        routed_run(ms);
        routed_end();
    }
}

Test(round, the_next_shard_orders_while_the_first_is_silent)
{
    shard_kill(1);
    expect_ask("INCR $3" THEN "INCR $2", ":1\r\n:1\r\n");
    cr_assert(routed.router->stats.rounds == 1 && trio_txn_rows(routed.trio, 2, 2, 'g') == 1);
}

/* ---- Other work on the keys of rounds ---- */

#define SCRIPT "EVAL \"return redis.call('incr', KEYS[1])\" 1 "

/* The line's round is prepared in shards 2 and 3, and gets no place until the disk of shard 1 is released. */
static void round_hold(const char *line)
{
    trio_disk_hold(routed.trio, 1, true);
    routed_send(0, line);
    routed_run(10);
    cr_assert_eq(trio_txn_rows(routed.trio, 2, 2, 'e'), 1);
}

/* Had the line waited in the shards, they would have refused its keys to all further rounds. */
static void expect_round_for(const char *line, const char *reply)
{
    struct router_transactions *all = router_transactions_of(routed.router);
    routed_send(1, line);
    all->crowded_until_us = 0;
    routed_run(20);
    cr_assert_eq(all->retries[ROUTER_RETRY_MET_ROUND], 1);
    cr_assert_eq(trio_txn_rows(routed.trio, 2, 2, 'e'), 2);
    trio_disk_hold(routed.trio, 1, false);
    EXPECT_WITHIN(1, 20, reply);
    cr_assert(routed.router->stats.rounds == 2 && routed.router->stats.round_cuts == 0);
}

Test(round, a_read_of_several_shards_that_meets_a_round_goes_in_a_round)
{
    round_hold("MSET $2 1 $3 1");
    expect_round_for("MGET $2 $3", "*2\r\n$1\r\n1\r\n$1\r\n1\r\n");
}

Test(round, a_pipeline_of_reads_that_meets_a_round_goes_in_a_round)
{
    round_hold("MSET $2 1 $3 1");
    expect_round_for("GET $2" THEN "GET $3", "$1\r\n1\r\n$1\r\n1\r\n");
}

Test(round, a_write_of_several_keys_in_one_shard_that_meets_a_round_goes_in_a_round)
{
    round_hold("MSET $2 1 $3 1");
    expect_round_for("DEL $2 {$2}other", ":1\r\n");
}

/* It reads too, so it makes no crowd. Shard 3 coordinates, and shard 2 has the part. */
Test(round, a_two_phase_commit_that_meets_a_round_goes_in_a_round)
{
    round_hold("MSET $2 1 $3 1");
    expect_round_for("MULTI" THEN "INCR {$3}other" THEN "GET $2" THEN "EXEC",
                     "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n$1\r\n1\r\n");
}

Test(round, an_exec_that_reads_and_removes_waits_for_the_round)
{
    expect_ask("RPUSH {$2}l a", ":1\r\n");
    round_hold("MSET $2 1 $3 1");
    routed_send(1,
                "MULTI" THEN "LRANGE {$2}l 0 0" THEN "LTRIM {$2}l 1 -1" THEN "INCR $2" THEN "EXEC");
    routed_run(20);
    trio_disk_hold(routed.trio, 1, false);
    EXPECT_WITHIN(1, 30,
                  "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n*1\r\n$1\r\na\r\n+OK\r\n:2\r\n");
    cr_assert_eq(routed.router->stats.rounds, 1);
}

Test(round, a_read_neither_joins_nor_cuts_the_rounds_that_only_read_its_keys)
{
    round_hold("INCR {$2}other" THEN "GET $2" THEN "GET $3");
    routed_send(1, "MGET $2 {$2}third $3");
    routed_run(10);
    routed_send(2, "GET $2" THEN "INCR {$3}other");
    routed_run(10);
    trio_disk_hold(routed.trio, 1, false);
    EXPECT_WITHIN(1, 20, "*3\r\n$1\r\n0\r\n$-1\r\n$1\r\n0\r\n");
    cr_assert(routed.router->stats.rounds == 2 && routed.router->stats.round_cuts == 0);
}

Test(round, the_commit_of_a_script_on_one_key_passes_the_parts_that_came_after_its_read)
{
    expect_ask(SCRIPT "$2", ":1\r\n");
    routed.holds_replies = true;
    routed_send(1, SCRIPT "$2");
    routed_run(5);
    round_hold("MSET $2 7 $3 7");
    routed.holds_replies = false;
    EXPECT_WITHIN(1, 20, ":2\r\n");
    routed_send(1, SCRIPT "$2");
    routed_run(20);
    trio_disk_hold(routed.trio, 1, false);
    EXPECT_WITHIN(1, 20, ":8\r\n");
    cr_assert_eq(routed.router->stats.conflicts, 0);
}

Test(round, pipelines_stay_out_of_rounds_while_scripts_have_most_of_their_keys)
{
    uint64_t rounds[2];
    for (int has_scripts = 1; has_scripts >= 0; has_scripts--) {
        for (int i = 0; i < 40; i++) {
            if (has_scripts)
                routed_send(1, SCRIPT "$2" THEN SCRIPT "$3");
            routed_run(1);
            rounds[0] = routed.router->stats.rounds;
            routed_send(0, "INCR $2" THEN "INCR $3" THEN "INCR $2" THEN "INCR $3");
            (void)replies_within(0, 40);
            rounds[1] = routed.router->stats.rounds;
            if (has_scripts)
                (void)routed_await(1);
        }
        cr_assert_eq(rounds[1] - rounds[0], has_scripts ? 0 : 1);
    }
}

/* ---- Large values ---- */

enum { LARGE_SIZE = 6000 };

/* The router has seen no large reply on connection 0. Returns the reply to a GET of the key. */
static const char *make_key_2_large(void)
{
    static char reply[LARGE_SIZE + 16];
    routed_send(2, "EVAL \"redis.call('set', KEYS[1], string.rep('0', 6000))\" 1 $2");
    EXPECT_REPLY(2, "$-1\r\n");
    snprintf(reply, sizeof(reply), "$%d\r\n%0*d\r\n", LARGE_SIZE, LARGE_SIZE, 0);
    return reply;
}

/* The shard refuses its whole part. The later GET must not be sent in a round again. */
Test(round, a_pipeline_leaves_the_rounds_at_its_first_large_value)
{
    static char replies[2 * LARGE_SIZE + 64];
    const char *value = make_key_2_large();
    snprintf(replies, sizeof(replies), ":1\r\n%s:2\r\n%s:3\r\n", value, value);
    routed_send(0, "INCR $1" THEN "GET $2" THEN "INCR $1" THEN "GET $2" THEN "INCR $1");
    EXPECT_WITHIN(0, 60, replies);
    cr_assert_eq(routed.router->stats.rounds, 1);
}

Test(round, a_connection_keeps_its_ranges_out_of_rounds_after_a_large_one)
{
    routed_send(2, "EVAL \"for i = 1, 5000 do redis.call('rpush', KEYS[1], i) end\" 1 {$2}l");
    EXPECT_REPLY(2, "$-1\r\n");
    routed_send(0, "INCR $1" THEN "LREM {$2}l 1 1" THEN "INCR $1");
    EXPECT_WITHIN(0, 60, ":1\r\n:1\r\n:2\r\n");
    cr_assert(routed.router->stats.rounds == 1 && routed.router->stats.round_cuts == 0);
    for (size_t i = 0; i < 2; i++) {
        routed_send(0, "SET $1 0" THEN "LREM {$2}l 0 none" THEN "INCR $1");
        EXPECT_WITHIN(0, 100, "+OK\r\n:0\r\n:1\r\n");
        cr_assert(routed.router->stats.rounds == 2 && routed.router->stats.round_cuts == 1);
    }
}

Test(round, without_a_round_a_large_value_makes_the_batch_go_again_and_write_once)
{
    static char replies[LARGE_SIZE + 64];
    struct router_transactions *all = router_transactions_of(routed.router);
    all->crowded_until_us = 0;
    expect_ask("INCR $1" THEN "GET $2", ":1\r\n$1\r\n0\r\n");
    snprintf(replies, sizeof(replies), ":2\r\n%s", make_key_2_large());
    routed_send(0, "INCR $1" THEN "GET $2");
    EXPECT_WITHIN(0, 60, replies);
    cr_assert(all->retries[ROUTER_RETRY_LARGE_VALUES] == 1 && routed.router->stats.rounds == 0);
}

Test(round, a_read_of_large_values_that_meets_a_round_waits_in_the_end)
{
    static char reply[LARGE_SIZE + 64];
    snprintf(reply, sizeof(reply), "*2\r\n%s$1\r\n1\r\n", make_key_2_large());
    round_hold("MSET {$2}other 1 $3 1");
    routed_send(1, "MGET $2 $3");
    routed_run(30);
    trio_disk_hold(routed.trio, 1, false);
    EXPECT_WITHIN(1, 30, reply);
    cr_assert_eq(router_transactions_of(routed.router)->retries[ROUTER_RETRY_MET_ROUND], 1);
}

/* ---- A dead shard ---- */

Test(round, a_dead_shard_fails_only_its_own_commands)
{
    shard_kill(3);
    routed_send(0, SCRIPT "$1" THEN SCRIPT "$2" THEN SCRIPT "$3");
    EXPECT_WITHIN(0, 50, ":1\r\n:1\r\n");
    EXPECT_ERROR(0);
    routed_send(0, "EVAL \"redis.call('get', KEYS[2]) redis.call('incr', KEYS[1])\" 2 $1 $3");
    routed_send(1, SCRIPT "$1");
    EXPECT_WITHIN(1, 50, ":2\r\n");
    EXPECT_ERROR(0);
    routed_send(0, "MSET $1 9 $3 9");
    routed_send(1, "MSET $2 5 $1 5");
    EXPECT_WITHIN(1, 50, "+OK\r\n");
    EXPECT_ERROR(0);
}

/* ---- Pipelines that only read ---- */

#define ZEROS "$1\r\n0\r\n$1\r\n0\r\n"

/* Returns the number of batches that the two pipelines have taken. */
static uint64_t two_pipelines_read(void)
{
    uint64_t before = routed.router->stats.batches;
    routed_send(0, "GET $1" THEN "GET $2");
    routed_send(1, "GET $2" THEN "GET $3");
    routed_run(20);
    return routed.router->stats.batches - before;
}

Test(round, pipelines_that_only_read_share_their_requests_unless_keys_change)
{
    routed_run(200);
    cr_assert_eq(two_pipelines_read(), 1);
    EXPECT_REPLY(0, ZEROS);
    EXPECT_REPLY(1, ZEROS);
    routed.holds_replies = true;
    routed_send(2, "SET $2 0");
    routed_run(5);
    routed_send(0, "MGET $1 $2");
    routed_run(5);
    routed.holds_replies = false;
    EXPECT_WITHIN(0, 20, "*2\r\n" ZEROS);
    cr_assert_eq(two_pipelines_read(), 2);
    routed_run(200);
    cr_assert_eq(two_pipelines_read(), 1);
}

Test(round, a_shared_read_does_not_fail_for_the_dead_shard_of_another_client)
{
    routed_run(200);
    trio_kill(routed.trio, 3);
    cr_assert_eq(two_pipelines_read(), 1);
    EXPECT_WITHIN(0, ROUTED_TIMEOUT_MS / 4, ZEROS);
    cr_assert_not_null(strstr(replies_within(1, ROUTED_TIMEOUT_MS), "-TIMEOUT"));
}
