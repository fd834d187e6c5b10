/*
 * Malformed messages. Each test starts from a valid message and changes one field at a time; every
 * such change must be refused as malformed.
 */
#include <criterion/criterion.h>

#include "paxos/multipaxos/paxos.h"
#include "tests/lib/test_body.h"
#include "tests/unit/paxos/rig.h"

static struct rig rig;

static void setup(void)
{
    rig_init(&rig);
}

static void teardown(void)
{
    rig_fini(&rig);
}

static const struct base_generation theirs = {.round = 1, .node = 12, .incarnation = 1};

/* Asserts that `message` from replica 2 is malformed after the given change. */
#define MALFORMED_WITH(message, change)                                                            \
    do {                                                                                           \
        struct consensus_message flawed = message;                                                 \
        flawed.change;                                                                             \
        cr_assert_eq(rig_receive(&rig, 2, flawed), TORC_MALFORMED, #change);                       \
    } while (0)

/* The kind, ballots and slot of an entry must fit together, and fit the message. */
TEST_BODY(paxos_receive, invalid_entries_are_malformed, setup, teardown)
{
    rig_start(&rig, NULL);
    struct consensus_entry entry = rig_entry(&rig, 2, theirs, "a");
    const struct consensus_entry good = entry;
    const struct consensus_message accept = {.type = PAXOS_ACCEPT,
                                             .generation = theirs,
                                             .first = 2,
                                             .last = 2,
                                             .entries = &entry,
                                             .entry_count = 1};
#define BREAKS(change)                                                                             \
    entry.change;                                                                                  \
    cr_assert_eq(rig_receive(&rig, 2, accept), TORC_MALFORMED, #change);                           \
    entry = good
    BREAKS(slot = 0);
    BREAKS(slot = 1);
    BREAKS(slot = 3);
    BREAKS(kind = 0);
    BREAKS(kind = CONSENSUS_BARRIER + 1);
    BREAKS(kind = CONSENSUS_BARRIER);
    BREAKS(value = NULL);
    BREAKS(origin = (struct base_generation){.round = 0});
    BREAKS(origin.round = 2);
    BREAKS(generation.round = 2);
#undef BREAKS
    cr_assert_eq(rig_receive(&rig, 2, accept), TORC_OK);
    /* Only a promise may report an entry that was accepted at an earlier ballot. */
    struct consensus_message later = accept;
    later.generation.round = 2;
    cr_assert_eq(rig_receive(&rig, 2, later), TORC_MALFORMED, "accepted at another ballot");
    entry.generation.round = 2;
    cr_assert_eq(rig_receive(&rig, 2, later), TORC_OK);
}

/* The sender, the receiver and the range of slots must be valid. */
TEST_BODY(paxos_receive, invalid_headers_are_malformed, setup, teardown)
{
    rig.members[2].voter = false;
    rig_start(&rig, NULL);
    const struct consensus_message heartbeat = {
        .type = REPLICA_HEARTBEAT, .generation = theirs, .round = 1};
    MALFORMED_WITH(heartbeat, generation = (struct base_generation){.round = 0});
    MALFORMED_WITH(heartbeat, other.round = UINT64_MAX);
    MALFORMED_WITH(heartbeat, incarnation = 2);
    MALFORMED_WITH(heartbeat, last = UINT64_MAX);
    MALFORMED_WITH(heartbeat, first = 2);
    MALFORMED_WITH(heartbeat, type = 0);
    cr_assert_eq(rig_receive(&rig, 2, heartbeat), TORC_OK);

    struct consensus_event event = {.type = CONSENSUS_RECEIVE};
    struct consensus_message elsewhere = heartbeat;
    elsewhere.from = 2;
    elsewhere.to = 1;
    event.u.receive = &elsewhere;
    cr_assert_eq(rig_step(&rig, event), TORC_MALFORMED, "without an incarnation");
    elsewhere.incarnation = 1;
    elsewhere.to = 3;
    cr_assert_eq(rig_step(&rig, event), TORC_MALFORMED, "addressed to another replica");
    elsewhere.to = 1;
    cr_assert_eq(rig_step(&rig, event), TORC_OK);
}

/* Slots start at 1, so a request for slot 0 is malformed. */
TEST_BODY(paxos_receive, requests_start_at_slot_1, setup, teardown)
{
    rig_start(&rig, NULL);
    const struct consensus_message canvass = {
        .type = REPLICA_CANVASS, .generation = theirs, .first = 1, .last = 1, .round = 1};
    MALFORMED_WITH(canvass, first = 0);
    cr_assert_eq(rig_receive(&rig, 2, canvass), TORC_OK);
    const struct consensus_message prepare = {
        .type = PAXOS_PREPARE, .generation = theirs, .first = 1, .last = 1};
    MALFORMED_WITH(prepare, first = 0);
    cr_assert_eq(rig_receive(&rig, 2, prepare), TORC_OK);
    rig_sync(&rig);

    const struct base_generation ballot = rig_serve(&rig);
    const struct consensus_message learn = {
        .type = PAXOS_LEARN, .generation = ballot, .first = 1, .last = 1};
    MALFORMED_WITH(learn, first = 0);
    cr_assert_eq(rig_receive(&rig, 2, learn), TORC_OK);
}

/* A replica that lost its log does not answer a canvass. */
TEST_BODY(paxos_receive, an_amnesiac_does_not_answer_a_canvass, setup, teardown)
{
    struct consensus_boot boot = {.amnesiac = true};
    rig_start(&rig, &boot);
    const struct consensus_message canvass = {
        .type = REPLICA_CANVASS, .generation = theirs, .first = 1, .last = 1, .round = 1};
    cr_assert_eq(rig_receive(&rig, 2, canvass), TORC_STALE);
    cr_assert_null(rig_sent(&rig, REPLICA_CANVASS_REPLY, 0));
}

/* The range of a promise is bounded, and a partial promise must cover at least one slot. */
TEST_BODY(paxos_receive, invalid_promises_are_malformed, setup, teardown)
{
    rig_start(&rig, NULL);
    const struct base_generation ballot = rig_stand(&rig);
    const struct consensus_message promise = {
        .type = PAXOS_PROMISE, .generation = ballot, .first = 1, .last = 0, .flags = PAXOS_END};
    MALFORMED_WITH(promise, last = UINT64_MAX - 1);
    MALFORMED_WITH(promise, flags = 0);
    cr_assert_eq(rig_info(&rig).role, CONSENSUS_CANDIDATE);
    cr_assert_eq(rig_receive(&rig, 2, promise), TORC_OK);
    cr_assert_eq(rig_info(&rig).role, CONSENSUS_LEADER);
}

/* An answer may not name slots or rounds that the leader never sent. */
TEST_BODY(paxos_receive, answers_must_match_a_request, setup, teardown)
{
    rig_start(&rig, NULL);
    const struct base_generation ballot = rig_serve(&rig);
    const uint64_t last = rig_info(&rig).last;
    const struct consensus_message accepted = {
        .type = PAXOS_ACCEPTED, .generation = ballot, .first = 1, .last = last};
    MALFORMED_WITH(accepted, first = 0);
    MALFORMED_WITH(accepted, last = last + 1);
    cr_assert_eq(rig_receive(&rig, 2, accepted), TORC_OK);
    const uint64_t round = rig_sent(&rig, REPLICA_HEARTBEAT, 2)->round;
    const struct consensus_message reply = {
        .type = REPLICA_HEARTBEAT_REPLY, .generation = ballot, .echo = round, .round = rig.now_ms};
    MALFORMED_WITH(reply, echo = round + 1);
    cr_assert_eq(rig_receive(&rig, 2, reply), TORC_OK);
}

/* Unknown message types have the name "UNKNOWN". */
TEST_BODY(paxos_receive, every_type_has_a_name, setup, teardown)
{
    cr_assert_str_eq(paxos_type.message_name(REPLICA_TRANSFER), "TRANSFER");
    cr_assert_str_eq(paxos_type.message_name(0), "UNKNOWN");
    cr_assert_str_eq(paxos_type.message_name(REPLICA_TRANSFER + 1), "UNKNOWN");
    rig_start(&rig, NULL);
}

/* A malformed message changes nothing, not even the known incarnation of its sender. */
TEST_BODY(paxos_receive, malformed_messages_set_no_incarnation, setup, teardown)
{
    rig_start(&rig, NULL);
    const struct consensus_message heartbeat = {
        .type = REPLICA_HEARTBEAT, .generation = theirs, .round = 1};
    MALFORMED_WITH(heartbeat, type = 77; flawed.incarnation = 9; flawed.generation.incarnation = 9);
    cr_assert_eq(rig_receive(&rig, 2, heartbeat), TORC_OK);
}
