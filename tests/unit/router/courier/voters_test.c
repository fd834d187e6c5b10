/* Node N leads shard N. The tests give the nodes round trips, and see whom the courier asks. */
#include <criterion/criterion.h>

#include "tests/unit/router/courier/courier_rig.h"

enum { NEAR_US = 200, FAR_US = 10000, SHORT_WAIT_US = 5000, SECOND_US = 1000000, STEP_US = 100 };

#define DEAD BASE_NEVER

static struct rig rig;
static uint64_t trips_us[RIG_NODES + 1];
static uint32_t refusing;                       /* This node confirms nothing. */
static uint32_t question_counts[RIG_NODES + 1]; /* Questions about shard 1. */

static void start_with(struct rig_setup setup, uint64_t trip_us)
{
    setup.shard_count = RIG_NODES;
    rig_start(&rig, setup);
    trips_us[1] = trips_us[2] = trips_us[3] = trip_us;
}

static void start(enum router_confirm confirm, uint64_t trip_us)
{
    start_with((struct rig_setup){.confirm = confirm}, trip_us);
}

static void end(void)
{
    rig_end(&rig);
}

TestSuite(voters, .fini = end);

/* A read of shard 1, and the questions about it, that are under way. */
static struct {
    uint64_t number, question, answer_at_us;
    struct {
        uint64_t question, at_us;
    } asked[RIG_NODES + 1];
} flight;

/* A round of the leader takes as long as the way to it. */
static void send_and_note(void)
{
    uint64_t copies = router_courier_counters(rig.courier)->copies;
    rig_send(&rig);
    if (router_courier_counters(rig.courier)->copies > copies) {
        flight.question = rig_part_question(&rig, 1);
        flight.answer_at_us = rig.now_us + trips_us[1] * (flight.question == 0 ? 2 : 1);
    }
    for (uint32_t node = 1; node <= RIG_NODES; node++) {
        uint64_t question = rig_asked(&rig, node, 1);
        question_counts[node] += question != 0;
        if (question == 0 || trips_us[node] == DEAD || flight.asked[node].question != 0)
            continue;
        flight.asked[node].question = question;
        flight.asked[node].at_us = rig.now_us + trips_us[node];
    }
}

static void deliver(void)
{
    for (uint32_t node = 1; node <= RIG_NODES; node++) {
        uint64_t question = flight.asked[node].question;
        if (question == 0 || flight.asked[node].at_us > rig.now_us)
            continue;
        flight.asked[node].question = 0;
        if (node == refusing)
            rig_say(&rig, node, (struct wire_confirmation){.question = question, .group = 1});
        else
            rig_confirm(&rig, node, 1, question);
    }
    if (flight.answer_at_us != rig.now_us)
        return;
    struct base_builder answer = base_builder_empty(base_allocator_system());
    const struct wire_claim claim = rig_claim(1);
    Torc__Wire__Reply reply = rig_reply(1);
    rig_answer(&answer, WIRE_DONE, flight.number);
    if (flight.question != 0)
        rig_answer_claimed(&rig, 1, &claim, flight.question, base_builder_bytes(&answer));
    else
        rig_receive(&rig, 1, WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&answer));
    base_builder_fini(&answer);
}

/* Returns how long a lone read of shard 1 takes. */
static uint64_t read_once(void)
{
    uint64_t began_us = rig.now_us;
    flight.number = rig_get(&rig, 1);
    for (uint32_t before = rig.answered_count; rig.answered_count == before; deliver()) {
        send_and_note();
        rig_turn(&rig, STEP_US);
    }
    return rig.now_us - began_us;
}

/* Returns how many reads have taken longer than `usual_us`. */
static uint32_t read_for(uint64_t us, uint64_t usual_us)
{
    uint32_t slow_count = 0;
    for (uint64_t end_us = rig.now_us + us; rig.now_us < end_us;)
        slow_count += read_once() > usual_us;
    return slow_count;
}

Test(voters, a_far_leader_is_worth_a_message)
{
    start(ROUTER_CONFIRM_AUTO, FAR_US);
    cr_assert_eq(read_once(), 2 * FAR_US);
    cr_assert_eq(read_once(), FAR_US);
    cr_assert_eq(question_counts[2] + question_counts[3], 2 + 1);
}

Test(voters, a_lone_read_takes_one_round_trip)
{
    start(ROUTER_CONFIRM_AUTO, NEAR_US);
    read_once();
    cr_assert_eq(read_once(), NEAR_US);
}

/* These writes stay under way. */
static void keep_busy(void)
{
    for (int i = 0; i < 4; i++)
        rig_add(&rig, 2, (struct wire_op){.type = WIRE_OP_DELETE});
    rig_send(&rig);
    rig_turn(&rig, 0);
    rig.allows_failures = true;
}

Test(voters, a_courier_stays_busy_for_a_moment_after_a_burst)
{
    start(ROUTER_CONFIRM_AUTO, NEAR_US);
    read_once();
    for (size_t i = 0; i < 5; i++)
        rig_add(&rig, 2, (struct wire_op){.type = WIRE_OP_DELETE});
    rig_send(&rig);
    rig.allows_failures = true;
    router_courier_abandon(rig.courier);
    rig_turn(&rig, 0);
    cr_assert_eq(read_once(), 2 * NEAR_US);
    read_for(5000, 2 * NEAR_US);
    cr_assert_eq(read_once(), NEAR_US);
}

Test(voters, a_near_leader_is_worth_only_a_ride_to_a_busy_courier)
{
    start(ROUTER_CONFIRM_AUTO, NEAR_US);
    keep_busy();
    read_once();
    cr_assert_eq(read_once(), 2 * NEAR_US);
    cr_assert_eq(question_counts[2] + question_counts[3], 2);
    rig_get(&rig, 1);
    rig_add(&rig, 3, (struct wire_op){.type = WIRE_OP_DELETE});
    cr_assert_eq(rig_send(&rig), 2);
    cr_assert_neq(rig_part_question(&rig, 1), 0);
    cr_assert_eq(rig_asked(&rig, 3, 1), rig_part_question(&rig, 1));
    cr_assert_eq(rig_part_question(&rig, 3), 0, "writes need no question");
}

Test(voters, the_courier_notices_when_the_distance_changes)
{
    start(ROUTER_CONFIRM_AUTO, NEAR_US);
    read_for(SECOND_US / 10, 0);
    trips_us[1] = trips_us[2] = trips_us[3] = FAR_US;
    read_for(SECOND_US, 0);
    keep_busy();
    cr_assert_eq(read_once(), FAR_US);
}

Test(voters, always_asks_also_for_a_near_leader)
{
    start(ROUTER_CONFIRM_ALWAYS, NEAR_US);
    keep_busy();
    cr_assert(read_once() == NEAR_US && read_once() == NEAR_US);
}

static void expect_no_question(void)
{
    cr_assert(read_once() == 2 * FAR_US && read_once() == 2 * FAR_US);
    cr_assert_eq(question_counts[1] + question_counts[2] + question_counts[3], 0);
}

Test(voters, never_asks_nobody)
{
    start(ROUTER_CONFIRM_NEVER, FAR_US);
    expect_no_question();
}

Test(voters, a_cluster_with_leases_asks_nobody)
{
    start_with((struct rig_setup){.confirm = ROUTER_CONFIRM_ALWAYS, .has_leases = true}, FAR_US);
    expect_no_question();
}

Test(voters, the_nearer_voter_is_asked)
{
    start(ROUTER_CONFIRM_AUTO, FAR_US);
    trips_us[2] += 1000;
    read_once();
    cr_assert_leq(read_for(SECOND_US, FAR_US), 4, "only when the other one is measured anyway");
}

Test(voters, voters_far_behind_the_leader_are_left_to_it)
{
    start(ROUTER_CONFIRM_AUTO, FAR_US);
    trips_us[2] = trips_us[3] = 3 * FAR_US;
    cr_assert_eq(read_for(SECOND_US, 2 * FAR_US), 0);
    cr_assert_eq(router_courier_counters(rig.courier)->reads_confirmed, 0);
}

Test(voters, a_dead_voter_costs_one_short_wait)
{
    start(ROUTER_CONFIRM_AUTO, FAR_US);
    trips_us[3] += STEP_US;
    read_once();
    trips_us[2] = DEAD;
    cr_assert_eq(read_once(), FAR_US + SHORT_WAIT_US + 2 * FAR_US);
    question_counts[2] = 0;
    cr_assert_eq(read_for(5 * SECOND_US, FAR_US + STEP_US), 0);
    cr_assert_leq(question_counts[2], 5);
    trips_us[2] = FAR_US;
    read_for(5 * SECOND_US, 0);
    cr_assert_eq(read_once(), FAR_US, "it is relied on again");
}

Test(voters, a_router_that_reaches_only_the_leader_loses_nothing)
{
    start(ROUTER_CONFIRM_AUTO, FAR_US);
    trips_us[2] = trips_us[3] = DEAD;
    cr_assert_eq(read_for(2 * SECOND_US, 2 * FAR_US), 0);
}

Test(voters, a_voter_that_refuses_is_tried_ever_less_often)
{
    start(ROUTER_CONFIRM_AUTO, FAR_US);
    trips_us[3] += STEP_US;
    refusing = 2;
    read_once();
    cr_assert_eq(read_once(), FAR_US + 2 * FAR_US, "a refusal needs no wait");
    cr_assert_eq(read_for(5 * SECOND_US, FAR_US + STEP_US), 4);
}

Test(voters, large_replies_take_a_round)
{
    static const uint8_t large[300 << 10];
    Torc__Wire__Reply reply = rig_reply(1);
    start(ROUTER_CONFIRM_ALWAYS, FAR_US);
    reply.answer_count = 0;
    rig_receive(&rig, 1, WIRE_TYPE_REPLY, &reply.base, base_bytes_of(large, sizeof(large)));
    cr_assert_eq(read_once(), 2 * FAR_US);
    rig_turn(&rig, SECOND_US);
    cr_assert_eq(read_once(), FAR_US);
}
