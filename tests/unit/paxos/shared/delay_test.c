/* Timeouts while CONSENSUS_DELAYED says that messages are queued, with both protocols. */
#include <string.h>

#include "tests/unit/paxos/rule.h"

#define RULE(name)       RULE_OF(delay, name, NONE, CONSENSUS_PAXOS, CONSENSUS_RAFT)
#define PAXOS_RULE(name) RULE_OF(delay, name, NONE, CONSENSUS_PAXOS, CONSENSUS_PAXOS)

enum { NODE_2 = 12, NODE_3 = 13, QUEUED_MS = 10 * RIG_ELECTION_MS };

static void delayed(struct rig *rig, uint32_t node, uint32_t ms)
{
    rig_tick(rig, RIG_HEARTBEAT_MS);
    struct consensus_event event = {.type = CONSENSUS_DELAYED, .u.delayed = {node, ms}};
    cr_assert_eq(rig_step(rig, event), TORC_OK);
}

/* Nothing gets through on the link to the node, whose beacons say so. */
static void stay_queued(struct rig *rig, uint32_t node)
{
    for (uint32_t ms = RIG_HEARTBEAT_MS; ms <= QUEUED_MS; ms += RIG_HEARTBEAT_MS)
        delayed(rig, node, ms + RIG_HEARTBEAT_MS);
}

static void follow_2(struct rig *rig, uint64_t decided)
{
    rig_start(rig, NULL);
    rig_receive(rig, 2, rig_heartbeat(rig_generation(1, 2), 1, decided));
}

static uint64_t elections(const struct rig *rig)
{
    return consensus_counters(rig->machine)->elections_started;
}

/* When the beacons end, the follower stands as soon as it would after a last heartbeat. */
RULE(a_follower_waits_only_while_its_leader_lives)
{
    follow_2(rig, 0);
    stay_queued(rig, NODE_2);
    bool waited = elections(rig) == 0;
    rig_tick(rig, RIG_ELECTION_MS + RIG_ELECTION_MS / 3);
    return waited && elections(rig) == 1;
}

/* A queue on the link to another node is no reason to wait for the leader. */
RULE(another_link_does_not_count)
{
    follow_2(rig, 0);
    stay_queued(rig, NODE_3);
    return elections(rig) > 0;
}

/* The leader's node may live and stay busy after its replica has ceased to lead. */
RULE(a_steady_delay_postpones_an_election_only_once)
{
    follow_2(rig, 0);
    for (uint32_t ms = 0; ms < 3 * RIG_ELECTION_MS; ms += RIG_HEARTBEAT_MS)
        delayed(rig, NODE_2, RIG_ELECTION_MS);
    return elections(rig) > 0;
}

/* The leader neither steps down nor repeats its entry, and does both once the beacons end. */
RULE(a_leader_waits_for_a_queued_entry)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_accepted(rig, 3, generation, 1, 1);
    rig_propose(rig, "a");
    rig_sync(rig);
    rig_accepted(rig, 3, generation, 2, 2);
    rig_propose(rig, "b");
    rig_sync(rig);
    for (uint32_t ms = RIG_HEARTBEAT_MS; ms <= QUEUED_MS; ms += RIG_HEARTBEAT_MS) {
        struct consensus_event event = {.type = CONSENSUS_DELAYED,
                                        .u.delayed = {NODE_3, ms + RIG_HEARTBEAT_MS}};
        delayed(rig, NODE_2, event.u.delayed.ms);
        cr_assert_eq(rig_step(rig, event), TORC_OK);
        rig_forget_messages(rig);
    }
    const struct consensus_counters *counters = consensus_counters(rig->machine);
    bool waited = rig_info(rig).role == CONSENSUS_LEADER && counters->retransmitted == 0;
    for (uint32_t ms = 0; ms < RIG_ELECTION_MS + RIG_GRACE_MS; ms += RIG_HEARTBEAT_MS)
        rig_tick(rig, RIG_HEARTBEAT_MS);
    return waited && counters->retransmitted > 0 && rig_info(rig).role == CONSENSUS_FOLLOWER;
}

/* A beacon says nothing about whom its node follows. */
RULE(a_delay_confirms_no_read)
{
    rig_start(rig, NULL);
    rig_serve(rig);
    rig_read(rig, 1, CONSENSUS_READ_LEASE);
    stay_queued(rig, NODE_2);
    return rig->read_count == 0 && !consensus_lease_holds(rig->machine, rig->now_ms);
}

/* The answer to a request for a vote may carry large entries. */
RULE(a_candidate_waits_for_a_queued_vote)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_stand(rig);
    rig_forget_messages(rig);
    stay_queued(rig, NODE_2);
    return base_generation_equal(rig_info(rig).generation, generation) && elections(rig) == 1 &&
           rig_sent_vote_request(rig, 2) == NULL && rig_sent_vote_request(rig, 3) != NULL;
}

/* Each LEARN makes the leader send the entries. */
PAXOS_RULE(a_follower_asks_once_for_queued_entries)
{
    follow_2(rig, 5);
    bool asked = rig_sent(rig, PAXOS_LEARN, 2) != NULL;
    rig_forget_messages(rig);
    stay_queued(rig, NODE_2);
    bool waited = rig_sent(rig, PAXOS_LEARN, 2) == NULL;
    rig_tick(rig, rig->config.retransmit_timeout_ms);
    return asked && waited && rig_sent(rig, PAXOS_LEARN, 2) != NULL;
}

/* ---- A queue that also delays the news of itself ---- */

static struct base_generation become_muted(struct rig *rig)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_propose(rig, "a");
    rig_sync(rig);
    rig_tick(rig, RIG_ELECTION_MS);
    rig_forget_messages(rig);
    return generation;
}

static bool sends_heartbeats(struct rig *rig)
{
    rig_forget_messages(rig);
    rig_tick(rig, RIG_HEARTBEAT_MS);
    return rig_sent(rig, REPLICA_HEARTBEAT, 2) != NULL;
}

static struct consensus_message canvass_of(uint64_t replica)
{
    return (struct consensus_message){
        .type = REPLICA_CANVASS, .generation = rig_generation(9, replica), .round = 1, .first = 1};
}

/* Any message would keep followers that still hear the leader from electing another one. */
RULE(a_leader_without_a_majority_sends_nothing)
{
    become_muted(rig);
    cr_assert_eq(rig_propose(rig, "b"), TORC_FULL);
    rig_read(rig, 1, CONSENSUS_READ_QUORUM);
    for (uint32_t ms = RIG_HEARTBEAT_MS; ms < RIG_GRACE_MS; ms += RIG_HEARTBEAT_MS) {
        rig_tick(rig, RIG_HEARTBEAT_MS);
        cr_assert_gt(rig->wake_at_ms, rig->now_ms);
    }
    return rig->message_count == 0 && rig->read_count == 0 &&
           rig_info(rig).role == CONSENSUS_LEADER;
}

RULE(a_late_answer_saves_the_election)
{
    struct base_generation generation = become_muted(rig);
    rig_tick(rig, RIG_GRACE_MS - 2 * RIG_HEARTBEAT_MS);
    rig_confirm(rig, 3, generation, 1);
    return sends_heartbeats(rig) && rig_propose(rig, "b") == TORC_OK &&
           base_generation_equal(rig_info(rig).generation, generation);
}

/* That news needs one way through the queue, and an answer needs two. */
RULE(news_of_a_queue_ends_the_muting)
{
    become_muted(rig);
    bool was_muted = !sends_heartbeats(rig);
    delayed(rig, NODE_3, RIG_ELECTION_MS);
    return was_muted && sends_heartbeats(rig);
}

/* A follower that has restarted must not wait for the end of the grace period. But a follower that
 * only canvasses may never get the heartbeats. */
RULE(canvasses_end_the_muting_but_keep_no_leader)
{
    become_muted(rig);
    rig_receive(rig, 3, canvass_of(3));
    bool has_resumed = sends_heartbeats(rig);
    for (uint32_t ms = 0; ms < RIG_GRACE_MS; ms += RIG_HEARTBEAT_MS) {
        rig_receive(rig, 3, canvass_of(3));
        sends_heartbeats(rig);
    }
    return has_resumed && rig_info(rig).role != CONSENSUS_LEADER;
}

static void miss_leader(struct rig *rig)
{
    follow_2(rig, 0);
    rig_tick(rig, 2 * RIG_ELECTION_MS);
    cr_assert_eq(rig_info(rig).role, CONSENSUS_CANDIDATE);
}

RULE(late_news_of_a_queue_ends_a_canvass)
{
    miss_leader(rig);
    delayed(rig, NODE_2, 2 * RIG_ELECTION_MS);
    rig_receive(rig, 3, canvass_of(3));
    return rig_info(rig).role == CONSENSUS_FOLLOWER && rig_info(rig).leader == 2 &&
           (rig_sent(rig, REPLICA_CANVASS_REPLY, 3)->flags & REPLICA_YES) == 0;
}

RULE(a_canvass_continues_if_no_queue_explains_the_silence)
{
    miss_leader(rig);
    delayed(rig, NODE_2, RIG_HEARTBEAT_MS);
    delayed(rig, NODE_3, QUEUED_MS);
    return rig_info(rig).role == CONSENSUS_CANDIDATE;
}

/* Replica 2 answers the newest heartbeat, but acknowledges no entry. */
static void answer_heartbeat(struct rig *rig, struct base_generation generation)
{
    cr_assert(sends_heartbeats(rig));
    rig_confirm(rig, 2, generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
}

/* Answers to old heartbeats show that the follower lives, but not that the entry is lost. */
RULE(a_large_entry_is_repeated_only_after_a_later_heartbeat_is_answered)
{
    static char value[20 << 10];
    memset(value, 'a', sizeof(value) - 1);
    rig->config.window_bytes_max = rig->config.message_bytes_max = 2 * sizeof(value);
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_accepted(rig, 3, generation, 1, 1);
    cr_assert_eq(rig_propose(rig, value), TORC_OK);
    rig_sync(rig);
    const struct consensus_counters *counters = consensus_counters(rig->machine);
    for (uint32_t ms = 0; ms < QUEUED_MS; ms += RIG_HEARTBEAT_MS) {
        rig_confirm(rig, 2, generation, 1);
        cr_assert(sends_heartbeats(rig));
    }
    bool waited = counters->retransmitted == 0;
    for (uint32_t ms = 0; ms <= 2 * rig->config.retransmit_timeout_ms; ms += RIG_HEARTBEAT_MS)
        answer_heartbeat(rig, generation);
    return waited && counters->retransmitted > 0;
}

/* Lets the replica stand, and returns for how long it waits for votes that never come. */
static uint64_t wait_for_votes(struct rig *rig)
{
    rig_stand(rig);
    uint64_t began_ms = rig->now_ms, count = elections(rig);
    while (elections(rig) == count) {
        rig_forget(rig);
        rig_tick(rig, 1);
    }
    return rig->now_ms - began_ms;
}

/* The first tries are as quick as ever, since a split vote needs a second one. */
RULE(elections_that_fail_get_longer_until_a_leader_is_heard)
{
    rig_start(rig, NULL);
    cr_assert_leq(wait_for_votes(rig), 2 * RIG_ELECTION_MS);
    cr_assert_leq(wait_for_votes(rig), 2 * RIG_ELECTION_MS);
    wait_for_votes(rig);
    cr_assert_geq(wait_for_votes(rig), 3 * RIG_ELECTION_MS);
    rig_receive(rig, 2, rig_heartbeat(rig_generation(99, 2), 1, 0));
    return wait_for_votes(rig) <= 2 * RIG_ELECTION_MS;
}
