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

/* A single voter may have more unchosen entries than fit into its window. One sync makes them all
 * chosen, so none must be sent. */
TEST_BODY(paxos_leader, one_voter_proposes_more_than_a_window_again, setup, teardown)
{
    rig.config.member_count = 1;
    struct consensus_entry entries[12];
    for (uint64_t i = 0; i < 12; i++)
        entries[i] = rig_entry(&rig, i + 1, rig_generation(1, 1), NULL);
    struct consensus_boot boot = {
        .generation = rig_generation(1, 1), .entries = entries, .entry_count = 12};
    rig.config.incarnation = 2;
    rig_start(&rig, &boot);
    rig_tick(&rig, 2 * RIG_ELECTION_MS);
    rig_sync(&rig);
    cr_assert_eq(rig_info(&rig).role, CONSENSUS_LEADER);
    cr_assert_eq(rig_info(&rig).last, 13);
    rig_sync(&rig);
    cr_assert_eq(rig_info(&rig).applied, 13);
    cr_assert_eq(rig_propose(&rig, "a"), TORC_OK);
    rig_sync(&rig);
    cr_assert_eq(rig_info(&rig).applied, 14);
}

/* A leader sends no entries to a replica that lost its log, does not count its answers, and does
 * not hand over to it. */
TEST_BODY(paxos_leader, ignores_an_amnesiac, setup, teardown)
{
    rig_start(&rig, NULL);
    struct base_generation ballot = rig_serve(&rig);
    uint64_t round = rig_sent(&rig, REPLICA_HEARTBEAT, 3)->round;
    rig_confirm(&rig, 2, ballot, round);
    cr_assert_eq(rig_read(&rig, 1, CONSENSUS_READ_QUORUM), TORC_OK);
    cr_assert_eq(rig_receive(&rig, 3,
                             (struct consensus_message){.type = REPLICA_HEARTBEAT_REPLY,
                                                        .generation = ballot,
                                                        .echo = round + 1,
                                                        .round = rig.now_ms,
                                                        .decided = 1,
                                                        .flags = REPLICA_AMNESIAC}),
                 TORC_OK);
    cr_assert_eq(rig.read_count, 0, "an amnesiac confirmed a round");
    rig_forget(&rig);
    rig_propose(&rig, "a");
    cr_assert_not_null(rig_sent(&rig, PAXOS_ACCEPT, 2));
    cr_assert_null(rig_sent(&rig, PAXOS_ACCEPT, 3));
    struct consensus_event event = {.type = CONSENSUS_TRANSFER};
    event.u.transfer_to = 3;
    cr_assert_eq(rig_step(&rig, event), TORC_NOT_FOUND);
    /* The next incarnation of the replica may have a whole log. */
    rig_receive(&rig, 3,
                (struct consensus_message){.type = REPLICA_HEARTBEAT_REPLY,
                                           .incarnation = 2,
                                           .generation = ballot,
                                           .echo = round,
                                           .round = 1,
                                           .decided = 1});
    rig_propose(&rig, "b");
    cr_assert_not_null(rig_sent(&rig, PAXOS_ACCEPT, 3));
}

/* A second transfer to the same target changes nothing. A leader never transfers to itself. */
TEST_BODY(paxos_leader, a_transfer_is_begun_once, setup, teardown)
{
    rig_start(&rig, NULL);
    struct base_generation ballot = rig_serve(&rig);
    rig_confirm(&rig, 2, ballot, 1);
    struct consensus_event event = {.type = CONSENSUS_TRANSFER};
    event.u.transfer_to = 1;
    cr_assert_eq(rig_step(&rig, event), TORC_NOT_FOUND);
    event.u.transfer_to = 9;
    cr_assert_eq(rig_step(&rig, event), TORC_NOT_FOUND);
    event.u.transfer_to = 2;
    cr_assert_eq(rig_step(&rig, event), TORC_OK);
    rig_turn(&rig);
    uint32_t messages = rig.message_count;
    cr_assert_eq(rig_step(&rig, event), TORC_OK);
    rig_turn(&rig);
    cr_assert_eq(rig.message_count, messages);
}

/* A value that was learned as chosen is proposed again, even if another voter accepted a different
 * value at a higher ballot. */
TEST_BODY(paxos_leader, proposes_what_it_learned_as_chosen, setup, teardown)
{
    rig_start(&rig, NULL);
    const struct base_generation theirs = rig_generation(1, 2);
    struct consensus_entry chosen = rig_entry(&rig, 2, theirs, "chosen");
    struct consensus_message learned = {.type = PAXOS_LEARNED,
                                        .generation = theirs,
                                        .first = 2,
                                        .last = 2,
                                        .decided = 2,
                                        .entries = &chosen,
                                        .entry_count = 1};
    cr_assert_eq(rig_receive(&rig, 2,
                             (struct consensus_message){
                                 .type = REPLICA_HEARTBEAT, .generation = theirs, .round = 1}),
                 TORC_OK);
    cr_assert_eq(rig_receive(&rig, 2, learned), TORC_OK);
    /* Replica 3 canvasses with a high round, so that this replica's next ballot is above every
     * ballot in the report. */
    cr_assert_eq(rig_receive(&rig, 3,
                             (struct consensus_message){.type = REPLICA_CANVASS,
                                                        .generation = rig_generation(8, 3),
                                                        .first = 1,
                                                        .last = 1,
                                                        .round = 1}),
                 TORC_OK);
    struct base_generation ballot = rig_stand(&rig);
    cr_assert_gt(ballot.round, 8);
    struct consensus_entry other = rig_entry(&rig, 2, rig_generation(7, 3), "other");
    cr_assert_eq(rig_receive(&rig, 2,
                             (struct consensus_message){.type = PAXOS_PROMISE,
                                                        .generation = ballot,
                                                        .first = 1,
                                                        .last = 2,
                                                        .flags = PAXOS_END,
                                                        .entries = &other,
                                                        .entry_count = 1}),
                 TORC_OK);
    cr_assert_eq(rig_info(&rig).role, CONSENSUS_LEADER);
    const struct consensus_entry *proposed = NULL;
    for (uint32_t i = 0; i < rig.record_count; i++) {
        if (rig.records[i].entry.slot == 2)
            proposed = &rig.records[i].entry;
    }
    cr_assert_not_null(proposed);
    cr_assert(base_generation_equal(proposed->generation, ballot));
    cr_assert_eq(proposed->value, chosen.value);
}

/* A learner gets each entry once. The leader neither counts nor awaits its answers, and does not
 * hand over to it. */
TEST_BODY(paxos_leader, does_not_wait_for_a_learner, setup, teardown)
{
    rig.members[2].voter = false;
    rig_start(&rig, NULL);
    struct base_generation ballot = rig_serve(&rig);
    rig_confirm(&rig, 3, ballot, 1);
    struct consensus_event event = {.type = CONSENSUS_TRANSFER};
    event.u.transfer_to = 3;
    cr_assert_eq(rig_step(&rig, event), TORC_NOT_FOUND);
    rig_forget(&rig);
    rig_propose(&rig, "a");
    rig_sync(&rig);
    cr_assert_not_null(rig_sent(&rig, PAXOS_ACCEPT, 2));
    cr_assert_not_null(rig_sent(&rig, PAXOS_ACCEPT, 3));
    uint64_t chosen = rig_info(&rig).decided;
    rig_accepted(&rig, 3, ballot, chosen + 1, chosen + 1);
    cr_assert_eq(rig_info(&rig).decided, chosen, "a learner does not count");
    rig_forget(&rig);
    rig_tick(&rig, rig.config.retransmit_timeout_ms);
    cr_assert_not_null(rig_sent(&rig, PAXOS_ACCEPT, 2));
    cr_assert_null(rig_sent(&rig, PAXOS_ACCEPT, 3));
    /* The log keeps what the learner lacks, unless it grows too large. */
    rig_receive(&rig, 2,
                (struct consensus_message){.type = PAXOS_ACCEPTED,
                                           .generation = ballot,
                                           .first = chosen + 1,
                                           .last = chosen + 1,
                                           .decided = chosen + 1,
                                           .durable = chosen + 1});
    rig_sync(&rig);
    rig_forget(&rig);
    rig_tick(&rig, RIG_HEARTBEAT_MS);
    rig_sync(&rig);
    rig_tick(&rig, RIG_HEARTBEAT_MS);
    cr_assert_eq(rig_sent(&rig, REPLICA_HEARTBEAT, 2)->floor, 0);
    cr_assert_geq(rig_sent(&rig, REPLICA_HEARTBEAT, 2)->majority_floor, chosen);
}

/* The leader keeps the send times of the newest 64 rounds only. The confirmation of an older round
 * extends no lease: its place in the table already has the time of a newer round. */
TEST_BODY(paxos_leader, a_round_from_long_ago_renews_no_lease, setup, teardown)
{
    rig.config.lease_ms = 90;
    rig_start(&rig, NULL);
    struct base_generation ballot = rig_serve(&rig);
    uint64_t first = rig_sent(&rig, REPLICA_HEARTBEAT, 2)->round;
    while (rig_sent(&rig, REPLICA_HEARTBEAT, 2)->round < first + 100) {
        rig_forget(&rig);
        rig_tick(&rig, RIG_HEARTBEAT_MS);
        rig_accepted(&rig, 2, ballot, 1, 1); /* So that the leader does not step down. */
    }
    uint64_t newest = rig_sent(&rig, REPLICA_HEARTBEAT, 2)->round;
    cr_assert_eq(rig_info(&rig).role, CONSENSUS_LEADER);
    cr_assert_not(consensus_lease_holds(rig.machine, rig.now_ms));
    rig_confirm(&rig, 2, ballot, newest - 64);
    cr_assert_not(consensus_lease_holds(rig.machine, rig.now_ms));
    rig_confirm(&rig, 2, ballot, newest - 63);
    cr_assert_not(consensus_lease_holds(rig.machine, rig.now_ms),
                  "a lease of that round has run out");
    rig_confirm(&rig, 2, ballot, newest);
    cr_assert(consensus_lease_holds(rig.machine, rig.now_ms));
}
