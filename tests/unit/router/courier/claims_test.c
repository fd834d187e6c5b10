/* Node 1 leads the shard. The first read asks all nodes, since the courier does not know their distances yet. */
#include <criterion/criterion.h>

#include "tests/unit/router/courier/courier_rig.h"

enum { SHARD = 1, SHORT_WAIT_US = 5000 };

static struct rig rig;
static struct base_builder answer;
static struct wire_claim claim;
static uint64_t number, question;

static void send_read(void)
{
    answer.size = 0;
    number = rig_get(&rig, SHARD);
    rig_answer(&answer, WIRE_DONE, number);
    rig_send(&rig);
    question = rig_part_question(&rig, SHARD);
    cr_assert_neq(question, 0);
}

static void start(void)
{
    rig_start(&rig, (struct rig_setup){.shard_count = 1, .confirm = ROUTER_CONFIRM_ALWAYS});
    answer = base_builder_empty(base_allocator_system());
    claim = rig_claim(SHARD);
    send_read();
    cr_assert(rig_asked(&rig, 2, SHARD) == question && rig_asked(&rig, 3, SHARD) == question);
    rig_turn(&rig, 100);
}

static void end(void)
{
    base_builder_fini(&answer);
    rig_end(&rig);
}

TestSuite(claims, .init = start, .fini = end);

static void leader_answers(void)
{
    rig_answer_claimed(&rig, SHARD, &claim, question, base_builder_bytes(&answer));
}

static struct wire_confirmation word_of(uint32_t node)
{
    return (struct wire_confirmation){claim.generation, rig_replica(node), question, SHARD};
}

static const struct router_courier_counters *counters(void)
{
    return router_courier_counters(rig.courier);
}

static void expect_round(void)
{
    cr_assert_eq(rig.answered_count, 0);
    cr_assert_eq(rig_send(&rig), 1);
    cr_assert_eq(rig_part_question(&rig, SHARD), 0);
    cr_assert_eq(counters()->reads_unconfirmed, 1);
}

Test(claims, an_answer_waits_for_its_confirmation)
{
    leader_answers();
    rig_confirm(&rig, 1, SHARD, question);
    cr_assert_eq(rig.answered_count, 0, "the leader counts once");
    rig_confirm(&rig, 3, SHARD, question);
    cr_assert(rig.answered_count == 1 && counters()->reads_confirmed == 1);
}

Test(claims, the_confirmation_may_come_first)
{
    rig_confirm(&rig, 2, SHARD, question);
    leader_answers();
    cr_assert_eq(rig.answered_count, 1);
}

/* The map has three voters. */
Test(claims, a_majority_of_the_named_voters_counts)
{
    claim.voters[claim.voter_count++] = rig_replica(4);
    leader_answers();
    rig_confirm(&rig, 2, SHARD, question);
    cr_assert_eq(rig.answered_count, 0);
    rig_confirm(&rig, 3, SHARD, question);
    cr_assert_eq(rig.answered_count, 1);
    send_read();
    cr_assert(rig_asked(&rig, 2, SHARD) == question && rig_asked(&rig, 3, SHARD) == question);
}

Test(claims, a_leader_that_is_no_voter_does_not_count)
{
    claim.voters[0]--;
    leader_answers();
    rig_confirm(&rig, 2, SHARD, question);
    cr_assert_eq(rig.answered_count, 0);
}

Test(claims, another_replica_on_a_voters_node_does_not_count)
{
    struct wire_confirmation successor = word_of(2);
    successor.replica = 99;
    leader_answers();
    rig_say(&rig, 2, successor);
    rig_say(&rig, 3, (struct wire_confirmation){.question = question, .group = SHARD});
    expect_round();
}

Test(claims, only_an_equal_generation_counts)
{
    struct wire_confirmation lower = word_of(2), higher = word_of(3);
    lower.generation.round--;
    higher.generation.incarnation++;
    rig_say(&rig, 2, lower);
    rig_say(&rig, 3, higher);
    leader_answers();
    expect_round();
}

Test(claims, an_earlier_question_does_not_count)
{
    uint64_t earlier = question;
    leader_answers();
    rig_confirm(&rig, 2, SHARD, earlier);
    send_read();
    rig_turn(&rig, 100);
    leader_answers();
    rig_confirm(&rig, 3, SHARD, earlier);
    cr_assert_eq(rig.answered_count, 1);
    rig_confirm(&rig, 2, SHARD, question);
    cr_assert_eq(rig.answered_count, 2);
}

Test(claims, a_question_that_was_not_asked_is_refused)
{
    rig_confirm(&rig, 2, SHARD, question + 1);
    leader_answers();
    rig_answer_claimed(&rig, SHARD, &claim, 0, base_builder_bytes(&answer));
    cr_assert(rig.answered_count == 0 && counters()->messages_rejected == 2);
}

/* The sink of the rig fails the test if it gets a refusal. */
Test(claims, a_refusal_waits_too)
{
    answer.size = 0;
    rig_answer(&answer, WIRE_REFUSED, number);
    leader_answers();
    rig_turn(&rig, SHORT_WAIT_US);
    expect_round();
}

Test(claims, after_a_short_wait_the_leader_takes_a_round)
{
    Torc__Wire__Reply reply = rig_reply(SHARD);
    leader_answers();
    cr_assert_eq(rig_send(&rig), 0);
    cr_assert_eq(router_courier_wake_at_us(rig.courier), rig.now_us + SHORT_WAIT_US);
    rig_turn(&rig, SHORT_WAIT_US);
    expect_round();
    leader_answers(); /* A late copy of the first answer is as unproven as that one. */
    cr_assert_eq(rig.answered_count, 0);
    rig_receive(&rig, 1, WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&answer));
    cr_assert_eq(rig.answered_count, 1);
}

Test(claims, kept_answers_are_limited)
{
    enum { REPLIES = 8, SIZE = 200 << 10 };
    memset(base_builder_grow(&answer, SIZE), 0, SIZE);
    for (int i = 0; i < REPLIES; i++)
        leader_answers();
    expect_round();
}
