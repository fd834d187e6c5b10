/*
 * Members, snapshots, reads, pre-vote and leadership transfer. `section` names a section of the
 * paper, `thesis` one of Ongaro's dissertation, "Consensus: Bridging Theory and Practice".
 */
#include "tests/unit/paxos/raft/raft_rig.h"

static const struct consensus_members without_2 = {.count = 2,
                                                   .list = {{1, 11, true}, {3, 13, true}}};

/* ---- Section 6, thesis 4: members ---- */

static struct base_generation serve_with_all(struct rig *rig)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_confirm(rig, 2, generation, 1);
    rig_confirm(rig, 3, generation, 1);
    return generation;
}

/* The new members count as soon as the change is in the log, also for the change itself. */
RAFT_RULE(section_6_the_newest_members_count, CHANGE_BY_OLD_MEMBERS)
{
    struct base_generation generation = serve_with_all(rig);
    cr_assert_eq(rig_change(rig, &without_2), TORC_OK);
    rig_sync(rig);
    rig_accepted(rig, 2, generation, 2, 2);
    bool early = rig_info(rig).decided == 2;
    rig_accepted(rig, 3, generation, 2, 2);
    return !early && consensus_applied_members(rig->machine)->count == 2;
}

/* A change waits for the leader's barrier, for earlier entries, and for the change before it. It
 * concerns one replica. */
RAFT_RULE(thesis_4_1_one_change_at_a_time, CHANGE_AMID_UNCHOSEN)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_lead(rig);
    rig_confirm(rig, 3, generation, 1);
    cr_assert_eq(rig_change(rig, &without_2), TORC_BUSY);
    rig_accepted(rig, 3, generation, 1, 1);
    cr_assert_eq(rig_change(rig, &(struct consensus_members){.count = 1, .list = {{1, 11, true}}}),
                 TORC_INVALID);
    rig_propose(rig, "before");
    cr_assert_eq(rig_change(rig, &without_2), TORC_OK);
    bool early = rig_info(rig).last == 3;
    rig_sync(rig);
    rig_accepted(rig, 3, generation, 2, 2);
    return !early && rig_info(rig).last == 3 && rig_change(rig, &without_2) == TORC_BUSY;
}

/* Truncating a change brings the members before it back. */
RAFT_RULE(thesis_4_1_a_truncated_change_is_undone, NONE)
{
    log_start(rig, 1, "1");
    struct base_generation old = rig_generation(1, 2);
    struct consensus_entry change = rig_change_entry(rig, 2, old, &without_2);
    rig_receive(rig, 2,
                (struct consensus_message){.type = RAFT_APPEND,
                                           .generation = old,
                                           .other = old,
                                           .first = 2,
                                           .last = 2,
                                           .decided = 1,
                                           .entries = &change,
                                           .entry_count = 1});
    cr_assert_eq(consensus_members(rig->machine)->count, 2);
    log_append(rig, 2, "12", 2, 1);
    return consensus_members(rig->machine)->count == 3 && !rig_info(rig).changing;
}

/* The sender may have been added by a change that this replica lacks. */
RAFT_RULE(thesis_4_1_a_replica_votes_for_strangers, NONE)
{
    rig_start(rig, NULL);
    struct consensus_message request = log_request(RAFT_REQUEST_VOTE, rig_generation(2, 9), "1");
    request.node = 19;
    rig_receive(rig, 9, request);
    rig_sync(rig);
    return rig_sent(rig, RAFT_VOTE, 9)->node == 19;
}

/* A new member gets entries, and counts for no majority until it is promoted. */
RAFT_RULE(thesis_4_2_1_learners_catch_up_without_a_vote, LEARNER_COUNTED)
{
    struct consensus_members members = {
        .count = 4, .list = {{1, 11, true}, {2, 12, true}, {3, 13, true}, {4, 14, false}}};
    struct base_generation generation = serve_with_all(rig);
    cr_assert_eq(rig_change(rig, &members), TORC_OK);
    cr_assert_eq(rig_sent_entry(rig, RAFT_APPEND, 4)->kind, CONSENSUS_MEMBERS);
    rig_sync(rig);
    rig_accepted(rig, 2, generation, 2, 2);
    bool without_learner = rig_info(rig).decided == 2;
    rig_propose(rig, "a");
    rig_sync(rig);
    rig_accepted(rig, 4, generation, 3, 3);
    return without_learner && rig_info(rig).decided == 2;
}

/* Only the removed voter 4 has the change when the leader dies, and 2 and 3 need its vote. So it
 * must lead. It takes no requests, commits the change, and hands over. */
RAFT_RULE(thesis_4_2_2_a_removed_voter_leads_until_the_change_commits, REMOVED_LEADER_STAYS)
{
    (void)rig;
    const struct consensus_members after = {.count = 3,
                                            .list = {{1, 11, true}, {2, 12, true}, {3, 13, true}}};
    struct group *group = group_start(0, LOGS("", "", "", ""));
    struct rig *leader = &group->rigs[1], *removed = &group->rigs[4];
    cr_assert(group_elect(group, 1, "1234"));
    group_heartbeat(group, 1, "1234");
    struct base_generation generation = rig_info(leader).generation;
    struct consensus_entry change = rig_change_entry(leader, 2, generation, &after);
    rig_receive(removed, 1,
                (struct consensus_message){.type = RAFT_APPEND,
                                           .generation = generation,
                                           .other = generation,
                                           .first = 2,
                                           .last = 2,
                                           .decided = 1,
                                           .entries = &change,
                                           .entry_count = 1});
    cr_assert_not(group_elect(group, 2, "234"));
    cr_assert_not(group_elect(group, 4, "234"), "the driver must not see it lead");
    cr_assert_eq(rig_propose(removed, "a"), TORC_NOT_LEADER);
    bool holds = consensus_counters(removed->machine)->elections_won == 1 &&
                 rig_info(removed).role == CONSENSUS_FOLLOWER &&
                 rig_info(&group->rigs[2]).serving &&
                 consensus_applied_members(group->rigs[2].machine)->count == 3;
    group_fini(group);
    return holds;
}

/* Only replica 1 has the promotion of the learner 4, and only 4 has the barrier of the next leader, which has died.
 * So 4 refuses 1, which needs its vote, and 1 refuses 3. The learner must lead, and then hand over. */
RAFT_RULE(a_learner_leads_if_its_newer_log_blocks_the_voters, NONE)
{
    (void)rig;
    const struct consensus_members promoted = {
        .count = 4, .list = {{1, 11, true}, {2, 12, true}, {3, 13, true}, {4, 14, true}}};
    struct group *group = group_start(0, LOGS("", "", "", ""));
    struct rig *first = &group->rigs[1], *learner = &group->rigs[4];
    for (uint32_t id = 1; id <= 4; id++) {
        rig_stop(&group->rigs[id]);
        group->rigs[id].members[3].voter = false;
        log_start(&group->rigs[id], 1, "1");
    }
    struct base_generation old = rig_generation(1, 2);
    struct consensus_entry change = rig_change_entry(first, 2, old, &promoted);
    rig_receive(first, 2,
                (struct consensus_message){.type = RAFT_APPEND,
                                           .generation = old,
                                           .other = old,
                                           .first = 2,
                                           .last = 2,
                                           .decided = 1,
                                           .entries = &change,
                                           .entry_count = 1});
    log_append(learner, 2, "12", 2, 1);
    cr_assert_not(group_elect(group, 3, "134"));
    cr_assert_not(group_elect(group, 4, "134"));
    cr_assert_eq(consensus_counters(learner->machine)->elections_started, 0, "it stood unasked");
    cr_assert_not(group_elect(group, 1, "134"));
    cr_assert_not(group_elect(group, 4, "134"), "the driver must not see it lead");
    bool holds = rig_info(learner).role == CONSENSUS_FOLLOWER &&
                 (rig_info(first).serving || rig_info(&group->rigs[3]).serving);
    group_fini(group);
    return holds;
}

/* A voter that has granted a lease neither votes nor enters the candidate's term. */
RAFT_RULE(thesis_4_2_3_a_candidate_does_not_disrupt_a_lease, LEASE_GRANT_FORGOTTEN)
{
    rig->config.lease_ms = 50;
    rig_start(rig, NULL);
    rig_receive(rig, 2, rig_heartbeat(rig_generation(1, 2), 1, 0));
    return !log_gets_vote(rig, rig_generation(2, 3), "1") && rig_info(rig).generation.round == 1 &&
           rig_info(rig).leader == 2;
}

/* ---- Section 7: snapshots ---- */

static void install_begin(struct rig *rig)
{
    cr_assert_eq(rig_step(rig, (struct consensus_event){.type = CONSENSUS_INSTALL}), TORC_OK);
}

static void install_end(struct rig *rig, uint64_t slot, uint64_t term)
{
    const struct consensus_members members = *consensus_members(rig->machine);
    struct consensus_event event = {.type = CONSENSUS_INSTALLED,
                                    .u.installed = {slot, rig_generation(term, 2), &members}};
    cr_assert_eq(rig_step(rig, event), TORC_OK);
    rig_turn(rig);
}

/* The leader names the missing slot, and goes on behind the snapshot when the follower has it. */
RAFT_RULE(section_7_a_follower_behind_the_log_gets_a_snapshot, NONE)
{
    (void)rig;
    struct group *group = group_start(1, LOGS("", "", "1"));
    const struct consensus_boot compacted = {
        .applied = 5, .compacted = 5, .barrier = rig_generation(1, 2)};
    for (uint32_t id = 1; id <= 2; id++) {
        rig_stop(&group->rigs[id]);
        rig_start(&group->rigs[id], &compacted);
        rig_sync(&group->rigs[id]);
    }
    struct rig *follower = &group->rigs[3];
    cr_assert(group_elect(group, 1, "123"));
    cr_assert(rig_info(follower).behind_compaction);
    install_begin(follower);
    install_end(follower, 5, 1);
    group_settle(group, "123");
    bool holds = log_is(follower, ".....2") && !rig_info(follower).behind_compaction;
    group_fini(group);
    return holds;
}

/* Figure 13, step 6. */
RAFT_RULE(section_7_entries_behind_a_matching_snapshot_stay, INSTALL_FORGETS_ABOVE)
{
    log_start(rig, 2, "11222");
    install_begin(rig);
    install_end(rig, 3, 2);
    return log_is(rig, "...22");
}

/* Figure 13, step 7. The snapshot brings its term, too. */
RAFT_RULE(section_7_a_log_that_contradicts_the_snapshot_goes, SNAPSHOT_KEEPS_CONFLICT)
{
    log_start(rig, 2, "11222");
    install_begin(rig);
    install_end(rig, 3, 3);
    return log_is(rig, "...") && rig_info(rig).generation.round == 3;
}

/* Without entries, the snapshot's last slot and term decide votes, also during the next snapshot. */
RAFT_RULE(section_7_the_snapshot_stands_for_its_last_entry, VOTES_FOR_ANY_LOG)
{
    rig_start(rig, &(struct consensus_boot){.applied = 3,
                                            .compacted = 3,
                                            .barrier = rig_generation(2, 2),
                                            .installing = true});
    return !log_gets_vote(rig, rig_generation(3, 3), "1111") &&
           !log_gets_vote(rig, rig_generation(4, 3), "12") &&
           log_gets_vote(rig, rig_generation(5, 3), "122");
}

/* A follower that has the last entry before the leader's memory needs no snapshot. */
RAFT_RULE(section_7_no_snapshot_for_a_follower_that_has_the_entries, NONE)
{
    log_start(rig, 1, "1111");
    rig_receive(rig, 2,
                (struct consensus_message){.type = RAFT_SNAPSHOT,
                                           .generation = rig_generation(2, 2),
                                           .first = 2,
                                           .last = 3,
                                           .other = rig_generation(1, 2),
                                           .decided = 5});
    rig_sync(rig);
    return !rig_info(rig).behind_compaction && rig_sent(rig, RAFT_APPENDED, 2)->decided == 3;
}

/* ---- Section 8: clients ---- */

/* The barrier tells a new leader which entries are committed. Reads wait for it. */
RAFT_RULE(section_8_a_leader_begins_with_a_no_op, READ_BEFORE_BARRIER)
{
    log_start(rig, 1, "11");
    struct base_generation generation = rig_lead(rig);
    cr_assert_eq(rig_sent_entry(rig, RAFT_APPEND, 2)->kind, CONSENSUS_BARRIER);
    rig_confirm(rig, 2, generation, 1);
    rig_read(rig, 9, CONSENSUS_READ_QUORUM);
    rig_confirm(rig, 2, generation, 2);
    bool early = rig->read_count > 0;
    rig_accepted(rig, 2, generation, 3, 3);
    return !early && rig->read_count == 1 && rig->applies[1].effective;
}

/* A leader that does not know of its successor answers no read from its old state. */
RAFT_RULE(section_8_a_deposed_leader_answers_no_read, READ_WITHOUT_ROUND)
{
    struct base_generation generation = serve_with_all(rig);
    rig_read(rig, 9, CONSENSUS_READ_QUORUM);
    rig_receive(rig, 2,
                (struct consensus_message){.type = REPLICA_REFUSED,
                                           .generation = generation,
                                           .other = rig_generation(2, 3)});
    return rig->read_count == 1 && rig->reads[0].status == TORC_NOT_LEADER;
}

/* ---- Thesis 9.6: pre-vote ---- */

/* A replica that was cut off comes back in its old term, and the leader stays. */
RAFT_RULE(thesis_9_6_a_failed_pre_vote_raises_no_term, NONE)
{
    (void)rig;
    struct group *group = group_start(0, LOGS("", "", ""));
    struct rig *alone = &group->rigs[3];
    cr_assert(group_elect(group, 1, "123"));
    for (int i = 0; i < 5; i++) {
        rig_tick(alone, 2 * RIG_ELECTION_MS);
        group_settle(group, i < 4 ? "12" : "123");
    }
    cr_assert_eq(consensus_counters(alone->machine)->elections_started, 5);
    group_heartbeat(group, 1, "123");
    bool holds = rig_info(&group->rigs[1]).serving && rig_info(alone).leader == 1 &&
                 rig_info(alone).generation.round == 1;
    group_fini(group);
    return holds;
}

/* The answer is that of a real vote, and binds the voter to nothing. */
RAFT_RULE(thesis_9_6_a_pre_vote_compares_logs, VOTES_FOR_ANY_LOG)
{
    log_start(rig, 2, "12");
    rig_receive(rig, 2, log_request(REPLICA_CANVASS, rig_generation(3, 2), "12"));
    rig_receive(rig, 3, log_request(REPLICA_CANVASS, rig_generation(3, 3), "111"));
    return rig_sent(rig, REPLICA_CANVASS_REPLY, 2)->flags == REPLICA_YES &&
           rig_sent(rig, REPLICA_CANVASS_REPLY, 3)->flags == REPLICA_BEHIND &&
           rig->record_count == 0;
}

/* The last two voters time out at the same moment. One gives way, so they do not split the votes. */
RAFT_RULE(pre_votes_that_cross_elect_one_leader, NONE)
{
    (void)rig;
    struct group *group = group_start(0, LOGS("", "", ""));
    rig_tick(&group->rigs[1], 2 * RIG_ELECTION_MS);
    rig_tick(&group->rigs[2], 2 * RIG_ELECTION_MS);
    group_settle(group, "12");
    bool holds =
        rig_info(&group->rigs[2]).serving && rig_info(&group->rigs[2]).generation.round == 1;
    group_fini(group);
    return holds;
}

/* A candidate gives its vote to a rival only while it has asked nobody, and then to no third one. */
RAFT_RULE(a_candidate_that_stores_its_vote_votes_for_a_quicker_rival, VOTES_TWICE)
{
    rig_start(rig, NULL);
    rig_canvass(rig);
    bool gave_way = log_gets_vote(rig, rig_generation(1, 2), "") &&
                    rig_sent(rig, RAFT_REQUEST_VOTE, 0) == NULL &&
                    !log_gets_vote(rig, rig_generation(1, 3), "");
    if (!gave_way)
        return false;
    rig_tick(rig, RIG_ELECTION_MS);
    return !log_gets_vote(rig, rig_generation(rig_stand(rig).round, 3), "");
}

/* ---- Thesis 3.10: leadership transfer ---- */

/* The leader takes no proposals, brings the target up to date, and sends TimeoutNow. The target
 * skips the pre-vote, and the voters do not wait for the lease. */
RAFT_RULE(thesis_3_10_transfer_updates_the_target_first, NONE)
{
    (void)rig;
    struct group *group = group_start(0, LOGS("", "", ""));
    for (uint32_t id = 1; id <= 3; id++) {
        rig_stop(&group->rigs[id]);
        group->rigs[id].config.lease_ms = 90;
        rig_start(&group->rigs[id], NULL);
    }
    struct rig *leader = &group->rigs[1], *target = &group->rigs[3];
    cr_assert(group_elect(group, 1, "123"));
    rig_propose(leader, "a");
    group_settle(group, "12");
    cr_assert_eq(
        rig_step(leader, (struct consensus_event){.type = CONSENSUS_TRANSFER, .u.transfer_to = 3}),
        TORC_OK);
    cr_assert_eq(rig_propose(leader, "b"), TORC_NOT_LEADER);
    cr_assert_null(rig_sent(leader, REPLICA_TRANSFER, 3));
    group_heartbeat(group, 1, "123");
    bool holds = rig_info(target).serving && log_is(target, "112") &&
                 consensus_counters(target->machine)->elections_started == 0 &&
                 consensus_counters(group->rigs[2].machine)->lease_waits == 0;
    group_fini(group);
    return holds;
}
