/* The strict order of pipelines, on three shards that can fail one by one. */
#include <criterion/criterion.h>
#include <string.h>

#include "router/connection/connection.h"
#include "tests/unit/router/command/cluster/listed.h"
#include "tests/unit/router/routed.h"

#define THEN "\r\n"

static void begin(void)
{
    routed_begin_apart();
    struct router_config config = *router_config_of(routed.router);
    config.client_inflight_max = 16;
    config.courier.inflight_max = 64;
    router_reconfigure(routed.router, &config);
}

TestSuite(pipeline, .init = begin, .fini = routed_end);

/* Returns all that the client gets in this time. */
static const char *replies_within(uint32_t client, uint64_t ms)
{
    routed_run(ms);
    return routed_await(client);
}

/* Client 0 sends a write for shard 1, whose disk hangs, and then one for shard 2. Returns whether the second one
 * becomes visible before the first. */
static bool second_write_overtakes(void)
{
    trio_disk_hold(routed.trio, 1, true);
    routed_send(0, "SET $1 new" THEN "SET $2 new");
    routed_run(20);
    routed_send(1, "GET $2");
    routed_release_disk_after(1, 0 /* ms */);
    uint64_t began_ms = trio_now_ms(routed.trio);
    bool is_new = strcmp(routed_await(1), "$3\r\nnew\r\n") == 0;
    bool has_waited = trio_now_ms(routed.trio) - began_ms > 2;
    cr_assert_str_eq(replies_within(0, 20), "+OK\r\n+OK\r\n");
    return is_new && !has_waited;
}

Test(pipeline, a_write_does_not_overtake_one_on_another_shard)
{
    cr_assert_str_eq(routed_ask(0, "CLIENT ORDER"), "$6\r\nstrict\r\n");
    routed_send(0, "GET $1" THEN "GET $2"); /* The order holds for later pipelines too. */
    cr_assert_str_eq(replies_within(0, 20), "$1\r\n0\r\n$1\r\n0\r\n");
    cr_assert_not(second_write_overtakes(), "the second write is visible first");
}

Test(pipeline, a_connection_can_give_the_order_up_until_it_is_reset)
{
    cr_assert_str_eq(routed_ask(0, "CLIENT ORDER keys"), "+OK\r\n");
    cr_assert(second_write_overtakes());
    cr_assert_str_eq(routed_ask(0, "CLIENT ORDER tight"),
                     "-ERR CLIENT ORDER takes STRICT, SLOTS, KEYS or DEFAULT\r\n");
    cr_assert_str_eq(routed_ask(0, "RESET" THEN "CLIENT ORDER"), "+RESET\r\n$6\r\nstrict\r\n");
}

Test(pipeline, a_command_waits_for_a_lone_one_that_is_under_way)
{
    trio_disk_hold(routed.trio, 1, true);
    routed_send(0, "SET $1 new");
    routed_run(5);
    routed_send(0, "SET $2 new" THEN "CLIENT SETNAME late");
    routed_run(20);
    cr_assert_str_eq(routed_ask(1, "GET $2"), "$1\r\n0\r\n");
    cr_assert_null(strstr(routed_ask(1, "CLIENT LIST"), "name=late"));
    routed_release_disk_after(1, 0 /* ms */);
    cr_assert_str_eq(replies_within(0, 20), "+OK\r\n+OK\r\n+OK\r\n");
}

/* Another client writes shard 1 and then shard 2. A pipeline that reads shard 2 first must not see only that write. */
Test(pipeline, a_read_does_not_overtake_an_earlier_one)
{
    routed_lock_key_2();
    routed_send(1, "GET $2" THEN "GET $1");
    routed_release_disk_after(3, 20);
    cr_assert_str_eq(replies_within(1, 20), "$1\r\n1\r\n$1\r\n1\r\n");
}

Test(pipeline, commands_that_arrive_together_are_one_batch_with_their_own_errors)
{
    uint64_t batches = routed.router->stats.batches;
    routed_send(0, "SET $1 word" THEN "INCR $2" THEN "PING" THEN "INCR $1" THEN "SET $3" THEN
                   "LPUSH $2 x" THEN "INCR $3");
    cr_assert_str_eq(
        replies_within(0, 20),
        "+OK\r\n:1\r\n+PONG\r\n-ERR value is not an integer or out of range\r\n"
        "-ERR wrong number of arguments for 'set' command\r\n"
        "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n:1\r\n");
    cr_assert_eq(routed.router->stats.batches, batches + 1);
}

Test(pipeline, a_lone_command_needs_no_batch)
{
    uint64_t batches = routed.router->stats.batches;
    cr_assert_str_eq(routed_ask(0, "INCR $1"), ":1\r\n");
    cr_assert_eq(routed.router->stats.batches, batches);
}

Test(pipeline, pipelines_to_the_same_shards_share_a_commit)
{
    uint64_t batches = routed.router->stats.batches;
    for (uint32_t client = 0; client < ROUTED_CLIENTS; client++)
        routed_send(client, "INCR $1" THEN "INCR $2");
    cr_assert_str_eq(replies_within(2, 20), ":3\r\n:3\r\n");
    cr_assert_eq(routed.router->stats.batches, batches + 1);
}

/* The key $2 stays locked, since its transaction has lost its coordinator. Client 1 writes it, and client 2 does not. */
static void expect_only_client_1_to_wait(const char *first, const char *second, const char *replies)
{
    routed_lock_key_2();
    trio_kill(routed.trio, 1);
    routed_release_disk_after(3, 0 /* ms */);
    routed_run(2 * ROUTED_TIMEOUT_MS);
    routed_send(1, first);
    routed_send(2, second);
    uint64_t began_ms = trio_now_ms(routed.trio);
    cr_assert_str_eq(replies_within(2, 20), replies);
    cr_assert_lt(trio_now_ms(routed.trio) - began_ms, ROUTED_TIMEOUT_MS / 4);
    cr_assert_not_null(strstr(routed_await(1), "-TIMEOUT nothing was done"));
}

Test(pipeline, a_locked_key_holds_up_no_pipeline_that_has_only_shared_its_commit)
{
    expect_only_client_1_to_wait("INCR $2" THEN "INCR {$3}a", "INCR {$2}b" THEN "INCR {$3}b",
                                 ":1\r\n:1\r\n");
}

Test(pipeline, a_locked_key_holds_up_no_mset_that_has_only_shared_its_commit)
{
    expect_only_client_1_to_wait("MSET $2 x {$3}a x", "MSET {$2}b x {$3}b x", "+OK\r\n");
}

static void expect_only_shard_3_to_fail(void)
{
    routed_send(0, "INCR $1" THEN "INCR $3" THEN "INCR $2" THEN "GET $3" THEN "INCR $1");
    const char *replies = replies_within(0, ROUTED_TIMEOUT_MS + 100);
    const char *last = strstr(replies, "-TIMEOUT no answer: no leader was found (group 3)");
    cr_assert(strncmp(replies, ":1\r\n-", 5) == 0 && strstr(replies, "\r\n:1\r\n-TIMEOUT") != NULL,
              "%s", replies);
    cr_assert(last != NULL && strcmp(strchr(last, '\r'), "\r\n:2\r\n") == 0, "%s", replies);
}

Test(pipeline, a_shard_that_is_down_fails_only_its_own_commands)
{
    trio_kill(routed.trio, 3);
    routed_send(1, "GET $3");
    routed_run(400);
    expect_only_shard_3_to_fail();
}

Test(pipeline, the_commands_for_such_a_shard_fail_together_and_cut_no_further_batches)
{
    trio_kill(routed.trio, 3);
    routed_send(1, "GET $3");
    routed_run(400);
    uint64_t batches = routed.router->stats.batches;
    for (int i = 0; i < 4; i++)
        routed_send(0, "GET $3" THEN "INCR $1" THEN "INCR $2");
    const char *replies = replies_within(0, ROUTED_TIMEOUT_MS + 100);
    cr_assert_not_null(strstr(replies, ":4\r\n:4\r\n"), "%s", replies);
    cr_assert_eq(routed.router->stats.batches, batches + 2);
}

/* The router sends nothing to a shard that only takes part in a commit. */
Test(pipeline, a_slow_commit_shows_which_shard_is_down)
{
    trio_kill(routed.trio, 3);
    routed_send(1, "SET $1 0" THEN "SET $3 0");
    routed_run(400);
    cr_assert(router_courier_misses_leader(routed.router->courier, 3));
    cr_assert_not(router_courier_misses_leader(routed.router->courier, 1));
    expect_only_shard_3_to_fail();
}

/* ---- The cluster port ---- */

static void cluster_begin(void)
{
    listed_begin("s");
}

TestSuite(slots, .init = cluster_begin, .fini = listed_end);

Test(slots, commands_of_different_slots_run_side_by_side)
{
    cr_assert_str_eq(routed_ask(0, "CLIENT ORDER"), "$5\r\nslots\r\n");
    cr_assert(second_write_overtakes());
}

/* These two keys share slot 0 by chance. */
Test(slots, keys_without_a_tag_wait_for_each_other_in_one_slot)
{
    routed.holds_replies = true;
    routed_send(0, "SET 06S 1" THEN "SET 3560 2");
    routed_run(20);
    cr_assert_eq(router_courier_counters(routed.router->courier)->copies,
                 router_courier_counters(routed.router->courier)->requests + 1);
    routed.holds_replies = false;
    cr_assert_str_eq(replies_within(0, 20), "+OK\r\n+OK\r\n");
}

Test(slots, keys_with_one_tag_are_one_request)
{
    uint64_t requests = router_courier_counters(routed.router->courier)->requests;
    routed_send(0, "SET {a}1 1" THEN "SET {a}2 2" THEN "DEL {a}1");
    cr_assert_str_eq(replies_within(0, 20), "+OK\r\n+OK\r\n:1\r\n");
    cr_assert_eq(router_courier_counters(routed.router->courier)->requests, requests + 1);
}

/* A BITOP without sources deletes its destination, and the EXEC shares its batch. */
static const char *exec_after_a_deletion(void)
{
    routed_send(0, "BITOP OR $1 $2" THEN "MULTI" THEN "SET $2 v" THEN "EXEC");
    return replies_within(0, 50);
}

Test(pipeline, deleting_an_absent_key_keeps_a_watch)
{
    cr_assert_str_eq(routed_ask(0, "DEL $1 $2"), ":2\r\n");
    cr_assert_str_eq(routed_ask(0, "WATCH $1"), "+OK\r\n");
    cr_assert_str_eq(exec_after_a_deletion(), ":0\r\n+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n");
}

Test(pipeline, deleting_a_present_or_new_key_breaks_a_watch)
{
    static const char declined[] = ":0\r\n+OK\r\n+QUEUED\r\n*-1\r\n";
    cr_assert_str_eq(routed_ask(0, "DEL $2"), ":1\r\n");
    cr_assert_str_eq(routed_ask(0, "WATCH $1"), "+OK\r\n");
    cr_assert_str_eq(exec_after_a_deletion(), declined);

    cr_assert_str_eq(routed_ask(0, "WATCH $1"), "+OK\r\n");
    cr_assert_str_eq(routed_ask(1, "SET $1 v"), "+OK\r\n");
    cr_assert_str_eq(exec_after_a_deletion(), declined);

    cr_assert_str_eq(routed_ask(0, "WATCH $1"), "+OK\r\n");
    cr_assert_str_eq(routed_ask(1, "SET $1 v"), "+OK\r\n");
    cr_assert_str_eq(routed_ask(1, "DEL $1"), ":1\r\n");
    cr_assert_str_eq(exec_after_a_deletion(), declined);

    cr_assert_str_eq(routed_ask(0, "WATCH $1"), "+OK\r\n");
    routed_send(0, "SET $1 v" THEN "BITOP OR $1 $2" THEN "MULTI" THEN "SET $2 v" THEN "EXEC");
    cr_assert_str_eq(replies_within(0, 50), "+OK\r\n:0\r\n+OK\r\n+QUEUED\r\n*-1\r\n");
}
