/* All logs stall while they hold a commit of the first router. The clients of the second router subscribe. */
#include "shard/leader/witness.h"

#include <criterion/criterion.h>

#include "shard/machine/format/keys.h"
#include "tests/lib/trio_txn.h"
#include "tests/unit/router/two_routers.h"

#define SET_AND_PUBLISH                                                                            \
    "EVAL \"redis.call('set', KEYS[1], 'new') redis.call('publish', 'c', 'x')\" 1 k"

static struct two_router *const writer = &two_routers[0], *const listener = &two_routers[1];
static uint32_t leader; /* That of the key's shard. It is not the sequencer. */

static void begin(void)
{
    two_begin();
    leader = trio_leader(two_trio, 0) % 3 + 1;
    trio_txn_lead(two_trio, trio_group_of(two_trio, "k"), leader);
    cr_assert_str_eq(two_ask(writer, 0, "SET k old"), "+OK\r\n");
    cr_assert(strstr(two_ask(listener, 0, "PSUBSCRIBE *"), "subscribe"));
}

TestSuite(shard_witness, .init = begin, .fini = two_end);

static void logs_stall(bool stall)
{
    for (uint32_t node = 1; node <= 3; node++)
        trio_disk_hold(two_trio, node, stall);
}

static void commit_begin(const char *line)
{
    logs_stall(true);
    two_send(writer, 0, line);
    two_run(50);
}

/* Waits until the subscriber is closed. It then does what the manual says, as the next client. */
static void reconnect(uint32_t closed)
{
    for (int ms = 0; !listener->is_closed[closed]; ms++) {
        cr_assert_lt(ms, 3000);
        two_run(1);
    }
    cr_assert(strstr(two_ask(listener, closed + 1, "PSUBSCRIBE *"), "subscribe"));
    cr_assert_str_eq(two_ask(listener, 7, "GET k"), "$3\r\nold\r\n");
    cr_assert_not(listener->is_closed[closed + 1]);
}

static void router_dies_during_commit(void)
{
    commit_begin(SET_AND_PUBLISH);
    writer->is_stopped = true;
    reconnect(0);
}

static void commit_end(void)
{
    logs_stall(false);
    two_run(300);
    cr_assert_str_eq(two_ask(listener, 7, "GET k"), "$3\r\nnew\r\n");
}

Test(shard_witness, a_commit_that_outlives_its_router_closes_the_subscribers_again)
{
    router_dies_during_commit();
    commit_end();
    cr_assert(listener->is_closed[1]);
}

Test(shard_witness, so_does_one_that_its_router_has_given_up)
{
    commit_begin(SET_AND_PUBLISH);
    writer->loses_answers = true;
    reconnect(0);
    cr_assert(strstr(two_await(writer, 0), "-UNKNOWN"));
    commit_end();
    cr_assert(listener->is_closed[1]);
}

/* It goes on leading, but the sequencer gets no report and no answer from it. */
static void leader_mute(void)
{
    leader = trio_leader(two_trio, trio_group_of(two_trio, "k"));
    cr_assert_neq(leader, trio_leader(two_trio, 0));
    trio_lose_from(two_trio, leader, WIRE_TYPE_RELAY);
}

static void expect_closing_without_report(uint32_t client)
{
    leader_mute();
    cr_assert_not(listener->is_closed[client]);
    two_run(6100);
    cr_assert(listener->is_closed[client]);
}

Test(shard_witness, a_leader_that_is_not_heard_closes_the_subscribers)
{
    router_dies_during_commit();
    leader_mute();
    commit_end();
    cr_assert_not(listener->is_closed[1]);
    two_run(6000);
    cr_assert(listener->is_closed[1]);
}

Test(shard_witness, a_subscriber_cannot_leave_before_the_report)
{
    router_dies_during_commit();
    trio_lose(two_trio, WIRE_TYPE_RELAY);
    commit_end();
    two_send(listener, 1, "PUNSUBSCRIBE");
    two_run(200);
    trio_lose(two_trio, 0 /* nothing */);
    two_run(1000);
    cr_assert(listener->is_closed[1]);
    cr_assert_null(strstr(listener->outputs[1], "punsubscribe"));
}

Test(shard_witness, a_commit_that_was_given_up_causes_a_doubt_too)
{
    commit_begin(SET_AND_PUBLISH);
    writer->loses_answers = true;
    reconnect(0);
    commit_end();
    cr_assert(strstr(two_ask(listener, 2, "SUBSCRIBE other"), "subscribe"));
    expect_closing_without_report(2);
}

Test(shard_witness, the_doubt_passes_to_the_next_sequencer)
{
    router_dies_during_commit();
    commit_end();
    cr_assert(strstr(two_ask(listener, 2, "SUBSCRIBE other"), "subscribe"));
    cr_assert(strstr(two_ask(listener, 3, "SUBSCRIBE other"), "subscribe"));
    trio_txn_lead(two_trio, 0, leader % 3 + 1);
    two_run(6000);
    cr_assert(strstr(two_ask(listener, 3, "UNSUBSCRIBE"), "unsubscribe"));
    expect_closing_without_report(2);
}

Test(shard_witness, a_sequencer_without_its_predecessors_tickets_is_in_doubt)
{
    const uint32_t sequencer = trio_leader(two_trio, 0);
    trio_kill(two_trio, sequencer);
    two_run(6000);
    trio_start(two_trio, sequencer);
    two_run(3000);
    trio_txn_lead(two_trio, trio_group_of(two_trio, "k"), sequencer);
    cr_assert(strstr(two_ask(listener, 1, "SUBSCRIBE other"), "subscribe"));
    expect_closing_without_report(1);
}

Test(shard_witness, without_a_doubt_a_leader_that_is_not_heard_closes_nobody)
{
    leader_mute();
    two_run(10000);
    cr_assert(strstr(two_ask(listener, 0, "PUNSUBSCRIBE"), "punsubscribe"));
}

enum { DOUBT_MS = 75000 }; /* With the preset request_time_max_ms. */

Test(shard_witness, the_doubt_ends_after_the_deadlines)
{
    router_dies_during_commit();
    commit_end();
    cr_assert(strstr(two_ask(listener, 2, "SUBSCRIBE other"), "subscribe"));
    two_run(DOUBT_MS);
    leader_mute();
    two_run(10000);
    cr_assert(strstr(two_ask(listener, 2, "UNSUBSCRIBE"), "unsubscribe"));
}

Test(shard_witness, but_not_while_the_commit_waits_in_a_log)
{
    router_dies_during_commit();
    two_run(DOUBT_MS);
    cr_assert(strstr(two_ask(listener, 2, "SUBSCRIBE other"), "subscribe"));
    two_send(listener, 2, "UNSUBSCRIBE");
    two_run(5100);
    cr_assert(listener->is_closed[2]);
    cr_assert_null(strstr(listener->outputs[2], "unsubscribe"));
    logs_stall(false);
}

/* Both other nodes die before the sequencer hears them. They have applied the commit. */
Test(shard_witness, the_report_outlives_a_crash_of_the_majority)
{
    const uint32_t sequencer = trio_leader(two_trio, 0);
    router_dies_during_commit();
    trio_lose(two_trio, WIRE_TYPE_RELAY);
    commit_end();
    cr_assert_not(listener->is_closed[1]);
    for (uint32_t node = 1; node <= 3; node++) {
        if (node != sequencer)
            trio_kill(two_trio, node);
    }
    trio_lose(two_trio, 0 /* nothing */);
    for (uint32_t node = 1; node <= 3; node++) {
        if (node != sequencer)
            trio_start(two_trio, node);
    }
    two_run(3000);
    cr_assert(listener->is_closed[1]);
    cr_assert_eq(
        wire_publisher_session(router_relay_publisher(listener->router->relay))->settled_us, 0,
        "the router has kept its session");
}

/* The shard's report may be held up too, so a success could pass the closing of the subscribers. */
Test(shard_witness, a_late_commit_without_a_sequencer_is_unknown)
{
    commit_begin(SET_AND_PUBLISH);
    writer->loses_relayed = true;
    two_run(2000);
    commit_end();
    cr_assert(strstr(two_await(writer, 0), "-UNKNOWN the leader of shard 0"));
}

static size_t listed_count(void)
{
    uint8_t first[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    struct base_bytes key, value;
    size_t count = 0;
    shard_key_letter_write(first, end, trio_group_of(two_trio, "k"), SHARD_OWED_LETTER);
    struct store_iterator *rows =
        store_kv_iterate(trio_kv(two_trio, leader), NULL, base_bytes_of(first, sizeof(first)),
                         base_bytes_of(end, sizeof(end)));
    while (store_iterator_next(rows, &key, &value) == TORC_OK)
        count++;
    store_iterator_free(rows);
    return count;
}

/* A sender has at most one row in the sealed part, and one in the open part. */
Test(shard_witness, the_list_is_dropped_when_the_sequencer_has_it)
{
    trio_lose(two_trio, WIRE_TYPE_RELAY);
    for (int i = 0; i < 20; i++) {
        cr_assert_str_eq(two_ask(writer, 0, SET_AND_PUBLISH), "$-1\r\n");
        two_run(20);
    }
    cr_assert_eq(listed_count(), 2);
    trio_lose(two_trio, 0 /* nothing */);
    two_run(1500);
    cr_assert_eq(listed_count(), 0);
    cr_assert_not(listener->is_closed[0]);
}

/* The router has no sequencer, so its write has no ticket. */
Test(shard_witness, a_write_without_notifications_is_reported_when_it_ends)
{
    cr_assert_str_eq(two_ask(writer, 0, "CONFIG SET notify-keyspace-events E$"), "+OK\r\n");
    writer->loses_relayed = true;
    two_run(5000);
    cr_assert_not(listener->is_closed[0]);
    commit_begin("SET k new");
    writer->is_stopped = true;
    reconnect(0);
    commit_end();
    cr_assert(listener->is_closed[1]);
}

Test(shard_witness, a_slow_commit_with_its_message_closes_nobody)
{
    commit_begin(SET_AND_PUBLISH);
    two_run(TWO_TIMEOUT_MS);
    commit_end();
    cr_assert(strstr(listener->outputs[0], "pmessage") && !listener->is_closed[0]);
}

/* The sequencer has forgotten the router by the time that the node catches up. */
Test(shard_witness, old_entries_close_nobody)
{
    uint32_t follower = leader % 3 + 1;
    cr_assert_str_eq(two_ask(writer, 0, SET_AND_PUBLISH), "$-1\r\n");
    trio_kill(two_trio, follower);
    cr_assert_str_eq(two_ask(writer, 0, SET_AND_PUBLISH), "$-1\r\n");
    two_run(100);
    writer->is_stopped = true;
    two_run(5000);
    trio_start(two_trio, follower);
    two_run(3000);
    cr_assert_not(listener->is_closed[0]);
}
