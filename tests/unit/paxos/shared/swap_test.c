/*
 * Joint consensus, with both protocols. The replica under test is 1. Replica 2 stays, 3 leaves, and 4 joins.
 */
#include <string.h>

#include "tests/unit/paxos/rule.h"

#define RULE(name, mutant) RULE_OF(swap, name, mutant, CONSENSUS_PAXOS, CONSENSUS_RAFT)

static const struct consensus_members before = {
    .count = 4, .list = {{1, 11, true}, {2, 12, true}, {3, 13, true}, {4, 14, false}}};

static struct consensus_members joint(uint64_t leaving)
{
    struct consensus_members members = before;
    consensus_members_swap_begin(&members,
                                 (struct consensus_swap){.joining = 4, .leaving = leaving});
    return members;
}

static void start(struct rig *rig, struct consensus_members members)
{
    memcpy(rig->members, members.list, sizeof(members.list));
    rig->config.member_count = members.count;
    rig->config.members_swap = members.swap;
    rig->config.lease_ms = RIG_ELECTION_MS / 2;
    rig_start(rig, NULL);
}

/* `replicas` has a digit for each replica. */
static void acknowledge(struct rig *rig, const char *replicas)
{
    rig_sync(rig);
    for (; *replicas != '\0'; replicas++)
        rig_accepted(rig, (uint64_t)(*replicas - '0'), rig_info(rig).generation, 1,
                     rig_info(rig).last);
}

static void confirm(struct rig *rig, const char *replicas)
{
    uint64_t round = rig_sent(rig, REPLICA_HEARTBEAT, 0)->round;
    for (; *replicas != '\0'; replicas++)
        rig_confirm(rig, (uint64_t)(*replicas - '0'), rig_info(rig).generation, round);
}

/* Makes the replica a leader that has proposed the swap. */
static void propose_swap(struct rig *rig, uint64_t leaving)
{
    start(rig, before);
    rig_serve(rig);
    confirm(rig, "234");
    struct consensus_members members = joint(leaving);
    cr_assert_eq(rig_change(rig, &members), TORC_OK);
}

static bool all_is_decided(const struct rig *rig)
{
    return rig_info(rig).decided == rig_info(rig).last;
}

/* Whether the leader and just these replicas decide the swap itself, a later entry, a read, and a lease. */
static unsigned achievements(struct rig *rig, const char *replicas)
{
    propose_swap(rig, 3);
    acknowledge(rig, replicas);
    unsigned count = all_is_decided(rig);
    acknowledge(rig, "234");
    rig_propose(rig, "during the swap");
    acknowledge(rig, replicas);
    count += all_is_decided(rig);
    rig_read(rig, 1, CONSENSUS_READ_QUORUM);
    rig_tick(rig, RIG_HEARTBEAT_MS);
    confirm(rig, replicas);
    return count + rig->read_count + consensus_lease_holds(rig->machine, rig->now_ms);
}

enum { ALL_ACHIEVEMENTS = 4 };

RULE(the_old_voters_alone_decide_nothing, JOINT_OLD_ONLY)
{
    return achievements(rig, "3") == 0;
}

RULE(the_new_voters_alone_decide_nothing, JOINT_NEW_ONLY)
{
    return achievements(rig, "4") == 0;
}

/* The leaving and the joining voter fail together, as they do if they share a zone. */
RULE(the_voters_that_stay_are_enough, JOINT_AS_ONE_SET)
{
    return achievements(rig, "2") == ALL_ACHIEVEMENTS;
}

RULE(both_ends_of_the_swap_replace_a_voter_that_stays, NONE)
{
    return achievements(rig, "34") == ALL_ACHIEVEMENTS;
}

/* Whether the replica is elected with the votes of just these replicas, after a restart during the swap. */
static bool wins_with(struct rig *rig, const char *replicas)
{
    start(rig, joint(3));
    rig_tick(rig, 2 * RIG_ELECTION_MS);
    const struct consensus_message canvass = *rig_sent(rig, REPLICA_CANVASS, 4);
    for (uint64_t from = 2; from <= 4; from++)
        rig_receive(rig, from,
                    (struct consensus_message){.type = REPLICA_CANVASS_REPLY,
                                               .generation = canvass.generation,
                                               .echo = canvass.round,
                                               .flags = REPLICA_YES});
    rig_sync(rig);
    struct consensus_message vote = {.type = RAFT_VOTE,
                                     .generation = rig_sent_vote_request(rig, 4)->generation};
    if (rig->protocol == CONSENSUS_PAXOS) {
        vote.type = PAXOS_PROMISE;
        vote.first = 1;
        vote.flags = PAXOS_END;
    }
    for (; *replicas != '\0'; replicas++)
        rig_receive(rig, (uint64_t)(*replicas - '0'), vote);
    return rig_info(rig).role == CONSENSUS_LEADER;
}

RULE(the_old_voters_alone_elect_nobody, JOINT_OLD_ONLY)
{
    return !wins_with(rig, "3");
}

RULE(the_new_voters_alone_elect_nobody, JOINT_NEW_ONLY)
{
    return !wins_with(rig, "4");
}

RULE(a_restarted_replica_knows_both_sets, JOINT_FORGOTTEN_AT_BOOT)
{
    return wins_with(rig, "2");
}

RULE(a_snapshot_brings_both_sets, NONE)
{
    const struct consensus_members members = joint(3);
    rig_start(rig, &(struct consensus_boot){.installing = true});
    rig_step(rig, (struct consensus_event){.type = CONSENSUS_INSTALLED,
                                           .u.installed = {7, rig_generation(1, 2), &members}});
    rig_receive(rig, 2, rig_heartbeat(rig_generation(1, 2), 1, 7));
    rig_lead(rig); /* With the vote of replica 2 alone. */
    return consensus_members(rig->machine)->swap.leaving == 3;
}

/* During a swap, the leader takes no other change. It can undo the swap without the replica that has failed. */
RULE(a_swap_is_finished_or_undone, NONE)
{
    propose_swap(rig, 3);
    acknowledge(rig, "2");
    struct consensus_members other = joint(3);
    consensus_members_remove(&other, 2);
    bool refuses_other = rig_change(rig, &other) == TORC_INVALID;
    bool undoes = rig_change(rig, &before) == TORC_OK;
    acknowledge(rig, "3");
    return refuses_other && undoes && all_is_decided(rig) &&
           !consensus_applied_members(rig->machine)->list[3].voter;
}

/* A leader may begin to swap itself out, but must hand over before the end. The joining voter can take over. */
RULE(a_leaving_leader_hands_over, NONE)
{
    propose_swap(rig, 1);
    acknowledge(rig, "2");
    bool own_vote_counts_once = !all_is_decided(rig);
    acknowledge(rig, "4");
    struct consensus_members after = joint(1);
    consensus_members_swap_finish(&after);
    return own_vote_counts_once && rig_change(rig, &after) == TORC_INVALID &&
           rig_step(rig, (struct consensus_event){.type = CONSENSUS_TRANSFER,
                                                  .u.transfer_to = 4}) == TORC_OK;
}

static uint64_t reported_durable(struct rig *rig, uint64_t round)
{
    rig_receive(rig, 2, rig_heartbeat(rig_generation(1, 2), round, 7));
    return rig_sent(rig, REPLICA_HEARTBEAT_REPLY, 2)->durable;
}

/* The learner writes its mark by itself, because an idle group sends no entry that would test its log. */
RULE(a_learner_reports_only_what_its_log_has_synced, SNAPSHOT_PROVES_LOG)
{
    static const struct consensus_members members = {
        .count = 3, .list = {{1, 11, false}, {2, 12, true}, {3, 13, true}}};
    rig->members[0].voter = false;
    rig_start(rig, &(struct consensus_boot){.installing = true});
    reported_durable(rig, 1);
    rig_sync(rig);
    rig_step(rig, (struct consensus_event){.type = CONSENSUS_INSTALLED,
                                           .u.installed = {7, rig_generation(1, 2), &members}});
    bool waits = reported_durable(rig, 2) == 0;
    rig_sync(rig);
    uint64_t seq = rig->seq;
    return waits && reported_durable(rig, 3) == 7 && rig->seq == seq;
}
