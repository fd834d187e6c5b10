/* Election timeouts after a CONSENSUS_STRETCH, in a handover and with a slow log, with both protocols. */
#include "tests/unit/paxos/rule.h"

#define RULE(name) RULE_OF(election, name, NONE, CONSENSUS_PAXOS, CONSENSUS_RAFT)

enum { STRETCH_MS = 20 * RIG_ELECTION_MS };

static void stretch(struct rig *rig, uint32_t ms)
{
    struct consensus_event event = {.type = CONSENSUS_STRETCH, .u.stretch_ms = ms};
    cr_assert_eq(rig_step(rig, event), TORC_OK);
}

/* The stretch also moves the deadline that is running, and the follower still stands in the end. */
RULE(a_follower_waits_longer)
{
    rig_start(rig, NULL);
    rig_receive(rig, 2, rig_heartbeat(rig_generation(1, 2), 1, 0));
    stretch(rig, STRETCH_MS);
    rig_tick(rig, STRETCH_MS);
    bool waited = rig_info(rig).role == CONSENSUS_FOLLOWER;
    rig_tick(rig, 2 * (uint64_t)RIG_ELECTION_MS);
    return waited && rig_info(rig).role == CONSENSUS_CANDIDATE;
}

/* A leader that hears no follower neither falls silent nor sends its entry again before the longer timeout. */
RULE(a_leader_waits_longer)
{
    rig_start(rig, NULL);
    rig_accepted(rig, 3, rig_serve(rig), 1, 1);
    stretch(rig, STRETCH_MS);
    rig_propose(rig, "a");
    rig_sync(rig);
    rig_forget_messages(rig);
    rig_tick(rig, STRETCH_MS);
    bool waited = rig_sent(rig, REPLICA_HEARTBEAT, 2) != NULL &&
                  consensus_counters(rig->machine)->retransmitted == 0;
    rig_tick(rig, RIG_ELECTION_MS + RIG_GRACE_MS_MAX);
    return waited && rig_info(rig).role == CONSENSUS_FOLLOWER;
}

/* A leader that was elected during a stretch is afterwards missed as quickly as any other. */
RULE(nothing_is_left_of_a_stretch)
{
    rig_start(rig, NULL);
    stretch(rig, STRETCH_MS);
    rig_receive(rig, 2, rig_heartbeat(rig_generation(1, 2), 1, 0));
    stretch(rig, 0);
    rig_receive(rig, 2, rig_heartbeat(rig_generation(1, 2), 2, 0));
    rig_tick(rig, RIG_ELECTION_MS + RIG_ELECTION_MS / 3);
    return rig_info(rig).role == CONSENSUS_CANDIDATE;
}

/* Replica `from` refuses a leader that hands over to replica 2. Returns whether that leader canvasses at once. */
static bool canvasses_after_refusal(struct rig *rig, uint64_t from)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_confirm(rig, 2, generation, 1);
    cr_assert_eq(rig_step(rig, (struct consensus_event){.type = CONSENSUS_TRANSFER}), TORC_OK);
    rig_turn(rig);
    rig_receive(rig, from,
                (struct consensus_message){.type = REPLICA_REFUSED,
                                           .generation = generation,
                                           .other = rig_generation(generation.round + 1, from)});
    rig_sync(rig);
    rig_tick(rig, RIG_ELECTION_MS - 1);
    return rig_info(rig).role == CONSENSUS_CANDIDATE;
}

RULE(a_leader_gives_its_successor_an_election_timeout)
{
    bool waited = !canvasses_after_refusal(rig, 2);
    rig_tick(rig, RIG_ELECTION_MS + 1);
    return waited && rig_info(rig).role == CONSENSUS_CANDIDATE;
}

RULE(a_leader_that_another_replica_deposes_stands_at_once)
{
    return canvasses_after_refusal(rig, 3);
}

static bool grants_canvass(struct rig *rig)
{
    rig_receive(rig, 3,
                (struct consensus_message){
                    .type = REPLICA_CANVASS, .generation = rig_generation(9, 3), .first = 1});
    return (rig_sent(rig, REPLICA_CANVASS_REPLY, 3)->flags & REPLICA_YES) != 0;
}

/* A candidate with a slow log must not shut out a faster rival by trying again and again. */
RULE(a_candidate_whose_vote_is_late_lets_a_rival_stand)
{
    rig_start(rig, NULL);
    rig_canvass(rig);
    bool refused = !grants_canvass(rig);
    rig_canvass(rig);
    return refused && grants_canvass(rig);
}

/* Replica 2 says for five election timeouts that it is storing its vote. Returns whether the candidate still asks. */
static bool waits_for_late_voter(struct rig *rig, struct base_generation generation)
{
    for (int i = 0; i < 10; i++) {
        rig_receive(rig, 2,
                    (struct consensus_message){.type = REPLICA_REFUSED,
                                               .generation = generation,
                                               .other = generation,
                                               .flags = REPLICA_LATE});
        rig_forget_messages(rig);
        rig_tick(rig, RIG_ELECTION_MS / 2);
    }
    return rig_sent_vote_request(rig, 2) != NULL;
}

RULE(a_candidate_waits_for_a_late_voter_that_it_needs)
{
    rig_start(rig, NULL);
    return waits_for_late_voter(rig, rig_stand(rig));
}

/* Replica 3 may give its vote in a new try, and the log of replica 2 may hang for ever. */
RULE(a_candidate_does_not_wait_if_a_majority_has_answered)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_stand(rig);
    rig_receive(rig, 3,
                (struct consensus_message){.type = REPLICA_REFUSED, .generation = generation});
    return !waits_for_late_voter(rig, generation);
}

RULE(a_voter_waits_until_its_vote_is_durable)
{
    rig_start(rig, NULL);
    struct consensus_message request = rig_vote_request(rig, rig_generation(1, 2));
    rig_receive(rig, 2, request);
    bool was_silent = rig->message_count == 0;
    rig_tick(rig, 20 * (uint64_t)RIG_ELECTION_MS);
    rig_receive(rig, 2, request);
    const struct consensus_message *notice = rig_sent(rig, REPLICA_REFUSED, 2);
    bool waits = notice != NULL && notice->flags == REPLICA_LATE && !grants_canvass(rig) &&
                 rig_sent(rig, REPLICA_CANVASS, 0) == NULL && rig->wake_at_ms > rig->now_ms;
    rig_sync(rig);
    bool awaits_result = !grants_canvass(rig);
    rig_tick(rig, RIG_ELECTION_MS);
    return was_silent && waits && awaits_result && grants_canvass(rig);
}

/* Otherwise slow replicas would depose each other for ever. */
RULE(only_the_first_try_gives_way)
{
    rig_start(rig, NULL);
    rig_stand(rig);
    rig_canvass(rig);
    rig_tick(rig, 2 * (uint64_t)RIG_ELECTION_MS);
    return !grants_canvass(rig);
}

/* Without a rival the candidate uses its late vote, and waits as long for the other votes. */
RULE(a_late_vote_still_counts)
{
    enum { SYNC_MS = 5 * RIG_ELECTION_MS };
    rig_start(rig, NULL);
    rig_canvass(rig);
    rig_forget_messages(rig);
    rig_tick(rig, SYNC_MS);
    bool sleeps = rig->wake_at_ms > rig->now_ms;
    rig_sync(rig);
    rig_tick(rig, SYNC_MS);
    return sleeps && rig_sent_vote_request(rig, 2) != NULL &&
           rig_sent(rig, REPLICA_CANVASS, 2) == NULL;
}
