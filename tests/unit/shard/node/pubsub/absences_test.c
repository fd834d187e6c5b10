/* The test plays node 1 of two. It has keys, and notifications are on from the time 0. Node 2 has no keys. */
#include "shard/node/pubsub/sequencer.h"

#include <criterion/criterion.h>

#include "lib/base/deadline.h"
#include "lib/wire/keyspace.h"
#include "lib/wire/publisher.h"
#include "tests/lib/counting.h"
#include "tests/lib/simple_map.h"

enum { EVENTS = WIRE_KEYSPACE_BY_KEY | WIRE_KEYSPACE_EXPIRED, MORE = EVENTS | WIRE_KEYSPACE_HASH };

static struct counting counting;
static struct cluster_map map;
static struct shard_relay relay;
static struct shard_sequencer sequencer;
static uint64_t now_ms, counted;
static bool times_roll_calls; /* Otherwise they never take too long. */

static void drop(void *, struct shard_publisher_address, const Torc__Wire__Relay *,
                 struct base_bytes)
{
}

static void begin(void)
{
    simple_map_init(&map, 2 /* nodes */, 1 /* shard */, 4 /* vnode bits */);
    map.groups[1].replica_count = 1;
    relay.allocator = counting_init(&counting);
    sequencer = (struct shard_sequencer){
        .relay = &relay, .map = &map, .send = drop, .prng = base_prng_seeded(1)};
    shard_sequencer_clear(&sequencer);
    shard_sequencer_follow_map(&sequencer, EVENTS, now_ms);
}

static void end(void)
{
    shard_sequencer_clear(&sequencer);
    cluster_map_fini(&map);
    counting_fini(&counting);
}

TestSuite(absences, .init = begin, .fini = end);

/* Whether the sequencer has reported a loss since the last call. */
static bool has_reported(void)
{
    uint64_t before = counted;
    if (!times_roll_calls)
        sequencer.call.began_ms = now_ms;
    shard_sequencer_turn(&sequencer, now_ms);
    counted = sequencer.first + sequencer.stream.size;
    return counted > before;
}

static bool reports_after(uint64_t ms)
{
    now_ms += ms;
    return has_reported();
}

static bool reports_for_submit(uint32_t incarnation, uint32_t events, bool is_bound)
{
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    Torc__Wire__Submit submit = TORC__WIRE__SUBMIT__INIT;
    body.publisher_low = incarnation;
    body.submit = &submit;
    submit.asked_us = ++now_ms * 1000;
    submit.keyspace_events = events;
    submit.is_bound = is_bound;
    shard_sequencer_submit(&sequencer, (struct shard_publisher_address){.node = 1}, &body,
                           base_bytes_of(NULL, 0), now_ms, BASE_NEVER);
    return has_reported();
}

/* Subscribers that came back after the first report may have missed more. */
Test(absences, a_silent_node_is_reported_again_when_it_returns)
{
    cr_assert_not(reports_for_submit(1, EVENTS, true));
    cr_assert(reports_after(WIRE_SESSION_SILENT_MS));
    cr_assert_not(reports_after(60000));
    cr_assert(reports_for_submit(2, EVENTS, true));
    cr_assert_not(reports_for_submit(2, EVENTS, true));
}

/* The silent node may still serve, since no other one has answered for its shard. */
Test(absences, a_shard_without_a_leader_that_is_heard_is_reported_again_and_again)
{
    times_roll_calls = true;
    cr_assert_not(reports_for_submit(1, EVENTS, true));
    cr_assert(reports_after(WIRE_SESSION_SILENT_MS));
    for (int i = 0; i < 3; i++) {
        cr_assert_not(reports_after(4999));
        cr_assert(reports_after(1));
    }
}

/* The shard gets three voters and a learner, which give these answers to a roll call. */
static bool completes_call(uint32_t first, uint32_t second, uint32_t third, uint32_t learner)
{
    const uint32_t answers[] = {first, second, third, learner};
    shard_sequencer_follow_map(&sequencer, 0 /* events */, now_ms);
    map.groups[1].replica_count = 4;
    shard_sequencer_doubt(&sequencer, now_ms);
    for (uint32_t k = 0; k < 4; k++)
        map.groups[1].replicas[k] =
            (struct cluster_map_replica){.id = k + 1, .node = k + 1, .voter = k < 3};
    (void)reports_after(1000);
    for (uint32_t k = 0; k < 4; k++) {
        uint8_t text[WIRE_ATTENDANCE_SIZE];
        base_put_le32(text, map.groups[1].id);
        base_put_le32(text + 4, answers[k]);
        shard_roll_call_take(&sequencer, &(struct shard_session){.state.node = k + 1},
                             sequencer.call.id, base_bytes_of(text, sizeof(text)));
        map.version++; /* During a rebalance, answers and new maps take turns. */
        (void)has_reported();
    }
    return sequencer.call.id == 0;
}

Test(absences, in_doubt_a_leader_and_a_majority_of_voters_must_answer)
{
    enum {
        FOLLOWS = 4 | WIRE_ATTENDS,
        LEADS = FOLLOWS | WIRE_ATTENDS_AS_LEADER,
        LATER = 8 | WIRE_ATTENDS
    };
    times_roll_calls = true;
    cr_assert(completes_call(LEADS, FOLLOWS, 0, 0));
    cr_assert_not(completes_call(LEADS, 0, 0, FOLLOWS));
    cr_assert_not(completes_call(LEADS, LATER, LATER, FOLLOWS));
    cr_assert_not(completes_call(FOLLOWS, FOLLOWS, FOLLOWS, FOLLOWS));
}

Test(absences, in_doubt_a_shard_without_vnodes_needs_no_leader)
{
    times_roll_calls = true;
    cr_assert_not(reports_for_submit(1, EVENTS, false));
    shard_sequencer_doubt(&sequencer, now_ms);
    cr_assert_not(reports_after(1000));
    cr_assert_neq(sequencer.call.id, 0);
    for (size_t i = 0; i < (size_t)1 << map.vnode_bits; i++)
        map.owners[i] = map.targets[i] = 7;
    cr_assert_not(has_reported());
    cr_assert_eq(sequencer.call.id, 0);
}

Test(absences, a_planned_stop_of_the_only_replica_is_not_reported)
{
    times_roll_calls = true;
    cr_assert_not(reports_for_submit(1, EVENTS, false));
    for (int i = 0; i < 60; i++)
        cr_assert_not(reports_after(1000));
}

Test(absences, or_when_it_has_no_keys_any_more)
{
    cr_assert_not(reports_after(60000));
    map.groups[1].replicas[0].node = 2;
    shard_sequencer_follow_map(&sequencer, EVENTS, now_ms);
    cr_assert(has_reported());
}

/* A start in between may have served without a sequencer. */
Test(absences, a_planned_stop_excuses_only_the_next_start)
{
    cr_assert_not(reports_for_submit(1, EVENTS, false));
    cr_assert_not(reports_after(60000));
    cr_assert_not(reports_for_submit(2, EVENTS, false));
    cr_assert_not(reports_after(60000));
    cr_assert(reports_for_submit(4, EVENTS, true));
}

Test(absences, a_node_that_learns_of_a_class_late_is_reported)
{
    cr_assert_not(reports_for_submit(1, EVENTS, true));
    shard_sequencer_follow_map(&sequencer, MORE, now_ms);
    cr_assert_not(reports_for_submit(1, EVENTS, true));
    cr_assert_not(reports_after(WIRE_KEYSPACE_NODE_GRACE_MS));
    cr_assert(reports_for_submit(1, MORE, true));
}

/* Nodes 4 and 5 have left the map. Only the second one had fallen silent before, and may have lost events. */
Test(absences, a_node_that_leaves_the_map_alive_owes_nothing)
{
    struct shard_session sessions[] = {{.state = {.is_bound = true, .node = 2}, .heard_ms = 9000},
                                       {.state = {.is_bound = true, .node = 4}, .heard_ms = 9000},
                                       {.state = {.is_bound = true, .node = 5}, .heard_ms = 7000}};
    shard_sequencer_follow_map(
        &(struct shard_sequencer){.map = &map, .sessions = sessions, .count = 3}, 0 /* events */,
        9500);
    cr_assert(sessions[0].state.is_bound && !sessions[1].state.is_bound &&
              sessions[2].state.is_bound);
}
