/* Timeouts while CONSENSUS_DELAYED says that messages are queued, with both protocols. */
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
    for (uint32_t ms = 0; ms < RIG_ELECTION_MS; ms += RIG_HEARTBEAT_MS)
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
