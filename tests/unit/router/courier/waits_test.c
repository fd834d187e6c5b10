/* Brings about each cause of a slow request on the cores of a router and three nodes. */
#include <criterion/criterion.h>

#include "ring/token.h"
#include "tests/lib/trio_map.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/unit/router/routed.h"

TestSuite(causes, .init = routed_begin, .fini = routed_end);
TestSuite(causes_apart, .init = routed_begin_apart, .fini = routed_end);

static void set_faults(uint32_t node, struct store_sim_kv_faults faults)
{
    store_sim_kv_faults_set(trio_kv(routed.trio, node), faults);
}

/* ---- On the node ---- */

/* A write that waits behind the entry with the slow sync names that sync too, and only its own part of it. */
Test(causes, sync)
{
    routed_send(0, "SET $2 x");
    trio_disk_hold(routed.trio, 2, true);
    routed_run(FAULT_MS / 2);
    routed_send(1, "APPEND $2 y");
    routed_release_disk_after(2, FAULT_MS / 2);
    EXPECT_REPLY(0, "+OK\r\n");
    EXPECT_REPLY(1, ":2\r\n");
    routed_expect("SET", WIRE_CAUSE_SYNC, 2);
    (void)routed_expect_part("APPEND", WIRE_CAUSE_SYNC, FAULT_MS / 2);
}

Test(causes, followers_of_a_write)
{
    routed_send(0, "SET $1 x");
    trio_disk_hold(routed.trio, 2, true);
    routed_hold_disk(3, FAULT_MS);
    trio_disk_hold(routed.trio, 2, false);
    EXPECT_REPLY(0, "+OK\r\n");
    routed_expect("SET", WIRE_CAUSE_FOLLOWERS, 1);
}

Test(causes, followers_of_a_read)
{
    routed_send(0, "GET $1");
    trio_isolate(routed.trio, 1, true);
    routed_run(FAULT_MS);
    trio_isolate(routed.trio, 1, false);
    EXPECT_REPLY(0, "$1\r\n0\r\n");
    routed_expect("GET", WIRE_CAUSE_FOLLOWERS, 1);
}

/* The first write is applied but not stored. The second waits behind it. */
Test(causes, stall)
{
    set_faults(3, (struct store_sim_kv_faults){.write_busy_ppm = 1000000});
    routed_send(0, "SET $3 x");
    routed_run(FAULT_MS / 2);
    routed_send(1, "APPEND $3 y");
    routed_run(FAULT_MS / 2);
    set_faults(3, (struct store_sim_kv_faults){0});
    EXPECT_REPLY(0, "+OK\r\n");
    EXPECT_REPLY(1, ":2\r\n");
    routed_expect("SET", WIRE_CAUSE_STALL, 3);
    routed_expect("APPEND", WIRE_CAUSE_STALL, 3);
}

static void ask_cold(const char *line)
{
    set_faults(1, (struct store_sim_kv_faults){.miss_ppm = 1000000});
    routed_send(0, line);
    routed_run(FAULT_MS);
    set_faults(1, (struct store_sim_kv_faults){0});
    store_sim_kv_reads_end(trio_kv(routed.trio, 1), 1000000);
    cr_assert_neq(routed_await(0)[0], '-');
}

Test(causes_apart, cold_read)
{
    trio_kill(routed.trio, 1);
    trio_add_fetcher(routed.trio, 1);
    trio_start(routed.trio, 1);
    routed_run(2000);
    cr_assert_str_eq(routed_ask(0, "SET $1 0"), "+OK\r\n");
    ask_cold("GET $1");
    routed_expect("GET", WIRE_CAUSE_COLD_READ, 1);
    ask_cold("INCR $1");
    routed_expect("INCR", WIRE_CAUSE_COLD_READ, 1);
    ask_cold("KEYS *");
    routed_expect("KEYS", WIRE_CAUSE_COLD_READ, 1);
}

/* The request is in the node's socket while a long turn goes on. */
Test(causes, loop_before_the_request_is_read)
{
    routed_send(0, "SET $1 x");
    routed_hold_network(&routed.holds_requests, FAULT_MS);
    shard_node_was_busy(trio_node(routed.trio, 1), FAULT_MS, trio_now_ms(routed.trio));
    EXPECT_REPLY(0, "+OK\r\n");
    routed_expect("SET", WIRE_CAUSE_LOOP, 1);
}

/* The turn that answers is long, so its reply leaves late. */
Test(causes_apart, loop_in_the_turn_that_answers)
{
    routed_send(0, "GET $1");
    shard_node_was_busy(trio_node(routed.trio, 1), FAULT_MS, trio_now_ms(routed.trio) + FAULT_MS);
    routed_hold_network(&routed.holds_replies, FAULT_MS);
    EXPECT_REPLY(0, "$1\r\n0\r\n");
    routed_expect("GET", WIRE_CAUSE_LOOP, 1);
}

Test(causes_apart, lock_and_other_shards)
{
    routed_lock_key_2();
    routed_send(1, "GET $2");
    routed_send(2, "APPEND $2 x");
    routed_release_disk_after(3, FAULT_MS);
    EXPECT_REPLY(0, "+OK\r\n");
    EXPECT_REPLY(1, "$1\r\n1\r\n");
    EXPECT_REPLY(2, ":2\r\n");
    routed_expect("MSET", WIRE_CAUSE_OTHER_SHARDS, 1);
    routed_expect("GET", WIRE_CAUSE_LOCK, 2);
    routed_expect("APPEND", WIRE_CAUSE_LOCK, 2);
}

/* The source has given the vnode up, and the target does not hear of that. */
Test(causes, move)
{
    unsigned bits = trio_map(routed.trio)->vnode_bits;
    uint32_t owned = trio_owned(routed.trio, 1);
    trio_order(routed.trio,
               ring_vnode(ring_token(base_bytes_text(routed.keys.names[0]), bits), bits), 2);
    for (int i = 0; i < 5000 && trio_owned(routed.trio, 1) == owned; i++)
        routed_run(1);
    trio_lose(routed.trio, WIRE_TYPE_MOVE);
    routed_send(0, "SET $1 x");
    routed_run(FAULT_MS);
    trio_lose(routed.trio, 0);
    EXPECT_REPLY(0, "+OK\r\n");
    routed_expect("SET", WIRE_CAUSE_MOVE, 2);
}

/* ---- Between router and node ---- */

Test(causes, network)
{
    routed_send(0, "SET $1 x");
    routed_hold_network(&routed.holds_replies, FAULT_MS);
    EXPECT_REPLY(0, "+OK\r\n");
    routed_expect("SET", WIRE_CAUSE_NETWORK, 1);
}

/* The router does not blame the network for the time of a node that explains nothing. */
Test(causes, round_trips_of_an_older_node)
{
    routed.hides_explain_ms = true;
    cr_assert_str_eq(routed_ask(0, "CONFIG SET slowlog-log-slower-than 30000"), "+OK\r\n");
    routed_run(5);
    routed_send(0, "SET $1 x");
    routed_hold_disk(1, FAULT_MS);
    EXPECT_REPLY(0, "+OK\r\n");
    routed_expect("SET", WIRE_CAUSE_ROUND_TRIPS, 1);
}

Test(causes, retries)
{
    routed_send(0, "SET $1 x");
    routed_hold_network(&routed.loses_requests, 5);
    EXPECT_REPLY(0, "+OK\r\n");
    routed_expect("SET", WIRE_CAUSE_RETRIES, 1);
}

/* The router sends the write again meanwhile, which is not what it waits for. */
Test(causes_apart, a_needless_copy_is_no_cause)
{
    routed_send(0, "SET $1 x");
    routed_hold_disk(1, 7 * FAULT_MS);
    EXPECT_REPLY(0, "+OK\r\n");
    routed_expect("SET", WIRE_CAUSE_SYNC, 1);
}

Test(causes, no_leader)
{
    trio_kill(routed.trio, 1);
    routed_send(0, "SET $1 x");
    EXPECT_REPLY(0, "+OK\r\n");
    struct routed_entry entry = routed_slow("SET");
    cr_assert_geq(entry.waits.us[WIRE_CAUSE_NO_LEADER] + SLACK_MS * 1000, entry.took_us, "%s",
                  routed_describe(&entry.waits));
    cr_assert_eq(entry.waits.node, trio_leader(routed.trio, 1));
}

/* The successor needs two syncs for its election. The router finds it soon after, and not only after probe_ms. */
Test(causes, a_handover_takes_little_more_than_its_election)
{
    enum { ELECTION_MS = 15 };
    cr_assert_str_eq(routed_ask(0, "CONFIG SET slowlog-log-slower-than 10000"), "+OK\r\n");
    trio_disk_hold(routed.trio, 2, true);
    trio_disk_hold(routed.trio, 3, true);
    trio_drain(routed.trio, 1);
    routed_send(0, "SET $1 x");
    routed_release_disk_after(2, ELECTION_MS);
    routed_release_disk_after(3, 0);
    EXPECT_REPLY(0, "+OK\r\n");
    (void)routed_expect_part("SET", WIRE_CAUSE_NO_LEADER, ELECTION_MS + 4);
}

/* ---- Timeouts ---- */

enum { OUTCOME_WAIT_MS = ROUTER_OUTCOME_WAIT_S * ROUTED_TIMEOUT_MS / 4 };

Test(causes_apart, a_timeout_names_the_sync)
{
    routed_send(0, "SET $1 x");
    /* The leader answers, so the write waits longer. */
    routed_hold_disk(1, ROUTED_TIMEOUT_MS + OUTCOME_WAIT_MS + 2);
    EXPECT_ERROR(0);
    routed_expect("SET", WIRE_CAUSE_SYNC, 1);
}

Test(causes_apart, a_timeout_names_the_lock)
{
    routed_lock_key_2();
    trio_lose(routed.trio,
              WIRE_TYPE_TRANSACTION); /* Otherwise the lock would go at its deadline. */
    routed_send(1, "GET $2");
    routed_send(2, "APPEND $2 x");
    routed_release_disk_after(3, ROUTED_TIMEOUT_MS + 1);
    routed_run(OUTCOME_WAIT_MS);
    for (uint32_t client = 0; client < ROUTED_CLIENTS; client++)
        EXPECT_ERROR(client);
    /* The coordinator gives up shortly before the timeout, and the router then asks for the outcome. */
    cr_assert_gt(routed_slow("MSET").waits.us[WIRE_CAUSE_OTHER_SHARDS], ROUTED_TIMEOUT_MS * 850);
    routed_expect("GET", WIRE_CAUSE_LOCK, 2);
    routed_expect("APPEND", WIRE_CAUSE_LOCK, 2);
}

Test(causes_apart, a_timeout_names_the_unreachable_node)
{
    trio_kill(routed.trio, 2);
    routed_send(0, "GET $2");
    EXPECT_ERROR(0);
    routed_expect("GET", WIRE_CAUSE_NO_ANSWER, 2);
}

Test(causes, a_timeout_names_the_lost_majority)
{
    trio_kill(routed.trio, 2);
    trio_kill(routed.trio, 3);
    routed_send(0, "SET $1 x");
    EXPECT_ERROR(0);
    /* The write waits until the leader has stepped down. */
    cr_assert_geq(routed_slow("SET").waits.us[WIRE_CAUSE_FOLLOWERS], ROUTED_TIMEOUT_MS * 1000);
}
