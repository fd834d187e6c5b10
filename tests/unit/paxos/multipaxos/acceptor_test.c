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

/* The bytes of unchosen values are bounded. Only the next slot to be chosen always has room. */
TEST_BODY(paxos_acceptor, bytes_are_bounded_but_for_the_next_slot, setup, teardown)
{
    rig.config.window_bytes_max = 8;
    rig_start(&rig, NULL);
    struct consensus_message accept = {.type = PAXOS_ACCEPT, .generation = rig_generation(1, 2)};
    accept.entry_count = 1;
    struct consensus_entry entry = rig_entry(&rig, 1, accept.generation, "more than 8 bytes");
    accept.entries = &entry;
    accept.first = accept.last = 1;
    cr_assert_eq(rig_receive(&rig, 2, accept), TORC_OK);
    rig_sync(&rig);
    cr_assert_eq(rig_sent(&rig, PAXOS_ACCEPTED, 2)->last, 1, "the next one, of any size");
    entry = rig_entry(&rig, 2, accept.generation, "b");
    accept.first = accept.last = 2;
    cr_assert_eq(rig_receive(&rig, 2, accept), TORC_OK);
    rig_sync(&rig);
    cr_assert_eq(rig_sent(&rig, PAXOS_ACCEPTED, 2)->last, 1, "no room");
    cr_assert_eq(rig_info(&rig).last, 1);
    accept.decided = 1;
    cr_assert_eq(rig_receive(&rig, 2, accept), TORC_OK);
    rig_sync(&rig);
    cr_assert_eq(rig_sent(&rig, PAXOS_ACCEPTED, 2)->last, 2, "chosen entries make room");
}

/* The entries that a promise must report may leave memory before the promise is synced. The
 * candidate is then refused. */
TEST_BODY(paxos_acceptor, a_promise_that_cannot_report_is_refused, setup, teardown)
{
    rig.config.cache_bytes_max = 0;
    rig_start(&rig, NULL);
    struct consensus_entry entry = rig_entry(&rig, 1, rig_generation(1, 2), "a");
    struct consensus_message accept = {.type = PAXOS_ACCEPT,
                                       .generation = entry.generation,
                                       .first = 1,
                                       .last = 1,
                                       .decided = 1,
                                       .entries = &entry,
                                       .entry_count = 1};
    cr_assert_eq(rig_receive(&rig, 2, accept), TORC_OK);
    struct consensus_event event = {.type = CONSENSUS_PERSISTED, .u.persisted_seq = rig.seq};
    cr_assert_eq(rig_step(&rig, event), TORC_OK);
    struct consensus_ready ready;
    consensus_ready(rig.machine, &ready);
    cr_assert_eq(ready.apply_count, 1);
    /* Replica 3 asks for a promise while the entry is being applied. */
    struct consensus_message prepare = {.type = PAXOS_PREPARE,
                                        .from = 3,
                                        .to = 1,
                                        .incarnation = 1,
                                        .generation = rig_generation(2, 3),
                                        .first = 1,
                                        .last = 1};
    event = (struct consensus_event){.type = CONSENSUS_RECEIVE, .u.receive = &prepare};
    cr_assert_eq(rig_step(&rig, event), TORC_OK);
    event = (struct consensus_event){.type = CONSENSUS_APPLIED, .u.applied_slot = 1};
    cr_assert_eq(rig_step(&rig, event), TORC_OK);
    rig_turn(&rig);
    rig_sync(&rig);
    cr_assert_null(rig_sent(&rig, PAXOS_PROMISE, 3));
    cr_assert_eq(rig_sent(&rig, REPLICA_REFUSED, 3)->flags, REPLICA_BEHIND);
}

static const struct base_generation theirs = {.round = 1, .node = 12, .incarnation = 1};

/* Replica 2 proposes a value in slot 1 and then reports it as chosen. */
static void receive_chosen_value(void)
{
    struct consensus_entry entry = rig_entry(&rig, 1, theirs, "a");
    cr_assert_eq(rig_receive(&rig, 2,
                             (struct consensus_message){.type = PAXOS_ACCEPT,
                                                        .generation = theirs,
                                                        .first = 1,
                                                        .last = 1,
                                                        .entries = &entry,
                                                        .entry_count = 1}),
                 TORC_OK);
    rig_sync(&rig);
    cr_assert_eq(
        rig_receive(&rig, 2,
                    (struct consensus_message){
                        .type = REPLICA_HEARTBEAT, .generation = theirs, .round = 1, .decided = 1}),
        TORC_OK);
    rig_sync(&rig);
}

/* Asserts that the replica neither promises nor votes, and starts no election, not even after
 * TRANSFER. */
static void expect_no_votes(void)
{
    cr_assert_null(rig_sent(&rig, PAXOS_ACCEPTED, 0));
    struct consensus_message message = {
        .type = REPLICA_TRANSFER, .generation = theirs, .decided = 1};
    cr_assert_eq(rig_receive(&rig, 2, message), TORC_STALE);
    message = (struct consensus_message){.type = REPLICA_CANVASS,
                                         .generation = rig_generation(2, 3),
                                         .first = 2,
                                         .last = 2,
                                         .round = 1};
    cr_assert_eq(rig_receive(&rig, 3, message), TORC_STALE);
    message.type = PAXOS_PREPARE;
    message.round = 0;
    cr_assert_eq(rig_receive(&rig, 3, message), TORC_STALE);
    rig_sync(&rig);
    for (int i = 0; i < 10; i++)
        rig_tick(&rig, RIG_ELECTION_MS);
    cr_assert_null(rig_sent(&rig, PAXOS_PROMISE, 0));
    cr_assert_null(rig_sent(&rig, REPLICA_CANVASS, 0));
    cr_assert_null(rig_sent(&rig, PAXOS_PREPARE, 0));
    cr_assert_eq(rig_info(&rig).role, CONSENSUS_FOLLOWER);
}

/* A replica that lost log records accepts nothing, asks for chosen entries, and never votes. */
TEST_BODY(paxos_acceptor, an_amnesiac_learns_and_never_votes, setup, teardown)
{
    struct consensus_boot boot = {.amnesiac = true};
    rig.config.lease_ms = 50;
    rig_start(&rig, &boot);
    receive_chosen_value();
    cr_assert_eq(rig_info(&rig).last, 0);
    cr_assert_eq(rig_sent(&rig, PAXOS_LEARN, 2)->last, 1);
    cr_assert_eq(rig_sent(&rig, REPLICA_HEARTBEAT_REPLY, 2)->flags, REPLICA_AMNESIAC);
    expect_no_votes();
}

/* A learner may have been promoted without knowing it, so it answers. Its leader decides what counts. */
TEST_BODY(paxos_acceptor, a_learner_answers_and_starts_no_election, setup, teardown)
{
    rig.members[0].voter = false;
    rig_start(&rig, NULL);
    receive_chosen_value();
    cr_assert_eq(rig_info(&rig).applied, 1);
    cr_assert_not_null(rig_sent(&rig, PAXOS_ACCEPTED, 2));
    for (int i = 0; i < 10; i++)
        rig_tick(&rig, RIG_ELECTION_MS);
    cr_assert_null(rig_sent(&rig, REPLICA_CANVASS, 0));
    cr_assert_null(rig_sent(&rig, PAXOS_PREPARE, 0));
}

/* A replica takes over only from the leader of its promised ballot, not from an earlier leader, nor
 * from a later one that it has not heard yet. */
TEST_BODY(paxos_acceptor, takes_over_only_from_its_own_leader, setup, teardown)
{
    rig_start(&rig, NULL);
    receive_chosen_value();
    struct consensus_message transfer = {
        .type = REPLICA_TRANSFER, .generation = rig_generation(2, 2), .decided = 1};
    cr_assert_eq(rig_receive(&rig, 2, transfer), TORC_STALE);
    cr_assert_eq(rig_receive(&rig, 3,
                             (struct consensus_message){.type = REPLICA_HEARTBEAT,
                                                        .generation = rig_generation(3, 3),
                                                        .round = 1}),
                 TORC_OK);
    transfer.generation = theirs;
    cr_assert_eq(rig_receive(&rig, 2, transfer), TORC_STALE);
    cr_assert_null(rig_sent(&rig, PAXOS_PREPARE, 0));
    transfer.generation = rig_generation(3, 3);
    cr_assert_eq(rig_receive(&rig, 3, transfer), TORC_OK);
    rig_sync(&rig);
    cr_assert_not_null(rig_sent(&rig, PAXOS_PREPARE, 2));
}

/* A leader repeats its entries for as long as the follower's log hangs. */
TEST_BODY(paxos_acceptor, replies_that_wait_for_the_log_are_bounded, setup, teardown)
{
    enum { REPEATS = 10000 };
    rig_start(&rig, NULL);
    struct consensus_entry entry = rig_entry(&rig, 1, rig_generation(1, 2), "a");
    const struct consensus_message accept = {.type = PAXOS_ACCEPT,
                                             .generation = entry.generation,
                                             .first = 1,
                                             .last = 1,
                                             .entries = &entry,
                                             .entry_count = 1};
    for (uint32_t i = 0; i < REPEATS; i++)
        cr_assert_eq(rig_receive(&rig, 2, accept), TORC_OK);
    size_t bytes = rig.counting.bytes;
    for (uint32_t i = 0; i < REPEATS; i++)
        cr_assert_eq(rig_receive(&rig, 2, accept), TORC_OK);
    cr_assert_eq(rig.counting.bytes, bytes);
}

/* A promise carries all undecided entries. So the repeats of a PREPARE that come during a slow sync get one answer. */
TEST_BODY(paxos_acceptor, repeated_prepares_get_one_promise, setup, teardown)
{
    rig_start(&rig, NULL);
    for (uint32_t i = 0; i < 10; i++)
        cr_assert_eq(rig_receive(&rig, 2, rig_vote_request(&rig, rig_generation(1, 2))), TORC_OK);
    cr_assert_null(rig_sent(&rig, PAXOS_PROMISE, 2));
    struct consensus_event event = {.type = CONSENSUS_PERSISTED, .u.persisted_seq = rig.seq};
    cr_assert_eq(rig_step(&rig, event), TORC_OK);
    struct consensus_ready ready;
    consensus_ready(rig.machine, &ready);
    cr_assert_eq(ready.message_count, 1);
    cr_assert_eq(ready.messages[0].type, PAXOS_PROMISE);
}
